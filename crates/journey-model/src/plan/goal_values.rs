//! What the goals of a journey are worth, as its author says.

use std::collections::BTreeMap;

use journey_types::Value;

use super::{Goal, Plan};

/// The most that a goal counts for in the results of experiments, in millionths.
const VALUE_MICROS_MAX: f64 = 1e15;

impl Goal {
    /// What it is worth each time, where its author says so.
    #[expect(
        clippy::cast_precision_loss,
        reason = "a value for people; none comes near what a double holds exactly"
    )]
    #[must_use]
    pub fn numeric_value(&self) -> Option<f64> {
        match self.value.as_ref()? {
            Value::Int(number) => Some(*number as f64),
            Value::Double(number) => Some(*number),
            _ => None,
        }
    }
}

impl Plan {
    /// The value of goals that were reached so many times, by id. Goals without a `value` are left
    /// out.
    #[must_use]
    pub fn goal_values(&self, n_reached: &BTreeMap<String, u64>) -> BTreeMap<String, f64> {
        let value = |goal: &Goal| {
            #[expect(
                clippy::cast_precision_loss,
                reason = "a sum for people; no count comes near what a double holds exactly"
            )]
            let n_reached = n_reached.get(&goal.id).copied().unwrap_or(0) as f64;
            Some((goal.id.clone(), goal.numeric_value()? * n_reached))
        };
        self.goals.iter().filter_map(value).collect()
    }

    /// What a goal is worth each time, in millionths, so that results of experiments add up without
    /// loss; 0 where it has no value.
    #[must_use]
    pub fn goal_value_micros(&self, id: &str) -> i64 {
        let goal = self.goals.iter().find(|goal| goal.id == id);
        let value = goal.and_then(Goal::numeric_value).unwrap_or(0.0);
        let micros = (value * 1e6).round();
        #[expect(
            clippy::cast_possible_truncation,
            reason = "it lies between the bounds"
        )]
        let micros = micros.clamp(-VALUE_MICROS_MAX, VALUE_MICROS_MAX) as i64;
        micros
    }
}
