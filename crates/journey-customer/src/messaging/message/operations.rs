//! The effect of bulk operations on messages that are not sent yet.

use std::collections::{BTreeMap, BTreeSet};

use journey_model::{Directive, Operation};
use journey_types::{InstanceNumber, JourneyId, StepId};

use crate::journeys::{Instance, InstanceChange};
use crate::kernel::{EvaluationSubject, InstanceRef, Turn};
use crate::messaging::effect::{BatchedMessage, OutboxRow};
use crate::messaging::message;

/// Why the queued messages of a deleted journey are withdrawn.
const DELETED: &str = "its journey was deleted";

impl Turn<'_> {
    /// Withdraws a launch's queued messages. A single-message journey ends immediately, long before
    /// the channel has sent the messages of a large launch.
    pub(crate) fn withdraw_launched(
        &mut self,
        of: u32,
        operation: &Operation,
        journey: &JourneyId,
    ) {
        let is_meant = |row: &OutboxRow| {
            row.launch == Some(of) && row.journey == *journey && !row.is_cancelled()
        };
        let since = format!("operation {of} was reverted");
        let catalog = self.context.catalog;
        let is_launched = |it: &BatchedMessage| {
            it.scope.entry.launch() == Some(of)
                && it.instance.journey == *journey
                && !it.request().is_kept(catalog)
        };
        let mut withdrawn: BTreeMap<_, _> = self
            .state
            .digest_items()
            .filter(|it| is_launched(it))
            .map(|it| (it.instance.number, (it.instance.clone(), it.step.clone())))
            .collect();
        let sent = self
            .state
            .sent_digest_items(self.stamp)
            .map(|it| it.instance.number);
        for instance in sent
            .chain(withdrawn.keys().copied())
            .collect::<BTreeSet<_>>()
        {
            message::withdraw_items(self, instance, is_launched, &since);
        }
        for row in message::withdraw_selected(self, is_meant, &since) {
            let (number, journey, version) = (row.position.instance, row.journey, row.version);
            let instance = InstanceRef {
                number,
                journey,
                version,
            };
            withdrawn.entry(number).or_insert((instance, row.step));
        }
        for (instance, step) in withdrawn.into_values() {
            self.count_affected_at(operation, instance, step, InstanceChange::Withdrawn);
        }
    }

    /// Withdraws the unsent messages and digest items requested since the savepoint. The instance
    /// will reach their steps again.
    pub(crate) fn withdraw_since(&mut self, of: u32, saved: &Instance) {
        let catalog = self.context.catalog;
        let Some(reverted) = catalog.operations.get(&of) else {
            return;
        };
        let since = format!("operation {of} was reverted");
        let is_later = |at| at >= reverted.said.at && at > saved.step_entered_at;
        let is_later_item = |it: &BatchedMessage| {
            it.scope.requested_at.is_some_and(is_later) && !it.request().is_kept(catalog)
        };
        message::withdraw_items(self, saved.number, is_later_item, &since);
        let is_meant = |row: &OutboxRow| {
            row.position.instance == saved.number
                && is_later(row.requested_at())
                && !row.is_cancelled()
                && saved.wait.awaited_effect != Some(row.effect)
        };
        message::withdraw_selected(self, is_meant, &since);
    }

    /// Withdraws the queued messages of a deleted journey.
    pub(crate) fn withdraw_deleted(&mut self, journey: &JourneyId) {
        let items = self.state.digest_items().map(|it| &it.instance);
        let items = items.filter(|it| it.journey == *journey);
        let instances: Vec<InstanceNumber> = items.map(|it| it.number).collect();
        for instance in instances {
            message::withdraw_items(self, instance, |_| true, DELETED);
        }
        message::withdraw_selected(self, |row| row.journey == *journey, DELETED);
    }

    /// The ended instances that a directive selects and that still have unsent effects.
    pub(crate) fn select_ended_senders(
        &self,
        directive: &Directive,
    ) -> impl Iterator<Item = (InstanceRef, StepId)> {
        let rows = self.state.outbox.values().filter(|row| !row.is_digest());
        let items = self.state.digest_items().map(|it| it.request());
        let requests = rows.map(|row| row.request()).chain(items).filter(|it| {
            let plan = it.plan(self.context.catalog);
            *it.journey == directive.journey
                && !self.state.instances.contains_key(&it.instance)
                && directive.step.as_ref().is_none_or(|step| step == it.step)
                && plan
                    .is_some_and(|plan| self.satisfies(directive, EvaluationSubject::outside(plan)))
        });
        requests.map(|it| (it.instance_ref(), it.step.clone()))
    }
}
