//! Samples the progress of components that have work. An idle component produces no sample, so a
//! check formats no text for it.

use std::sync::atomic::Ordering;

use journey_consensus::{GroupHandle, LogStorage};
use journey_jobs::checkpointing::CheckpointingActivity;
use journey_node::local_partitions::LocalPartition;
use journey_node::progress::{CHECKPOINT_STANDSTILL_MAX, STANDSTILL_MAX, Sample};
use journey_partition::{Intake, Role};
use journey_types::PartitionId;

fn sample(subject: String, position: u64, reason: String) -> Sample {
    Sample {
        subject,
        partition: None,
        position,
        has_work: true,
        reason,
        standstill_max: STANDSTILL_MAX,
        is_tolerated: false,
    }
}

/// A sample of one part of a partition, or else of the metadata group.
fn of_part(partition: Option<PartitionId>, part: &str, position: u64, reason: String) -> Sample {
    let subject = partition.map_or_else(
        || format!("the metadata group: {part}"),
        |partition| format!("partition {partition}: {part}"),
    );
    Sample {
        partition,
        ..sample(subject, position, reason)
    }
}

pub(super) fn of_log(log: &LogStorage, samples: &mut Vec<Sample>) {
    let metrics = log.metrics();
    if metrics.n_flushes_begun > metrics.n_flushes {
        let reason = "a log flush is not completing".to_owned();
        samples.push(sample(
            "log: flushing".to_owned(),
            metrics.n_flushes,
            reason,
        ));
    }
}

pub(super) fn of_checkpoints(checkpointing: &CheckpointingActivity, samples: &mut Vec<Sample>) {
    let n_steps = checkpointing.n_steps.load(Ordering::Acquire);
    if checkpointing.is_busy.load(Ordering::Acquire) {
        let reason = "a checkpoint step is not completing".to_owned();
        samples.push(Sample {
            standstill_max: CHECKPOINT_STANDSTILL_MAX,
            ..sample("checkpoints".to_owned(), n_steps, reason)
        });
    }
}

/// A new leader names itself before any other node has acknowledged it, which does not count.
pub(super) fn has_confirmed_leader(group: &GroupHandle) -> bool {
    let leadership = group.leadership().borrow().clone();
    leadership.is_leader || leadership.leader.is_some_and(|it| it != group.replica())
}

fn is_leaderless(group: &GroupHandle) -> bool {
    let leadership = group.leadership().borrow().clone();
    leadership.leader.is_none() && leadership.stopped.is_none()
}

/// With `tolerates_leaderless`, work that waits for the group's leader does not affect readiness.
pub(super) fn of_group(group: &GroupHandle, tolerates_leaderless: bool, samples: &mut Vec<Sample>) {
    let partition = group.group().partition();
    let metrics = group.metrics();
    let (last, durable) = (metrics.last_index, metrics.durable_index);
    if last > durable {
        let reason = format!("its log is durable up to entry {durable} but ends at {last}");
        samples.push(of_part(partition, "log", durable, reason));
    }
    let has_no_leader = is_leaderless(group);
    // A replica that lost data cannot vote, so a rolling restart must wait for this node.
    let is_tolerated = tolerates_leaderless && has_no_leader && group.lacks().is_none();
    let applied = metrics.applied_index;
    if durable > applied {
        let reason = format!("entry {applied} is the last applied and its log has {durable}");
        samples.push(Sample {
            is_tolerated,
            ..of_part(partition, "applying", applied, reason)
        });
    }
    if has_no_leader {
        let lacks = group.lacks();
        let reason = lacks.as_deref().unwrap_or("it has no leader").to_owned();
        samples.push(Sample {
            is_tolerated,
            ..of_part(partition, "leader", metrics.term, reason)
        });
    }
}

/// See [`of_group`] for `tolerates_leaderless`.
pub(super) fn of_actor(
    local: &LocalPartition,
    tolerates_leaderless: bool,
    samples: &mut Vec<Sample>,
) {
    let partition = Some(local.id());
    if local.probe.is_asked() {
        let reason = "its actor does not answer".to_owned();
        samples.push(of_part(
            partition,
            "actor",
            local.handle.n_handled(),
            reason,
        ));
    }
    // A partition has no session while nothing may be written. The disk check reports that cause.
    if local.handle.intake() == Intake::Nothing {
        return;
    }
    let is_tolerated = tolerates_leaderless && is_leaderless(&local.group);
    local.probe.read(|status| {
        let counters = &status.counters;
        let without_session = match &status.role {
            Role::Waiting { reason } => Some(reason.as_str()),
            Role::Opening => Some("its leader session is not yet committed to the journal"),
            Role::Follower | Role::Leading { .. } | Role::Stopped { .. } => None,
        };
        if let Some(cause) = without_session {
            let reason = format!("it leads but cannot process commands: {cause}");
            samples.push(Sample {
                is_tolerated,
                ..of_part(partition, "session", counters.n_sessions, reason)
            });
        }
        let (n_mailed, n_in_flight) = (status.n_mailed, status.n_in_flight);
        if n_mailed + n_in_flight > 0 {
            let position = counters.n_turns + counters.n_proposals + status.applied.get();
            let reason =
                format!("{n_mailed} commands are queued and {n_in_flight} entries are in flight");
            samples.push(Sample {
                is_tolerated,
                ..of_part(partition, "deciding", position, reason)
            });
        }
    });
}
