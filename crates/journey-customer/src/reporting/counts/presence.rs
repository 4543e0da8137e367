//! The part of the counts that follows a customer to another partition.
//!
//! Historical counts stay in their partition. Counts that later facts can decrement must move:
//! running instances, and exits that a revert can undo. The sums over all partitions do not change.

use std::collections::BTreeMap;

use journey_types::{DefinitionVersion, JourneyId, MessageStatus};

use super::{JourneyCounts, StatusKey, add_one, statuses};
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

    /// Counts a customer's queued and dispatched messages.
    pub fn count_open_messages(
        counts: &mut BTreeMap<(JourneyId, DefinitionVersion), Self>,
        state: &CustomerState,
    ) {
        let messages = state.contact.messages.values();
        for message in messages.filter(|message| message.status <= MessageStatus::Dispatched) {
            let version = counts.entry((message.journey.clone(), message.version));
            statuses::count(&mut version.or_default().statuses, None, message);
        }
    }

    /// Withdraws the open messages of customers who were erased from a backup, as a live erasure
    /// does. `remaining` has the [open messages](Self::count_open_messages) of the partition.
    ///
    /// Call this for every partition. A merge or a resize moves a message without its count, and
    /// these differences cancel out only in the sum.
    pub fn withdraw_erased_messages(&mut self, remaining: &Self) {
        let open = self
            .statuses
            .extract_if(.., |key, _| key.status <= MessageStatus::Dispatched);
        let mut differences: Vec<_> = open.collect();
        for (key, n) in &remaining.statuses {
            statuses::add(&mut self.statuses, key.clone(), *n);
            differences.push((key.clone(), -n));
        }
        for (key, n) in differences {
            let status = MessageStatus::Withdrawn;
            statuses::add(&mut self.statuses, StatusKey { status, ..key }, n);
        }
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

#[cfg(test)]
mod tests {
    use journey_types::MessageStatus::{self, Dispatched, Queued, Sent, Withdrawn};

    use super::{JourneyCounts, StatusKey};

    fn counts(statuses: &[(MessageStatus, i64)]) -> JourneyCounts {
        let key = |status| StatusKey {
            content: "news".parse().unwrap(),
            channel: None,
            status,
        };
        let statuses = statuses.iter().map(|(status, n)| (key(*status), *n));
        JourneyCounts {
            statuses: statuses.collect(),
            ..JourneyCounts::default()
        }
    }

    #[test]
    fn only_the_open_messages_of_erased_customers_become_withdrawn() {
        // Of five messages, two moved to the other partition, which has sent one. One was erased.
        let mut first = counts(&[(Queued, 4), (Dispatched, 1)]);
        let mut second = counts(&[(Queued, -1), (Sent, 1)]);
        first.withdraw_erased_messages(&counts(&[(Queued, 2)]));
        second.withdraw_erased_messages(&counts(&[(Queued, 1)]));
        first.add(&second);
        assert_eq!(first, counts(&[(Queued, 3), (Sent, 1), (Withdrawn, 1)]));
    }
}
