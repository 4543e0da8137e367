//! The canonical form of a document: RFC 8785 JSON with defaults filled in, independent of the
//! source formatting.
//!
//! Its SHA-256 is the document's hash. Titles, owners and tests are omitted, because they do not
//! affect behavior. A `public_title` is included, because customers see it.

mod json;

use journey_expression::{WeekdaySet, Window, ZoneChoice};
use journey_types::Value;
use sha2::{Digest, Sha256};

pub(crate) use json::canonical_json;

/// SHA-256 of a canonical JSON text, lower-case hex.
pub(crate) fn hash_of(canonical_json: &str) -> String {
    let digest = Sha256::digest(canonical_json.as_bytes());
    digest.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// A map of named values.
pub(crate) fn map<const N: usize>(fields: [(&str, Value); N]) -> Value {
    let owned = |(name, value): (&str, Value)| (name.to_owned(), value);
    Value::Map(fields.into_iter().map(owned).collect())
}

/// A field that is omitted when unset, so that documents without it keep their hash.
pub(crate) fn optional_text(name: &str, text: Option<&str>) -> Option<(String, Value)> {
    Some((name.to_owned(), Value::text(text?)))
}

/// `{ zone, days, hours }`.
pub(crate) fn window(window: &Window) -> Value {
    map([
        ("zone", zone_choice(&window.zone)),
        ("days", weekdays(window.days)),
        (
            "hours",
            Value::text(format!("{}-{}", window.from, window.to)),
        ),
    ])
}

/// The days one by one from Monday on.
pub(crate) fn weekdays(days: WeekdaySet) -> Value {
    Value::List(days.names().into_iter().map(Value::text).collect())
}

/// `customer` or the zone.
pub(crate) fn zone_choice(zone: &ZoneChoice) -> Value {
    Value::text(match zone {
        ZoneChoice::Customer => "customer",
        ZoneChoice::Named(zone) => zone,
    })
}

pub(crate) fn text(thing: impl ToString) -> Value {
    Value::Text(thing.to_string())
}

pub(crate) fn texts(things: impl IntoIterator<Item: ToString>) -> Value {
    Value::List(things.into_iter().map(text).collect())
}
