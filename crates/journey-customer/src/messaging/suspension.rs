//! Suspensions: pauses by the customer or by struggle contagion. They work like an operator's pause
//! that holds timers, so the two can start and end in any order.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use journey_model::{Plan, Restraint, StepKind};
use journey_types::{InstanceNumber, JourneyId, TimeSpan, Timestamp};

use super::effect::OutboxRow;
use super::effect::request::Request;
use crate::insight::CareFact;
use crate::journeys::{InstancePause, OverrideFact};
use crate::kernel::Turn;

impl Turn<'_> {
    /// Whether anything of this customer may have to be suspended.
    fn may_suspend(&self) -> bool {
        self.state.contact.has_paused() || !self.state.care.struggles.are_calm()
    }

    /// The customer's pause suspends a journey that only sends non-service messages, so that a
    /// series does not pile up. A journey with calls or tasks runs on, and the gate holds its
    /// messages.
    fn is_paused_by_customer(&self, journey: &JourneyId) -> bool {
        let only_sends = |plan: &Arc<Plan>| {
            let mut kinds = plan.steps.iter().map(|step| &step.kind);
            self.state.contact.has_paused_purpose(&plan.policy.purpose)
                && kinds.clone().any(|it| matches!(it, StepKind::Message(_)))
                && !kinds.any(|it| matches!(it, StepKind::Call(_) | StepKind::Task(_)))
        };
        let published = self.context.catalog.journeys.get(journey);
        published.is_some_and(|it| it.versions.values().all(only_sends))
    }

    fn suspends(&self, journey: &JourneyId) -> bool {
        if journey.is_text_scoring() {
            return false;
        }
        if journey.is_transactional() {
            // These messages have no instance. The dispatch gate holds them where a policy applies.
            return false;
        }
        let struggles = &self.state.care.struggles;
        let restraint = || struggles.restraint_of(journey, self.context.catalog, self.stamp);
        self.is_paused_by_customer(journey)
            || (!struggles.are_calm() && matches!(restraint(), Some((Restraint::Suspend, ..))))
    }

    /// Applies due suspensions, also to the messages of ended instances, and lifts those that are
    /// over.
    pub(crate) fn apply_suspensions(&mut self) {
        if self.may_suspend() {
            let running = self
                .state
                .instances
                .values()
                .filter(|it| !it.held_out)
                .map(|it| (it.number, it.journey.clone()));
            let sending = self
                .state
                .outbox
                .values()
                .map(|it| (it.position.instance, it.journey.clone()));
            for (number, journey) in running.chain(sending).collect::<BTreeMap<_, _>>() {
                self.suspend_if_due(number, &journey);
            }
        }
        let is_over = |number: &InstanceNumber, pause: &InstancePause| {
            let is_sending = || {
                self.state
                    .outbox
                    .values()
                    .any(|row| row.position.instance == *number)
            };
            pause.is_suspension()
                && !(self.suspends(&pause.journey)
                    && (self.state.instances.contains_key(number) || is_sending()))
        };
        let over = self
            .state
            .overrides
            .pauses
            .iter()
            .filter(|(number, pause)| is_over(number, pause));
        let over: Vec<_> = over
            .map(|(number, pause)| (*number, pause.clone()))
            .collect();
        if over.is_empty() {
            return;
        }
        for (instance, mut pause) in over {
            pause.operations.remove(&InstancePause::SUSPENSION);
            let is_last = pause.operations.is_empty();
            let held_for = pause
                .held_since
                .filter(|_| is_last)
                .map(|since| self.clock_of(&pause.journey).since(since));
            let held_for = held_for.unwrap_or_default().max(TimeSpan::ZERO);
            self.record(OverrideFact::PauseSet {
                instance,
                pause: (!is_last).then_some(pause),
                held_for,
            });
        }
        self.apply_lifted_pauses();
    }

    pub(crate) fn suspend_if_due(&mut self, instance: InstanceNumber, journey: &JourneyId) {
        let known = self.state.overrides.pauses.get(&instance);
        if !self.suspends(journey) || known.is_some_and(InstancePause::is_suspension) {
            return;
        }
        let mut pause = known.cloned().unwrap_or_else(|| InstancePause {
            journey: journey.clone(),
            operations: BTreeSet::new(),
            held_since: None,
        });
        pause.operations.insert(InstancePause::SUSPENSION);
        pause.held_since.get_or_insert(self.clock_of(journey));
        self.record(OverrideFact::PauseSet {
            instance,
            pause: Some(pause),
            held_for: TimeSpan::ZERO,
        });
        if !self.is_paused_by_customer(journey) {
            // The timeline must explain the pause even after the struggle has ended.
            let struggles = &self.state.care.struggles;
            self.record(CareFact::StruggleReported {
                has_begun: true,
                words: struggles.describe_hold(journey, self.context.catalog, self.stamp),
                pauses: Some(instance),
            });
        }
        if let Some(running) = self.state.instances.get(&instance).cloned() {
            self.hold_instance(&running, false);
        }
    }

    /// The journey's clock, which stops while the whole journey is paused.
    fn clock_of(&self, journey: &JourneyId) -> Timestamp {
        let Some(control) = self.control(journey) else {
            return self.stamp;
        };
        let held = control.paused.as_ref().filter(|_| !control.timers_run);
        held.map_or(self.stamp, |pause| pause.at)
            .minus(control.paused_total)
    }

    /// Whether a pause keeps the row from being dispatched. A digest is never held as a whole: the
    /// gate takes its paused items out.
    pub(crate) fn is_row_paused(&self, row: &OutboxRow) -> bool {
        let purpose = row.message().map(|_| row.purpose.as_str());
        !row.is_digest() && self.pauses(&row.request(), purpose)
    }

    /// Whether a request's journey or instance is paused. A message, which has a purpose, is also
    /// held by the customer's own pause.
    pub(super) fn pauses(&self, request: &Request<'_>, purpose: Option<&str>) -> bool {
        self.context.catalog.is_paused(request.journey)
            || self
                .state
                .pause_of(request.instance, request.step)
                .is_some()
            || purpose.is_some_and(|it| self.state.contact.has_paused_purpose(it))
    }
}
