//! The conversion goal of a broadcast.

use crate::value::Value;

/// The parts of a `value` around the name of the property.
const VALUE_START: &str = "event.properties[?";
const VALUE_END: &str = "].orValue(0)";

/// An event that counts as a conversion.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Goal {
    /// The name of the event.
    pub event: String,
    /// The conversion window, such as `7d`.
    pub within: String,
    /// The event property that holds the revenue. Empty for none.
    pub revenue: String,
}

impl Goal {
    /// The default conversion window.
    pub const WITHIN: &str = "7d";

    pub(super) fn of(goal: &Value) -> Self {
        let text = |key: &str| goal.get(key).map(Value::scalar_text).unwrap_or_default();
        let value = text("value");
        let quoted = value.strip_prefix(VALUE_START);
        let quoted = quoted.and_then(|rest| rest.strip_suffix(VALUE_END));
        let revenue = quoted.and_then(|quoted| serde_json::from_str::<String>(quoted).ok());
        Self {
            event: text("event"),
            within: text("within"),
            revenue: revenue.unwrap_or_default(),
        }
    }

    pub(super) fn value(&self) -> Value {
        let mut goal = Value::map([
            ("id", "converted".into()),
            ("event", self.event.as_str().into()),
            ("within", self.within.as_str().into()),
        ]);
        if !self.revenue.is_empty() {
            let quoted = serde_json::Value::from(self.revenue.as_str());
            goal.set("value", format!("{VALUE_START}{quoted}{VALUE_END}").into());
        }
        goal
    }
}
