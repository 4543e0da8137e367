//! Ingests the events of a request, and returns when each is durable or permanently rejected.
//!
//! An SDK can only resend a whole batch. If that were the only retry, a batch that exceeds one
//! customer's mailbox would never get through, so the node itself resends the events that failed.
//!
//! Every route reports its events here, so that the live view shows them and the rejected ones are
//! stored: [`submit`] for valid events, and [`record_invalid`] for input that is not ingested.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use journey_customer::profile::IngestMode;
use journey_node::ingest::batch::Incoming;
use journey_node::ingest::ingest_events;
use journey_node::ingest::results::failed_as;
use journey_node::limits::{EVENTS_PER_BATCH_MAX, RETRY_AFTER_DEFAULT};
use journey_node::node::Node;
use journey_node::received::{record_http, record_invalid_http};
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_types::Value;
use prost::Message as _;
use tokio::time::{Instant, sleep, timeout};

use crate::backend::Backend;
use crate::body::Reservation;
use crate::error::HttpError;
use crate::limits::{CHUNK_SIZE_BYTES_MAX, RETRY_WINDOW, SUBMIT_TIMEOUT};

/// The reason codes of overload. A retry inside the node would only add to the load.
const OVERLOAD: [&str; 5] = [
    "DISK_LOW",
    "HOT_CUSTOMER",
    "NODE_BUSY",
    "PARTITION_BUSY",
    "WORKSPACE_BUSY",
];

/// The reason code of a workspace's rate limit. The node waits for it, because the duplicates in a
/// resent batch would use up the rate again.
const WORKSPACE_RATE: &str = "WORKSPACE_RATE";

/// The reason codes of faults in the cluster that need an operator. The event itself is valid, so
/// its sender must keep it.
const CLUSTER_FAULTS: [&str; 7] = [
    "FAILED_PRECONDITION",
    "INTERNAL",
    "INVALID_ARGUMENT",
    "OUTCOME_UNKNOWN",
    "PARTITION_STOPPED",
    "PERMISSION_DENIED",
    "UNAUTHENTICATED",
];

/// Returns one final result for each event, in order. The events belong to one workspace.
pub(crate) async fn submit(
    backend: &Backend,
    sender: &wire::Sender,
    incoming: Incoming,
    reservation: Reservation,
) -> Result<Vec<wire::EventResult>, HttpError> {
    let Incoming { events, parsed } = incoming;
    let (node, sender) = (Arc::clone(&backend.node), sender.clone());
    let task = backend.api_runtime.spawn(async move {
        // The memory stays reserved if the client disconnects.
        let _reservation = reservation;
        let submitted = timeout(SUBMIT_TIMEOUT, submit_all(&node, &events, parsed)).await;
        if let Ok(Ok(results)) = &submitted {
            record_http(&node, &sender, &events, results);
        }
        submitted
    });
    match task.await {
        Ok(Ok(results)) => results,
        Ok(Err(_)) | Err(_) => Err(HttpError::unavailable("OUTCOME_UNKNOWN")),
    }
}

/// Records input that is permanently rejected before ingestion. It cannot be replayed.
///
/// `known` has the workspace, and the ids and the name where they are readable. `payload` is stored
/// without credentials, and only if `known` names a customer, because an erasure must find it.
pub(crate) fn record_invalid(
    backend: &Backend,
    sender: &wire::Sender,
    known: wire::CustomerEvent,
    payload: Option<Value>,
    error: &HttpError,
) {
    let result = wire::EventResult {
        status: wire::event_result::Status::Rejected.into(),
        reason: error.code.clone(),
        message: error.message.clone(),
        ..Default::default()
    };
    record_invalid_http(&backend.node, sender, known, payload, &result);
}

async fn submit_all(
    node: &Arc<Node>,
    events: &[wire::CustomerEvent],
    mut parsed: Vec<BTreeMap<String, Value>>,
) -> Result<Vec<wire::EventResult>, HttpError> {
    let deadline = Instant::now() + RETRY_WINDOW;
    let mut results = vec![wire::EventResult::default(); events.len()];
    let mut pending: VecDeque<usize> = (0..events.len()).collect();
    while !pending.is_empty() {
        let (chunk, size_bytes) = next_chunk(events, &mut pending);
        // Only the first attempt gets the parsed properties.
        let take = |idx: &usize| parsed.get_mut(*idx).map_or_default(std::mem::take);
        let sent = Incoming {
            events: chunk.iter().map(|idx| events[*idx].clone()).collect(),
            parsed: chunk.iter().map(take).collect(),
        };
        let answered = submit_once(node, sent, size_bytes).await?;
        let mut failed = Vec::new();
        for (idx, result) in chunk.iter().zip(answered) {
            if result.retry || CLUSTER_FAULTS.contains(&result.reason.as_str()) {
                failed.push(*idx);
            }
            results[*idx] = result;
        }
        if failed.len() == chunk.len() {
            back_off(&results[failed[0]], deadline).await?;
        }
        // The failed events go first, which keeps each customer's events in order.
        failed.iter().rev().for_each(|idx| pending.push_front(*idx));
    }
    Ok(results)
}

/// Takes as many pending events as fit in one ingest call, and returns them with their size.
fn next_chunk(
    events: &[wire::CustomerEvent],
    pending: &mut VecDeque<usize>,
) -> (Vec<usize>, usize) {
    let (mut chunk, mut size_bytes) = (Vec::new(), 0);
    while chunk.len() < EVENTS_PER_BATCH_MAX
        && size_bytes < CHUNK_SIZE_BYTES_MAX
        && let Some(idx) = pending.pop_front()
    {
        size_bytes += events[idx].encoded_len();
        chunk.push(idx);
    }
    (chunk, size_bytes)
}

async fn submit_once(
    node: &Arc<Node>,
    incoming: Incoming,
    size_bytes: usize,
) -> Result<Vec<wire::EventResult>, HttpError> {
    let n_events = incoming.events.len();
    let admitted = node
        .budget()
        .admit(&incoming.events[0].workspace, n_events, size_bytes);
    let _permit = admitted.map_err(|overload| {
        node.metrics().shed(overload.code(), n_events as u64);
        overloaded(overload.code(), Duration::ZERO)
    })?;
    let scope = RequestScope::default();
    let results = ingest_events(node, &scope, incoming, IngestMode::Live, false).await;
    Ok(results.unwrap_or_else(|status| vec![failed_as(&status); n_events]))
}

/// Waits before the next attempt, or returns the error with which the client retries instead.
async fn back_off(failure: &wire::EventResult, deadline: Instant) -> Result<(), HttpError> {
    let reason = failure.reason.as_str();
    let delay = Duration::from_millis(failure.retry_after_ms.into()).max(RETRY_AFTER_DEFAULT);
    let is_overload = OVERLOAD.contains(&reason);
    if failure.retry && !is_overload && Instant::now() + delay < deadline {
        sleep(delay).await;
        Ok(())
    } else if is_overload || reason == WORKSPACE_RATE {
        Err(overloaded(reason, delay))
    } else {
        Err(HttpError::unavailable(reason))
    }
}

/// The node's own message is omitted, because it describes the cluster.
fn overloaded(reason: &str, retry_after: Duration) -> HttpError {
    let message = "a limit on load is reached; send the events again with the same message ids";
    HttpError::busy(reason, message, retry_after)
}
