//! The progress of a resize in the cluster status, and the advice to start one.

use std::time::Duration;

use journey_consensus::NodeState;
use journey_consensus::limits::PARTITIONS_MAX;
use journey_consensus::placement::REPLICATION_FACTOR;
use journey_node::layout::{Layout, MovePhase, ResizeWait};
use journey_proto::v1 as wire;
use journey_proto::v1::ClusterHealth;
use journey_proto::v1::resize_progress::Wait;
use journey_types::Timestamp;
use journey_wire::{FindingSubject, timestamp_to_wire};

use super::status_poll::StatusPoll;

/// A move that stays in one phase for this long is reported. It exceeds several failovers.
const MOVE_PHASE_AGE_MAX: Duration = Duration::from_secs(60);
/// With this many partitions per node, one more leadership adds at most a quarter to a node's load.
const PARTITIONS_PER_NODE_MIN: usize = 4;

/// The progress of the resize, if one is in progress.
pub(super) fn progress(layout: &Layout, now: Timestamp) -> Option<wire::ResizeProgress> {
    let resize = layout.resize.as_ref()?;
    let n_left = layout.slots.n_slots_to_move(resize.n_partitions);
    let n_moved = resize.n_slots.saturating_sub(n_left);
    let elapsed_ms = now.since(resize.started_at).ms().max(0);
    let left_ms = (elapsed_ms.saturating_mul(n_left.into())).checked_div(n_moved.into());
    let (wait, wait_reason) = resize.waits_for.map(wait_to_wire).unwrap_or_default();
    Some(wire::ResizeProgress {
        to_partitions: resize.n_partitions,
        partitions: layout.slots.n_partitions(),
        started_at: Some(timestamp_to_wire(resize.started_at)),
        slots_moved: n_moved,
        slots_total: resize.n_slots,
        customers_moved: resize.n_customers_moved,
        current_move: resize.current.map(|(moved, _)| wire::SlotMove {
            first_slot: moved.slots.first().into(),
            last_slot: u32::from(moved.slots.end()) - 1,
            from_partition: moved.from.get(),
            to_partition: moved.to.get(),
        }),
        waits_for: wait.into(),
        wait_reason,
        seconds_left: left_ms.map(|ms| u32::try_from(ms / 1_000).unwrap_or(u32::MAX)),
    })
}

/// The reason completes the words "waiting for".
fn wait_to_wire(wait: ResizeWait) -> (Wait, String) {
    let (wait, reason) = match wait {
        ResizeWait::Replicas(id) => {
            return (Wait::Replicas, format!("the replicas of partition {id}"));
        }
        ResizeWait::Sweep(id) => return (Wait::Sweep, format!("a scan of partition {id}")),
        ResizeWait::Backup => (Wait::Backup, "a backup"),
        ResizeWait::WorkspaceDeletion => (Wait::WorkspaceDeletion, "a workspace deletion"),
        ResizeWait::Backfill => (Wait::Backfill, "an aggregate backfill"),
        ResizeWait::Canary => (Wait::Canary, "the end of a canary with a customer limit"),
        ResizeWait::RestoreHold => (Wait::RestoreHold, "`journeyctl restore release`"),
        ResizeWait::DiskSpace => (Wait::DiskSpace, "free disk space"),
    };
    (wait, reason.to_owned())
}

/// Reports a move that has been in its phase for too long.
pub(super) fn stalled_move(layout: &Layout, phase_age: Duration) -> Option<wire::Finding> {
    let (moved, phase) = (layout.current_move()).filter(|_| phase_age >= MOVE_PHASE_AGE_MAX)?;
    let (severity, effect) = match phase {
        MovePhase::Started => (
            ClusterHealth::Unhealthy,
            ", so requests for their customers may be rejected",
        ),
        MovePhase::Claimed | MovePhase::Switched => (ClusterHealth::Degraded, ""),
    };
    let (first, last) = (moved.slots.first(), moved.slots.end() - 1);
    Some(FindingSubject::Partitions.finding(
        severity,
        format!("partitions {}, {}", moved.from, moved.to),
        format!("the move of slots {first} to {last} has stalled{effect}"),
        "the move continues once both partitions and the metadata have a leader; \
         `journeyctl job list` shows the state of the `resize` job",
    ))
}

/// The number of partitions to resize to, if the cluster has too few for its nodes.
///
/// While every node stores all partitions, each node only needs one to lead. A number that the
/// nodes can share equally is always enough.
pub(super) fn recommended_partitions(poll: &StatusPoll) -> Option<u32> {
    let nodes = poll.nodes.values();
    let n_nodes = (nodes.filter(|it| it.record.state == NodeState::Active)).count();
    let n_wanted = n_nodes * PARTITIONS_PER_NODE_MIN;
    let n_needed = if n_nodes > REPLICATION_FACTOR {
        n_wanted
    } else {
        n_nodes
    };
    let n_recommended = u32::try_from(n_wanted.next_power_of_two()).ok()?;
    let n_partitions = poll.layout.n_partitions_planned() as usize;
    let has_too_few = n_partitions < n_needed && !n_partitions.is_multiple_of(n_nodes);
    (has_too_few && poll.layout.resize.is_none()).then_some(n_recommended.min(PARTITIONS_MAX))
}
