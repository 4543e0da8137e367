//! The part of the counts that follows a customer to another partition.
//!
//! Historical counts stay in their partition. Counts that later facts can decrement must move:
//! running instances, and exits that a revert can undo. The sums over all partitions do not change.

use std::collections::BTreeMap;

use journey_types::{DefinitionVersion, JourneyId};

use super::{JourneyCounts, add_one};
use crate::journeys::Ending;
use crate::kernel::{CustomerState, TransferCount};

impl JourneyCounts {
    /// Counts a customer's arrival in a partition. The target [adds](Self::add) these counts, and
    /// the source [gives them up](Self::count_departure).
    pub fn count_arrival(
        counts: &mut BTreeMap<(JourneyId, DefinitionVersion), Self>,
        state: &CustomerState,
    ) {
        let mut entered: Vec<&JourneyId> = Vec::new();
        for instance in state.instances.values() {
            let (journey, is_branch) = (&instance.journey, instance.parent.is_some());
            let is_secondary = entered.contains(&journey);
            if !is_branch && !is_secondary {
                entered.push(journey);
            }
            let version = counts.entry((journey.clone(), instance.version));
            version.or_default().transfer(TransferCount {
                incoming: true,
                step: (!instance.held_out).then_some(&instance.step),
                is_parked: instance.parked.is_some(),
                is_secondary,
                is_branch,
            });
        }
        for savepoint in state.overrides.savepoints.values() {
            if let Some((version, reason)) = &savepoint.exited {
                let version = counts.entry((savepoint.instance.journey.clone(), *version));
                let version = version.or_default();
                version.n_moved_in += 1;
                add_one(&mut version.exited, reason.as_str());
            }
        }
    }

    /// Counts the departure of customers whose [arrival](Self::count_arrival) is given.
    pub fn count_departure(&mut self, arrival: &Self) {
        self.n_moved_out += arrival.n_moved_in;
        self.n_parked_ended += arrival.n_parked;
        self.n_secondary_ended += arrival.n_secondary;
        self.held_out = self.held_out.saturating_sub(arrival.held_out);
        for (step, moved) in &arrival.steps {
            let step = self.step(step);
            step.entered = step.entered.saturating_sub(moved.entered);
        }
        for (reason, n_moved) in &arrival.exited {
            if let Some(n) = self.exited.get_mut(reason) {
                *n = n.saturating_sub(*n_moved);
            }
        }
        self.exited.retain(|_, n| *n > 0);
    }

    /// Ends the instances of customers who were erased from a backup, as a live erasure does.
    /// `remaining` is the [arrival](Self::count_arrival) of all other customers of the partition.
    pub fn end_erased_instances(&mut self, remaining: &Self) {
        let n_erased = self.inside().saturating_sub(remaining.inside());
        if n_erased > 0 {
            *self.exited.entry(Ending::ERASED.to_owned()).or_default() += n_erased;
        }
        self.n_parked_ended += self.parked().saturating_sub(remaining.parked());
        self.n_held_out_ended += self.held_out_now().saturating_sub(remaining.held_out);
        // Only the difference has a meaning, summed over all versions.
        self.n_secondary = self.n_secondary_ended + remaining.n_secondary;
        for (id, step) in &mut self.steps {
            let n_remaining = remaining.steps.get(id).map_or(0, |it| it.entered);
            step.left += step.now().saturating_sub(n_remaining);
        }
    }
}
