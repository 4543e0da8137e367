//! Filtered pauses and stops. A paused instance behaves as in a paused journey.

use std::collections::{BTreeMap, BTreeSet};

use journey_model::{Directive, Operation};
use journey_types::{InstanceNumber, JourneyId, StepId, TimeSpan, Verb};

use super::fact::OverrideFact;
use super::{InstanceChange, InstancePause};
use crate::kernel::{EvaluationSubject, InstanceRef, Turn};

impl Turn<'_> {
    pub(super) fn pause_targets(
        &mut self,
        operation: &Operation,
        directive: &Directive,
        timers_run: bool,
    ) {
        let journey = &directive.journey;
        for (instance, (named, step)) in self.targets_and_senders(directive) {
            let known = self.state.overrides.pauses.get(&instance).cloned();
            let mut pause = known.unwrap_or_else(|| InstancePause {
                journey: journey.clone(),
                operations: BTreeSet::new(),
                held_since: None,
            });
            if !pause.operations.insert(operation.number) {
                continue;
            }
            if !timers_run {
                pause.held_since.get_or_insert(operation.clock_of(journey));
            }
            self.count_affected_at(operation, named, step, InstanceChange::Paused);
            let (pause, held_for) = (Some(pause), TimeSpan::ZERO);
            self.record(OverrideFact::PauseSet {
                instance,
                pause,
                held_for,
            });
            if let Some(running) = self.state.instances.get(&instance).cloned() {
                self.hold_instance(&running, false);
            }
        }
    }

    pub(super) fn resume_targets(&mut self, operation: &Operation, directive: &Directive) {
        if self.state.overrides.pauses.is_empty() {
            return;
        }
        let journey = &directive.journey;
        if directive.is_of_all() {
            self.lift_pauses(operation, journey, |_, _| true);
        } else if operation
            .lifted
            .iter()
            .any(|it| it.has_filter_of(directive))
        {
            self.lift_named_pauses(operation, journey);
        } else {
            let meant = self.targets_and_senders(directive);
            self.lift_pauses(operation, journey, |instance, _| {
                meant.contains_key(&instance)
            });
        }
    }

    /// Lifts the pauses that an operation names, except for instances that match another filter of
    /// the same pause operation.
    pub(super) fn lift_named_pauses(&mut self, operation: &Operation, journey: &JourneyId) {
        if self.state.overrides.pauses.is_empty() {
            return;
        }
        let catalog = self.context.catalog;
        let lifts = operation.lifts.iter();
        for (number, _) in lifts.filter(|(_, of)| of == journey.as_str()) {
            let left = catalog.pauses_left(*number, journey, operation.number);
            let stay = left
                .into_iter()
                .flat_map(|it| self.targets_and_senders(it).into_keys());
            let stay: BTreeSet<InstanceNumber> = stay.collect();
            self.lift_pauses(operation, journey, |instance, by| {
                by == *number && !stay.contains(&instance)
            });
        }
    }

    /// Lifts the pauses in a journey that `is_lifted` selects by instance and operation.
    pub(super) fn lift_pauses(
        &mut self,
        operation: &Operation,
        journey: &JourneyId,
        is_lifted: impl Fn(InstanceNumber, u32) -> bool,
    ) {
        let mut pauses = self.state.overrides.pauses.clone();
        pauses.retain(|instance, pause| {
            let n_before = pause.operations.len();
            pause
                .operations
                .retain(|by| *by == InstancePause::SUSPENSION || !is_lifted(*instance, *by));
            pause.journey == *journey && pause.operations.len() < n_before
        });
        if pauses.is_empty() {
            return;
        }
        self.journeys.lifted_at = Some(operation.said.at);
        let mut places =
            self.targets_and_senders(&Directive::of_all(journey.clone(), Verb::Resume));
        for (instance, pause) in pauses {
            let is_over = pause.operations.is_empty();
            if let Some((named, step)) = places.remove(&instance).filter(|_| is_over) {
                self.count_affected_at(operation, named, step, InstanceChange::Resumed);
            }
            let held_since = pause.held_since.filter(|_| is_over);
            let held_for = held_since.map(|since| operation.clock_of(journey).since(since));
            self.record(OverrideFact::PauseSet {
                instance,
                pause: (!is_over).then_some(pause),
                held_for: held_for.unwrap_or_default().max(TimeSpan::ZERO),
            });
        }
    }

    /// The matching instances, including ended ones with a queued message. For ended instances, the
    /// condition can read only the customer.
    fn targets_and_senders(
        &self,
        directive: &Directive,
    ) -> BTreeMap<InstanceNumber, (InstanceRef, StepId)> {
        let ended = self.ended_senders(directive);
        let meant = self.targets_of(directive);
        // A filter for a `parallel` step includes the branches, which are at their own steps.
        let parents = meant.iter().filter(|_| directive.step.is_some());
        let branches = parents.flat_map(|at| self.all_branches_of(at.instance.number));
        let branches: Vec<_> = branches.filter_map(|it| self.position(it)).collect();
        let running = meant.into_iter().chain(branches);
        let running = running.map(|at| (at.instance_ref(), at.instance.step.clone()));
        running
            .chain(ended)
            .map(|place| (place.0.number, place))
            .collect()
    }

    /// The reason why a filter rejects this entry, if any.
    pub(in crate::journeys) fn filter_rejection(
        &self,
        journey: &JourneyId,
        subject: EvaluationSubject<'_>,
    ) -> Option<&'static str> {
        let last = self.entry_filter(journey, subject)?;
        let is_pause = matches!(last.verb, Verb::Pause { .. });
        (last.verb != Verb::Resume).then_some(if is_pause { "paused" } else { "stopped" })
    }

    /// The last filtered pause, stop or resume that applies to this entry.
    pub(in crate::journeys) fn entry_filter(
        &self,
        journey: &JourneyId,
        subject: EvaluationSubject<'_>,
    ) -> Option<&Directive> {
        let mut filters = self.control(journey)?.filters.iter();
        let last = filters.rfind(|(number, directive)| {
            // An instance that enters by an earlier operation has this one applied afterwards.
            self.journeys
                .following
                .is_none_or(|it| it.number >= *number)
                && directive.step.is_none()
                && self.satisfies(directive, subject)
        });
        last.map(|(_, directive)| directive)
    }
}
