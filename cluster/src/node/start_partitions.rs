//! Opens a node's partitions at startup, and waits for those that have no other replica.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use journey_membership::reconciler::open_replica;
use journey_node::clock::monotonic_now;
use journey_node::cores::n_cores;
use journey_node::local_partitions::{LocalPartition, LocalPartitions};
use journey_node::node_error::{NodeError, failure_of};
use tokio::sync::watch;

use super::context::NodeContext;

/// A wait for one partition that takes longer than this is logged as a warning.
const LEADER_WAIT_WARNING: Duration = Duration::from_secs(300);
/// Interval between polls for a partition leader.
const LEADER_POLL_INTERVAL: Duration = Duration::from_millis(5);
/// A replica with at most this many entries after its checkpoint has practically nothing to replay.
const SHORT_REPLAY_ENTRIES_MAX: u64 = 4;
/// Maximum number of replicas that are opened concurrently, which lets them share log flushes.
const OPENED_AT_ONCE_MAX: usize = 32;

/// Opens the partitions, and waits until each single-replica partition can process commands.
pub(crate) async fn open_partitions(
    partitions: &LocalPartitions,
    context: &NodeContext,
    failure: &watch::Receiver<Option<Arc<NodeError>>>,
) -> Result<(), NodeError> {
    tokio::select! {
        biased;
        // A partition that stops while it replays never leads.
        reason = failure_of(failure) => return Err(NodeError::Part(reason)),
        opened = open_placed(partitions, context) => opened?,
    }
    check_rows_against_log(partitions, context)
}

/// Opens the replicas that the partition table assigns to this node. The job that watches the table
/// opens later assignments.
///
/// A single-replica partition leads once it has replayed its log, and the API opens when all such
/// partitions lead. Concurrent replays are limited to the number of cores plus one, because more
/// would thrash the database cache. While replays are short, the number of replicas that are opened
/// together doubles.
async fn open_placed(partitions: &LocalPartitions, context: &NodeContext) -> Result<(), NodeError> {
    let metadata = context.metadata.current();
    let (mut replaying, n_replaying_max) = (VecDeque::new(), n_cores());
    let placed = metadata.table().replicas_of(context.node);
    let placed: Vec<_> = placed.map(|(id, placed)| (id, placed.replica)).collect();
    let (mut unopened, mut n_at_once) = (placed.as_slice(), 1);
    while let Some((next, _)) = unopened.first() {
        let health = &context.local_member.health;
        health.awaits(format!("opening partition {next} and its log"));
        let (batch, rest) = unopened.split_at(n_at_once.min(unopened.len()));
        unopened = rest;
        let mut opening = Vec::new();
        for (id, replica) in batch {
            opening.push(open_replica(partitions, &metadata, *id, *replica));
        }
        for opened in join_all(opening).await {
            opened?;
        }
        let all = partitions.all();
        n_at_once = (2 * n_at_once).min(OPENED_AT_ONCE_MAX);
        for (id, _) in batch {
            if let Some(local) = all.get(id)
                && is_sole(local, context)
                && has_long_replay(local)
            {
                replaying.push_back(Arc::clone(local));
                n_at_once = 1;
            }
        }
        while replaying.len() > n_replaying_max
            && let Some(first) = replaying.pop_front()
        {
            wait_for_leader(&first, context).await;
        }
    }
    for local in sole(partitions, context) {
        wait_for_leader(&local, context).await;
    }
    Ok(())
}

/// The local partitions that have no other replica. They lead as soon as their log is replayed.
fn sole(partitions: &LocalPartitions, context: &NodeContext) -> Vec<Arc<LocalPartition>> {
    let all = partitions.all();
    let sole = all.values().filter(|local| is_sole(local, context));
    sole.cloned().collect()
}

fn is_sole(local: &LocalPartition, context: &NodeContext) -> bool {
    let metadata = context.metadata.current();
    let placement = metadata.placement(local.id());
    placement.is_some_and(|placement| placement.replicas.len() == 1)
}

fn has_long_replay(local: &LocalPartition) -> bool {
    let metrics = local.group.metrics();
    metrics.last_index.saturating_sub(metrics.applied_index) > SHORT_REPLAY_ENTRIES_MAX
}

/// Waits until a single-replica partition has replayed its log and can prove its leadership.
/// Replicated partitions need no wait, because they can elect a leader while this node serves. A
/// stopped partition never leads, so it ends the wait. Its callers and `/readyz` get the reason.
///
/// The wait has no deadline, because a restart would only repeat a slow replay.
async fn wait_for_leader(local: &LocalPartition, context: &NodeContext) {
    let partition = local.id();
    let mut warn_at = monotonic_now() + LEADER_WAIT_WARNING;
    while let Err(refusal) = local.handle.prove_leadership().await {
        if local.handle.stopped().is_some() {
            break;
        }
        context.local_member.health.awaits(format!(
            "replaying the log of partition {partition} until it has a leader: {refusal}"
        ));
        if monotonic_now() > warn_at {
            warn_at += LEADER_WAIT_WARNING;
            tracing::warn!(partition_id = partition.get(), %refusal, "startup is still waiting for a partition");
        }
        tokio::time::sleep(LEADER_POLL_INTERVAL).await;
    }
}

/// Checks that no single-replica partition has rows ahead of its log. The whole log is applied by
/// now, so such rows mean that durable entries were lost.
fn check_rows_against_log(
    partitions: &LocalPartitions,
    context: &NodeContext,
) -> Result<(), NodeError> {
    for local in sole(partitions, context) {
        // A stopped partition has not applied its whole log, and reports its own reason.
        if local.handle.stopped().is_some() {
            continue;
        }
        let replica = local.replica.lock();
        let (rows_through, applied) = (replica.rows_through(), replica.applied());
        if rows_through > applied {
            let partition = local.id();
            return Err(NodeError::StateAheadOfLog {
                partition,
                rows_through,
                applied,
            });
        }
    }
    Ok(())
}
