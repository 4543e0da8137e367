//! The outcome that a server reports for a mail, and the customer event that it becomes.

use std::collections::BTreeMap;

use journey_types::{
    CustomerEvent, CustomerKey, EffectId, EventId, EventName, InvalidId, SourceName, Timestamp,
    Value,
};

use crate::idempotency_key::idempotency_key;
use crate::mail::cause::BounceCause;

/// The event source. An SMTP rejection and a later report for the same email are deduplicated.
pub(super) const SOURCE: &str = "email";
/// The touchpoint of these events.
pub(super) const CHANNEL: &str = "email";

/// A bounce, a complaint or a delivery receipt.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MailReport {
    /// A server rejected the email permanently.
    Bounced {
        /// The recipient; empty if the report does not name one.
        address: String,
        /// The mailbox that failed, if it is another one: a forwarding target or a copy.
        final_recipient: Option<String>,
        /// Why the mail was not delivered.
        cause: BounceCause,
        /// The status of RFC 3463, such as `5.1.1`, if there is one.
        status: Option<String>,
        /// The server's diagnostic text.
        reason: String,
    },
    /// The recipient reported the email as unwanted.
    Complained {
        /// The recipient; empty if the report does not name one.
        address: String,
        /// The feedback type, such as `abuse`.
        kind: String,
        /// The reporter's description.
        reason: String,
    },
    /// The mail reached the mailbox.
    Delivered {
        /// The recipient; empty if the report does not name one.
        address: String,
    },
}

/// The message that a report is about.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReportedMessage {
    /// The effect id or the token by which the report names the message. It determines the event id.
    pub reference: String,
    /// The customer who receives the event.
    pub customer: CustomerKey,
    /// The effect, if it is known.
    pub effect: Option<EffectId>,
    /// The id of the address that the message went to.
    pub address_id: Option<String>,
    /// The message's token.
    pub message_token: Option<String>,
}

impl From<&EffectId> for ReportedMessage {
    fn from(effect: &EffectId) -> Self {
        Self {
            reference: effect.to_string(),
            customer: effect.customer.clone(),
            effect: Some(effect.clone()),
            address_id: None,
            message_token: None,
        }
    }
}

impl MailReport {
    /// The event for the message's customer. Repeated reports share an ID and are deduplicated.
    ///
    /// # Errors
    /// None in practice: IDs derived from an effect ID fit the size limit.
    pub fn event(
        &self,
        message: impl Into<ReportedMessage>,
        at: Timestamp,
    ) -> Result<CustomerEvent, InvalidId> {
        let message: ReportedMessage = message.into();
        let text = |text: &str| Value::text(text);
        // Policies suppress an address by its channel.
        let mut properties = BTreeMap::from([("channel", text(CHANNEL))]);
        for (name, id) in [
            ("effect_id", message.effect.map(|it| it.to_string())),
            ("address_id", message.address_id),
            ("message_token", message.message_token),
        ] {
            properties.extend(id.map(|id| (name, text(&id))));
        }
        let (name, address, reason) = match self {
            Self::Bounced {
                address,
                final_recipient,
                cause,
                status,
                reason,
            } => {
                properties.extend(
                    final_recipient
                        .iter()
                        .map(|it| ("final_recipient", text(it))),
                );
                properties.insert("permanent", Value::Bool(cause.is_permanent()));
                if !cause.is_permanent() {
                    // A report is final, so the message will never arrive on this channel.
                    properties.insert("fallback", Value::Bool(true));
                }
                properties.insert("cause", text(cause.name()));
                properties.extend(status.iter().map(|status| ("status", text(status))));
                ("message_bounced", address, Some(reason))
            }
            Self::Complained {
                address,
                kind,
                reason,
            } => {
                properties.insert("kind", text(kind));
                ("message_complained", address, Some(reason))
            }
            Self::Delivered { address } => ("message_delivered", address, None),
        };
        if !address.is_empty() {
            properties.insert("address", text(address));
        }
        properties.extend(reason.map(|reason| ("reason", text(reason))));
        let properties = properties.into_iter();
        Ok(CustomerEvent {
            customer: message.customer,
            source: SourceName::new(SOURCE)?,
            id: EventId::new(idempotency_key(&format!("{}~{name}", message.reference)))?,
            name: EventName::new(name)?,
            occurred_at: at,
            channel: Some(CHANNEL.to_owned()),
            device: None,
            properties: properties
                .map(|(name, value)| (name.to_owned(), value))
                .collect(),
        })
    }
}
