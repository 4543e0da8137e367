//! `journeyctl workspace delete`: starts a deletion and follows its progress.

use std::time::Duration;

use anyhow::Context as _;
use journey_client::wire;
use tokio::time::Instant;

use crate::asking::{CHANGE_MAX, ask};
use crate::nodes::Nodes;
use crate::output::{Output, remark};

/// Interval between polls for the progress.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// How long polls may fail before the command gives up. It covers a failover.
const OUTAGE_MAX: Duration = Duration::from_secs(60);

pub(super) async fn run(
    name: &str,
    waits: bool,
    nodes: &Nodes,
    output: Output,
) -> anyhow::Result<()> {
    let started = ask(nodes, CHANGE_MAX, |client| async move {
        let workspace = name.to_owned();
        let request = wire::DeleteWorkspaceRequest { workspace };
        client.delete_workspace(request).await
    });
    let mut deletion = started.await?;
    if waits {
        let finished = wait(name, deletion, nodes).await;
        deletion = finished.context("the deletion continues; see `journeyctl workspace list`")?;
    }
    output.print(&deletion, progress_text(name, &deletion))
}

async fn wait(
    name: &str,
    mut deletion: wire::WorkspaceDeletion,
    nodes: &Nodes,
) -> anyhow::Result<wire::WorkspaceDeletion> {
    let (mut reported, mut answered_at) = (None, Instant::now());
    while deletion.finished_at.is_none() {
        if reported.replace(deletion.partitions_done) != Some(deletion.partitions_done) {
            remark(progress_text(name, &deletion));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
        let polled = ask(nodes, CHANGE_MAX, |client| async move {
            let workspace = name.to_owned();
            let request = wire::GetWorkspaceDeletionRequest { workspace };
            client.get_workspace_deletion(request).await
        });
        match polled.await {
            Ok(progress) => (deletion, answered_at) = (progress, Instant::now()),
            Err(_) if answered_at.elapsed() < OUTAGE_MAX => {}
            Err(error) => return Err(error),
        }
    }
    Ok(deletion)
}

pub(super) fn progress_text(name: &str, deletion: &wire::WorkspaceDeletion) -> String {
    if deletion.finished_at.is_some() {
        return format!("workspace {name} is deleted");
    }
    let (n_done, n_partitions) = (deletion.partitions_done, deletion.partitions);
    format!("deleting workspace {name}: {n_done} of {n_partitions} partitions done")
}
