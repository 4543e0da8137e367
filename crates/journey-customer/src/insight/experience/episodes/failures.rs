//! The detectors `failed_payment`, `error_then_support` and `error_then_exit`.

use journey_model::{Detector, DetectorRule, Failure};
use journey_types::{CustomerEvent, SourceName, TimeSpan, Value};

use super::Origin;
use crate::insight::experience::detectors::{Finding, has_error};
use crate::insight::experience::{LastError, Struggles};
use crate::kernel::Turn;

/// The classification of an event by the three detectors.
pub(super) struct EventFailure {
    /// Whether `failed_payment` selects the event.
    pub(super) is_payment: bool,
    /// Whether the event only refers to a failure. Dismissing an error does not show that the customer stayed.
    is_mention: bool,
    /// The window of `error_then_support`, if that detector selects the event.
    support_within: Option<TimeSpan>,
    /// The window of `error_then_exit`, if that detector selects the event.
    exit_within: Option<TimeSpan>,
}

impl EventFailure {
    const fn is_error(&self) -> bool {
        self.support_within.is_some() || self.exit_within.is_some()
    }

    /// Whether the event is not a failure and cannot follow one.
    pub(super) fn is_ordinary(&self, struggles: &Struggles) -> bool {
        !self.is_payment
            && !self.is_error()
            && struggles.last_error.is_none()
            && (struggles.evidence.iter()).all(|it| it.detector != Detector::FailedPayment)
    }
}

impl Turn<'_> {
    pub(super) fn classify(&self, event: &CustomerEvent) -> EventFailure {
        let name = event.name.as_str();
        let failure = Failure::of(
            name,
            event.properties.get("status").and_then(Value::as_text),
        );
        let window = |detector, is_built_in| {
            let rule: &DetectorRule = self.detector_rule(detector)?;
            rule.selects(name, is_built_in).then_some(rule.within)
        };
        let is_payment =
            window(Detector::FailedPayment, failure == Some(Failure::Payment)).is_some();
        let is_error =
            is_payment || failure.map_or_else(|| has_error(event), |it| it != Failure::Mention);
        EventFailure {
            is_payment,
            is_mention: failure == Some(Failure::Mention),
            support_within: window(Detector::ErrorThenSupport, is_error),
            exit_within: window(Detector::ErrorThenExit, is_error),
        }
    }

    /// A provider reports one failure in several events, so failures within the window count once.
    pub(super) fn failed_payment(
        &self,
        struggles: &Struggles,
        event: &CustomerEvent,
        failure: &EventFailure,
    ) -> Option<Finding> {
        let detector = Detector::FailedPayment;
        let rule = self
            .detector_rule(detector)
            .filter(|_| failure.is_payment)?;
        let at = event.occurred_at.min(self.stamp);
        let mut earlier = struggles
            .evidence
            .iter()
            .filter(|it| it.detector == detector);
        let is_counted =
            earlier.any(|it| (at.unix_ms() - it.at.unix_ms()).abs() <= rule.within.ms());
        (!is_counted).then(|| Finding {
            detector,
            about: event.name.to_string(),
            weight: rule.weight,
        })
    }

    /// A successful payment removes the evidence of earlier failed ones. Returns whether there was any.
    pub(super) fn resolve_payment(
        &self,
        struggles: &mut Struggles,
        event: &CustomerEvent,
        failure: &EventFailure,
    ) -> bool {
        let detector = Detector::FailedPayment;
        let at = event.occurred_at.min(self.stamp);
        let failed = struggles
            .evidence
            .iter()
            .filter(|it| it.detector == detector && it.at <= at);
        let failed: Vec<String> = failed.map(|it| it.about.clone()).collect();
        let is_success = |rule: &DetectorRule| detector.is_follow_up(rule, event.name.as_str());
        if failed.is_empty()
            || failure.is_payment
            || !self.detector_rule(detector).is_some_and(is_success)
        {
            return false;
        }
        (struggles.evidence).retain(|it| {
            !(it.detector.has_follow_ups() && it.at <= at && failed.contains(&it.about))
        });
        struggles.last_error.take_if(|it| it.at <= at);
        true
    }

    /// Remembers an error, or checks how the event follows the last one.
    pub(super) fn track_error(
        &mut self,
        struggles: &mut Struggles,
        event: &CustomerEvent,
        failure: &EventFailure,
    ) {
        let (name, at) = (event.name.as_str(), event.occurred_at.min(self.stamp));
        // An event that occurred before the error does not follow it, even if it arrives later.
        if struggles.last_error.as_ref().is_some_and(|it| at < it.at) {
            return;
        }
        let follows = |detector: Detector| {
            self.detector_rule(detector)
                .filter(|it| detector.is_follow_up(it, name))
        };
        if let Some(mut error) = struggles.last_error.take() {
            let (support, exit) = (
                follows(Detector::ErrorThenSupport),
                follows(Detector::ErrorThenExit),
            );
            error.support_until = error.support_until.filter(|until| at <= *until);
            error.exit_due_at = error
                .exit_due_at
                .filter(|_| exit.is_some() || failure.is_mention);
            if let Some(rule) = support.filter(|_| error.support_until.is_some()) {
                let finding = Finding {
                    detector: Detector::ErrorThenSupport,
                    about: error.event.to_string(),
                    weight: rule.weight,
                };
                let origin = Origin {
                    at,
                    source: &event.source,
                    journeys: error.journeys,
                };
                // A contact that quotes an error code is not another error.
                return self.add_evidence(struggles, finding, origin);
            }
            let is_watched = error.support_until.is_some() || error.exit_due_at.is_some();
            struggles.last_error = is_watched.then_some(error);
        }
        if failure.is_error() {
            struggles.last_error = Some(LastError {
                event: event.name.clone(),
                at,
                journeys: self.journeys_of_event(event),
                support_until: failure.support_within.map(|it| at.plus(it)),
                // From the arrival, because the next events of a late batch are still on their way.
                exit_due_at: failure.exit_within.map(|it| self.stamp.plus(it)),
            });
        }
    }

    /// Adds the evidence of `error_then_exit` if its deadline has passed.
    pub(super) fn detect_exit(&mut self, struggles: &mut Struggles, source: &SourceName) {
        let detector = Detector::ErrorThenExit;
        if let Some(error) = &mut struggles.last_error
            && let Some(due_at) = error.exit_due_at.take_if(|at| *at < self.stamp)
            && let Some(rule) = self.detector_rule(detector)
        {
            let finding = Finding {
                detector,
                about: error.event.to_string(),
                weight: rule.weight,
            };
            // A late error has aged, and so has the exit after it.
            let at = due_at.min(error.at.plus(rule.within));
            let origin = Origin {
                at,
                source,
                journeys: error.journeys.clone(),
            };
            self.add_evidence(struggles, finding, origin);
        }
    }
}
