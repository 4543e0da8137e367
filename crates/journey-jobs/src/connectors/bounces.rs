//! Tells customers of messages that the far end refused for good: an event that journeys can wait
//! for.

use std::sync::Arc;

use journey_delivery::{MailReport, ReportedMessage};
use journey_node::ingest::ingest;
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_types::Timestamp;
use journey_wire::event_to_wire;

use crate::limits::SETTLE_BACKOFF;

/// Sends the event as a backend would, wherever its customer is led, until it is answered for good
/// or the claim has run out: then the effect comes again. Returns whether it was answered.
pub(super) async fn tell(
    node: &Arc<Node>,
    message: ReportedMessage,
    report: &MailReport,
    until: Timestamp,
) -> bool {
    let event = match report.event(message, node.now()) {
        Ok(event) => event_to_wire(&event),
        Err(error) => {
            tracing::error!("failed to create the event for a rejected message");
            tracing::debug!(%error, "failed to create the event for a rejected message");
            return true;
        }
    };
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
                tracing::warn!(reason, "event for a rejected message was not accepted");
            }
            return true;
        }
        if node.now() >= until {
            return false;
        }
        tokio::time::sleep(backoff.next_delay()).await;
    }
}
