//! Opens, updates and closes the cases of bad outcomes.

use std::sync::Arc;

use journey_model::BadOutcome;
use journey_types::{CustomerEvent, EventName, draw};

use super::case::{OutcomeCase, event_signal};
use super::report::OutcomeModel;
use crate::insight::experience::episodes::EndCause;
use crate::insight::learning::fact::LearningFact;
use crate::kernel::Turn;

impl<'a> Turn<'a> {
    /// An event that journeyd raised can open or decide a case, but is not a signal.
    pub(in crate::insight) fn apply_raised_outcome(&mut self, event: &CustomerEvent) {
        let mut rules = self.context.catalog.policies.care.bad_outcomes.values();
        if rules.any(|it| it.event == event.name || it.after.as_ref() == Some(&event.name)) {
            let mut struggles = self.state.care.struggles.clone();
            self.advance_cases(&mut struggles.cases, &event.name, false);
            self.update_struggles(struggles, EndCause::Decay);
        }
    }

    /// Applies an event to the cases. Only activity of the customer is a signal.
    pub(in crate::insight) fn advance_cases(
        &self,
        cases: &mut Vec<OutcomeCase>,
        event: &EventName,
        is_activity: bool,
    ) {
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

    pub(in crate::insight) fn add_signal(&self, case: &mut OutcomeCase, signal: String) {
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
    pub(in crate::insight) fn close_cases(&mut self, cases: &mut Vec<OutcomeCase>) {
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
