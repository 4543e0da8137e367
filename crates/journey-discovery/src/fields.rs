//! What is read of an event: a field by its name, and what its own name says.

use std::borrow::Cow;
use std::convert::Infallible;
use std::str::FromStr;

use journey_types::{CustomerEvent, TimeSpan, Timestamp, Value, nfc};
use serde::{Deserialize, Serialize};

use crate::limits::LIST_ITEMS_MAX;
use crate::names::{Name, Names};

/// `name`, `source`, `channel`, `device` or a property, as text; empty where there is none.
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

/// A property as text, also where a field of the event has its name.
pub(crate) fn property<'e>(event: &'e CustomerEvent, name: &str) -> Cow<'e, str> {
    event.properties.get(name).map(text).unwrap_or_default()
}

/// The items of a property that is a list, or else the field itself.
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

/// A property that is a number, or text that spells one.
pub(crate) fn number(event: &CustomerEvent, name: &str) -> Option<f64> {
    let number: f64 = property(event, name).parse().ok()?;
    number.is_finite().then_some(number)
}

fn text(value: &Value) -> Cow<'_, str> {
    match value {
        Value::Text(text) => nfc(text),
        Value::Time(instant) => instant.to_string().into(),
        Value::Bool(_) | Value::Int(_) | Value::Double(_) => value.to_string().into(),
        Value::Null | Value::List(_) | Value::Map(_) => Cow::Borrowed(""),
    }
}

/// Whether a word of a name begins with one of these, however the words are joined.
pub(crate) fn says(name: &str, stems: &[&str]) -> bool {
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

pub(crate) fn names_failure(name: &str) -> bool {
    says(name, &["fail", "error", "declined", "rejected"])
}

/// Whether its properties say that it went wrong.
pub(crate) fn tells_of_error(event: &CustomerEvent) -> bool {
    let has = |name| !matches!(&*property(event, name), "" | "false" | "0");
    has("error") || has("error_code") || number(event, "status").is_some_and(|it| it >= 500.0)
}

/// What a report is divided by.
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
    /// What has to be kept of an event to tell its group.
    pub(crate) fn label(&self, event: &CustomerEvent, names: &mut Names) -> Name {
        match self {
            Self::Field(name) => names.learn(&field(event, name)),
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
