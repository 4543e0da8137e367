//! Converts event properties and traits to their declared types, or rejects them.

use journey_expression::{PropertyType, TIME_FORMS, TimeValue, nearest, one_of};
use journey_types::{
    ANONYMOUS_ID, CustomerEvent, DEFAULT_TRAITS, Decimal, EventName, ID_PROPERTIES, IDENTIFY,
    JOINING_EVENTS, Timestamp, Value, find_trait,
};

use super::{EventSchema, Schemas};

/// Why an event does not fit its schema; the reason goes back to its producer.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SchemaViolation {
    /// A property that the schema does not declare.
    #[error("unknown_property: event `{event}` has no property `{property}`; {suggestion}")]
    UnknownProperty {
        /// The event.
        event: EventName,
        /// The property.
        property: String,
        /// The closest declared name, or the list of declared names.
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
        /// The kind of the received value.
        found: &'static str,
    },
    /// A `time` property that is not a valid time.
    #[error(
        "bad_time: property `{property}` of event `{event}` is declared time, and `{text}` is not {}",
        TIME_FORMS
    )]
    BadTime {
        /// The event.
        event: EventName,
        /// The property.
        property: String,
        /// The received text.
        text: String,
    },
    /// A trait that cannot be converted to its declared type.
    #[error("wrong_type: trait `{name}` is declared {expected}, found {found}")]
    WrongTraitType {
        /// The trait.
        name: String,
        /// The declared type.
        expected: PropertyType,
        /// The kind of the value, or the start of a text.
        found: String,
    },
}

impl Schemas {
    /// Checks an event, and converts its properties and the traits of `identify` to their declared
    /// types. Undeclared events and traits pass unchanged, and so does null.
    ///
    /// # Errors
    /// The first [`SchemaViolation`]. The event may then be partly converted. It no longer has the traits
    /// that were rejected, so a caller can still accept the rest.
    pub fn conform(&self, event: &mut CustomerEvent) -> Result<(), SchemaViolation> {
        let mut result = Ok(());
        if !self.traits.is_empty() && event.name.as_str() == IDENTIFY {
            event.properties.retain(|name, value| {
                let converted = self.conform_trait(name, value);
                let is_kept = converted.is_ok();
                if result.is_ok() {
                    result = converted;
                }
                is_kept
            });
        }
        result?;
        self.conform_properties(event)
    }

    /// Converts the value of a trait to its declared type, if it has one.
    ///
    /// # Errors
    /// When the value cannot be converted.
    pub fn conform_trait(&self, name: &str, value: &mut Value) -> Result<(), SchemaViolation> {
        let Some(&expected) = find_trait(&self.traits, name) else {
            return Ok(());
        };
        if convert(expected, value) {
            return Ok(());
        }
        Err(SchemaViolation::WrongTraitType {
            name: name.to_owned(),
            expected,
            found: match value.as_text() {
                Some(text) => format!("the text `{}`", journey_expression::shortened(text)),
                None => value.kind().to_owned(),
            },
        })
    }

    /// Converts a property that a step emits to its declared numeric type, if it has one.
    #[must_use]
    pub fn as_property(&self, event: &EventName, property: &str, value: Value) -> Value {
        match self
            .event(event)
            .and_then(|schema| schema.properties().get(property))
        {
            Some(&expected @ (PropertyType::Int | PropertyType::Double)) => {
                as_declared(expected, value)
            }
            Some(_) | None => value,
        }
    }

    fn conform_properties(&self, event: &mut CustomerEvent) -> Result<(), SchemaViolation> {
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
                return Err(SchemaViolation::UnknownProperty {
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
) -> Result<(), SchemaViolation> {
    if convert(expected, value) {
        return Ok(());
    }
    Err(match value {
        Value::Text(text) if expected == PropertyType::Time => SchemaViolation::BadTime {
            event: event.clone(),
            property: property.to_owned(),
            text: journey_expression::shortened(text),
        },
        _ => SchemaViolation::WrongType {
            event: event.clone(),
            property: property.to_owned(),
            expected,
            found: value.kind(),
        },
    })
}

/// Converts a property or a trait in place. Returns whether it has the declared type afterwards.
fn convert(expected: PropertyType, value: &mut Value) -> bool {
    if has_type(expected, value) {
        return true;
    }
    let converted = match (expected, &*value) {
        // Forms and spreadsheets send a blank field as empty text.
        (_, Value::Text(text)) if text.trim().is_empty() => Some(Value::Null),
        (PropertyType::Time, _) => TimeValue::of(value).map(TimeValue::into_value),
        // PHP encodes an empty map as an empty list.
        (PropertyType::Map, Value::List(items)) if items.is_empty() => {
            Some(Value::Map(std::collections::BTreeMap::new()))
        }
        _ => converted(expected, value),
    };
    converted.map(|converted| *value = converted).is_some()
}

/// Converts a value to the declared type if it has an equivalent there. Systems send `"60.00"` for
/// a number, and `42` for an id.
pub(crate) fn as_declared(expected: PropertyType, value: Value) -> Value {
    if has_type(expected, &value) {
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
        (PropertyType::Int, Value::Text(text)) => number(text)?.simplified(),
        (PropertyType::Int, Value::Double(_)) => Value::Int(value.as_integer()?),
        (PropertyType::Double, Value::Int(_)) => value.clone().nearest_double()?,
        (PropertyType::Double, Value::Text(text)) => number(text)?.nearest_double()?,
        (PropertyType::Bool, Value::Text(text)) => Value::Bool(text.parse().ok()?),
        (PropertyType::Text, Value::Int(_) | Value::Double(_) | Value::Bool(_)) => {
            Value::text(value.simplified_json())
        }
        (PropertyType::Time, Value::Text(text)) => {
            let unix_ms = Timestamp::parse_unix_ms(text).filter(|unix_ms| *unix_ms >= 0)?;
            Value::Time(Timestamp::from_unix_ms(unix_ms))
        }
        _ => return None,
    };
    has_type(expected, &converted).then_some(converted)
}

/// Whether a literal in a document has the declared type, or is a number that converts to it.
pub(crate) fn fits(expected: PropertyType, value: &Value) -> bool {
    let is_numeric = matches!(expected, PropertyType::Int | PropertyType::Double);
    has_type(expected, value) || (is_numeric && value.as_integer().is_some())
}

/// Whether a value already has the declared type. Null is accepted as absent.
const fn has_type(expected: PropertyType, value: &Value) -> bool {
    matches!(
        (expected, value),
        (_, Value::Null)
            | (PropertyType::Int, Value::Int(_))
            | (PropertyType::Double, Value::Double(_))
            | (PropertyType::Text, Value::Text(_))
            | (PropertyType::Bool, Value::Bool(_))
            | (PropertyType::Time, Value::Time(_))
            | (PropertyType::List, Value::List(_))
            | (PropertyType::Map, Value::Map(_))
    )
}

fn suggestion(schema: &EventSchema, property: &str) -> String {
    let names = || schema.properties().keys().map(String::as_str);
    match nearest(property, names()) {
        Some(meant) => format!("did you mean `{meant}`?"),
        None => format!("it has {}", one_of(names())),
    }
}
