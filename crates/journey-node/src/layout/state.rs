//! The slot map of a cluster, and the state of a resize.

use journey_types::{PartitionId, SlotMap, SlotMove, Timestamp};
use serde::{Deserialize, Serialize};

/// Which partition owns each slot, and how far a resize has come.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Layout {
    /// The owner of each slot.
    pub slots: SlotMap,
    /// The number of moves ever claimed, which is the number of the current or last move.
    pub n_moves: u64,
    /// The resize in progress.
    pub resize: Option<Resize>,
}

/// A resize in progress.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Resize {
    /// The number of partitions at its end.
    pub n_partitions: u32,
    /// When it was requested.
    pub started_at: Timestamp,
    /// The number of slots that it moves in total.
    pub n_slots: u32,
    /// The number of customers that it has moved so far.
    pub n_customers_moved: u64,
    /// The move in progress.
    pub current: Option<(SlotMove, MovePhase)>,
    /// The reason why the next move has not started.
    pub waits_for: Option<ResizeWait>,
    /// The end of a backup's lease. No move is claimed before this time.
    pub held_until: Option<Timestamp>,
}

/// How far a move has come.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MovePhase {
    /// The move is announced, and can still be withdrawn.
    Claimed,
    /// The slots may be frozen in the source, so the move must be finished.
    Started,
    /// The slot map names the target. The source has yet to release the slots.
    Switched,
}

/// What a resize waits for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ResizeWait {
    /// The target lacks voters or a leader.
    Replicas(PartitionId),
    /// A partition is scanning its customers.
    Sweep(PartitionId),
    /// A backup is being taken.
    Backup,
    /// A workspace is being deleted.
    WorkspaceDeletion,
    /// Aggregates are being backfilled.
    Backfill,
    /// A canary is limited to a number of customers.
    Canary,
    /// The cluster is held after a restore.
    RestoreHold,
    /// A disk is nearly full.
    DiskSpace,
}

impl Layout {
    /// The layout of a cluster that was never resized.
    #[must_use]
    pub fn founded(n_partitions: u32) -> Self {
        Self {
            slots: SlotMap::founded(n_partitions),
            n_moves: 0,
            resize: None,
        }
    }

    /// The move in progress.
    #[must_use]
    pub fn current_move(&self) -> Option<(SlotMove, MovePhase)> {
        self.resize.as_ref()?.current
    }

    /// Whether a move is in progress.
    #[must_use]
    pub fn is_moving(&self) -> bool {
        self.current_move().is_some()
    }

    /// The number of partitions, including those that a resize has not given slots yet.
    #[must_use]
    pub fn n_partitions_planned(&self) -> u32 {
        let resize = self.resize.as_ref();
        resize.map_or(self.slots.n_partitions(), |it| it.n_partitions)
    }

    /// The number of partitions that own slots or are receiving their first ones.
    #[must_use]
    pub fn n_partitions_in_use(&self) -> u32 {
        let n_with_target = self.current_move().map_or(0, |(it, _)| it.to.get() + 1);
        self.slots.n_partitions().max(n_with_target)
    }

    /// Whether a partition is not in use yet, so that it holds no customers.
    #[must_use]
    pub fn is_empty(&self, partition: PartitionId) -> bool {
        partition.get() >= self.n_partitions_in_use()
    }
}
