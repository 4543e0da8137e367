//! The events that a report looks at: those of files, or else of the cluster's archive.

use std::path::{Path, PathBuf};

use journey_event_files::read_events;
use journey_types::CustomerEvent;

use crate::arguments::SeenArguments;
use crate::event::{ArchiveReader, Selection};
use crate::event_files::{bad_line_text, files_at, line_format, tell_remarks};
use crate::nodes::Nodes;
use crate::output::{counted, remark};

/// The origin of a report's events: the files or, if there are none, the workspace's archive.
#[derive(Clone, Copy)]
pub(crate) struct EventOrigin<'a> {
    pub(crate) files: &'a [PathBuf],
    /// The map document that describes the format of the files.
    pub(crate) map: Option<&'a Path>,
    pub(crate) nodes: &'a Nodes,
    pub(crate) workspace: &'a str,
}

/// Gives each to `take`, or only those of a name. Answers how many lines do not read.
pub(crate) async fn each_seen(
    seen: &SeenArguments,
    name: Option<&str>,
    nodes: &Nodes,
    workspace: &str,
    take: impl FnMut(CustomerEvent) -> anyhow::Result<()>,
) -> anyhow::Result<u64> {
    let selection = Selection {
        since: Some(seen.since),
        names: name.iter().map(|it| (*it).to_owned()).collect(),
        ..Selection::default()
    };
    let origin = EventOrigin {
        files: &seen.files,
        map: seen.map.as_deref(),
        nodes,
        workspace,
    };
    each_of(origin, selection, take).await
}

/// Passes each selected event to `take` and returns the number of unreadable lines. Only the event
/// names of the selection apply to files.
pub(crate) async fn each_of(
    origin: EventOrigin<'_>,
    selection: Selection,
    mut take: impl FnMut(CustomerEvent) -> anyhow::Result<()>,
) -> anyhow::Result<u64> {
    let EventOrigin {
        files,
        map,
        nodes,
        workspace,
    } = origin;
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
