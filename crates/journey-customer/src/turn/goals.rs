//! Records a reached goal with its value.

use journey_model::Goal;
use journey_types::{Amount, CustomerEvent, StoredFormat, Value};

use super::{ConditionPlace, EvaluationSubject, Turn};
use crate::conversion::Conversion;
use crate::instance::fact::InstanceFact;
use crate::instance_ref::InstanceRef;
use crate::skip_reason::SkipReason;

/// Maximum absolute value of one conversion. In millionths, it fits in 64 bits.
const CONVERSION_VALUE_MAX: i128 = 1_000_000_000_000;

impl Turn<'_> {
    /// A value that cannot be evaluated counts as 0 and is recorded as a failure reason.
    pub(super) fn reach_goal(
        &mut self,
        instance: InstanceRef,
        goal: &Goal,
        subject: EvaluationSubject<'_>,
        event: &CustomerEvent,
    ) {
        let computed_micros = goal.value_expression().map(|expression| {
            let value = self.evaluate(expression, subject.with_event(event));
            let micros = value.map_err(|it| it.reason).and_then(|it| micros_of(&it));
            micros.unwrap_or_else(|reason| {
                let place = ConditionPlace::Goal(&goal.id);
                self.tell(subject, place, SkipReason::GoalValueInvalid(reason));
                0
            })
        });
        let computed = computed_micros.map(|it| Amount::from_micros(it.into()).to_f64());
        self.note_goal(instance.number, computed.or_else(|| goal.constant_value()));
        let is_stored = self.context.stored_format >= StoredFormat::CONVERSIONS;
        let conversion = is_stored.then(|| Conversion {
            occurred_at: event.occurred_at,
            value_micros: computed_micros.unwrap_or_else(|| goal.constant_value_micros()),
        });
        let journey = instance.journey.clone();
        self.record(InstanceFact::GoalReached {
            arms: self.arms_of(&journey, instance.number),
            instance,
            goal: goal.id.clone(),
            conversion,
        });
        self.recover_in(&journey);
    }
}

/// The error does not quote the value, so that all such failures are counted as one reason.
pub(super) fn micros_of(value: &Value) -> Result<i64, String> {
    let amount = Amount::of_value(value);
    if amount.is_none() && !matches!(value, Value::Double(_)) {
        return Err(format!("the value is not numeric (found {})", value.kind()));
    }
    amount
        .filter(|it| it.micros().abs() <= CONVERSION_VALUE_MAX * 1_000_000)
        .and_then(|it| i64::try_from(it.micros()).ok())
        .ok_or_else(|| format!("the value exceeds the limit of {CONVERSION_VALUE_MAX}"))
}
