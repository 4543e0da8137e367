//! Reads event fields by name, and classifies events by their names and properties.

use std::borrow::Cow;
use std::convert::Infallible;
use std::str::FromStr;

use journey_types::{CustomerEvent, TimeSpan, Timestamp, Value, nfc};
use serde::{Deserialize, Serialize};

use crate::limits::LIST_ITEMS_MAX;
use crate::names::{Name, Names};

/// `name`, `source`, `channel`, `device` or a property, as text. Empty if it is missing.
pub(crate) fn field<'e>(event: &'e CustomerEvent, name: &str) -> Cow<'e, str> {
    let own = match name {
        "name" => Some(event.name.as_str()),
        "source" => Some(event.source.as_str()),
        "channel" => event.channel.as_deref(),
        "device" => event.device.as_deref(),
        _ => None,
    };
    own.map_or_else(|| property(event, name), Cow::Borrowed)
}

/// A property as text, even if a built-in field has the same name.
pub(crate) fn property<'e>(event: &'e CustomerEvent, name: &str) -> Cow<'e, str> {
    event.properties.get(name).map(text).unwrap_or_default()
}

/// The items of a list property, or else the field itself.
pub(crate) fn items<'e>(event: &'e CustomerEvent, name: &str) -> Vec<Cow<'e, str>> {
    let mut items = if let Some(Value::List(items)) = event.properties.get(name) {
        items.iter().take(LIST_ITEMS_MAX).map(text).collect()
    } else {
        vec![field(event, name)]
    };
    items.retain(|item| !item.is_empty());
    items.sort();
    items.dedup();
    items
}

/// A numeric property, or a text property parsed as a number.
pub(crate) fn number(event: &CustomerEvent, name: &str) -> Option<f64> {
    let number: f64 = property(event, name).parse().ok()?;
    number.is_finite().then_some(number)
}

fn text(value: &Value) -> Cow<'_, str> {
    match value {
        Value::Text(text) => nfc(text),
        Value::Time(instant) => instant.to_string().into(),
        Value::Bool(_) | Value::Int(_) | Value::Double(_) => value.simplified_json().into(),
        Value::Null | Value::List(_) | Value::Map(_) => Cow::Borrowed(""),
    }
}

/// Whether a word in `name` starts with one of `stems`. Words can be joined in any case style.
pub(crate) fn has_word_with_prefix(name: &str, stems: &[&str]) -> bool {
    let bytes = name.as_bytes();
    let begins_word = |at: &usize| {
        let before = at.checked_sub(1).map(|at| bytes[at]);
        before.is_none_or(|it| {
            !it.is_ascii_alphabetic() || it.is_ascii_lowercase() && bytes[*at].is_ascii_uppercase()
        })
    };
    (0..bytes.len()).filter(begins_word).any(|at| {
        stems.iter().any(|stem| {
            let word = bytes.get(at..at + stem.len());
            word.is_some_and(|word| word.eq_ignore_ascii_case(stem.as_bytes()))
        })
    })
}

pub(crate) fn is_failure_name(name: &str) -> bool {
    has_word_with_prefix(name, &["fail", "error", "declined", "rejected"])
}

/// Whether the event's properties report an error.
pub(crate) fn has_error_property(event: &CustomerEvent) -> bool {
    let has = |name| !matches!(&*property(event, name), "" | "false" | "0");
    has("error") || has("error_code") || number(event, "status").is_some_and(|it| it >= 500.0)
}

/// The dimension that a report is grouped by.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Grouping {
    /// The day, in UTC.
    Day,
    /// The week, named by its Monday.
    Week,
    /// The month.
    Month,
    /// `channel`, `device`, `source` or a property.
    Field(String),
}

impl FromStr for Grouping {
    type Err = Infallible;

    fn from_str(text: &str) -> Result<Self, Infallible> {
        Ok(match text {
            "day" => Self::Day,
            "week" => Self::Week,
            "month" => Self::Month,
            field => Self::Field(nfc(field).into_owned()),
        })
    }
}

impl Grouping {
    /// The value to keep from an event to determine its group.
    pub(crate) fn label(&self, event: &CustomerEvent, names: &mut Names) -> Name {
        match self {
            Self::Field(name) => names.intern(&field(event, name)),
            Self::Day | Self::Week | Self::Month => Name::NONE,
        }
    }

    pub(crate) fn group(&self, label: &str, at: Timestamp) -> String {
        let date = |at: Timestamp, n_letters| at.to_string().chars().take(n_letters).collect();
        match self {
            Self::Field(_) if label.is_empty() => "(none)".to_owned(),
            Self::Field(_) => label.to_owned(),
            Self::Day => date(at, 10),
            Self::Month => date(at, 7),
            Self::Week => {
                // 1970 began on a Thursday.
                let weekday = (at.unix_ms() / TimeSpan::from_days(1).ms() + 3) % 7;
                date(at.minus(TimeSpan::from_days(weekday)), 10)
            }
        }
    }
}
