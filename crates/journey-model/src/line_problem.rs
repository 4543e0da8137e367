//! Why a line of a file is no event.

use journey_types::{InvalidId, Timestamp};

/// What is wrong with one line: reported with the line's number, counted, and no reason to stop.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{reason}: {message}")]
pub struct LineProblem {
    /// A stable word to count by: `not_json`, `unknown_field`, `bad_time` …
    pub reason: &'static str,
    /// For people, without full stop.
    pub message: String,
}

impl LineProblem {
    /// A problem by its stable word, in words for people.
    pub fn new(reason: &'static str, message: impl Into<String>) -> Self {
        Self {
            reason,
            message: message.into(),
        }
    }
}

/// When an event occurred, from milliseconds since 1970: before it is nothing, and at its first
/// instant is a time that was never set.
pub(crate) fn occurred_at(unix_ms: i64) -> Result<Timestamp, LineProblem> {
    match unix_ms {
        ..0 => Err(LineProblem::new(
            "occurred_before_1970",
            "occurred_at is before 1970-01-01T00:00:00Z; check its unit (milliseconds, not \
             seconds or days)",
        )),
        0 => Err(LineProblem::new(
            "occurred_unset",
            "occurred_at is exactly 1970-01-01T00:00:00Z, the value of an unset timestamp; set \
             the time of the event",
        )),
        1.. => Ok(Timestamp::from_unix_ms(unix_ms)),
    }
}

/// A text that is no id, by the name of its field.
pub(crate) fn bad_id(field: &str, error: &InvalidId) -> LineProblem {
    LineProblem::new("bad_id", format!("{field}: {error}"))
}
