//! Ingested customer events and their validation.

use std::collections::BTreeMap;

use crate::ids::{CustomerKey, EventId, EventName, SourceName};
use crate::limits::{
    ID_SIZE_BYTES_MAX, OCCURRED_AHEAD_MAX, PROPERTIES_SIZE_BYTES_MAX, VALUE_DEPTH_MAX,
};
use crate::time::Timestamp;
use crate::value::Value;

/// The source of events that do not specify one.
pub const DEFAULT_SOURCE: &str = "default";

/// The event that imports another tool's event summaries. Each property is an event name, with an
/// object of `first`, `last` and `count`. Needs stored format 5.
pub const EVENT_SUMMARIES: &str = "journeyd.event_summaries";

/// One action of a customer, on any channel.
#[derive(Debug, Clone, PartialEq)]
pub struct CustomerEvent {
    /// The customer that the event belongs to.
    pub customer: CustomerKey,
    /// The producer that sent the event.
    pub source: SourceName,
    /// The producer's id of the event. With `source`, it forms the idempotency key.
    pub id: EventId,
    /// The event name.
    pub name: EventName,
    /// The event time, as reported by the producer. Time windows use it.
    pub occurred_at: Timestamp,
    /// The channel on which the event occurred, if specified.
    pub channel: Option<String>,
    /// The device on which the event occurred, if specified.
    pub device: Option<String>,
    /// The event's custom properties.
    pub properties: BTreeMap<String, Value>,
}

/// The reason why an event is rejected at ingestion. It is returned to the producer.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}: {}", self.code(), self.message())]
pub enum EventRefused {
    /// The event time is too far in the future.
    InFuture {
        /// The reported event time.
        occurred_at: Timestamp,
        /// The node's clock.
        received_at: Timestamp,
    },
    /// The event time is exactly the Unix epoch, the value of an unset field in most languages.
    Unset,
    /// The event time is before 1970.
    BeforeEpoch,
    /// Its properties are too large.
    PropertiesTooLarge {
        /// Their size.
        size_bytes: usize,
    },
    /// Its properties nest too deeply.
    PropertiesTooDeep,
    /// The name of its channel is too long.
    ChannelTooLong {
        /// Its size.
        size_bytes: usize,
    },
    /// The name of its device is too long.
    DeviceTooLong {
        /// Its size.
        size_bytes: usize,
    },
}

impl EventRefused {
    /// The stable reason code.
    #[must_use]
    pub const fn code(&self) -> &'static str {
        match self {
            Self::InFuture { .. } => "occurred_in_future",
            Self::Unset => "occurred_unset",
            Self::BeforeEpoch => "occurred_before_1970",
            Self::PropertiesTooLarge { .. } => "properties_too_large",
            Self::PropertiesTooDeep => "properties_too_deep",
            Self::ChannelTooLong { .. } => "channel_too_long",
            Self::DeviceTooLong { .. } => "device_too_long",
        }
    }

    /// The field that is invalid.
    #[must_use]
    pub const fn field(&self) -> &'static str {
        match self {
            Self::InFuture { .. } | Self::Unset | Self::BeforeEpoch => "occurred_at",
            Self::PropertiesTooLarge { .. } | Self::PropertiesTooDeep => "properties",
            Self::ChannelTooLong { .. } => "channel",
            Self::DeviceTooLong { .. } => "device",
        }
    }

    /// The cause and the fix, without the code.
    #[must_use]
    pub fn message(&self) -> String {
        let cause = match self {
            Self::InFuture {
                occurred_at,
                received_at,
            } => format!(
                "{occurred_at} is more than 24 h ahead of its arrival at {received_at}; check the \
                 producer's clock, and that milliseconds are not sent as seconds"
            ),
            Self::Unset => "is exactly 1970-01-01T00:00:00Z, the value of an unset timestamp; set \
                            the time of the event"
                .to_owned(),
            Self::BeforeEpoch => "is before 1970-01-01T00:00:00Z; check its unit (milliseconds, \
                                  not seconds or days)"
                .to_owned(),
            Self::PropertiesTooLarge { size_bytes } => format!(
                "take {size_bytes} bytes, at most {PROPERTIES_SIZE_BYTES_MAX} are allowed; send a \
                 reference instead of the data"
            ),
            Self::PropertiesTooDeep => format!("nest deeper than {VALUE_DEPTH_MAX} levels"),
            Self::ChannelTooLong { size_bytes } | Self::DeviceTooLong { size_bytes } => {
                format!("has {size_bytes} bytes, at most {ID_SIZE_BYTES_MAX} are allowed")
            }
        };
        format!("{} {cause}", self.field())
    }
}

impl CustomerEvent {
    /// Validates the event time, the field sizes and the nesting depth. The id types validate ids.
    ///
    /// # Errors
    /// The first [`EventRefused`] found.
    pub fn validate(&self, received_at: Timestamp) -> Result<(), EventRefused> {
        if self.occurred_at > received_at.plus(OCCURRED_AHEAD_MAX) {
            return Err(EventRefused::InFuture {
                occurred_at: self.occurred_at,
                received_at,
            });
        }
        let excess = |text: &Option<String>| {
            let size_bytes = text.as_ref().map(String::len);
            size_bytes.filter(|size_bytes| *size_bytes > ID_SIZE_BYTES_MAX)
        };
        if let Some(size_bytes) = excess(&self.channel) {
            return Err(EventRefused::ChannelTooLong { size_bytes });
        }
        if let Some(size_bytes) = excess(&self.device) {
            return Err(EventRefused::DeviceTooLong { size_bytes });
        }
        let size_bytes: usize = self
            .properties
            .iter()
            .map(|(name, value)| name.len() + 4 + value.size_bytes())
            .sum();
        if size_bytes > PROPERTIES_SIZE_BYTES_MAX {
            return Err(EventRefused::PropertiesTooLarge { size_bytes });
        }
        if !self.properties.values().all(Value::depth_is_fine) {
            return Err(EventRefused::PropertiesTooDeep);
        }
        Ok(())
    }
}
