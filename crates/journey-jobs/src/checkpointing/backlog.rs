//! Chooses the pace of checkpoints from the changes that they have yet to write.

use std::time::Duration;

/// The [replay cost](journey_partition::Replica::replay_cost) for each core above which checkpoints
/// run continuously, outside the background budget.
const REPLAY_COST_PER_CORE_TARGET: usize = 250_000;
/// The cost for each core above which they do not rest. It bounds the replay after a crash to a few
/// seconds, and so the last checkpoint of a graceful shutdown too.
const REPLAY_COST_PER_CORE_MAX: usize = 300_000;
/// The ratio of rest to work at the target. It falls to zero at the maximum, so a steady load gets a
/// steady writer. Bursts at full speed would delay events.
const REST_PER_WORK_AT_TARGET: f64 = 2.0;

/// Concurrent writers under pressure. One writer is slower than ingestion, which then has to wait.
const PRESSED_WRITERS_MAX: usize = 2;
/// How long one task writes a partition above the target. On a busy node, the job waits tens of
/// milliseconds for a worker between two tasks, so single steps would fall behind ingestion.
const SLICE: Duration = Duration::from_millis(100);

/// The changes of a node that no checkpoint has yet.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Backlog {
    Empty,
    Small,
    /// Their replay cost has covered this fraction of the way from the target to the maximum.
    Large(f64),
    /// They fill a cache or would take too long to replay.
    Pressing,
}

/// How fast checkpoints are written.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Pace {
    pub(super) n_writers: usize,
    /// How long a writer stays with one partition. It does at least one step.
    pub(super) slice: Duration,
    /// The ratio of rest to work within a slice.
    pub(super) rest_per_work: f64,
}

impl Backlog {
    /// Classifies changes that fit their caches.
    pub(super) fn of(replay_cost_per_core: usize) -> Self {
        let span = REPLAY_COST_PER_CORE_MAX - REPLAY_COST_PER_CORE_TARGET;
        match replay_cost_per_core.checked_sub(REPLAY_COST_PER_CORE_TARGET) {
            None => Self::Small,
            Some(excess) if excess <= span => Self::Large(excess as f64 / span as f64),
            Some(_) => Self::Pressing,
        }
    }

    /// Whether checkpoints may wait for the next round and for the background budget.
    pub(super) const fn can_wait(self) -> bool {
        matches!(self, Self::Empty | Self::Small)
    }

    pub(super) fn pace(self) -> Pace {
        let (n_writers, slice, rest_per_work) = match self {
            Self::Empty | Self::Small => (1, Duration::ZERO, 0.0),
            Self::Large(excess) => (1, SLICE, REST_PER_WORK_AT_TARGET * (1.0 - excess)),
            Self::Pressing => (PRESSED_WRITERS_MAX, SLICE, 0.0),
        };
        Pace {
            n_writers,
            slice,
            rest_per_work,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cores_at(replay_cost_per_core: usize) -> f64 {
        let pace = Backlog::of(replay_cost_per_core).pace();
        pace.n_writers as f64 / (1.0 + pace.rest_per_work)
    }

    #[test]
    fn checkpoints_leave_the_background_budget_at_the_target() {
        assert!(Backlog::of(REPLAY_COST_PER_CORE_TARGET - 1).can_wait());
        assert!(!Backlog::of(REPLAY_COST_PER_CORE_TARGET).can_wait());
        assert!(!Backlog::of(usize::MAX).can_wait());
    }

    #[test]
    fn checkpoints_speed_up_gradually_until_the_maximum() {
        let (target, max) = (REPLAY_COST_PER_CORE_TARGET, REPLAY_COST_PER_CORE_MAX);
        let cores = [target, target.midpoint(max), max, max + 1].map(cores_at);
        assert_eq!(cores, [1.0 / 3.0, 0.5, 1.0, 2.0]);
    }
}
