//! Writes checkpoints of every replica in the background, and purges the Raft logs.

mod backlog;
mod queue;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use journey_consensus::{ConsensusError, GroupHandle, PurgeOutcome};
use journey_node::clock::monotonic_now;
use journey_node::cores::n_cores;
use journey_node::disk::DiskLevel;
use journey_node::health::Health;
use journey_node::job::{Job, JobSpec, Next, RESTART_QUICKLY, StopStage};
use journey_node::local_partitions::{LocalPartition, LocalPartitions};
use journey_node::node_error::{Failed, NodeError};
use journey_node::work_budget::WorkKind;
use journey_partition::{CheckpointProgress, Checkpointer, MemoryPressure, Replica, SharedReplica};
use journey_types::{DURATION_BOUNDS_US, Histogram};
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;

use self::backlog::{Backlog, Pace};
use self::queue::Queue;
use crate::parts::JobParts;

/// Pause between two rounds over all partitions: a customer that changes all the time is written
/// once a round, not once an event, and a restart replays about this much of the log.
const ROUND_PAUSE: Duration = Duration::from_secs(5);
/// Interval between checks for pressure during that pause.
const PRESSURE_POLL_INTERVAL: Duration = Duration::from_millis(100);
/// The same while all partitions are written. A full cache does not wait for it, because the
/// applier then writes customers itself.
const IDLE_POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Partitions that are written at a time when the node stops: the database takes turns with what
/// comes from more.
const STOP_WRITERS_MAX: usize = 4;

/// The same while the disk is low: what can be purged is purged soon.
const ROUND_PAUSE_LOW: Duration = Duration::from_secs(1);
/// While the disk is low a log is purged at this part of its size.
const LOW_PURGE_DIVISOR: u64 = 8;

/// The progress of a node's checkpoints, for metrics and health checks.
#[derive(Debug)]
pub struct CheckpointingActivity {
    /// The number of completed steps.
    pub n_steps: AtomicU64,
    /// Whether a step is in progress.
    pub is_busy: AtomicBool,
    /// How long rounds took.
    pub round_us: Histogram,
    /// When the last round that was finished began: what was applied by then is written.
    written_at: Mutex<Instant>,
}

impl Default for CheckpointingActivity {
    fn default() -> Self {
        Self {
            n_steps: AtomicU64::new(0),
            is_busy: AtomicBool::new(false),
            round_us: Histogram::new(DURATION_BOUNDS_US),
            written_at: Mutex::new(monotonic_now()),
        }
    }
}

impl CheckpointingActivity {
    /// Returns the age of the last complete checkpoint.
    pub fn age(&self) -> Duration {
        monotonic_now().saturating_duration_since(*self.written_at.lock())
    }

    fn round_ended(&self, begun: Instant) {
        let took = monotonic_now() - begun;
        let took_us = u64::try_from(took.as_micros()).unwrap_or(u64::MAX);
        self.round_us.record(took_us);
        *self.written_at.lock() = begun;
    }
}

/// Writes changed customers to disk and purges the logs, in rounds.
#[derive(Clone)]
pub(crate) struct Checkpoints {
    partitions: Arc<LocalPartitions>,
    metadata: GroupHandle,
    health: Arc<Health>,
    activity: Arc<CheckpointingActivity>,
    failed: Failed,
    log_bytes_max: u64,
    n_cores: usize,
    rested_since: Instant,
}

impl Job for Checkpoints {
    fn spec(&self) -> JobSpec {
        JobSpec {
            restart: RESTART_QUICKLY,
            stop_stage: StopStage::BeforePartitions,
            ..JobSpec::new("checkpoint")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let is_low = self.health.disk().level > DiskLevel::Ok;
        let (rest, divisor) = if is_low {
            (ROUND_PAUSE_LOW, LOW_PURGE_DIVISOR)
        } else {
            (ROUND_PAUSE, 1)
        };
        if monotonic_now() - self.rested_since < rest {
            match self.backlog() {
                Backlog::Empty => return Next::After(IDLE_POLL_INTERVAL),
                Backlog::Small => return Next::After(PRESSURE_POLL_INTERVAL),
                Backlog::Large(_) | Backlog::Pressing => {}
            }
        }
        if let Err(error) = round(self, self.log_bytes_max / divisor, &self.activity).await {
            tracing::error!(%error, "checkpoint or purge failed");
            self.failed.send_replace(Some(Arc::new(error)));
            return Next::Done;
        }
        self.rested_since = monotonic_now();
        Next::After(Duration::ZERO)
    }
}

impl Checkpoints {
    pub(crate) fn new(parts: &JobParts, activity: Arc<CheckpointingActivity>) -> Self {
        Self {
            partitions: Arc::clone(&parts.partitions),
            metadata: parts.node.metadata().group().clone(),
            health: Arc::clone(&parts.health),
            activity,
            failed: parts.failed.clone(),
            log_bytes_max: parts.log_bytes_max,
            n_cores: n_cores(),
            rested_since: monotonic_now(),
        }
    }

    /// A replica that is locked counts as unwritten, and its pressure is checked the next time.
    fn backlog(&self) -> Backlog {
        let (mut is_empty, mut n_turns, mut n_dirty) = (true, 0, 0);
        for local in self.partitions.all().values() {
            let Some(replica) = local.replica.try_lock() else {
                is_empty = false;
                continue;
            };
            if replica.stopped().is_some() || is_written(&replica) {
                continue;
            }
            n_turns += replica.n_turns_to_replay();
            n_dirty += replica.stats().n_dirty;
            if replica.memory_pressure() > MemoryPressure::Low {
                return Backlog::Pressing;
            }
            is_empty = false;
        }
        if is_empty {
            Backlog::Empty
        } else {
            Backlog::of(n_turns / self.n_cores, n_dirty / self.n_cores)
        }
    }

    async fn await_pressure(&self) {
        while self.backlog().can_wait() {
            tokio::time::sleep(PRESSURE_POLL_INTERVAL).await;
        }
    }
}

async fn round(
    targets: &Checkpoints,
    log_bytes_max: u64,
    pulse: &CheckpointingActivity,
) -> Result<(), NodeError> {
    let begun = monotonic_now();
    let partitions = targets.partitions.all();
    // A step of a stopped replica reports why it stopped.
    let needs_step = |local: &&Arc<LocalPartition>| {
        let replica = local.replica.try_lock();
        replica.is_none_or(|it| it.stopped().is_some() || !is_written(&it))
    };
    let pressure_of = |local: &Arc<LocalPartition>| {
        let replica = local.replica.try_lock();
        replica.map_or(MemoryPressure::Low, |it| it.memory_pressure())
    };
    let mut queue = Queue::new(partitions.values().filter(needs_step));
    while !queue.is_empty() {
        let pace = targets.backlog().pace();
        let now = queue.take(pace.n_writers, pressure_of);
        let work = targets.partitions.work_budget().begin(WorkKind::Checkpoint);
        pulse.is_busy.store(true, Ordering::Release);
        let steps = now.iter().map(|local| step(local, pace));
        let steps = futures::future::join_all(steps).await;
        pulse.is_busy.store(false, Ordering::Release);
        pulse.n_steps.fetch_add(1, Ordering::Release);

        let steps = steps.into_iter().collect::<Result<Vec<_>, _>>()?;
        queue.put_back(now.into_iter().zip(steps));
        tokio::select! {
            // Pressure ends a rest, because proposals may wait for the checkpoint.
            biased;
            () = targets.await_pressure() => {}
            () = work.rest() => {}
        }
    }
    pulse.round_ended(begun);
    for local in partitions.values().filter(|local| !local.is_retired()) {
        let purged = local.group.purge_if_above(log_bytes_max).await;
        // Retired meanwhile: nobody needs its log.
        if !local.is_retired() && !local.awaits_rebuild() {
            check_purge(purged)?;
        }
    }
    check_purge(targets.metadata.purge_if_above(log_bytes_max).await)
}

/// Returns an error only if a purge failed permanently. After a timeout, the log is intact and the
/// next round purges it.
fn check_purge(purged: Result<PurgeOutcome, ConsensusError>) -> Result<(), NodeError> {
    match purged {
        Ok(_) => Ok(()),
        Err(error) if error.is_retryable() => {
            tracing::warn!(%error, "log purge postponed to the next round");
            Ok(())
        }
        Err(error) => Err(error.into()),
    }
}

/// Writes some customers of one partition, and continues for a slice or until the pass ends.
async fn step(local: &Arc<LocalPartition>, pace: Pace) -> Result<CheckpointProgress, NodeError> {
    if local.is_retired() {
        return Ok(CheckpointProgress::Idle);
    }
    let shared = Arc::clone(&local.replica);
    let step = tokio::task::spawn_blocking(move || {
        let until = monotonic_now() + pace.slice;
        loop {
            let began = monotonic_now();
            let step = Checkpointer.step(&shared);
            let now = monotonic_now();
            if !matches!(step, Ok(CheckpointProgress::Written { .. })) || now >= until {
                return step;
            }
            std::thread::sleep((now - began).mul_f64(pace.rest_per_work).min(until - now));
        }
    });
    let step = step.await;
    let step = step.map_err(|error| NodeError::Task(error.to_string()))?;
    // The rows of a retired replica are being deleted, and those of a damaged one will be.
    if local.is_retired() || (step.is_err() && local.awaits_rebuild()) {
        return Ok(CheckpointProgress::Idle);
    }
    Ok(step?)
}

fn is_written(replica: &Replica) -> bool {
    replica.applied() == replica.checkpoint_index() && !replica.has_released_rows()
}

/// Writes complete checkpoints, so that the next start has nothing to replay. It writes several
/// partitions at a time, because the shutdown waits for it.
///
/// # Errors
/// When a checkpoint cannot be written.
pub fn checkpoint_all(replicas: &[SharedReplica]) -> Result<(), NodeError> {
    let next = AtomicUsize::new(0);
    let write = || {
        // Which of them takes which replica does not matter.
        while let Some(replica) = replicas.get(next.fetch_add(1, Ordering::Relaxed)) {
            Checkpointer.run_to_completion(replica)?;
        }
        Ok(())
    };
    std::thread::scope(|scope| {
        let n_writers = STOP_WRITERS_MAX.min(replicas.len());
        let writers: Vec<_> = (0..n_writers).map(|_| scope.spawn(write)).collect();
        writers.into_iter().try_for_each(|writer| {
            writer
                .join()
                .unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        })
    })
}

#[cfg(test)]
mod tests;
