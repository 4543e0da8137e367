//! Chooses the next reconciliation step for a partition.
//!
//! The step follows from the placement table and the group's membership, with no saved progress, so
//! a new leader can resume after a crash.
//!
//! ```text
//!   Joining ─► learner ─► caught up ─► votes ─► table: Promoted
//!   Leaving ─► leadership transferred ─► demoted ─► removed ─► table: Retired ─► erased
//! ```
//!
//! Replicas are promoted one at a time, and no voter is demoted until all joining replicas vote.

use std::collections::BTreeSet;

use journey_consensus::{
    GroupMembership, PartitionPlacement, PlacementChange, ReplicaId, ReplicaRole,
};

/// Maximum lag, in log entries, at which a learner is promoted. Under load, the lag is never zero.
pub(super) const PROMOTE_LAG_MAX: u64 = 256;

/// The leader's next action.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Step {
    /// Add the replica to the group as a learner.
    AddLearner(ReplicaId),
    /// Replace the voter set. This also completes an interrupted membership change.
    SetVoters(BTreeSet<ReplicaId>),
    /// Remove the learner from the group.
    RemoveLearner(ReplicaId),
    /// Update the placement table.
    Table(PlacementChange),
    /// Transfer leadership to the replica.
    Transfer(ReplicaId),
}

/// The leader's view of its group.
#[derive(Debug, Clone)]
pub(super) struct View<'a> {
    /// This replica, which leads.
    pub(super) own: ReplicaId,
    pub(super) row: &'a PartitionPlacement,
    /// The replica ID up to which the placement table that contains `row` is complete.
    pub(super) known_through: ReplicaId,
    pub(super) membership: &'a GroupMembership,
}

/// Returns the next step, if any. `lag_of` returns a replica's lag, if known.
pub(super) fn next(view: &View<'_>, lag_of: impl Fn(ReplicaId) -> Option<u64>) -> Option<Step> {
    let View {
        row, membership, ..
    } = view;
    let voters = &membership.voters;
    if membership.is_joint {
        return Some(Step::SetVoters(view.finished_voters()));
    }
    let is_near = |replica: ReplicaId| lag_of(replica).is_some_and(|lag| lag <= PROMOTE_LAG_MAX);
    let mut wanted = row
        .replicas
        .iter()
        .filter(|placed| placed.role != ReplicaRole::Leaving)
        .map(|placed| placed.replica);
    let outside =
        |replica: &ReplicaId| !voters.contains(replica) && !membership.learners.contains(replica);
    if let Some(new) = wanted.clone().find(outside) {
        return Some(Step::AddLearner(new));
    }
    let joining = || row.of_role(ReplicaRole::Joining);
    if let Some(voter) = joining().find(|placed| voters.contains(&placed.replica)) {
        return Some(Step::Table(PlacementChange::Promoted(voter.replica)));
    }
    if let Some(ready) =
        wanted.find(|replica| membership.learners.contains(replica) && is_near(*replica))
    {
        let with = voters.iter().copied().chain([ready]);
        return Some(Step::SetVoters(with.collect()));
    }
    if joining().next().is_some() {
        // No replica leaves until all joining replicas are voters.
        return None;
    }
    view.next_of_leaving(is_near)
}

impl View<'_> {
    fn role_of(&self, replica: ReplicaId) -> Option<ReplicaRole> {
        self.row.replica(replica).map(|placed| placed.role)
    }

    /// Whether the placement table marks the replica as leaving or has already dropped it.
    fn is_to_go(&self, replica: ReplicaId) -> bool {
        match self.role_of(replica) {
            Some(role) => role == ReplicaRole::Leaving,
            // A replica with a higher ID was added by a newer table.
            None => replica <= self.known_through,
        }
    }

    /// The voter set that completes an interrupted membership change. Leaving voters are kept only
    /// if no other voter would remain or a replica is still joining.
    fn finished_voters(&self) -> BTreeSet<ReplicaId> {
        let voters = &self.membership.voters;
        let stay = voters.iter().copied();
        let stay: BTreeSet<ReplicaId> = stay.filter(|voter| !self.is_to_go(*voter)).collect();
        let joins = self.row.of_role(ReplicaRole::Joining).next().is_some();
        if stay.is_empty() || joins {
            return voters.clone();
        }
        stay
    }

    fn next_of_leaving(&self, is_near: impl Fn(ReplicaId) -> bool) -> Option<Step> {
        let voters = &self.membership.voters;
        let stay: BTreeSet<ReplicaId> = voters
            .iter()
            .copied()
            .filter(|voter| !self.is_to_go(*voter))
            .collect();
        let all_vote = self
            .row
            .of_role(ReplicaRole::Voter)
            .all(|placed| voters.contains(&placed.replica));
        if !all_vote || stay.is_empty() {
            // A planned voter that does not vote yet is still catching up. Keep all replicas until
            // it is promoted.
            return None;
        }
        if stay.len() < voters.len() {
            if stay.contains(&self.own) {
                return Some(Step::SetVoters(stay));
            }
            // The leader does not demote itself: it transfers leadership first.
            let preferred = Some(self.row.preferred).filter(|replica| stay.contains(replica));
            let target = preferred.filter(|replica| is_near(*replica));
            let target = target.or_else(|| stay.iter().copied().find(|replica| is_near(*replica)));
            return target.map(Step::Transfer);
        }
        let mut learners = self.membership.learners.iter().copied();
        if let Some(gone) = learners.find(|learner| self.is_to_go(*learner)) {
            return Some(Step::RemoveLearner(gone));
        }
        if let Some(left) = self.row.of_role(ReplicaRole::Leaving).next() {
            return Some(Step::Table(PlacementChange::Retired(left.replica)));
        }
        let preferred = self.row.preferred;
        let should_transfer =
            preferred != self.own && voters.contains(&preferred) && is_near(preferred);
        should_transfer.then_some(Step::Transfer(preferred))
    }
}
