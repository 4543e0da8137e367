//! Opt-ins and opt-outs of customers.

use std::collections::BTreeMap;

use journey_proto::v1 as wire;
use journey_types::Value;
use journey_wire::struct_from_map;

/// A customer's opt-in or opt-out, recorded on the customer's behalf.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConsentAnswer {
    /// The purpose of the messages.
    pub purpose: String,
    /// The channel; `None` means all channels.
    pub channel: Option<String>,
    /// Whether the customer consents.
    pub is_granted: bool,
}

impl ConsentAnswer {
    /// Converts the answer to an event, which appears in the timeline and is processed like any
    /// other consent event. The caller must set the customer, the source and the event id.
    #[must_use]
    pub fn into_event(self) -> wire::CustomerEvent {
        let mut properties = BTreeMap::from([
            ("purpose".to_owned(), Value::text(self.purpose)),
            ("granted".to_owned(), Value::Bool(self.is_granted)),
        ]);
        if let Some(channel) = self.channel {
            properties.insert("channel".to_owned(), Value::text(channel));
        }
        wire::CustomerEvent {
            name: "consent".to_owned(),
            properties: Some(struct_from_map(&properties)),
            ..Default::default()
        }
    }
}
