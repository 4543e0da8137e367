//! `journeyctl discover preferences`: as a table, JSON Lines or Parquet.

use std::io::{self, BufWriter, Write};
use std::path::Path;
use std::sync::Arc;

use anyhow::Context as _;
use journey_discovery::{Preference, PreferenceStudy};
use parquet::basic::Compression;
use parquet::data_type::{ByteArrayType, Int64Type};
use parquet::file::metadata::KeyValue;
use parquet::file::properties::WriterProperties;
use parquet::file::writer::SerializedFileWriter;
use parquet::schema::parser::parse_message_type;
use serde_json::json;

use super::{Reader, section};
use crate::arguments::PreferenceArguments;
use crate::export_file::{ends_in, is_table, write_column, write_file};
use crate::output::{Output, counted, remark};

const SCHEMA: &str = "message preference {
    OPTIONAL BYTE_ARRAY cohort (STRING);
    REQUIRED BYTE_ARRAY attribute (STRING);
    OPTIONAL BYTE_ARRAY value (STRING);
    REQUIRED INT64 people;
    REQUIRED INT64 min_people;
}";

/// The columns of texts, in the order of the schema.
const TEXTS: [fn(&Preference) -> Option<&str>; 3] = [
    |row| row.cohort.as_deref(),
    |row| Some(&row.attribute),
    |row| row.value.as_deref(),
];

pub(super) async fn run(
    arguments: PreferenceArguments,
    reader: &mut Reader<'_>,
    output: Output,
) -> anyhow::Result<()> {
    let (to, min_people) = (arguments.to.as_deref(), arguments.min_people);
    anyhow::ensure!(
        !to.is_some_and(is_table),
        "preferences are exported as JSON Lines or Parquet; name a file that ends in .jsonl, .jsonl.gz or .parquet"
    );
    let study = PreferenceStudy::new(arguments.of, arguments.by, min_people.try_into()?);
    let rows = reader.study(&arguments.events, study).await?;
    let summary = format!(
        "{}; each covers at least {min_people} people, and counts are rounded down to a multiple \
         of that",
        counted(rows.len(), "row")
    );
    match to {
        Some(to) if to == Path::new("-") => {
            remark(summary);
            json_lines(&rows, io::stdout())
        }
        Some(to) => {
            let written = write_file(to, async |out| {
                if ends_in(to, "parquet") {
                    parquet(&rows, min_people, out)
                } else {
                    json_lines(&rows, out)
                }
            });
            let exporting = || format!("exporting to {}", to.display());
            written.await.with_context(exporting)?;
            let json = json!({ "rows": rows.len(), "min_people": min_people });
            output.print(&json, format!("exported {summary}"))
        }
        None => {
            let json = json!({ "preferences": rows, "min_people": min_people });
            let cells = rows.into_iter().map(|it| {
                let value = it.value.unwrap_or_else(|| "(others)".to_owned());
                vec![
                    it.cohort.unwrap_or_default(),
                    it.attribute,
                    value,
                    it.people.to_string(),
                ]
            });
            let headings = ["cohort", "attribute", "value", "people"];
            let table = section("", &headings, cells.collect());
            output.print(&json, format!("{table}\n{summary}").trim_start())
        }
    }
}

fn json_lines(rows: &[Preference], out: impl Write) -> anyhow::Result<()> {
    let mut out = BufWriter::new(out);
    for row in rows {
        writeln!(out, "{}", serde_json::to_string(row)?)?;
    }
    Ok(out.flush()?)
}

fn parquet(rows: &[Preference], min_people: u64, out: impl Write + Send) -> anyhow::Result<()> {
    let schema = Arc::new(parse_message_type(SCHEMA)?);
    let properties = WriterProperties::builder().set_compression(Compression::SNAPPY);
    let mut file = SerializedFileWriter::new(out, schema, Arc::new(properties.build()))?;
    let mut group = file.next_row_group()?;
    for text_of in TEXTS {
        write_column::<ByteArrayType, _>(&mut group, rows, |row| text_of(row).map(Into::into))?;
    }
    write_column::<Int64Type, _>(&mut group, rows, |row| Some(row.people.cast_signed()))?;
    write_column::<Int64Type, _>(&mut group, rows, |_| Some(min_people.cast_signed()))?;
    group.close()?;
    let stated = KeyValue::new("min_people".to_owned(), min_people.to_string());
    file.append_key_value_metadata(stated);
    Ok(file.into_inner()?.flush()?)
}
