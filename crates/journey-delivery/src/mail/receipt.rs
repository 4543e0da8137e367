//! Reads the receipts that email providers post, and turns them into customer events.

mod formats;

use std::collections::BTreeMap;

use journey_types::{CustomerEvent, EventId, EventName, InvalidId, SourceName, Timestamp, Value};

use crate::limits::EMAIL_ADDRESS_SIZE_BYTES_MAX;
use crate::mail::cause::{BounceCause, Failure, FailureStage};
use crate::mail::phrases;
use crate::mail::report::{CHANNEL, MailReport, ReportedMessage, SOURCE};
use crate::mail::status::{MailStatus, reply_code_in};
use crate::mail::words::Words;
use crate::provider::Provider;
use crate::said::shortened;

/// A provider's report about one email.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Receipt {
    /// The message token. `None` if the provider returned none, as for another system's email.
    pub message_token: Option<String>,
    kind: ReceiptKind,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum ReceiptKind {
    Report(MailReport),
    Unsubscribed {
        address: String,
        at: Option<Timestamp>,
    },
}

/// The provider's own verdict on a bounce.
#[derive(Debug, Clone, Copy)]
enum BounceClass {
    /// The address is dead, unless the diagnostic names another cause.
    Hard,
    /// The diagnostic decides.
    Undetermined,
    /// The address is not dead, whatever the diagnostic says. The cause is the default.
    Soft(BounceCause),
}

/// The receipts in the verified body of a provider's webhook. Other events, such as opens and
/// delays, are left out.
#[must_use]
pub fn read_receipts(provider: Provider, body: &Value) -> Vec<Receipt> {
    let read = match provider {
        Provider::Ses => formats::ses,
        Provider::Sendgrid => formats::sendgrid,
        Provider::Postmark => formats::postmark,
        Provider::Mailgun => formats::mailgun,
        Provider::Resend => formats::resend,
        Provider::Microsoft365 | Provider::Gmail => return Vec::new(),
    };
    if let Value::List(events) = body {
        events.iter().filter_map(read).collect()
    } else {
        Vec::from_iter(read(body))
    }
}

impl Receipt {
    /// The customer event. Its id depends only on the receipt, so that a repeat is a duplicate.
    ///
    /// # Errors
    /// If `message.reference` is not a valid part of an event id.
    pub fn event(
        &self,
        mut message: ReportedMessage,
        now: Timestamp,
    ) -> Result<CustomerEvent, InvalidId> {
        let (address, at) = match &self.kind {
            ReceiptKind::Report(report) => {
                // A soft bounce must not make a later hard bounce a duplicate.
                if matches!(report, MailReport::Bounced { cause, .. } if !cause.is_permanent()) {
                    message.reference.push_str("~soft");
                }
                return report.event(message, now);
            }
            ReceiptKind::Unsubscribed { address, at } => (address, *at),
        };
        let properties = [
            ("channel", Some(CHANNEL.to_owned())),
            ("address", Some(address.clone()).filter(|it| !it.is_empty())),
            ("address_id", message.address_id),
            ("effect_id", message.effect.map(|it| it.to_string())),
        ];
        let properties: BTreeMap<String, Value> = properties
            .into_iter()
            .filter_map(|(name, text)| Some((name.to_owned(), Value::text(text?))))
            .collect();
        // The customer can opt in and then use the same link again, so the time is part of the id.
        let unix_ms = at.map_or(0, Timestamp::unix_ms);
        Ok(CustomerEvent {
            customer: message.customer,
            source: SourceName::new(SOURCE)?,
            id: EventId::new(format!("{}~unsubscribed~{unix_ms}", message.reference))?,
            name: EventName::new("unsubscribed")?,
            // A late retry must not override an opt-in that the customer has given since.
            occurred_at: at.map_or(now, |at| at.min(now)),
            channel: Some(CHANNEL.to_owned()),
            device: None,
            properties,
        })
    }
}

impl ReceiptKind {
    fn delivered(address: &str) -> Self {
        let address = bounded_address(address);
        Self::Report(MailReport::Delivered { address })
    }

    fn complained(address: &str, kind: Option<&str>) -> Self {
        Self::Report(MailReport::Complained {
            address: bounded_address(address),
            kind: shortened(kind.unwrap_or("abuse").as_bytes()),
            reason: "the recipient reported the email as spam".to_owned(),
        })
    }

    fn unsubscribed(address: &str, at: Option<Timestamp>) -> Self {
        let address = bounded_address(address);
        Self::Unsubscribed { address, at }
    }

    /// `diagnostic` is the reply of the recipient's server, and `summary` the provider's own text.
    /// Providers report some blocks as hard bounces, so the diagnostic is classified again.
    fn bounced(address: &str, class: BounceClass, diagnostic: &str, summary: &str) -> Self {
        let status = MailStatus::find(diagnostic);
        let failure = Failure {
            stage: FailureStage::Unknown,
            code: reply_code_in(diagnostic),
            status,
            text: diagnostic,
        };
        let cause = match (class, failure.cause()) {
            (BounceClass::Hard, BounceCause::Unknown)
                if Words::of(diagnostic).match_any(phrases::POLICY) =>
            {
                BounceCause::Rejected
            }
            (BounceClass::Hard, BounceCause::Unknown) => BounceCause::DeadAddress,
            (BounceClass::Soft(cause), BounceCause::DeadAddress | BounceCause::Unknown)
            | (_, cause) => cause,
        };
        let reason = [diagnostic, summary].into_iter().find(|it| !it.is_empty());
        Self::Report(MailReport::Bounced {
            address: bounded_address(address),
            final_recipient: None,
            cause,
            status: status.map(|it| it.to_string()),
            reason: shortened(reason.unwrap_or("bounced").as_bytes()),
        })
    }

    /// The provider did not try to deliver, for example because of its own suppression list.
    fn dropped(address: &str, summary: &str) -> Self {
        let is_account = Words::of(summary).match_any(phrases::DROPPED_FOR_ACCOUNT);
        let class = BounceClass::Soft(if is_account {
            BounceCause::SenderAccount
        } else {
            BounceCause::Rejected
        });
        let summary = format!("dropped by the provider: {summary}");
        Self::bounced(address, class, "", &summary)
    }
}

/// A text that is too long for an address is left out; the token identifies the address anyway.
fn bounded_address(address: &str) -> String {
    let fits = address.len() <= EMAIL_ADDRESS_SIZE_BYTES_MAX;
    if fits { address } else { "" }.to_owned()
}

#[cfg(test)]
mod tests;
