//! Tracks leadership transfers, so that commands wait briefly during one instead of failing.
//!
//! ```text
//!   request ─► pass ─ leader known ──► submit or forward ─► release the pass
//!               └──── no leader: wait for one, with a timeout
//!   transfer ─► begin: no passes for the partition ─► leader steps down ─► new leader ─► end
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use journey_types::PartitionId;
use parking_lot::Mutex;
use tokio::sync::{OwnedRwLockReadGuard, RwLock};
use tokio::time::Instant;

/// The partitions whose leadership this node transfers now. Clones are the same set.
#[derive(Debug, Clone, Default)]
pub struct LeadershipTransfers {
    pub moving: Arc<RwLock<BTreeSet<PartitionId>>>,
    /// Since when a partition has been without a leader.
    pub(crate) leaderless: Arc<Mutex<BTreeMap<PartitionId, Instant>>>,
}

/// A guard that a request holds from its leader lookup until its commands are sent.
pub(crate) type Pass = OwnedRwLockReadGuard<BTreeSet<PartitionId>>;

/// A leadership transfer in progress. Dropping it releases the waiting commands.
#[derive(Debug)]
pub struct LeadershipTransfer {
    leadership_transfers: LeadershipTransfers,
    partition: PartitionId,
}

impl LeadershipTransfers {
    /// Holds new commands for the partition. Returns once the commands that already had a pass have
    /// been submitted.
    ///
    /// # Cancel safety
    /// Safe: nothing waits.
    pub async fn begin(&self, partition: PartitionId) -> LeadershipTransfer {
        self.moving.write().await.insert(partition);
        LeadershipTransfer {
            leadership_transfers: self.clone(),
            partition,
        }
    }

    /// Changes the routes while no request holds a pass, so that a request's leaders stay the same
    /// until its commands are sent.
    ///
    /// # Cancel safety
    /// Safe: nothing has changed.
    pub async fn between_passes(&self, change: impl FnOnce()) {
        let _none_held = self.moving.write().await;
        change();
    }
}

impl Drop for LeadershipTransfer {
    fn drop(&mut self) {
        let partition = self.partition;
        // Passes are held for a moment only.
        if let Ok(mut moving) = self.leadership_transfers.moving.try_write() {
            moving.remove(&partition);
            return;
        }
        let moving = Arc::clone(&self.leadership_transfers.moving);
        tokio::spawn(async move { moving.write().await.remove(&partition) });
    }
}
