//! The canonical form of plan parts that several steps and rules share.

use std::collections::BTreeMap;

use journey_types::Value;

use super::{EventMatch, MatchKey, ValueSource};

/// `{ event, where?, match_key }`.
pub(crate) fn event_match(matching: &EventMatch) -> BTreeMap<String, Value> {
    let match_key = match &matching.match_key {
        MatchKey::Any => Value::Bool(false),
        MatchKey::JourneyKey => Value::Bool(true),
        MatchKey::Expression(expression) => Value::text(expression.source()),
    };
    let mut fields = BTreeMap::from([
        ("event".to_owned(), Value::text(matching.event.as_str())),
        ("match_key".to_owned(), match_key),
    ]);
    if let Some(condition) = &matching.condition {
        fields.insert("where".to_owned(), Value::text(condition.source()));
    }
    fields
}

/// An expression's text, or the literal itself.
pub(crate) fn value_source(source: &ValueSource) -> Value {
    match source {
        // Canonical JSON writes `2.0` as `2`, which would hide an edit from one to the other.
        ValueSource::Literal(value @ Value::Double(_)) if value.as_integer().is_some() => {
            Value::text(value.to_string())
        }
        ValueSource::Literal(value) => value.clone(),
        ValueSource::Expression(expression) => Value::text(expression.source()),
    }
}
