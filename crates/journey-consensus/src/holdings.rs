//! Tracks the durable log positions of peers, so that a restarted peer can detect data loss.

use std::collections::BTreeMap;

use parking_lot::Mutex;

use crate::ReplicaId;
use crate::raft_types::{LeaderId, LogId, Vote};

/// A replica's last log position and its leader at that time, which may be the replica itself.
///
/// A log only grows under one leader, and a newer leader's log supersedes it. An intact disk
/// therefore holds at least the greater of two values.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Holding {
    pub(crate) leader: LeaderId,
    pub(crate) last: Option<LogId>,
}

impl Holding {
    /// The position of a replica with this vote and last entry.
    pub(crate) fn by(vote: Option<Vote>, last: Option<LogId>) -> Option<Self> {
        let leader = vote?.leader_id;
        Some(Self { leader, last })
    }
}

/// The positions of one group's other replicas, as observed since startup.
#[derive(Debug, Default)]
pub(crate) struct Holdings(Mutex<BTreeMap<ReplicaId, Holding>>);

impl Holdings {
    /// Records a replica's durable position.
    pub(crate) fn note(&self, replica: ReplicaId, held: Holding) {
        let mut all = self.0.lock();
        let known = all.entry(replica).or_insert(held);
        *known = held.max(*known);
    }

    /// The positions of all replicas except `replica`.
    pub(crate) fn all_but(&self, replica: ReplicaId) -> Vec<(ReplicaId, Holding)> {
        let all = self.0.lock();
        let others = all.iter().filter(|(other, _)| **other != replica);
        others.map(|(other, held)| (*other, *held)).collect()
    }

    /// The replica's highest known position.
    pub(crate) fn of(&self, replica: ReplicaId) -> Option<Holding> {
        self.0.lock().get(&replica).copied()
    }
}

#[cfg(test)]
mod tests;
