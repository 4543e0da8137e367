//! Waits for a partition leader, so that commands are not rejected during a leader change.

use std::collections::BTreeSet;
use std::sync::Arc;

use journey_types::PartitionId;
use tokio::time::{Instant, sleep};

use crate::leadership_transfers::Pass;
use crate::limits::{LEADERLESS_PATIENCE, LEADERLESS_PAUSE};
use crate::node::Node;

impl Node {
    /// Waits until each partition in `concerned` has a known leader and no transfer in progress.
    ///
    /// The wait for a leader ends once a partition has been leaderless for `LEADERLESS_PATIENCE`.
    /// `concerned` is called only during leader changes.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn pass(&self, concerned: impl Fn() -> BTreeSet<PartitionId>) -> Pass {
        let leadership_transfers = self.hosted().leadership_transfers();
        let mut partitions = None;
        loop {
            let moving = Arc::clone(&leadership_transfers.moving).read_owned().await;
            if self.routes().is_alone() {
                return moving;
            }
            if moving.is_empty() && self.routes().is_complete(self.n_partitions()) {
                leadership_transfers.leaderless.lock().clear();
                return moving;
            }
            let partitions = partitions.get_or_insert_with(&concerned);
            let is_worth_waiting = |partition: &PartitionId| {
                moving.contains(partition) || self.awaits_leader(*partition)
            };
            if !partitions.iter().any(is_worth_waiting) {
                return moving;
            }
            drop(moving);
            sleep(LEADERLESS_PAUSE).await;
        }
    }

    /// Whether a partition has no leader, and has not been without one for long.
    fn awaits_leader(&self, partition: PartitionId) -> bool {
        let mut leaderless = self.hosted().leadership_transfers().leaderless.lock();
        if self.has_leader(partition) {
            leaderless.remove(&partition);
            return false;
        }
        let now = Instant::now();
        let since = *leaderless.entry(partition).or_insert(now);
        now.duration_since(since) < LEADERLESS_PATIENCE
    }

    /// Whether the leader is known. A stopped local partition counts, as it reports its own error.
    fn has_leader(&self, partition: PartitionId) -> bool {
        let here = self.partition(partition);
        let decides_here = here.is_some_and(|here| here.leads() || here.stopped().is_some());
        decides_here || self.routes().leader_elsewhere(partition).is_some()
    }
}
