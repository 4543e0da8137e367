//! `journeyctl discover changes`: the alerts of a cluster, or those of files.

use std::path::PathBuf;

use journey_client::wire;
use journey_discovery::ChangeStudy;

use super::Reader;
use crate::arguments::EventArguments;
use crate::output::{Output, counted, instant};

pub(super) async fn run(
    files: Vec<PathBuf>,
    map: Option<PathBuf>,
    reader: &mut Reader<'_>,
    output: Output,
) -> anyhow::Result<()> {
    let is_of_cluster = files.is_empty();
    let listed = if is_of_cluster {
        let workspace = reader.workspace.to_owned();
        let client = reader.nodes.connect().await?;
        let request = wire::ListChangesRequest { workspace };
        client.list_changes(request).await?
    } else {
        let events = EventArguments {
            files,
            map,
            ..EventArguments::default()
        };
        let alerts = reader.analyze(&events, ChangeStudy::default()).await?;
        wire::ListChangesResponse {
            changes: alerts.all().iter().map(Into::into).collect(),
            ..Default::default()
        }
    };
    let rows = listed.changes.iter().map(|it| {
        let until = it.last_seen.as_ref().filter(|_| it.is_over);
        vec![
            it.people.to_string(),
            it.kind.clone(),
            instant(it.since.as_ref()),
            until.map_or_else(|| "now".to_owned(), |at| instant(Some(at))),
            it.text.clone(),
        ]
    });
    let headings = ["people", "kind", "since", "until", "description"];
    output.print_list(&listed, &headings, rows, "no changes")?;
    if is_of_cluster {
        output.note(&standing(&listed))?;
    }
    Ok(())
}

/// What the answer rests on.
fn standing(listed: &wire::ListChangesResponse) -> String {
    if listed.looked_at.is_none() {
        return "the node has not scanned for changes yet".to_owned();
    }
    let mut text = format!("last scan {}", instant(listed.looked_at.as_ref()));
    text += &if listed.is_learning {
        "; still learning the baseline, which takes a day of events".to_owned()
    } else {
        format!(
            ", compared with the events since {}",
            instant(listed.usual_since.as_ref())
        )
    };
    if listed.partitions_missing > 0 {
        let missing = counted(listed.partitions_missing, "partition");
        text += &format!("; excludes {missing} with no results yet");
    }
    text
}
