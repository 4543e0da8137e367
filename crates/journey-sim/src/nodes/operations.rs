//! The operator's tasks. Each starts at a random time, and returns when the cluster has finished
//! it.

use anyhow::{Context as _, ensure};
use journey_client::wire::directive::{Launch, Pause, Verb};
use journey_client::{Client, wire};

use super::N_NODES;
use super::api::Api;
use super::visitors;

/// The sizes that the cluster grows to. The second resize moves some slots a second time.
const RESIZES: [u32; 2] = [3, 5];
/// The workspace that is deleted.
pub(super) const DELETED_WORKSPACE: &str = "trial";
/// Needs an aggregate that no other journey has.
const BACKFILLED: &str = r#"
journey: spender
entry: [ { event: never, where: 'history.sum("ordered", "total") > 0' } ]
steps: { rest: { delay: 1d } }
"#;

pub(super) async fn resize(api: &Api) -> anyhow::Result<()> {
    for partitions in RESIZES {
        api.stagger(4).await;
        let request = wire::ResizeClusterRequest {
            partitions,
            dry_run: false,
        };
        let start = |node: Client| async move { Ok(node.resize_cluster(request).await?) };
        api.until("start of a resize", start).await;
        let has_ended = |node: Client| async move {
            let status = node.get_status(wire::GetStatusRequest {}).await?;
            let n_partitions = status.partitions.unwrap_or_default().total;
            ensure!(
                status.resize.is_none() && n_partitions == partitions,
                "{:?}",
                status.resize
            );
            Ok(())
        };
        api.until("resize", has_ended).await;
    }
    Ok(())
}

/// Moves all replicas off the founder, once the last node has joined.
pub(super) async fn drain(api: &Api) -> anyhow::Result<()> {
    api.stagger(1).await;
    let is_drained = async |node: Client| {
        let nodes = node.get_status(wire::GetStatusRequest {}).await?.nodes;
        ensure!(nodes.len() == N_NODES, "the last node has not joined");
        if nodes[0].state() != wire::cluster_node::State::Draining {
            node.drain_node(wire::ChangeNodeRequest {
                node: nodes[0].node,
            })
            .await?;
        }
        ensure!(
            nodes[0].replicas == 0,
            "{} replicas are left",
            nodes[0].replicas
        );
        Ok(())
    };
    let drained = api.until("drain", is_drained);
    api.environment
        .report
        .during("fault in a drain", drained)
        .await;
    Ok(())
}

/// Launches the `sale` journey while the `receipt` journey is paused.
pub(super) async fn pause_and_launch(api: &Api) -> anyhow::Result<()> {
    let pause = Pause {
        timers_run: false,
        queue_events: true,
    };
    for (id, journey, filter, verb) in [
        ("pause", "receipt", "", Verb::Pause(pause)),
        (
            "launch",
            "sale",
            "customer.id.startsWith('member')",
            Verb::Launch(Launch::default()),
        ),
        ("resume", "receipt", "", Verb::Resume(true)),
    ] {
        api.stagger(3).await;
        start_operation(api, id, journey, filter, verb).await?;
    }
    Ok(())
}

/// Publishes a new version of the `edited` journey, and migrates its running instances.
pub(super) async fn edit(api: &Api) -> anyhow::Result<()> {
    api.stagger(2).await;
    api.publish(visitors::EDIT).await?;
    api.stagger(2).await;
    start_operation(api, "migrate", "edited", "", Verb::Migrate(0)).await
}

async fn start_operation(
    api: &Api,
    id: &str,
    journey: &str,
    filter: &str,
    verb: Verb,
) -> anyhow::Result<()> {
    let request = wire::StartOperationRequest {
        directives: vec![wire::Directive {
            journey: journey.to_owned(),
            r#where: filter.to_owned(),
            verb: Some(verb),
            ..Default::default()
        }],
        id: id.to_owned(),
        ..Default::default()
    };
    let start = async |node: Client, it| node.start_operation(it).await;
    api.call(id, request, start).await.map(drop)
}

pub(super) async fn backfill(api: &Api) -> anyhow::Result<()> {
    api.stagger(1).await;
    api.publish(BACKFILLED).await?;
    let has_ended = async |node: Client| {
        let archive = node
            .describe_archive(wire::DescribeArchiveRequest::default())
            .await?;
        ensure!(archive.filling.is_empty(), "{:?}", archive.filling);
        Ok(())
    };
    let ended = api.until("backfill", has_ended);
    api.environment
        .report
        .during("fault in a backfill", ended)
        .await;
    Ok(())
}

/// Takes a full backup and an incremental one. A fault may fail a backup, which is then repeated.
pub(super) async fn back_up(api: &Api) -> anyhow::Result<()> {
    for incremental in [false, true] {
        api.stagger(2).await;
        let take = |node: Client| async move {
            let request = wire::CreateBackupRequest {
                incremental,
                ..Default::default()
            };
            let mut progress = node.create_backup(request).await?;
            while progress
                .next()
                .await?
                .context("no backup")?
                .backup
                .is_none()
            {}
            Ok(())
        };
        let taken = api.until("backup", take);
        api.environment
            .report
            .during("fault in a backup", taken)
            .await;
    }
    Ok(())
}

pub(super) async fn delete_workspace(api: &Api) -> anyhow::Result<()> {
    api.stagger(1).await;
    let workspace = || DELETED_WORKSPACE.to_owned();
    let request = wire::DeleteWorkspaceRequest {
        workspace: workspace(),
    };
    let start = async |node: Client, it| node.delete_workspace(it).await;
    api.call("start of the deletion", request, start).await?;
    let has_ended = |node: Client| async move {
        let request = wire::GetWorkspaceDeletionRequest {
            workspace: workspace(),
        };
        let deletion = node.get_workspace_deletion(request).await?;
        ensure!(deletion.finished_at.is_some(), "{deletion:?}");
        Ok(())
    };
    let ended = api.until("deletion", has_ended);
    api.environment
        .report
        .during("fault in a workspace deletion", ended)
        .await;
    Ok(())
}
