//! The JSON request body that a receiver gets.

use std::collections::BTreeMap;

use journey_types::{ChannelKind, Timestamp, Value};
use serde::{Serialize, Serializer};

use crate::mail::extras::EmailExtras;

/// One effect, serialized as a request body.
///
/// Fields that do not apply are omitted. Timestamps are RFC 3339 in UTC. The body does not depend
/// on the attempt, because receivers that follow the `Idempotency-Key` specification reject a retry
/// with different bytes.
///
/// A message carries `channel`, `content`, `content_version`, `rendered` and `traits`; a call
/// carries `input`.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Delivery {
    /// The effect's permanent ID, from which `Idempotency-Key` is derived.
    pub effect_id: String,
    /// An opaque token that identifies the message in bounces and receipts: 48 characters of
    /// lower-case base32, without personal data.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub message_token: Option<String>,
    /// The one-click unsubscribe URL (RFC 8058) of a message whose purpose is not `service`, if the
    /// node has a public URL.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unsubscribe_url: Option<String>,
    /// Always 1. The actual attempt number is [`Try::number`].
    pub attempt: u32,
    /// `message` or `call`.
    pub kind: &'static str,
    /// The channel of a message.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub channel: Option<String>,
    /// The kind of that channel.
    #[serde(skip)]
    pub channel_kind: ChannelKind,
    /// The tenant.
    pub workspace: String,
    /// The customer that the effect belongs to.
    pub customer_id: String,
    /// The journey.
    pub journey: String,
    /// Its version.
    pub version: u32,
    /// The step that emitted it.
    pub step: String,
    /// The customer's instance of the journey.
    pub instance: u64,
    /// The content document of a message.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub content: Option<String>,
    /// Its version.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub content_version: Option<u32>,
    /// The message with its layout and links, by field such as `subject` and `body`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub rendered: BTreeMap<String, String>,
    /// The customer's `email` and `phone`, and the traits that the content lists.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub traits: BTreeMap<String, Value>,
    /// The customer's address on the channel, if a policy defines one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub address: Option<String>,
    /// The customer's push devices, if a policy sets `devices: true` on the channel.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub devices: Vec<journey_types::Device>,
    /// The `cc`, `bcc`, `headers` and `attachments` of a transactional email.
    #[serde(flatten)]
    pub extras: EmailExtras,
    /// The input of a call.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub input: Option<Value>,
    /// A human-readable reason for sending it to the customer.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub why: String,
    /// The consent purpose of a message.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub purpose: String,
    /// When it was emitted.
    #[serde(serialize_with = "instant")]
    pub created_at: Timestamp,
    /// When its first attempt began.
    #[serde(skip)]
    pub first_attempt_at: Option<Timestamp>,
    /// The deadline for sending.
    #[serde(
        skip_serializing_if = "Option::is_none",
        serialize_with = "optional_instant"
    )]
    pub send_by: Option<Timestamp>,
    /// When the customer's quiet hours next begin. A provider's queue must not send it later.
    #[serde(skip)]
    pub quiet_hours_at: Option<Timestamp>,
    /// Whether the journey reads the result of a call. If not, any 2xx response succeeds.
    #[serde(skip)]
    pub is_result_read: bool,
}

/// Per-attempt data, which is kept out of the request body.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Try {
    /// 1 for the first dispatch of the effect; a crash of the node may skip numbers.
    pub number: u32,
    /// Whether the receiver may have the effect already: an earlier attempt got no answer.
    pub may_have_arrived: bool,
}

impl Delivery {
    /// Whether the effect is a call, whose response is its result.
    #[must_use]
    pub fn wants_result(&self) -> bool {
        self.kind == "call"
    }

    /// Whether `send_by` has passed.
    pub(crate) fn is_late(&self, now: Timestamp) -> bool {
        self.send_by.is_some_and(|send_by| send_by < now)
    }
}

fn instant<S: Serializer>(instant: &Timestamp, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(instant)
}

#[expect(clippy::ref_option, reason = "serde's signature")]
fn optional_instant<S: Serializer>(
    instant: &Option<Timestamp>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    match instant {
        Some(instant) => serializer.collect_str(instant),
        None => serializer.serialize_none(),
    }
}
