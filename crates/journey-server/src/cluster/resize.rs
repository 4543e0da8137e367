//! Checks a request to add partitions, and starts the resize.

use journey_consensus::NodeState;
use journey_consensus::limits::PARTITIONS_MAX;
use journey_node::error::ServerError;
use journey_node::layout::{Layout, Resize, found_groups};
use journey_node::node::Node;
use journey_node::producers::lag::find_lagging;
use journey_proto::v1 as wire;
use journey_types::{N_SLOTS, NodeId};
use tonic::Status;

use super::status_poll::StatusPoll;

/// Returns the plan of a resize, and starts it unless the request is a dry run.
pub(super) async fn resize(
    node: &Node,
    poll: &StatusPoll,
    request: wire::ResizeClusterRequest,
) -> Result<wire::ResizeClusterResponse, Status> {
    node.metadata().latest().await.map_err(ServerError::from)?;
    let plan = loop {
        let layout = node.layout();
        let plan = plan(poll, &layout, request.partitions)?;
        if !plan.changed {
            return Ok(plan);
        }
        check_producers(node).await?;
        if request.dry_run {
            return Ok(plan);
        }
        let mut resized = Layout::clone(&layout);
        resized.resize = Some(Resize {
            n_partitions: plan.to_partitions,
            started_at: node.now(),
            n_slots: plan.slots_to_move,
            n_customers_moved: 0,
            current: None,
            waits_for: None,
            held_until: None,
        });
        // Otherwise another resize has started, which the next plan takes into account.
        if node.replace_layout(&layout, resized).await? {
            break plan;
        }
    };
    let (from, to) = (plan.from_partitions, plan.to_partitions);
    tracing::info!(from, to, "resize started");
    let responds = |id: NodeId| poll.nodes.get(&id).is_some_and(|it| it.report.is_ok());
    if let Err(error) = found_groups(node.metadata(), responds).await {
        tracing::warn!(%error, "the membership controller will create the new partitions");
    }
    Ok(plan)
}

/// A target keeps the highest watermark of its sources. It would discard the events that a source
/// with a lower watermark still lacks.
async fn check_producers(node: &Node) -> Result<(), Status> {
    let Some(name) = find_lagging(node).await? else {
        return Ok(());
    };
    let reason = format!(
        "the source or producer `{name}` has not caught up in all partitions, so a resize could \
         lose its events; let it run and try again, or remove it with `journeyctl source forget \
         {name}` if you no longer use it"
    );
    Err(ServerError::Precondition { reason }.into())
}

/// Checks a resize to `n_target` partitions, and returns its plan.
pub(super) fn plan(
    poll: &StatusPoll,
    layout: &Layout,
    n_target: u32,
) -> Result<wire::ResizeClusterResponse, ServerError> {
    if !(1..=PARTITIONS_MAX).contains(&n_target) {
        let rule = format!("must be from 1 to {PARTITIONS_MAX}");
        return Err(ServerError::invalid("partitions", rule));
    }
    let slots_to_move = layout.slots.n_slots_to_move(n_target);
    // A restore ends the resize, possibly while its last partition is only partly filled.
    let is_unfinished = layout.resize.is_none() && slots_to_move > 0;
    let changed = is_unfinished || n_target != layout.n_partitions_planned();
    if changed {
        check(poll, layout, n_target)?;
    }
    let nodes = poll.nodes.values();
    let n_active = nodes.filter(|it| it.record.state == NodeState::Active);
    let n_replicas = n_target as usize * poll.replicas_wanted();
    let replicas_per_node = n_replicas.div_ceil(n_active.count().max(1));
    if changed {
        check_capacity(poll, replicas_per_node.min(n_target as usize))?;
    }
    Ok(wire::ResizeClusterResponse {
        changed,
        from_partitions: layout.slots.n_partitions(),
        to_partitions: n_target,
        slots_to_move,
        slots: N_SLOTS.into(),
        replicas_per_node: u32::try_from(replicas_per_node).map_or(n_target, |n| n.min(n_target)),
    })
}

/// A resize cannot be reversed, and an overloaded cluster loses its leaders. A single node sends no
/// heartbeats.
fn check_capacity(poll: &StatusPoll, n_replicas: usize) -> Result<(), ServerError> {
    let reports = poll.nodes.values().filter_map(|it| it.report.as_ref().ok());
    let n_max = reports.map(|it| it.replicas_max).filter(|it| *it > 0).min();
    let n_max = n_max.filter(|_| poll.nodes.len() > 1);
    match journey_node::cores::too_many_replicas(n_replicas, n_max.unwrap_or(0)) {
        Some(reason) => Err(ServerError::Precondition { reason }),
        None => Ok(()),
    }
}

fn check(poll: &StatusPoll, layout: &Layout, n_target: u32) -> Result<(), ServerError> {
    let n_planned = layout.n_partitions_planned();
    let silent = poll.nodes.values().find(|it| it.report.is_err());
    let reason = if layout.resize.is_some() {
        format!(
            "a resize to {n_planned} partitions is in progress; wait for it with `journeyctl \
             cluster resize --partitions {n_planned}`"
        )
    } else if n_target < n_planned {
        format!(
            "the cluster has {n_planned} partitions, and a resize cannot remove any; choose a \
             larger number"
        )
    } else if let Some(hold) = &poll.restore_hold {
        return Err(hold.rejection("be resized"));
    } else if let Some(silent) = silent {
        let id = silent.record.id;
        format!(
            "node {id} does not respond, and a resize starts only while all nodes are up; start \
             the node, or remove it with `journeyctl node remove {id}`"
        )
    } else {
        return Ok(());
    };
    Err(ServerError::Precondition { reason })
}

#[cfg(test)]
mod tests;
