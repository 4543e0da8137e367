//! Records the data that customers see: reached milestones and public reasons.
//!
//! Milestones are stored in the variable `milestones`, so templates and conditions can read them,
//! and they follow the instance through merges, migrations, exports and erasure.

use std::collections::BTreeMap;

use journey_expression::TimeValue;
use journey_model::{Eta, MILESTONES, Milestone, Plan};
use journey_types::{CustomerEvent, InstanceNumber, Sequence, Timestamp, Value};

use super::Instance;
use crate::journeys::wait::events::PlacedMatch;
use crate::kernel::{ConditionPlace, EvaluationSubject, Position, SkipReason, Turn, TurnFact};

const AT: &str = "at";
const ETA: &str = "eta";

impl<'a> Turn<'a> {
    /// The position of an instance, after the milestones that the event reaches are recorded.
    pub(in crate::journeys) fn position_after_milestones(
        &mut self,
        number: InstanceNumber,
        event: &CustomerEvent,
    ) -> Option<Position<'a>> {
        let mut position = self.position(number)?;
        // A branch gets the variables of its root.
        if position.instance.held_out || position.instance.parent.is_some() {
            return Some(position);
        }
        let plan = position.plan;
        for milestone in &plan.customer_view.milestones {
            if let Some(value) = self.with_milestone(&position, milestone, event) {
                self.write_variable(number, MILESTONES, Some(value));
                position = self.position(number)?;
            }
        }
        Some(position)
    }

    /// The new value of the variable, if the event reaches the milestone. An event that is older than
    /// the milestone's latest one changes nothing.
    fn with_milestone(
        &self,
        position: &Position<'a>,
        milestone: &Milestone,
        event: &CustomerEvent,
    ) -> Option<Value> {
        let Position { instance, plan, .. } = position;
        let subject = EvaluationSubject::of(instance, plan);
        let place = ConditionPlace::Step(&instance.step);
        let matching = &milestone.reached_by;
        let pattern = PlacedMatch { matching, place };
        if !self.matches_as(pattern, instance.key.as_deref(), subject, event) {
            return None;
        }
        let reached = instance.reached_milestones(plan);
        let mut same = reached.iter().filter(|it| it.milestone.id == milestone.id);
        if same.any(|it| it.at > event.occurred_at) {
            return None;
        }
        let eta = milestone.eta.as_ref().and_then(|eta| {
            let computed = self.eta(eta, subject, event).unwrap_or_else(|reason| {
                let reason = format!("the `eta` of milestone `{}`: {reason}", milestone.id);
                self.report_skip(subject, place, SkipReason::NotEvaluated(reason));
                None
            });
            computed.or_else(|| reached.last()?.eta.cloned())
        });
        let mut fields = BTreeMap::from([(AT.to_owned(), Value::Time(event.occurred_at))]);
        fields.extend(eta.map(|it| (ETA.to_owned(), it)));
        let mut by_id = instance.stored_milestones().cloned().unwrap_or_default();
        by_id.insert(milestone.id.clone(), Value::Map(fields));
        Some(Value::Map(by_id))
    }

    /// A date stays a date, because the customer must not see it as midnight.
    fn eta(
        &self,
        eta: &Eta,
        subject: EvaluationSubject<'_>,
        event: &CustomerEvent,
    ) -> Result<Option<Value>, String> {
        let value = match eta {
            Eta::After(span) => return Ok(Some(Value::Time(event.occurred_at.plus(*span)))),
            Eta::At(expression) => self.evaluate(expression, subject.with_event(event)),
        };
        let value = value.map_err(|error| error.reason)?;
        let zone = self.zone(subject.plan.and_then(|plan| plan.zone.as_deref()));
        let time = match TimeValue::of(&value) {
            None if value == Value::Null => return Ok(None),
            Some(TimeValue::Date(date)) => return Ok(Some(Value::Text(date.to_string()))),
            time => time.and_then(|it| it.unix_ms(zone)),
        };
        let unix_ms = time.ok_or("the value is not a time or a date")?;
        Ok(Some(Value::Time(Timestamp::from_unix_ms(unix_ms))))
    }

    /// The customer's locale.
    pub(crate) fn reason_locale(&self) -> Option<&str> {
        self.state.profile.traits.get("locale")?.as_text()
    }

    /// The template variable `public_reason`.
    pub(crate) fn public_reason(&self, subject: &EvaluationSubject<'_>) -> Option<String> {
        let (plan, step) = (subject.plan?, subject.instance?.step);
        let newest = self.context.catalog.newest_plan(&plan.journey);
        let newest = newest.map_or(plan, |it| it);
        Some(plan.public_reason(step, newest, self.reason_locale()))
    }

    /// Records an author's reason for the message or offer of an earlier fact. A default reason is
    /// not stored, because it follows from the journey and the purpose that the fact records.
    pub(crate) fn record_reason(&mut self, subject: Sequence, text: Option<String>) {
        if let Some(text) = text {
            self.record(TurnFact::ReasonGiven { subject, text });
        }
    }
}

/// A milestone that an instance has reached.
#[derive(Debug, Clone, Copy)]
pub struct ReachedMilestone<'a> {
    /// The milestone in the instance's version of the journey.
    pub milestone: &'a Milestone,
    /// When its latest event occurred.
    pub at: Timestamp,
    /// A time, or a date as text.
    pub eta: Option<&'a Value>,
}

impl Instance {
    /// The reached milestones in the order of their times. The last one has the current ETA.
    #[must_use]
    pub fn reached_milestones<'a>(&'a self, plan: &'a Plan) -> Vec<ReachedMilestone<'a>> {
        let declared = plan.customer_view.milestones.iter();
        let reached = declared.filter_map(|milestone| {
            let Value::Map(fields) = self.stored_milestones()?.get(&milestone.id)? else {
                return None;
            };
            let Value::Time(at) = fields.get(AT)? else {
                return None;
            };
            let (at, eta) = (*at, fields.get(ETA));
            Some(ReachedMilestone { milestone, at, eta })
        });
        let mut reached: Vec<_> = reached.collect();
        reached.sort_by_key(|it| it.at);
        reached
    }

    fn stored_milestones(&self) -> Option<&BTreeMap<String, Value>> {
        let Value::Map(by_id) = self.vars.get(MILESTONES)? else {
            return None;
        };
        Some(by_id)
    }
}
