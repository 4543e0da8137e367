//! Chooses the pace of checkpoints from the changes that they have yet to write.

use std::time::Duration;

/// The turns since the last checkpoint, for each core, above which checkpoints run continuously and
/// outside the background budget. A restart replays them in about a second.
const TURNS_PER_CORE_TARGET: usize = 250_000;
/// The same for dirty customers. A restart reads them in about a second, and a graceful shutdown
/// writes them in less.
const DIRTY_PER_CORE_TARGET: usize = 45_000;
/// The fraction by which the maximum exceeds each target. Above it, checkpoints do not rest.
const EXCESS_MAX: f64 = 0.25;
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
    /// They have covered this fraction of the way from the target to the maximum.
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
    pub(super) fn of(n_turns_per_core: usize, n_dirty_per_core: usize) -> Self {
        let turns = n_turns_per_core as f64 / TURNS_PER_CORE_TARGET as f64;
        let dirty = n_dirty_per_core as f64 / DIRTY_PER_CORE_TARGET as f64;
        match (turns.max(dirty) - 1.0) / EXCESS_MAX {
            ..0.0 => Self::Small,
            excess @ 0.0..=1.0 => Self::Large(excess),
            _ => Self::Pressing,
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

    fn cores_at(backlog: Backlog) -> f64 {
        let pace = backlog.pace();
        pace.n_writers as f64 / (1.0 + pace.rest_per_work)
    }

    #[test]
    fn checkpoints_leave_the_background_budget_at_either_target() {
        assert!(Backlog::of(TURNS_PER_CORE_TARGET - 1, DIRTY_PER_CORE_TARGET - 1).can_wait());
        assert!(!Backlog::of(TURNS_PER_CORE_TARGET, 0).can_wait());
        assert!(!Backlog::of(0, DIRTY_PER_CORE_TARGET).can_wait());
        assert!(!Backlog::of(usize::MAX, usize::MAX).can_wait());
    }

    #[test]
    fn checkpoints_speed_up_gradually_until_the_maximum() {
        let levels = |target: usize| {
            let max = target + target / 4;
            [target, target.midpoint(max), max, max + 1]
        };
        let by_turns = levels(TURNS_PER_CORE_TARGET).map(|n| Backlog::of(n, 0));
        let by_dirty = levels(DIRTY_PER_CORE_TARGET).map(|n| Backlog::of(0, n));
        assert_eq!(by_turns.map(cores_at), [1.0 / 3.0, 0.5, 1.0, 2.0]);
        assert_eq!(by_dirty, by_turns);
    }
}
