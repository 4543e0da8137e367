//! Files for others: they appear when they are whole.

use std::fs::File;
use std::io::Write;
use std::path::Path;

use anyhow::Context as _;
use flate2::Compression;
use flate2::write::GzEncoder;
use parquet::data_type::DataType;
use parquet::file::writer::SerializedRowGroupWriter;
use tempfile::NamedTempFile;

/// Packed where its name ends in `.gz`.
pub(crate) async fn write_file(
    to: &Path,
    write: impl AsyncFnOnce(&mut (dyn Write + Send)) -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    // A pipe, a device or a link is written to, not replaced.
    let is_special = to.symlink_metadata().is_ok_and(|it| !it.is_file());
    let (mut file, unfinished) = if is_special {
        (File::create(to)?, None)
    } else {
        let directory = to.parent().unwrap_or(to);
        anyhow::ensure!(
            directory.join(".").is_dir(),
            "the directory {} does not exist",
            directory.display()
        );
        let (file, path) = NamedTempFile::new_in(directory)?.into_parts();
        (file, Some(path))
    };
    let written = async {
        if !ends_in(to, "gz") {
            return write(&mut file).await;
        }
        let mut packed = GzEncoder::new(&mut file, Compression::default());
        write(&mut packed).await?;
        Ok(packed.try_finish()?)
    };
    tokio::select! {
        biased;
        // So that no hidden file with half of it stays behind.
        Ok(()) = tokio::signal::ctrl_c() => anyhow::bail!("interrupted"),
        written = written => written?,
    }
    if let Some(unfinished) = unfinished {
        file.sync_all()?;
        unfinished.persist(to)?;
    }
    Ok(())
}

/// Whether its name promises a table for spreadsheets.
pub(crate) fn is_table(path: &Path) -> bool {
    ["csv", "tsv", "xlsx"].iter().any(|it| ends_in(path, it))
}

pub(crate) fn ends_in(path: &Path, extension: &str) -> bool {
    path.extension()
        .is_some_and(|it| it.eq_ignore_ascii_case(extension))
}

/// The next column of a group of Parquet rows.
pub(crate) fn write_column<D: DataType, R>(
    group: &mut SerializedRowGroupWriter<'_, impl Write + Send>,
    rows: &[R],
    value_of: impl Fn(&R) -> Option<D::T>,
) -> anyhow::Result<()> {
    let (mut values, mut levels) = (Vec::new(), Vec::new());
    for value in rows.iter().map(value_of) {
        levels.push(i16::from(value.is_some()));
        values.extend(value);
    }
    let mut column = group.next_column()?.context("the schema lacks a column")?;
    column
        .typed::<D>()
        .write_batch(&values, Some(&levels), None)?;
    Ok(column.close()?)
}
