//! When, and under which identifier, a person was assigned to each experiment, holdout and canary.
//!
//! A merge keeps the assignment that was drawn first. A split gives each side its own one back.

use std::collections::BTreeSet;

use journey_types::{CustomerId, Timestamp};

use super::holdings::Holdings;
use crate::identity::state::Assignment;
use crate::journeys::{Journeys, Participation};
use crate::kernel::limits::SUPERSEDED_ASSIGNMENTS_MAX;

impl Journeys {
    fn take_participation(&mut self, of: &Assignment) -> Option<Participation> {
        let memory = self.memories.get_mut(&of.journey)?;
        memory.participations.remove(&of.experiment)
    }
}

impl Holdings {
    /// Adds an assignment for each participation without one, which predates all recorded ones.
    pub(super) fn backfill_assignments(&mut self) {
        let assignments = &mut self.merges.assignments;
        for (journey, memory) in self.journeys.memories.iter() {
            for experiment in memory.participations.keys() {
                if !assignments
                    .iter()
                    .any(|it| it.is_active_for(journey, experiment))
                {
                    assignments.push(Assignment {
                        journey: journey.clone(),
                        experiment: experiment.clone(),
                        drawn_at: Timestamp::EPOCH,
                        member: None,
                        superseded: None,
                    });
                }
            }
        }
    }

    /// Leaves only one side of a merge with a participation in each experiment. The first draw wins
    /// within a phase, and the later draw wins across phases, because it belongs to the newer
    /// phase.
    pub(super) fn merge_assignments(&mut self, other: &mut Self) {
        let assignments = &mut self.merges.assignments;
        for mut brought in std::mem::take(&mut other.merges.assignments) {
            let (journey, experiment) = (&brought.journey, brought.experiment.as_str());
            let own = assignments
                .iter_mut()
                .find(|it| it.is_active_for(journey, experiment));
            if let Some(own) = own.filter(|_| brought.superseded.is_none()) {
                let phase =
                    |of: &Journeys| of.participation(journey, experiment).map(|it| it.phase);
                let is_replaced = if phase(&self.journeys) == phase(&other.journeys) {
                    brought.drawn_at < own.drawn_at
                } else {
                    brought.drawn_at > own.drawn_at
                };
                let (loser, journeys) = if is_replaced {
                    (own, &mut self.journeys)
                } else {
                    (&mut brought, &mut other.journeys)
                };
                loser.superseded = journeys.take_participation(loser);
            }
            assignments.push(brought);
        }
        let n_superseded = assignments
            .iter()
            .filter(|it| it.superseded.is_some())
            .count();
        let n_excess = n_superseded.saturating_sub(SUPERSEDED_ASSIGNMENTS_MAX);
        let superseded = assignments.extract_if(.., |it| it.superseded.is_some());
        superseded.take(n_excess).for_each(drop);
    }

    /// Moves the assignments of the leaving members to the holdings that are split off.
    pub(super) fn split_assignments(&mut self, gone: &mut Self, leaving: &BTreeSet<CustomerId>) {
        let is_leaving =
            |it: &mut Assignment| it.member.as_ref().is_some_and(|id| leaving.contains(id));
        gone.merges.assignments = self.merges.assignments.extract_if(.., is_leaving).collect();
        self.restore_assignments(&gone.merges.assignments);
        gone.restore_assignments(&self.merges.assignments);
    }

    /// Drops the participations that belong to the other side of a split, and reactivates the first
    /// own assignment for each of those experiments.
    fn restore_assignments(&mut self, others: &[Assignment]) {
        for other in others.iter().filter(|it| it.superseded.is_none()) {
            let (journey, experiment) = (&other.journey, other.experiment.as_str());
            let own = &mut self.merges.assignments;
            if own.iter().any(|it| it.is_active_for(journey, experiment)) {
                continue;
            }
            self.journeys.take_participation(other);
            let own = own.iter_mut().filter(|it| it.is_for(journey, experiment));
            if let Some(part) = own
                .min_by_key(|it| it.drawn_at)
                .and_then(|it| it.superseded.take())
            {
                let memory = self.journeys.memories.get_or_default(journey.clone());
                memory.participations.insert(experiment.to_owned(), part);
            }
        }
    }
}
