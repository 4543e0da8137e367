//! The stored value of a global variable: generated JSON, not an authored document.

use journey_types::{Timestamp, Value, read_json};
use serde::{Deserialize, Serialize};

use crate::catalog::control::Instruction;
use crate::document::canonical::hash_of;

/// A value that an operator has set for a global variable.
#[derive(Debug, Clone, PartialEq)]
pub struct ContextValue {
    /// The value; null restores the default.
    pub value: Value,
    /// The expiry time; `None` keeps the value until it is changed.
    pub until: Option<Timestamp>,
    /// The author and time of the change.
    pub said: Instruction,
}

/// The stored form: times in milliseconds, and the value as JSON text.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Stored {
    value: String,
    until_ms: Option<i64>,
    at_ms: i64,
    by: String,
}

impl ContextValue {
    /// Whether the value is in effect at `now`. Null clears the previous value.
    #[must_use]
    pub fn holds_at(&self, now: Timestamp) -> bool {
        self.value != Value::Null && self.until.is_none_or(|until| now < until)
    }

    /// Returns the text and the hash of its document.
    #[must_use]
    pub fn to_document(&self) -> (String, String) {
        let stored = Stored {
            value: self.value.to_string(),
            until_ms: self.until.map(Timestamp::unix_ms),
            at_ms: self.said.at.unix_ms(),
            by: self.said.by.clone(),
        };
        let text = serde_json::to_string(&stored).expect("numbers and texts are JSON");
        let hash = hash_of(&text);
        (text, hash)
    }

    /// Reads what [`Self::to_document`] wrote.
    ///
    /// # Errors
    /// When the text is invalid. An unknown field is an error, because ignoring it could change
    /// behavior.
    pub fn read(text: &str) -> Result<Self, String> {
        let stored: Stored = serde_json::from_str(text).map_err(|error| error.to_string())?;
        let value = read_json(&stored.value).map_err(|fault| fault.to_string())?;
        Ok(Self {
            value,
            until: stored.until_ms.map(Timestamp::from_unix_ms),
            said: Instruction {
                at: Timestamp::from_unix_ms(stored.at_ms),
                by: stored.by,
            },
        })
    }
}
