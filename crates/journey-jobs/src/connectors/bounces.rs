//! Raises the customer events that an attempt has caused, such as a bounce or a removed device.

use std::sync::Arc;

use journey_delivery::{Attempt, Delivery, ReportedMessage};
use journey_node::ingest::ingest;
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_partition::Dispatch;
use journey_proto::v1 as wire;
use journey_types::{EffectId, Timestamp};
use journey_wire::event_to_wire;

use crate::limits::SETTLE_BACKOFF;

/// The events of an attempt, in the order in which the customer must receive them.
pub(super) fn events_of(
    attempt: &Attempt,
    effect: &EffectId,
    delivery: &Delivery,
    dispatch: &Dispatch,
    now: Timestamp,
) -> Vec<wire::CustomerEvent> {
    let address_id = dispatch.row.message().and_then(|it| it.address_id);
    let message = || ReportedMessage {
        address_id: address_id.map(|it| it.to_string()),
        message_token: delivery.message_token.clone(),
        ..ReportedMessage::from(effect)
    };
    let channel = delivery.channel.as_deref();
    let events = (attempt.events.iter()).map(|it| it.for_message(message(), channel, now));
    let bounce = attempt.bounce.iter().map(|it| it.event(message(), now));
    let mut valid = Vec::new();
    for event in events.chain(bounce) {
        match event {
            Ok(event) => valid.push(event_to_wire(&event)),
            Err(error) => {
                tracing::error!("failed to create the event of a delivery attempt");
                tracing::debug!(%error, "failed to create the event of a delivery attempt");
            }
        }
    }
    valid
}

/// Ingests the event until it is accepted or rejected. Returns `false` if the claim expires first;
/// the effect is then dispatched again.
pub(super) async fn raise(node: &Arc<Node>, event: wire::CustomerEvent, until: Timestamp) -> bool {
    let mut backoff = SETTLE_BACKOFF;
    loop {
        let request = wire::IngestRequest {
            events: vec![event.clone()],
            mode: wire::IngestMode::Live.into(),
        };
        let answered = ingest(node, &RequestScope::default(), request, false).await;
        let result = answered.map(|mut results| results.pop());
        if let Ok(Some(result)) = result
            && !result.retry
        {
            if result.status() == wire::event_result::Status::Rejected {
                let reason = result.reason;
                tracing::warn!(reason, "the event of a delivery attempt was rejected");
            }
            return true;
        }
        if node.now() >= until {
            return false;
        }
        tokio::time::sleep(backoff.next_delay()).await;
    }
}
