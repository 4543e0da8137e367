//! What an operator said of a global variable, as it is stored: JSON that no author writes.

use journey_types::{Timestamp, Value, read_json};
use serde::{Deserialize, Serialize};

use crate::canonical::hash_of;
use crate::control::Instruction;

/// What an operator said of a fact.
#[derive(Debug, Clone, PartialEq)]
pub struct ContextValue {
    /// What it is; null: whatever holds by default.
    pub value: Value,
    /// Until when; `None`: until somebody says otherwise.
    pub until: Option<Timestamp>,
    /// Who said it, and when.
    pub said: Instruction,
}

/// Instants in milliseconds, and the value as the text of JSON.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Stored {
    value: String,
    until_ms: Option<i64>,
    at_ms: i64,
    by: String,
}

impl ContextValue {
    /// Whether it counts at that instant; null takes back what was said before.
    #[must_use]
    pub fn holds_at(&self, now: Timestamp) -> bool {
        self.value != Value::Null && self.until.is_none_or(|until| now < until)
    }

    /// Its text, and the hash by which it is stored.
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
    /// What is wrong with the text; a field that this build does not know is an error, because it
    /// means something.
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
