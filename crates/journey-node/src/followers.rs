//! Which replicas that this node's groups wait for stand still: they lack entries and take none.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use journey_consensus::{GroupHandle, GroupId, ReplicaId};

/// How long a replica may lack entries and take none: an election and a snapshot's first pieces are
/// quicker.
const STANDSTILL_MAX: Duration = Duration::from_secs(5);

/// A replica of a group.
pub type Follower = (GroupId, ReplicaId);

/// Remembers since when each replica lacks the same entries.
#[derive(Debug, Clone, Default)]
pub struct FollowerWatch {
    behind: BTreeMap<Follower, (Option<u64>, Instant)>,
}

impl FollowerWatch {
    /// Takes in up to where the replicas are that lack something (`None`: not heard of), and
    /// answers which stand still.
    pub fn look(
        &mut self,
        now: Instant,
        behind: impl IntoIterator<Item = (Follower, Option<u64>)>,
    ) -> BTreeSet<Follower> {
        let before = std::mem::take(&mut self.behind);
        for (follower, position) in behind {
            let same = before.get(&follower).filter(|(then, _)| *then == position);
            let since = same.map_or(now, |(_, since)| *since);
            self.behind.insert(follower, (position, since));
        }
        let stands = |since: Instant| now.saturating_duration_since(since) >= STANDSTILL_MAX;
        let still = self.behind.iter().filter(|(_, (_, since))| stands(*since));
        still.map(|(follower, _)| *follower).collect()
    }
}

/// The replicas of a group led here that lack entries, and up to where each has them.
pub fn behind(group: &GroupHandle) -> Vec<(Follower, Option<u64>)> {
    if !group.leadership().borrow().is_leader {
        return Vec::new();
    }
    let last = group.metrics().last_index;
    let membership = group.membership();
    let all = membership.voters.into_iter().chain(membership.learners);
    let positions = all.map(|replica| {
        let lag = group.lag_of(replica);
        let position = lag.map(|lag| last.saturating_sub(lag));
        ((group.group(), replica), lag, position)
    });
    let lacking = positions.filter(|(_, lag, _)| *lag != Some(0));
    lacking
        .map(|(follower, _, position)| (follower, position))
        .collect()
}

#[cfg(test)]
mod tests;
