//! Customer events that a provider reports about a message, in a response or in a callback.

use std::collections::BTreeMap;

use journey_types::{CustomerEvent, EventId, EventName, InvalidId, SourceName, Timestamp, Value};

use crate::idempotency_key::idempotency_key;
use crate::mail::{BounceCause, ReportedMessage};
use crate::said::shortened;

/// The source of the events of connectors, to which no schema applies. A response and a callback
/// with the same report are one event.
pub const CONNECTOR_SOURCE: &str = "journeyd.connector";

/// The `cause` of a bounce that is due to the sender's account.
const ACCOUNT_TROUBLE: &str = "account_trouble";

/// An event for the customer of a message. The node adds the properties that identify the message:
/// `channel`, `effect_id`, `message_token` and `address_id`.
#[derive(Debug, Clone, PartialEq)]
pub struct MessageEvent {
    /// The event's name.
    pub name: &'static str,
    /// Distinguishes the events of one name for one message. An event that repeats the name and the
    /// key is a duplicate. The key becomes part of the event id, so it must be visible ASCII.
    pub key: String,
    /// The provider's properties.
    pub properties: BTreeMap<String, Value>,
}

impl MessageEvent {
    pub(crate) fn new(name: &'static str, key: impl Into<String>) -> Self {
        Self {
            name,
            key: key.into(),
            properties: BTreeMap::new(),
        }
    }

    /// Adds a property.
    pub(crate) fn with(mut self, name: &str, value: Value) -> Self {
        self.properties.insert(name.to_owned(), value);
        self
    }

    /// The message has arrived.
    pub(crate) fn delivered() -> Self {
        Self::new("message_delivered", "")
    }

    /// The address can never receive messages. It is suppressed, and the next channel is tried.
    /// `status` is the provider's error code.
    pub(crate) fn dead_address(status: &str, reason: &str) -> Self {
        Self::bounced(BounceCause::DeadAddress.name(), status, reason)
            .with("permanent", Value::Bool(true))
    }

    /// The provider has given up on this message, but the address may be valid. The next channel is
    /// tried, and nothing is suppressed.
    pub(crate) fn undelivered(status: &str, reason: &str) -> Self {
        Self::bounced("undelivered", status, reason)
            .with("permanent", Value::Bool(false))
            .with("fallback", Value::Bool(true))
    }

    /// The provider has dropped the message because of our account. The message fails instead of
    /// bouncing, and the next channel is tried.
    pub(crate) fn account_trouble(status: &str, reason: &str) -> Self {
        Self::undelivered(status, reason).with("cause", Value::text(ACCOUNT_TROUBLE))
    }

    fn bounced(cause: &'static str, status: &str, reason: &str) -> Self {
        let event = Self::new("message_bounced", cause)
            .with("cause", Value::text(cause))
            .with("reason", Value::text(shortened(reason.as_bytes())));
        match status {
            "" => event,
            status => event.with("status", Value::text(shortened(status.as_bytes()))),
        }
    }

    /// The customer event. Its id depends only on the message, the name and the key.
    ///
    /// # Errors
    /// If the name or the key is invalid.
    pub fn for_message(
        &self,
        message: ReportedMessage,
        channel: Option<&str>,
        at: Timestamp,
    ) -> Result<CustomerEvent, InvalidId> {
        let reference = message.message_token.as_ref().unwrap_or(&message.reference);
        let id = format!("{reference}~{}~{}", self.name, self.key);
        let mut properties = self.properties.clone();
        for (name, text) in [
            ("channel", channel.map(str::to_owned)),
            ("effect_id", message.effect.map(|it| it.to_string())),
            ("address_id", message.address_id),
            ("message_token", message.message_token),
        ] {
            properties.extend(text.map(|text| (name.to_owned(), Value::text(text))));
        }
        Ok(CustomerEvent {
            customer: message.customer,
            source: SourceName::new(CONNECTOR_SOURCE)?,
            id: EventId::new(idempotency_key(&id))?,
            name: EventName::new(self.name)?,
            occurred_at: at,
            channel: channel.map(str::to_owned),
            device: None,
            properties,
        })
    }
}
