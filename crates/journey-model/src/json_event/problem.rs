//! The reasons why a line of a file is not a valid event.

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

/// An error in one line. It is reported with the line number and counted, and reading continues.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{reason}: {message}")]
pub struct LineProblem {
    /// A stable reason code for counting: `not_json`, `unknown_field`, `bad_time` …
    pub reason: &'static str,
    /// A human-readable message without a final period.
    pub message: String,
    /// The invalid or missing field, if it belongs to a known event format.
    pub field: Option<&'static str>,
}

impl LineProblem {
    /// Creates a problem from a reason code and a message.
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

/// Converts Unix milliseconds to an event time. Rejects times before 1970, and 0, which indicates
/// an unset time.
///
/// # Errors
/// If the time is out of range.
pub fn occurred_at(unix_ms: i64) -> Result<Timestamp, LineProblem> {
    match unix_ms {
        ..0 => Err(EventRefused::BeforeEpoch.into()),
        0 => Err(EventRefused::Unset.into()),
        1.. => Ok(Timestamp::from_unix_ms(unix_ms)),
    }
}

/// The problem for an invalid id in the given field.
pub fn bad_id(field: &str, error: &InvalidId) -> LineProblem {
    LineProblem::new("bad_id", format!("{field}: {error}")).in_field(field)
}
