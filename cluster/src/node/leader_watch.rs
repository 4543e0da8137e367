//! Counts how often the groups of this node change their leader.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};

use journey_consensus::{GroupId, ReplicaId};

/// Counters for the leader change metrics.
#[derive(Debug, Default)]
pub(crate) struct LeaderChanges {
    /// Leader changes in partition groups.
    pub(crate) n_partitions: AtomicU64,
    /// Leader changes in the metadata group.
    pub(crate) n_metadata: AtomicU64,
}

/// Tracks the last known leader of each group.
#[derive(Debug, Clone, Default)]
pub(crate) struct LeaderWatch {
    leaders: BTreeMap<GroupId, ReplicaId>,
}

impl LeaderWatch {
    /// Records a group's current leader. The first leader does not count as a change, and neither
    /// does the same leader returning after a leaderless period.
    pub(crate) fn look(
        &mut self,
        group: GroupId,
        leader: Option<ReplicaId>,
        changes: &LeaderChanges,
    ) {
        let Some(leader) = leader else { return };
        let before = self.leaders.insert(group, leader);
        if before.is_some_and(|before| before != leader) {
            let counter = if group == GroupId::METADATA {
                &changes.n_metadata
            } else {
                &changes.n_partitions
            };
            counter.fetch_add(1, Ordering::Relaxed);
        }
    }
}

#[cfg(test)]
mod tests;
