//! Holds an event to what is declared of it.

use journey_types::{
    ANONYMOUS_ID, CustomerEvent, DEFAULT_TRAITS, Decimal, EventName, ID_PROPERTIES, JOINING_EVENTS,
    Timestamp, Value,
};

use super::{EventSchema, PropertyType, Schemas};
use crate::suggest::{nearest, one_of};

/// Why an event does not fit its schema; the reason goes back to its producer.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SchemaRefusal {
    /// A property that the schema does not declare.
    #[error("unknown_property: event `{event}` has no property `{property}`; {suggestion}")]
    UnknownProperty {
        /// The event.
        event: EventName,
        /// The property.
        property: String,
        /// What was probably meant, or what there is.
        suggestion: String,
    },
    /// A property of another type.
    #[error(
        "wrong_type: property `{property}` of event `{event}` is declared {expected}, found {found}"
    )]
    WrongType {
        /// The event.
        event: EventName,
        /// The property.
        property: String,
        /// The declared type.
        expected: PropertyType,
        /// The kind of the value that came.
        found: &'static str,
    },
    /// A `time` property that is no instant.
    #[error(
        "bad_time: property `{property}` of event `{event}` is declared time, and `{text}` is not an RFC 3339 instant from 1970 on such as `2026-01-05T09:00:00Z`"
    )]
    BadTime {
        /// The event.
        event: EventName,
        /// The property.
        property: String,
        /// The text that came.
        text: String,
    },
}

impl Schemas {
    /// Checks an event and converts what says the same in another type: times, and numbers sent as
    /// text. Events that no schema declares pass untouched, and so do properties that are absent or
    /// null; the other identifiers of `identify` and `alias` need no declaration.
    ///
    /// # Errors
    /// The first [`SchemaRefusal`], in the order of property names; the event may then be half
    /// converted.
    pub fn conform(&self, event: &mut CustomerEvent) -> Result<(), SchemaRefusal> {
        let Some(schema) = self.event(&event.name) else {
            return Ok(());
        };
        let names_customer = JOINING_EVENTS.contains(&event.name.as_str());
        for (property, value) in &mut event.properties {
            let is_id = names_customer && ID_PROPERTIES.contains(&property.as_str());
            if is_id || property == DEFAULT_TRAITS {
                continue;
            }
            let Some(expected) = schema.properties().get(property) else {
                if is_added_by_journeyd(property, value) {
                    continue;
                }
                return Err(SchemaRefusal::UnknownProperty {
                    event: event.name.clone(),
                    property: property.clone(),
                    suggestion: suggestion(schema, property),
                });
            };
            conform_value(&event.name, property, *expected, value)?;
        }
        Ok(())
    }
}

/// Whether journeyd adds this property: the sentiment score, or a part of a Segment call.
fn is_added_by_journeyd(property: &str, value: &Value) -> bool {
    matches!(
        (property, value),
        (crate::SENTIMENT, Value::Int(_) | Value::Double(_))
            | ("context", Value::Map(_))
            | (ANONYMOUS_ID, Value::Text(_))
    )
}

fn conform_value(
    event: &EventName,
    property: &str,
    expected: PropertyType,
    value: &mut Value,
) -> Result<(), SchemaRefusal> {
    if fits(expected, value) {
        return Ok(());
    }
    if let Some(converted) = converted(expected, value) {
        *value = converted;
        return Ok(());
    }
    Err(match value {
        Value::Text(text) if expected == PropertyType::Time => SchemaRefusal::BadTime {
            event: event.clone(),
            property: property.to_owned(),
            text: crate::yaml::shortened(text),
        },
        _ => SchemaRefusal::WrongType {
            event: event.clone(),
            property: property.to_owned(),
            expected,
            found: value.kind(),
        },
    })
}

/// The value as the declared type, where it says the same in another: systems send `"60.00"` for a
/// number, and `42` for an id.
pub(crate) fn as_declared(expected: PropertyType, value: Value) -> Value {
    if fits(expected, &value) {
        value
    } else {
        converted(expected, &value).unwrap_or(value)
    }
}

fn converted(expected: PropertyType, value: &Value) -> Option<Value> {
    let number = |text: &str| {
        Decimal::parse(text)?;
        Value::decimal(text)
    };
    let converted = match (expected, value) {
        (PropertyType::Int, Value::Text(text)) => number(text)?,
        (PropertyType::Double, Value::Text(text)) => number(text)?.nearest_double()?,
        (PropertyType::Bool, Value::Text(text)) => Value::Bool(text.parse().ok()?),
        (PropertyType::Text, Value::Int(_) | Value::Double(_) | Value::Bool(_)) => {
            Value::text(value.to_string())
        }
        (PropertyType::Time, Value::Text(text)) => {
            let unix_ms = Timestamp::parse_unix_ms(text).filter(|unix_ms| *unix_ms >= 0)?;
            Value::Time(Timestamp::from_unix_ms(unix_ms))
        }
        _ => return None,
    };
    fits(expected, &converted).then_some(converted)
}

/// Whether a value is of a declared type as it is; null passes for absent.
pub(crate) const fn fits(expected: PropertyType, value: &Value) -> bool {
    matches!(
        (expected, value),
        (_, Value::Null)
            | (PropertyType::Int | PropertyType::Double, Value::Int(_))
            | (PropertyType::Double, Value::Double(_))
            | (PropertyType::Text, Value::Text(_))
            | (PropertyType::Bool, Value::Bool(_))
            | (PropertyType::Time, Value::Time(_))
    )
}

fn suggestion(schema: &EventSchema, property: &str) -> String {
    let names = || schema.properties().keys().map(String::as_str);
    match nearest(property, names()) {
        Some(meant) => format!("did you mean `{meant}`?"),
        None => format!("it has {}", one_of(names())),
    }
}
