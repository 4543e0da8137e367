//! Tells customers of messages that the far end refused for good: an event that journeys can wait
//! for.

use std::sync::Arc;

use journey_client::{event_to_wire, wire};
use journey_delivery::{MailReport, ReportedMessage};
use journey_node::node::Node;
use journey_proto::v1::ingest_service_server::IngestService as _;
use journey_server::IngestApi;
use journey_types::Timestamp;
use tonic::Request;

use super::attempt::{SETTLE_PAUSE_FIRST, SETTLE_PAUSE_MAX};

/// Sends the event as a backend would, wherever its customer is led, until it is answered for good
/// or the claim has run out: then the effect comes again. Returns whether it was answered.
pub(super) async fn tell(
    node: &Arc<Node>,
    (message, report): (ReportedMessage, &MailReport),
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
    let api = IngestApi::new(Arc::clone(node));
    let mut pause = SETTLE_PAUSE_FIRST;
    loop {
        let request = wire::IngestRequest {
            events: vec![event.clone()],
            mode: wire::IngestMode::Live.into(),
        };
        let answered = api.ingest(Request::new(request)).await;
        let result = answered.map(|answer| answer.into_inner().results.pop());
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
        tokio::time::sleep(pause).await;
        pause = (pause * 2).min(SETTLE_PAUSE_MAX);
    }
}
