//! Reports why the condition of a `qualify`, segment or schedule trigger does not let a customer in.

use journey_expression::Expression;
use journey_model::{Catalog, ConditionOwner, EntryTrigger, Plan, StandingCondition};
use journey_types::{ClusterKey, SegmentId, Timestamp};

use super::pending::SEGMENT_ENTERED;
use super::review::membership_event;
use crate::insight::Learned;
use crate::journeys::entry::EntrySource;
use crate::kernel::{ConditionPlace, CustomerState, EvaluationSubject, SkipReason, Turn};

/// The current result of a condition that decides whether a customer enters a journey.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TriggerCondition {
    /// The segment that has the condition; `None` for the journey's own `qualify` or `where`.
    pub segment: Option<SegmentId>,
    /// The condition as written.
    pub source: String,
    /// Its value, or the reason why it cannot be evaluated.
    pub result: Result<bool, String>,
}

impl CustomerState {
    /// Evaluates the conditions of a journey's `qualify`, schedule and `segment_entered` triggers.
    /// No fact records that they are false. `catalog` is that of the customer's workspace.
    #[must_use]
    pub fn trigger_conditions(
        &self,
        catalog: &Catalog,
        plan: &Plan,
        learned: &Learned,
        now: Timestamp,
    ) -> Vec<TriggerCondition> {
        // Conditions do not read the cluster key.
        let (key, clock) = (ClusterKey::new([0; 16]), Some((now, learned)));
        self.inspect(catalog, &key, clock, |turn| turn.trigger_conditions(plan))
    }
}

impl Turn<'_> {
    fn trigger_conditions(&self, plan: &Plan) -> Vec<TriggerCondition> {
        let evaluate = |segment: Option<&SegmentId>, condition: &Expression| {
            let subject = EvaluationSubject {
                plan: segment.is_none().then_some(plan),
                ..EvaluationSubject::default()
            };
            let (result, _) = self.read(subject, |scope| condition.holds(scope));
            TriggerCondition {
                segment: segment.cloned(),
                source: condition.source().to_owned(),
                result: result.map_err(|error| error.reason),
            }
        };
        let rules = plan.entry.iter();
        let rules = rules.filter(|it| {
            matches!(
                it.trigger,
                EntryTrigger::Qualify | EntryTrigger::Schedule(_)
            )
        });
        let own = rules.filter_map(|rule| Some(evaluate(None, rule.condition.as_ref()?)));
        let conditions = self.context.catalog.conditions.iter();
        let of_segments = conditions.filter_map(|(_, it)| {
            let ConditionOwner::Segment(segment) = &it.owner else {
                return None;
            };
            self.entry_by_joining(plan, segment)?;
            Some(evaluate(Some(segment), &it.condition))
        });
        own.chain(of_segments).collect()
    }

    /// Records a condition that could not be evaluated. The failure of a segment is recorded for
    /// the journeys that its members enter.
    pub(super) fn report_failure(
        &self,
        asked: &StandingCondition,
        subject: EvaluationSubject<'_>,
        reason: String,
    ) {
        let ConditionOwner::Segment(segment) = &asked.owner else {
            let place = ConditionPlace::Entry(&EntrySource::Qualified);
            return self.report_skip(subject, place, SkipReason::NotEvaluated(reason));
        };
        let journeys = self.context.catalog.entries.get(SEGMENT_ENTERED);
        for plan in journeys
            .into_iter()
            .flatten()
            .filter_map(|it| self.plan_to_enter(it))
        {
            if let Some(entry) = self.entry_by_joining(plan, segment) {
                let failure = SkipReason::NotEvaluated(format!("segment `{segment}`: {reason}"));
                self.report_skip(
                    EvaluationSubject::outside(plan),
                    ConditionPlace::Entry(&entry),
                    failure,
                );
            }
        }
    }

    /// The entry that joining the segment would cause, if a trigger of the journey accepts it.
    fn entry_by_joining(&self, plan: &Plan, segment: &SegmentId) -> Option<EntrySource> {
        let raised = self.event_of(membership_event(segment, true, 0)).ok()?;
        let entry = EntrySource::Event(raised.event);
        self.check_rules(plan, &entry).is_ok().then_some(entry)
    }
}
