//! Counts how often the groups of this node change their leader.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};

use journey_consensus::{GroupId, ReplicaId};

/// What was counted, for whoever exports it.
#[derive(Debug, Default)]
pub(crate) struct LeaderChanges {
    /// Of partitions.
    pub(crate) n_partitions: AtomicU64,
    /// Of the metadata.
    pub(crate) n_metadata: AtomicU64,
}

/// Remembers who led each group last.
#[derive(Debug, Clone, Default)]
pub(crate) struct LeaderWatch {
    leaders: BTreeMap<GroupId, ReplicaId>,
}

impl LeaderWatch {
    /// Takes one look at a group in. Its first leader is no change, and neither is one that comes
    /// back after a while without any.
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
