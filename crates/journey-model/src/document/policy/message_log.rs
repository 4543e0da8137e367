//! The `message_log` section of a policy: which messages are stored with their text, and how long.

pub(super) mod read;

use journey_types::{TimeSpan, Value};

use super::emails::EmailScope;

/// The settings of the message log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MessageLogPolicy {
    /// The journeys whose messages are stored.
    pub scope: EmailScope,
    /// The retention of a message, from its dispatch.
    pub keep_for: TimeSpan,
}

impl MessageLogPolicy {
    pub(super) fn canonical(&self) -> Value {
        Value::List(vec![self.scope.canonical(), Value::Int(self.keep_for.ms())])
    }
}
