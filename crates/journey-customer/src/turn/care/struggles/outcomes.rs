//! Opens, updates and closes the cases of bad outcomes.

use std::sync::Arc;

use journey_model::BadOutcome;
use journey_types::{CustomerEvent, EventName, StoredFormat, draw};

use super::EndCause;
use crate::bad_outcomes::case::{OutcomeCase, event_signal};
use crate::bad_outcomes::report::OutcomeModel;
use crate::learning::fact::LearningFact;
use crate::turn::Turn;

impl<'a> Turn<'a> {
    /// An event that journeyd raised can open or decide a case, but is not a signal.
    pub(in crate::turn::care) fn take_raised_outcome(&mut self, event: &CustomerEvent) {
        let mut rules = self.context.catalog.policies.care.bad_outcomes.values();
        if rules.any(|it| it.event == event.name || it.after.as_ref() == Some(&event.name)) {
            let mut struggles = self.state.care.struggles.clone();
            self.advance_cases(&mut struggles.cases, &event.name, false);
            self.settle_struggles(struggles, EndCause::Decay);
        }
    }

    /// Applies an event to the cases. Only activity of the customer is a signal.
    pub(super) fn advance_cases(
        &self,
        cases: &mut Vec<OutcomeCase>,
        event: &EventName,
        is_activity: bool,
    ) {
        if self.context.stored_format < StoredFormat::INSIGHTS {
            return;
        }
        cases.retain(|it| self.rule_of_case(it).is_some());
        for (name, rule) in &self.context.catalog.policies.care.bad_outcomes {
            let decides = *event == rule.event;
            let opens = rule
                .after
                .as_ref()
                .map_or(is_activity || decides, |it| it == event);
            if opens && !cases.iter().any(|it| it.is_open(name, rule, self.stamp)) {
                let mut case = OutcomeCase::new(name, rule, self.stamp);
                case.is_decided = decides;
                self.estimate_risk(&mut case, rule);
                cases.push(case);
            }
            if let Some(case) = cases
                .iter_mut()
                .find(|it| it.is_open(name, rule, self.stamp))
            {
                case.is_decided |= decides;
                if is_activity && rule.is_signal(event) {
                    self.add_signal(case, event_signal(event));
                }
            }
        }
    }

    pub(super) fn add_signal(&self, case: &mut OutcomeCase, signal: String) {
        if let Some(rule) = self.rule_of_case(case)
            && case.add_signal(rule, signal)
        {
            self.estimate_risk(case, rule);
        }
    }

    /// The risk of a decided case stays as it is, so the report measures only real predictions.
    fn estimate_risk(&self, case: &mut OutcomeCase, rule: &BadOutcome) {
        if !case.is_decided {
            let model = OutcomeModel::of(self.context.learned, &self.state.key.workspace, rule);
            case.raise_risk(model.risk(&case.signals));
        }
    }

    /// Adds the cases whose window has ended to the sums.
    pub(super) fn close_cases(&mut self, cases: &mut Vec<OutcomeCase>) {
        let now = self.stamp;
        for case in cases.extract_if(.., |it| it.closes_at < now) {
            if let Some(rule) = self.rule_of_case(&case) {
                let (customer, end) =
                    (self.state.key.customer.as_str(), case.closes_at.to_string());
                let id = draw([customer, case.outcome.as_str(), end.as_str()]);
                self.record(LearningFact::Closed(Arc::new(case.into_trial(rule, id))));
            }
        }
    }

    /// `None` if the outcome was removed or redefined. Such a case is discarded.
    fn rule_of_case(&self, case: &OutcomeCase) -> Option<&'a BadOutcome> {
        let catalog = self.context.catalog;
        let rule = catalog.policies.care.bad_outcomes.get(&case.outcome)?;
        (rule.shape() == case.shape).then_some(rule)
    }
}
