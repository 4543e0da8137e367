//! Measures the global holdout: customers join a group, convert, and are recounted after a merge.

use journey_model::GlobalHoldout;
use journey_types::{CustomerEvent, Timestamp};

use super::arbiter::{self, Reason};
use super::intent::Intent;
use crate::insight::{HoldoutMembership, HoldoutPeriod};
use crate::journeys::{ExperimentFact, micros_of};
use crate::kernel::{EvaluationSubject, Turn};
use crate::profile::RecentEvent;

impl<'a> Turn<'a> {
    fn holdout_period(&self, settings: &GlobalHoldout) -> HoldoutPeriod {
        HoldoutPeriod::of(settings, self.context.catalog, &self.state.key.workspace)
    }

    /// Whether a message of this purpose would start the customer's measurement.
    pub(super) fn would_join_global_holdout(&self, purpose: &str) -> bool {
        self.global_holdout().is_some_and(|settings| {
            let catalog = self.context.catalog;
            settings.covers(purpose) && self.state.holdout_membership(settings, catalog).is_none()
        })
    }

    /// Starts the customer's measurement, in either group. Call it when a message has consent and a
    /// channel, and before anything that depends on the group.
    pub(super) fn join_global_holdout(&mut self, purpose: &str) {
        if let Some(settings) = self.global_holdout()
            && self.would_join_global_holdout(purpose)
        {
            let (period, is_held_out) = (
                self.holdout_period(settings),
                settings.draws(&self.state.key),
            );
            self.add_to_membership(HoldoutMembership::new(period, is_held_out, self.stamp));
        }
    }

    /// Starts the customer's measurement if the intent has consent and a channel.
    pub(super) fn join_global_holdout_by(&mut self, intent: &Intent<'a>) {
        let purpose = &intent.plan.policy.purpose;
        if self.would_join_global_holdout(purpose)
            && matches!(
                arbiter::permitted_channels(self, intent),
                Ok(_) | Err(Reason::GlobalHoldout)
            )
        {
            self.join_global_holdout(purpose);
        }
    }

    /// Counts an event for the goals of the global holdout.
    pub(crate) fn count_holdout_conversion(&mut self, event: &CustomerEvent) {
        let Some(settings) = self.global_holdout() else {
            return;
        };
        let subject = EvaluationSubject::default().with_event(event);
        for goal in &settings.goals {
            if goal.reached_by.event == event.name
                && let Some(own) = self
                    .state
                    .holdout_membership(settings, self.context.catalog)
                && own.joined_at <= event.occurred_at
                && self.passes(goal.reached_by.condition.as_ref(), subject)
            {
                let value = match goal.value_expression() {
                    Some(expression) => {
                        let value = self.evaluate(expression, subject).ok();
                        value.and_then(|it| micros_of(&it).ok())
                    }
                    None => Some(goal.constant_value_micros()),
                };
                let conversion = HoldoutMembership {
                    goals: [goal.id.clone()].into(),
                    value_micros: value.unwrap_or(0),
                    has_invalid_value: value.is_none(),
                    ..own.clone()
                };
                self.add_to_membership(conversion);
            }
        }
    }

    fn add_to_membership(&mut self, added: HoldoutMembership) {
        let period = added.period.clone();
        let of_period = |turn: &Self| -> Vec<HoldoutMembership> {
            let all = turn.state.learning.global_holdout.iter();
            all.filter(|it| it.period == period).cloned().collect()
        };
        let before = of_period(self);
        self.record(ExperimentFact::GlobalHoldoutRecorded(added));
        let after = of_period(self);
        self.record(ExperimentFact::GlobalHoldoutCounted { before, after });
    }

    /// Corrects the sums after a merge or a split has replaced these memberships. An erasure or an
    /// expiry corrects nothing: removing the customers who leave would bias the comparison.
    pub(crate) fn recount_global_holdout(&mut self, before: Vec<HoldoutMembership>) {
        if before != self.state.learning.global_holdout {
            let after = self.state.learning.global_holdout.clone();
            self.record(ExperimentFact::GlobalHoldoutCounted { before, after });
        }
    }

    /// When the holder of these memberships joined the current period.
    fn joined_at(&self, memberships: &[HoldoutMembership]) -> Option<Timestamp> {
        let period = self.holdout_period(self.global_holdout()?);
        let current = memberships.iter().find(|it| it.period == period);
        current.map(|it| it.joined_at)
    }

    /// After a merge, counts the recent events of one side that came after the other side had
    /// joined, such as an order before a login. `memberships` are those that the first side had.
    pub(crate) fn catch_up_global_holdout(
        &mut self,
        memberships: &[HoldoutMembership],
        events: &[RecentEvent],
    ) {
        let Some(since) = self.joined_at(&self.state.learning.global_holdout) else {
            return;
        };
        let until = self.joined_at(memberships).unwrap_or(Timestamp::MAX);
        for recent in events {
            if since < recent.received_at && recent.received_at <= until {
                self.count_holdout_conversion(&recent.event);
            }
        }
    }
}
