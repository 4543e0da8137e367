//! Validates events and submits each to the partition of its customer.

pub mod batch;
pub mod forward;
mod lane;
pub mod lanes;
pub mod numbered;
mod resend;
pub mod results;
mod route;

use std::collections::BTreeSet;
use std::sync::Arc;

use journey_customer::profile::IngestMode;
use journey_proto::v1 as wire;
use journey_types::PartitionId;
use journey_wire::customer_of;
use tonic::Status;

use self::batch::{Batch, Incoming, Routing};
use self::resend::moved_events;
use self::results::failed_as;
use crate::error::ServerError;
use crate::node::Node;
use crate::router::scope::RequestScope;

/// The partitions of the events' customers.
pub fn partitions_of(node: &Node, events: &[wire::CustomerEvent]) -> BTreeSet<PartitionId> {
    let customers = events.iter().filter_map(|event| customer_of(event).ok());
    customers
        .map(|customer| node.partition_of(&customer))
        .collect()
}

/// Converts an ingest mode from the API.
///
/// # Errors
/// When the mode is unknown. A fallback to another mode could send unwanted messages.
pub fn mode_of(mode: i32) -> Result<IngestMode, ServerError> {
    match wire::IngestMode::try_from(mode) {
        Ok(wire::IngestMode::History) => Ok(IngestMode::History),
        Ok(wire::IngestMode::Unspecified | wire::IngestMode::Live) => Ok(IngestMode::Live),
        Err(_) => {
            let text = format!("{mode} is not an ingest mode; use LIVE (1) or HISTORY (2)");
            Err(ServerError::invalid("mode", text))
        }
    }
}

/// Ingests one batch and returns one result for each event. With `in_order`, a temporary failure
/// also rejects the later events of the same partition.
///
/// # Errors
/// When the request is invalid, or the whole batch is rejected.
pub async fn ingest(
    node: &Arc<Node>,
    scope: &RequestScope,
    request: wire::IngestRequest,
    in_order: bool,
) -> Result<Vec<wire::EventResult>, Status> {
    let mode = mode_of(request.mode)?;
    ingest_events(node, scope, request.events.into(), mode, in_order).await
}

/// Like [`ingest`]. Events that a slot move rejects are sent again, in order.
///
/// # Errors
/// When the whole batch is rejected.
pub async fn ingest_events(
    node: &Arc<Node>,
    scope: &RequestScope,
    incoming: Incoming,
    mode: IngestMode,
    in_order: bool,
) -> Result<Vec<wire::EventResult>, Status> {
    let kept = node.resendable(scope, &incoming.events);
    let mut results = ingest_once(node, scope, incoming, mode, in_order).await?;
    let partition_at = |at: usize| kept.partition_of(node, customer_of(&kept.items()[at]).ok());
    let select = |results: &[wire::EventResult]| moved_events(results, partition_at);
    let send = |events: Vec<wire::CustomerEvent>| async move {
        let n_events = events.len();
        let results = ingest_once(node, scope, events.into(), mode, in_order).await;
        results.unwrap_or_else(|status| vec![failed_as(&status); n_events])
    };
    kept.resend(node, &mut results, select, send).await;
    Ok(results)
}

async fn ingest_once(
    node: &Arc<Node>,
    scope: &RequestScope,
    incoming: Incoming,
    mode: IngestMode,
    in_order: bool,
) -> Result<Vec<wire::EventResult>, Status> {
    let routing = Routing::Single { scope, in_order };
    let pass = node.pass(|| partitions_of(node, &incoming.events)).await;
    let batch = Batch::submit(node, incoming, mode, routing)?;
    drop(pass);
    if let Some(refused) = batch.refused_as_a_whole() {
        node.metrics()
            .shed(refused.reason(), batch.n_events() as u64);
        return Err(refused.into());
    }
    batch.finish(node).await
}
