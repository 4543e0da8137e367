//! Records when a quorum last acknowledged a leader. Leases and linearizable reads depend on it.
//!
//! openraft's own record can be too recent. It matches a response to requests by log position, so a
//! late response also counts for each later request that carries only a commit index. A replaced
//! leader could then serve stale reads.

use std::collections::{BTreeMap, BTreeSet};

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::raft_types::LeaderId;

/// For each replica of a group: the leader and the send time of the newest append that it accepted.
#[derive(Debug, Default)]
pub(crate) struct Acknowledgments(Mutex<BTreeMap<u64, (LeaderId, Instant)>>);

impl Acknowledgments {
    pub(crate) fn record(&self, replica: u64, leader: LeaderId, sent_at: Instant) {
        let mut all = self.0.lock();
        let newest = all.entry(replica).or_insert((leader, sent_at));
        // Heartbeats can overtake entries.
        *newest = (leader, sent_at).max(*newest);
    }

    /// Whether a majority of each voter set has accepted an append that `leader` sent at or after
    /// `since`. A joint membership has two sets.
    pub(crate) fn has_quorum(
        &self,
        leader: LeaderId,
        voter_sets: &[BTreeSet<u64>],
        since: Instant,
    ) -> bool {
        let all = self.0.lock();
        let has_acknowledged = |voter: &&u64| {
            let newest = all.get(voter);
            **voter == leader.node_id || newest.is_some_and(|it| it.0 == leader && it.1 >= since)
        };
        let has_majority = |voters: &BTreeSet<u64>| {
            2 * voters.iter().filter(has_acknowledged).count() > voters.len()
        };
        voter_sets.iter().all(has_majority)
    }
}

#[cfg(test)]
mod tests;
