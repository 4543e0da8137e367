//! `GetMessageStatus`, and the message id that leads to the customer.

use std::fmt;

use journey_analysis::customer::explain::messages::MessageView;
use journey_analysis::requests::admitted_workspace;
use journey_customer::kernel::{CustomerState, describe_reason};
use journey_customer::messaging::TrackedMessage;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_node::unserved::Unserved;
use journey_partition::PartitionHandle;
use journey_proto::v1 as wire;
use journey_proto::v1::customer_message::Wait;
use journey_types::{
    CustomerId, CustomerKey, Destination, Fingerprint, MessageStatus, percent_decode,
    percent_encode,
};
use journey_wire::timestamp_to_wire;
use tonic::{Code, Status};

/// `msg_FINGERPRINT_CUSTOMER`. It depends only on the request, so a repeat gets the same id.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct MessageId {
    pub(super) fingerprint: Fingerprint,
    /// The customer id of the request. Its merges lead to the message.
    pub(super) customer: CustomerId,
}

impl MessageId {
    fn parse(text: &str) -> Option<Self> {
        let (digits, customer) = text.strip_prefix("msg_")?.split_once('_')?;
        let number = u128::from_str_radix(digits, 16).ok()?;
        Some(Self {
            fingerprint: Fingerprint::from_bytes(number.to_be_bytes()),
            customer: CustomerId::new(percent_decode(customer)?).ok()?,
        })
    }
}

impl fmt::Display for MessageId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let customer = percent_encode(self.customer.as_str());
        write!(formatter, "msg_{}_{customer}", hex(self.fingerprint))
    }
}

pub(super) fn hex(fingerprint: Fingerprint) -> String {
    format!("{:032x}", u128::from_be_bytes(*fingerprint.bytes()))
}

pub(crate) async fn status(
    node: &Node,
    scope: &RequestScope,
    asked: &wire::GetMessageStatusRequest,
) -> Result<wire::GetMessageStatusResponse, Status> {
    let workspace = admitted_workspace(scope, &asked.workspace)?;
    let id = MessageId::parse(&asked.message_id).ok_or_else(|| {
        let description = "is not the id of a transactional message; these ids start with `msg_`";
        ServerError::invalid("message_id", description)
    })?;
    let key = CustomerKey {
        workspace,
        customer: id.customer.clone(),
    };
    let found = match node.end_of_links(&key).await {
        Ok(found) if found.state.awaits_split() => {
            let reason = "the customer is being split".to_owned();
            return Err(ServerError::Unavailable { reason }.into());
        }
        Ok(found) => describe(node, &found.state, &id),
        // The response does not show whether the customer exists.
        Err(status) if status.code() == Code::NotFound => None,
        Err(status) => return Err(status),
    };
    let not_found = || ServerError::NotFound {
        kind: "message",
        name: asked.message_id.clone(),
        hint: "check the workspace; a status is kept for 7 days, for the last 500 messages of a \
               customer, and until the customer is erased",
    };
    Ok(found.ok_or_else(not_found)?)
}

/// The status of a message across its channels; `None` if the customer does not have it.
pub(super) fn describe(
    node: &Node,
    state: &CustomerState,
    id: &MessageId,
) -> Option<wire::GetMessageStatusResponse> {
    let (catalog, now) = (node.catalog(), node.now());
    let view = MessageView {
        state,
        catalog: catalog.within(&state.key.workspace),
        now,
    };
    let found = state.send_attempts(id.fingerprint, now);
    // The last entry has no channel if no fallback was left, and the one before it says more.
    let (idx, (_, message, record)) = found.iter().enumerate().max_by_key(|(_, (_, it, _))| {
        let is_sent = matches!(it.status, MessageStatus::Sent | MessageStatus::Delivered);
        (is_sent, it.channel.is_some())
    })?;
    let attempts = found.iter().map(|(effect, message, _)| {
        let mut attempt = view.to_wire(*effect, message);
        if attempt.wait() == Wait::Worker
            && let Some(unserved) = unserved(node, state, message)
        {
            attempt.detail = format!("{}; {unserved}", attempt.detail);
        }
        wire::CustomerMessage {
            reason: reason_code(message, attempt.wait()).to_owned(),
            ..attempt
        }
    });
    let attempts: Vec<_> = attempts.collect();
    let decisive = attempts[idx].clone();
    Some(wire::GetMessageStatusResponse {
        message_id: id.to_string(),
        content: message.content.to_string(),
        status: decisive.status,
        channel: decisive.channel,
        reason: decisive.reason,
        detail: decisive.detail,
        accepted_at: Some(timestamp_to_wire(record.accepted_at)),
        attempts,
    })
}

/// The message's channel, if nothing serves it. Only a leader knows the workers of other nodes.
fn unserved(node: &Node, state: &CustomerState, message: &TrackedMessage) -> Option<Unserved> {
    let workspace = state.key.workspace.clone();
    let destination = Destination::Channel(message.channel.clone()?);
    let is_unserved = !node.hosted().subscribers().serve(&workspace, &destination)
        && node.partitions().values().any(PartitionHandle::leads);
    is_unserved.then_some(Unserved {
        workspace,
        destination,
    })
}

/// A stored reason is either `code: details`, or the text of a worker's error.
fn reason_code(message: &TrackedMessage, wait: Wait) -> &str {
    let reason = message.reason.as_str();
    let is_code = message.status == MessageStatus::Suppressed
        || message.channel.is_none()
        || wait == Wait::Hold
        || matches!(reason, "" | "expired");
    if is_code {
        reason.split_once(": ").map_or(reason, |(code, _)| code)
    } else if message.status == MessageStatus::Withdrawn {
        "withdrawn"
    } else {
        "delivery_error"
    }
}

/// Replaces a description that may quote an address or the customer's activity by a general one.
pub(crate) fn redact(reason: &str, detail: &mut String) {
    if !reason.is_empty() {
        *detail = describe_reason(reason);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_id_round_trips_with_any_customer_id() {
        for customer in ["ann", "a_b", "email:zoë+1@example.org", "50% off/now"] {
            let id = MessageId {
                fingerprint: Fingerprint::from_bytes([7; 16]),
                customer: customer.parse().unwrap(),
            };
            assert_eq!(MessageId::parse(&id.to_string()), Some(id));
        }
        for text in ["", "12", "msg_", "msg_07_", "msg_xyz_ann", "msg_07_%z"] {
            assert_eq!(MessageId::parse(text), None, "{text}");
        }
    }
}
