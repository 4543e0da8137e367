//! Selects the journeys whose emails are tracked or covered by the safety brake.

use journey_types::{JourneyId, Value};

use super::{JourneyPattern, SERVICE_PURPOSE};

/// The journeys that a section of a policy applies to.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct EmailScope {
    /// `None` selects every purpose except `service`.
    pub(super) purposes: Option<Vec<String>>,
    /// `None` selects every journey.
    pub(super) journeys: Option<Vec<JourneyPattern>>,
}

impl EmailScope {
    /// Whether the section applies to a journey with this purpose.
    #[must_use]
    pub fn covers(&self, purpose: &str, journey: &JourneyId) -> bool {
        let has_purpose = match &self.purposes {
            Some(purposes) => purposes.iter().any(|it| it == purpose),
            None => purpose != SERVICE_PURPOSE,
        };
        let journeys = self.journeys.as_ref();
        has_purpose && journeys.is_none_or(|all| all.iter().any(|it| it.matches(journey)))
    }

    pub(super) fn canonical(&self) -> Value {
        Value::List(vec![
            self.purposes.as_deref().map_or(Value::Null, texts),
            self.journeys.as_deref().map_or(Value::Null, texts),
        ])
    }
}

pub(super) fn texts<T: ToString>(items: &[T]) -> Value {
    Value::List(items.iter().map(|it| Value::text(it.to_string())).collect())
}
