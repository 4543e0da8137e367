//! Records the events that this node receives, for the live view and as rejected events.
//!
//! ```text
//!   HTTP ───────────► record_http ─┬─► RejectedStore ─► encrypted files
//!                                  └─► LiveEvents ◄─── EntryLog ◄─── applier
//!   gRPC, sources ──► Sample ─────────► LiveEvents
//! ```
//!
//! Without a viewer, a batch costs one atomic load. Nothing here is replicated.

pub mod entries;
pub mod erasure;
pub mod limits;
pub mod live;
pub mod record;
pub mod store;

use journey_proto::v1 as wire;
use journey_proto::v1::event_result::Status;
use journey_types::Value;

use self::record::{ERASED, Record};
use crate::node::Node;

/// The reason codes of events that are not stored. The quarantine has the first kind, and a
/// workspace that is being deleted must not gain data.
const NOT_STORED: [&str; 2] = ["QUARANTINED", "WORKSPACE_DELETING"];

/// Records the final results of an HTTP request.
pub fn record_http(
    node: &Node,
    sender: &wire::Sender,
    events: &[wire::CustomerEvent],
    results: &[wire::EventResult],
) {
    for (event, result) in events.iter().zip(results) {
        let describe = || Record::new(sender, event, result, node.now(), &node.catalog());
        if result.status() == Status::Rejected {
            keep(node, event, describe());
        } else {
            let live = node.live_events();
            live.offer(sender, event, None, describe);
        }
    }
}

/// Records HTTP input that was rejected before ingestion. `known` has its readable fields.
pub fn record_invalid_http(
    node: &Node,
    sender: &wire::Sender,
    known: wire::CustomerEvent,
    payload: Option<Value>,
    result: &wire::EventResult,
) {
    let record = Record::new(sender, &known, result, node.now(), &node.catalog());
    keep(node, &known, record.of_invalid_input(payload));
}

fn keep(node: &Node, event: &wire::CustomerEvent, mut record: Record) {
    let sender = record.received.sender.clone().unwrap_or_default();
    let reason = record.received.reason.clone();
    if reason != ERASED {
        node.rejected_events().count(sender.kind());
    }
    if !NOT_STORED.contains(&reason.as_str()) {
        record.received.id = node.rejected_events().insert(record.clone());
    }
    let live = node.live_events();
    live.offer(&sender, event, Some(reason.as_str()), || record);
}

/// A copy of a batch that is being ingested, for the live view.
#[derive(Debug)]
pub struct Sample {
    sender: wire::Sender,
    events: Vec<wire::CustomerEvent>,
}

impl Sample {
    /// Copies the events if a viewer can use any of them.
    pub fn take<'e>(
        node: &Node,
        sender: &wire::Sender,
        events: impl Iterator<Item = &'e wire::CustomerEvent> + Clone,
    ) -> Option<Self> {
        let is_wanted = node.live_events().wants_any(sender, events.clone());
        is_wanted.then(|| Self {
            sender: sender.clone(),
            events: events.cloned().collect(),
        })
    }

    /// Like [`Self::take`], for the events of a source or another producer.
    pub fn of_producer(node: &Node, request: &wire::ProduceRequest) -> Option<Self> {
        // A missing event would shift the results.
        if request.events.iter().any(|it| it.event.is_none()) {
            return None;
        }
        let sender = wire::Sender {
            kind: wire::SenderKind::Source.into(),
            name: request.producer.clone(),
            id: String::new(),
        };
        let events = request.events.iter().filter_map(|it| it.event.as_ref());
        Self::take(node, &sender, events)
    }

    /// Adds the events to the live view. An event that failed temporarily appears when it is resent.
    pub fn finish(self, node: &Node, results: &[wire::EventResult]) {
        let (sender, live) = (&self.sender, node.live_events());
        for (event, result) in self.events.iter().zip(results) {
            // A token for another workspace must not appear in this workspace's view.
            if result.retry || result.reason == "PERMISSION_DENIED" {
                continue;
            }
            let is_rejected = result.status() == Status::Rejected;
            let rejection = is_rejected.then_some(result.reason.as_str());
            live.offer(sender, event, rejection, || {
                let mut record = Record::new(sender, event, result, node.now(), &node.catalog());
                record.received.replayable = false;
                record
            });
        }
    }
}
