//! Events that another node decides, sent there in one request for all of them.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::Arc;

use futures::future::join_all;
use journey_customer::IngestMode;
use journey_proto::v1 as wire;
use journey_proto::v1::ingest_service_client::IngestServiceClient;
use journey_transport::CallChannel;
use journey_types::PartitionId;
use tonic::Status;
use tonic::metadata::MetadataValue;

use super::results::failed_as;
use crate::limits::{FORWARD_ATTEMPTS_MAX, FORWARD_REPLACED_GRACE, REQUEST_SIZE_BYTES_MAX};
use crate::node::Node;
use crate::router::forward::ForwardWait;
use crate::router::scope::peer_request;
use crate::routes::Leader;

/// Request metadata: nothing of a partition after what failed for now.
pub const IN_ORDER: &str = "journey-in-order";

/// Events on their way to one node, in the order of their batch.
#[derive(Debug, Clone, Default)]
pub(super) struct ForwardedEvents {
    pub(super) partitions: Vec<PartitionId>,
    pub(super) events: Vec<wire::CustomerEvent>,
}

impl ForwardedEvents {
    pub(super) fn push(&mut self, partition: PartitionId, event: wire::CustomerEvent) {
        self.partitions.push(partition);
        self.events.push(event);
    }

    /// The partitions, each once.
    pub(super) fn distinct(&self) -> BTreeSet<PartitionId> {
        self.partitions.iter().copied().collect()
    }
}

/// Tells an event from others of its producer without keeping it.
pub(super) fn fingerprint(event: &wire::CustomerEvent) -> u64 {
    let mut hasher = DefaultHasher::new();
    let parts = [
        &event.workspace,
        &event.customer_id,
        &event.anonymous_id,
        &event.source,
        &event.id,
    ];
    parts.hash(&mut hasher);
    hasher.finish()
}

pub(super) const fn mode_to_wire(mode: IngestMode) -> wire::IngestMode {
    match mode {
        IngestMode::Live => wire::IngestMode::Live,
        IngestMode::History => wire::IngestMode::History,
    }
}

/// Sends events to the node that leads their partitions, and those that take no effect there to
/// whoever leads instead.
pub(super) async fn forward(
    node: Arc<Node>,
    leader: Leader,
    forwarded: ForwardedEvents,
    mode: IngestMode,
    in_order: bool,
) -> Result<Vec<wire::EventResult>, Status> {
    let n_events = forwarded.events.len();
    let answered = forward_once(&node, &leader, forwarded.clone(), mode, in_order).await;
    let (mut results, mut refused) = match answered {
        Ok(results) => (results, None),
        Err(status) => (vec![failed_as(&status); n_events], Some(status)),
    };
    let mut asked = vec![leader; n_events];
    for _ in 1..FORWARD_ATTEMPTS_MAX {
        let again = led_elsewhere(&node, &forwarded, &results, &asked);
        if again.is_empty() {
            break;
        }
        refused = None;
        let sent = again.into_iter().map(|(next, (positions, share))| {
            let node = &node;
            async move {
                let answered = forward_once(node, &next, share, mode, in_order).await;
                (next, positions, answered)
            }
        });
        for (next, positions, answered) in join_all(sent).await {
            let n_events = positions.len();
            let answered = answered.unwrap_or_else(|status| vec![failed_as(&status); n_events]);
            for (position, result) in positions.into_iter().zip(answered) {
                results[position] = result;
                asked[position] = next.clone();
            }
        }
    }
    refused.map_or(Ok(results), Err)
}

/// The events that took no effect where they were sent, by who is to be asked instead.
fn led_elsewhere(
    node: &Node,
    forwarded: &ForwardedEvents,
    results: &[wire::EventResult],
    asked: &[Leader],
) -> BTreeMap<Leader, (Vec<usize>, ForwardedEvents)> {
    let mut again: BTreeMap<Leader, (Vec<usize>, ForwardedEvents)> = BTreeMap::new();
    let mut instead: BTreeMap<PartitionId, Option<Leader>> = BTreeMap::new();
    let events = forwarded.partitions.iter().zip(&forwarded.events);
    for (position, ((partition, event), result)) in events.zip(results).enumerate() {
        let next = match result.reason.as_str() {
            // What stood behind one that goes elsewhere goes with it.
            "RETRY_IN_ORDER" => instead.get(partition).cloned().flatten(),
            reason => {
                let hint = || node.routes().at(&result.leader_address);
                let next = || node.leader_instead(*partition, &asked[position], reason, hint());
                instead.entry(*partition).or_insert_with(next).clone()
            }
        };
        if let Some(next) = next {
            let (positions, share) = again.entry(next).or_default();
            positions.push(position);
            share.push(*partition, event.clone());
        }
    }
    again
}

async fn forward_once(
    node: &Node,
    leader: &Leader,
    forwarded: ForwardedEvents,
    mode: IngestMode,
    in_order: bool,
) -> Result<Vec<wire::EventResult>, Status> {
    let partitions = forwarded.distinct();
    let request = wire::IngestRequest {
        events: forwarded.events,
        mode: mode_to_wire(mode).into(),
    };
    let channel = node.channels().of(leader)?;
    let called = async {
        let mut service = ingest_service(channel);
        let mut request = peer_request(request, &[]);
        if in_order {
            let yes = MetadataValue::from_static("1");
            request.metadata_mut().insert(IN_ORDER, yes);
        }
        let answered = service.ingest(request).await?;
        Ok(answered.into_inner().results)
    };
    let wait = ForwardWait::start(FORWARD_REPLACED_GRACE);
    let answered: Result<_, Status> = node
        .until_replaced(leader, &partitions, wait, called)
        .await?;
    answered.map_err(|status| node.forward_failed(leader, &partitions, status))
}

pub(super) fn ingest_service(channel: CallChannel) -> IngestServiceClient<CallChannel> {
    IngestServiceClient::new(channel).max_decoding_message_size(REQUEST_SIZE_BYTES_MAX)
}
