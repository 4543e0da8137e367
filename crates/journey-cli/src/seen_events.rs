//! The events that a report looks at: those of files, or else of the cluster's archive.

use std::path::{Path, PathBuf};

use journey_event_files::read_events;
use journey_types::CustomerEvent;

use crate::arguments::SeenArguments;
use crate::event::{ArchiveReader, Selection};
use crate::event_files::{bad_line_text, files_at, line_format, tell_remarks};
use crate::nodes::Nodes;
use crate::output::{counted, remark};

/// Gives each to `take`, or only those of a name. Answers how many lines do not read.
pub(crate) async fn each_seen(
    (seen, name): (&SeenArguments, Option<&str>),
    (nodes, workspace): (&Nodes, &str),
    take: impl FnMut(CustomerEvent) -> anyhow::Result<()>,
) -> anyhow::Result<u64> {
    let selection = Selection {
        since: Some(seen.since),
        names: name.iter().map(|it| (*it).to_owned()).collect(),
        ..Selection::default()
    };
    let files = (&seen.files[..], seen.map.as_deref());
    each_of(files, selection, (nodes, workspace), take).await
}

/// The same of files with their map, or without any of what is selected from the archive. In files
/// only the names are selected.
pub(crate) async fn each_of(
    (files, map): (&[PathBuf], Option<&Path>),
    selection: Selection,
    (nodes, workspace): (&Nodes, &str),
    mut take: impl FnMut(CustomerEvent) -> anyhow::Result<()>,
) -> anyhow::Result<u64> {
    let names = selection.names.clone();
    let is_named = |name: &str| names.is_empty() || names.iter().any(|it| it == name);
    if files.is_empty() {
        let mut reader = ArchiveReader::open(nodes, workspace, selection).await?;
        while let Some(received) = reader.next().await? {
            take(received.into_event()?)?;
        }
        remark(format_args!(
            "read {} of workspace {workspace}; {}",
            counted(reader.n_events(), "event"),
            reader.completeness()
        ));
    }
    let (format, mut n_bad) = (line_format(map, workspace)?, 0);
    for file in files_at(files) {
        let remarks = read_events(&file, &format, |_, read| match read {
            Ok(event) if is_named(event.name.as_str()) => take(event),
            Ok(_) => Ok(()),
            Err(bad) => {
                n_bad += 1;
                if n_bad == 1 {
                    remark(bad_line_text(&bad));
                }
                Ok(())
            }
        });
        tell_remarks(&remarks?);
    }
    if n_bad > 0 {
        remark(format_args!(
            "skipped {} that could not be read",
            counted(n_bad, "line")
        ));
    }
    Ok(n_bad)
}
