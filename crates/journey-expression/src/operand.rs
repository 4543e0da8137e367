//! Values while an expression is evaluated: borrowed from the scope and the source wherever they
//! can be.

use std::collections::BTreeMap;
use std::rc::Rc;

use jiff::civil;
use journey_types::{Timestamp, Value, nfc};

use crate::EvaluationError;
use crate::limits::RESULT_SIZE_BYTES_MAX;
use crate::time_value::TimeValue;

/// Looks up a field, comparing names in Unicode NFC and without spaces around them.
fn named<'m, V>(fields: &'m BTreeMap<String, V>, name: &str) -> Option<&'m V> {
    fields.get(name).or_else(|| {
        let trimmed = name.trim();
        if trimmed.is_ascii() {
            return (trimmed.len() < name.len()).then(|| fields.get(trimmed))?;
        }
        let name = nfc(trimmed);
        let mut others = fields.iter().filter(|(other, _)| !other.is_ascii());
        others
            .find(|(other, _)| nfc(other) == name)
            .map(|(_, value)| value)
    })
}

/// A value during evaluation.
#[derive(Debug, Clone)]
pub(crate) enum Operand<'a> {
    Null,
    Bool(bool),
    Int(i64),
    /// Always finite: a non-finite result is an error.
    Double(f64),
    Text(&'a str),
    MadeText(Rc<str>),
    /// Unix milliseconds. Negative before 1970, as for some birthdays.
    Time(i64),
    /// A time that had no zone, as an instant in the customer's zone.
    Local(i64),
    /// A date, and the instant at which it starts in the customer's zone.
    Date(civil::Date, i64),
    /// Milliseconds.
    Span(i64),
    List(&'a [Value]),
    MadeList(Rc<[Self]>),
    Map(&'a BTreeMap<String, Value>),
    MadeMap(Rc<BTreeMap<String, Self>>),
    Optional(Option<Rc<Self>>),
}

pub(crate) fn fault(reason: impl Into<String>) -> EvaluationError {
    EvaluationError {
        reason: reason.into(),
    }
}

impl<'a> Operand<'a> {
    pub(crate) fn of(value: &'a Value) -> Self {
        match value {
            Value::Null => Self::Null,
            Value::Bool(flag) => Self::Bool(*flag),
            Value::Int(number) => Self::Int(*number),
            Value::Double(number) => Self::Double(*number),
            Value::Text(text) => Self::Text(text),
            Value::Time(instant) => Self::Time(instant.unix_ms()),
            Value::List(items) => Self::List(items),
            Value::Map(fields) => Self::Map(fields),
        }
    }

    pub(crate) fn made_text(text: impl Into<Rc<str>>) -> Self {
        Self::MadeText(text.into())
    }

    pub(crate) fn some(value: Self) -> Self {
        Self::Optional(Some(Rc::new(value)))
    }

    pub(crate) fn as_text(&self) -> Option<&str> {
        if let Self::Text(text) = self {
            Some(text)
        } else if let Self::MadeText(text) = self {
            Some(text)
        } else {
            None
        }
    }

    /// The instant of a time of any kind, in milliseconds since 1970.
    pub(crate) const fn unix_ms(&self) -> Option<i64> {
        match self {
            Self::Time(unix_ms) | Self::Local(unix_ms) | Self::Date(_, unix_ms) => Some(*unix_ms),
            _ => None,
        }
    }

    /// The operand's time value, which may be parsed from a text or a number.
    pub(crate) fn time_value(&self) -> Option<TimeValue> {
        match self {
            Self::Time(unix_ms) | Self::Local(unix_ms) => Some(TimeValue::Instant(*unix_ms)),
            Self::Date(date, _) => Some(TimeValue::Date(*date)),
            Self::Int(number) => TimeValue::of_number(*number as f64),
            Self::Double(number) => TimeValue::of_number(*number),
            _ => TimeValue::parse(self.as_text()?),
        }
    }

    /// A time as an operand. `zone` applies if the time has no zone of its own.
    pub(crate) fn of_time(time: TimeValue, zone: &str) -> Option<Self> {
        let unix_ms = time.unix_ms(zone)?;
        Some(match time {
            TimeValue::Instant(_) => Self::Time(unix_ms),
            TimeValue::Local(_) => Self::Local(unix_ms),
            TimeValue::Date(date) => Self::Date(date, unix_ms),
        })
    }

    /// The operand as a time, if it can be converted to one.
    pub(crate) fn to_time(&self, zone: &str) -> Option<Self> {
        match self.unix_ms() {
            Some(_) => Some(self.clone()),
            None => Self::of_time(self.time_value()?, zone),
        }
    }

    /// The name of the kind, for messages.
    pub(crate) const fn kind(&self) -> &'static str {
        match self {
            Self::Null => "null",
            Self::Bool(_) => "bool",
            Self::Int(_) => "int",
            Self::Double(_) => "double",
            Self::Text(_) | Self::MadeText(_) => "text",
            Self::Time(_) | Self::Local(_) | Self::Date(..) => "time",
            Self::Span(_) => "span",
            Self::List(_) | Self::MadeList(_) => "list",
            Self::Map(_) | Self::MadeMap(_) => "map",
            Self::Optional(_) => "optional",
        }
    }

    /// The length of a list; `None` for other types.
    pub(crate) fn n_items(&self) -> Option<usize> {
        if let Self::List(items) = self {
            Some(items.len())
        } else if let Self::MadeList(items) = self {
            Some(items.len())
        } else {
            None
        }
    }

    /// An item of a list.
    pub(crate) fn item(&self, idx: usize) -> Option<Self> {
        if let Self::List(items) = self {
            items.get(idx).map(Operand::of)
        } else if let Self::MadeList(items) = self {
            items.get(idx).cloned()
        } else {
            None
        }
    }

    /// The size of a map; `None` for other types.
    pub(crate) fn n_entries(&self) -> Option<usize> {
        if let Self::Map(fields) = self {
            Some(fields.len())
        } else if let Self::MadeMap(fields) = self {
            Some(fields.len())
        } else {
            None
        }
    }

    /// Whether the operand is a map.
    pub(crate) const fn is_map(&self) -> bool {
        matches!(self, Self::Map(_) | Self::MadeMap(_))
    }

    /// The field of a map.
    pub(crate) fn field(&self, name: &str) -> Option<Self> {
        if let Self::Map(fields) = self {
            named(fields, name).map(Operand::of)
        } else if let Self::MadeMap(fields) = self {
            named(fields, name).cloned()
        } else {
            None
        }
    }

    /// The keys of a map in order.
    pub(crate) fn keys(&self) -> Vec<Self> {
        if let Self::Map(fields) = self {
            fields.keys().map(|key| Self::Text(key)).collect()
        } else if let Self::MadeMap(fields) = self {
            fields
                .keys()
                .map(|key| Self::made_text(key.as_str()))
                .collect()
        } else {
            Vec::new()
        }
    }

    /// Converts to a stored value.
    pub(crate) fn into_value(self) -> Result<Value, EvaluationError> {
        let mut bytes_left = RESULT_SIZE_BYTES_MAX;
        let value = self.to_value(&mut bytes_left)?;
        if value.depth_is_fine() {
            Ok(value)
        } else {
            Err(fault("the result nests too deeply"))
        }
    }

    fn to_value(&self, bytes_left: &mut usize) -> Result<Value, EvaluationError> {
        let mut spend = |size_bytes: usize| {
            *bytes_left = bytes_left.checked_sub(size_bytes).ok_or_else(|| {
                fault(format!(
                    "the result is larger than {RESULT_SIZE_BYTES_MAX} bytes"
                ))
            })?;
            Ok(())
        };
        match self {
            Self::List(items) => {
                spend(items.iter().map(Value::size_bytes).sum())?;
                Ok(Value::List(items.to_vec()))
            }
            Self::Map(fields) => {
                spend(
                    fields
                        .iter()
                        .map(|(name, value)| name.len() + value.size_bytes())
                        .sum(),
                )?;
                Ok(Value::Map((*fields).clone()))
            }
            Self::MadeList(items) => {
                spend(3)?;
                let items: Result<Vec<Value>, EvaluationError> =
                    items.iter().map(|item| item.to_value(bytes_left)).collect();
                Ok(Value::List(items?))
            }
            Self::MadeMap(fields) => {
                spend(3)?;
                let mut values = BTreeMap::new();
                for (name, value) in fields.iter() {
                    values.insert(name.clone(), value.to_value(bytes_left)?);
                }
                Ok(Value::Map(values))
            }
            Self::Text(text) => {
                spend(text.len())?;
                Ok(Value::text(*text))
            }
            Self::MadeText(text) => {
                spend(text.len())?;
                Ok(Value::text(&**text))
            }
            scalar @ (Self::Null
            | Self::Bool(_)
            | Self::Int(_)
            | Self::Double(_)
            | Self::Time(_)
            | Self::Local(_)
            | Self::Date(..)
            | Self::Span(_)
            | Self::Optional(_)) => {
                spend(10)?;
                scalar.scalar_value()
            }
        }
    }

    fn scalar_value(&self) -> Result<Value, EvaluationError> {
        if let Self::Bool(flag) = self {
            Ok(Value::Bool(*flag))
        } else if let Self::Int(number) = self {
            Ok(Value::Int(*number))
        } else if let Self::Double(number) = self {
            Ok(Value::double(*number))
        } else if let Self::Date(date, _) = self {
            Ok(TimeValue::Date(*date).into_value())
        } else if let Self::Time(unix_ms) | Self::Local(unix_ms) = self {
            let instant = Timestamp::from_unix_ms(*unix_ms);
            if instant.unix_ms() == *unix_ms {
                Ok(Value::Time(instant))
            } else {
                Err(fault("gave a time outside 1970 to 9999"))
            }
        } else if let Self::Span(_) = self {
            Err(fault("gave a span: give a timestamp or a number"))
        } else if let Self::Optional(_) = self {
            Err(fault("gave an optional: end it with `.orValue(…)`"))
        } else {
            Ok(Value::Null)
        }
    }
}
