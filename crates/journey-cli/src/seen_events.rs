//! The events that a report looks at: those of files, or else of the cluster's archive.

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
    mut take: impl FnMut(CustomerEvent) -> anyhow::Result<()>,
) -> anyhow::Result<u64> {
    if seen.files.is_empty() {
        let selection = Selection {
            since: Some(seen.since),
            names: name.iter().map(|it| (*it).to_owned()).collect(),
            ..Selection::default()
        };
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
    let (format, mut n_bad) = (line_format(seen.map.as_deref(), workspace)?, 0);
    for file in files_at(&seen.files) {
        let remarks = read_events(&file, &format, |_, read| match read {
            Ok(event) if name.is_none_or(|it| it == event.name.as_str()) => take(event),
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
            "left out {} that could not be read",
            counted(n_bad, "line")
        ));
    }
    Ok(n_bad)
}
