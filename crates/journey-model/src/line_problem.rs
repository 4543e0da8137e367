//! Why a line of a file is no event.

use journey_types::{EventRefused, InvalidId, Timestamp};

/// The fields of the known event formats. Any other name could be personal data.
const KNOWN_FIELDS: [&str; 19] = [
    "anonymousId",
    "anonymous_id",
    "channel",
    "customer_id",
    "data",
    "device",
    "event",
    "id",
    "messageId",
    "name",
    "occurred_at",
    "properties",
    "source",
    "subject",
    "time",
    "timestamp",
    "type",
    "userId",
    "workspace",
];

/// What is wrong with one line: reported with the line's number, counted, and no reason to stop.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{reason}: {message}")]
pub struct LineProblem {
    /// A stable word to count by: `not_json`, `unknown_field`, `bad_time` …
    pub reason: &'static str,
    /// For people, without full stop.
    pub message: String,
    /// The invalid or missing field, if it belongs to a known event format.
    pub field: Option<&'static str>,
}

impl LineProblem {
    /// A problem by its stable word, in words for people.
    pub fn new(reason: &'static str, message: impl Into<String>) -> Self {
        Self {
            reason,
            message: message.into(),
            field: None,
        }
    }

    /// Names the field that has the problem.
    #[must_use]
    pub fn in_field(self, name: &str) -> Self {
        let field = KNOWN_FIELDS.into_iter().find(|known| *known == name);
        Self { field, ..self }
    }

    /// The reason and the field. Unlike the message, they contain no personal data.
    #[must_use]
    pub fn summary(&self) -> String {
        match self.field {
            Some(field) => format!("{}: {field}", self.reason),
            None => self.reason.to_owned(),
        }
    }
}

impl From<EventRefused> for LineProblem {
    fn from(refused: EventRefused) -> Self {
        Self::new(refused.code(), refused.message()).in_field(refused.field())
    }
}

/// When an event occurred, from milliseconds since 1970: before it is nothing, and at its first
/// instant is a time that was never set.
pub(crate) fn occurred_at(unix_ms: i64) -> Result<Timestamp, LineProblem> {
    match unix_ms {
        ..0 => Err(EventRefused::BeforeEpoch.into()),
        0 => Err(EventRefused::Unset.into()),
        1.. => Ok(Timestamp::from_unix_ms(unix_ms)),
    }
}

/// A text that is no id, by the name of its field.
pub(crate) fn bad_id(field: &str, error: &InvalidId) -> LineProblem {
    LineProblem::new("bad_id", format!("{field}: {error}")).in_field(field)
}
