//! A launch enrolls every customer who matches its filter.
//!
//! A paced launch enrolls all customers at once and staggers their first steps. Pacing therefore
//! needs no coordinator, survives failovers, and blocks no later operation.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_model::{Directive, DocumentKind, Operation};
use journey_types::{
    EnrollmentId, Fingerprint, InstanceNumber, JourneyId, TimeSpan, Timestamp, Verb, draw,
};

use super::InstanceChange;
use super::controls::CANCELLED;
use super::fact::OverrideFact;
use crate::journeys::entry::{Enrollment, EntrySource};
use crate::journeys::instance::{Ending, Instance};
use crate::kernel::{ConditionPlace, EvaluationSubject, SkipReason, Turn};

impl EntrySource {
    /// The number of the launch operation that caused this entry.
    pub(crate) fn launch(&self) -> Option<u32> {
        let Self::Enrolled(enrollment) = self else {
            return None;
        };
        Operation::of_enrollment(enrollment.id.as_str())
    }
}

impl<'a> Turn<'a> {
    pub(super) fn launch(&mut self, operation: &Operation, directive: &Directive) {
        let journey = directive.journey.clone();
        let (owners, workspace) = (
            &self.context.catalog.owners,
            Some(&self.state.key.workspace),
        );
        let is_open = owners.serves(DocumentKind::Journey, journey.as_str(), workspace);
        let Some(plan) = self.plan_to_enter(&journey).filter(|_| is_open) else {
            return;
        };
        self.end_cancelled_starts(&journey, operation.said.at);
        let subject = EvaluationSubject::outside(plan);
        let filter = directive.condition.as_ref();
        let matches = filter.map_or(Ok(true), |it| self.read(subject, |scope| it.holds(scope)).0);
        if matches == Ok(false) {
            return;
        }
        let id = EnrollmentId::new(Operation::enrollment_id(operation.number));
        let id = id.expect("a word and a number are an id");
        let fingerprint = Fingerprint::of_enrollment(self.context.cluster_key, &journey, &id);
        let input = BTreeMap::new();
        let enrollment = Arc::new(Enrollment { journey, id, input });
        if let Err(error) = matches {
            let place = ConditionPlace::Entry(&EntrySource::Enrolled(enrollment));
            let reason = format!(
                "the filter of launch {}: {}",
                operation.number, error.reason
            );
            self.report_skip(subject, place, SkipReason::NotEvaluated(reason));
            return self.record_unmet();
        }
        self.enroll(plan, &enrollment, fingerprint);
    }

    /// Ends the instances that wait for their start in a launch that was cancelled by `at`.
    /// Otherwise they would conflict with the entries of a new launch.
    fn end_cancelled_starts(&mut self, journey: &JourneyId, at: Timestamp) {
        let waiting: Vec<InstanceNumber> = self.state.overrides.starts.keys().copied().collect();
        for number in waiting {
            if let Some(instance) = self.state.instances.get(&number).cloned()
                && instance.journey == *journey
                && self.is_launch_cancelled(journey, &instance.entry)
                && self
                    .launch_of(journey, &instance.entry)
                    .is_none_or(|(it, _)| it.cancelled.as_ref().is_some_and(|it| it.at <= at))
            {
                self.end(&instance, Ending::Exited(CANCELLED.to_owned()));
            }
        }
    }

    /// The launch that caused an entry, with its pacing duration.
    pub(super) fn launch_of(
        &self,
        journey: &JourneyId,
        entry: &EntrySource,
    ) -> Option<(&'a Operation, TimeSpan)> {
        let operation = self.context.catalog.operations.get(&entry.launch()?)?;
        operation.verbs_of(journey).find_map(|verb| {
            let Verb::Launch { over, .. } = verb else {
                return None;
            };
            Some((&**operation, *over))
        })
    }

    /// Whether the entry belongs to a cancelled or reverted launch.
    pub(in crate::journeys) fn is_launch_cancelled(
        &self,
        journey: &JourneyId,
        entry: &EntrySource,
    ) -> bool {
        if let Some(number) = entry.launch()
            && let Some(control) = self.control(journey)
            && control.cancelled_launches.contains(&number)
        {
            return true;
        }
        self.launch_of(journey, entry).is_some_and(|(launch, _)| {
            launch.cancelled.is_some() || self.context.catalog.reverted_by(launch.number).is_some()
        })
    }

    /// Counts a new instance for its launch, and assigns its start time.
    pub(in crate::journeys) fn record_launched(&mut self, number: InstanceNumber) {
        let Some(instance) = self.state.instances.get(&number) else {
            return;
        };
        let Some((launch, over)) = self.launch_of(&instance.journey, &instance.entry) else {
            return;
        };
        let instance = Arc::clone(instance);
        self.count_affected(launch, &instance, InstanceChange::Entered);
        if over <= TimeSpan::ZERO || instance.held_out {
            return;
        }
        let key = &self.state.key;
        let drawn = draw([
            "launch",
            key.workspace.as_str(),
            instance.journey.as_str(),
            key.customer.as_str(),
        ]);
        let after_ms = drawn % over.ms().unsigned_abs();
        let until = launch
            .said
            .at
            .plus(TimeSpan::from_ms(after_ms.cast_signed()));
        self.postpone_overdue(number, until);
        if until > self.stamp {
            self.record(OverrideFact::StartDeferred {
                instance: number,
                until,
            });
        }
    }

    /// The start time of an instance that has not started yet, if that time is in the future.
    pub(super) fn starts_at(&self, instance: &Instance) -> Option<Timestamp> {
        self.paced_start(instance).filter(|at| *at > self.stamp)
    }

    /// An instance's start time in a launch. Pauses shift it like a timer, which preserves the pacing.
    pub(super) fn paced_start(&self, instance: &Instance) -> Option<Timestamp> {
        let start = self.state.overrides.starts.get(&instance.number)?;
        let paused = self
            .control(&instance.journey)
            .map_or(0, |it| it.paused_total.ms());
        Some(start.plus(TimeSpan::from_ms(paused - instance.paused_total.ms())))
    }
}
