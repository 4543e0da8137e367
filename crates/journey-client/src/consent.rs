//! Opt-ins and opt-outs of customers.

use std::collections::BTreeMap;

use journey_event_files::ImportPlan;
use journey_proto::v1 as wire;
use journey_types::Value;
use journey_wire::{struct_from_map, timestamp_from_wire};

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

/// A [`wire::ConsentStatus`] in the words that the CLI and the console share.
#[derive(Debug, Clone, PartialEq)]
pub struct ConsentRow {
    /// The name of the purpose, or a description of several.
    pub purpose: String,
    /// `yes` or `no`.
    pub answer: &'static str,
    /// A description of the source.
    pub source: String,
    /// The status. Its time is unset for an import without a date.
    pub status: wire::ConsentStatus,
}

impl ConsentRow {
    /// The rows of a customer, ordered by purpose.
    #[must_use]
    pub fn all(customer: &wire::Customer) -> Vec<Self> {
        let statuses = customer.consent_statuses.iter().cloned();
        statuses.map(Self::of).collect()
    }

    fn of(mut status: wire::ConsentStatus) -> Self {
        let undated = status
            .since
            .take_if(|at| timestamp_from_wire(at) == ImportPlan::UNDATED);
        let source = match status.source.as_str() {
            "default" => "policy default",
            "explicit" if undated.is_some() => "imported without a date",
            "explicit" => "customer's choice",
            "implicit" => "cookie banner",
            "address" => "address opted out",
            "suppression" => "address suppressed",
            "pause" => "messages paused",
            other => other,
        };
        let purpose = match status.purpose.as_str() {
            "" => "other purposes except service",
            purpose => purpose,
        };
        Self {
            purpose: purpose.to_owned(),
            answer: if status.granted { "yes" } else { "no" },
            source: source.to_owned(),
            status,
        }
    }
}
