//! Events that another node decides, sent there in one request for all of them.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::Arc;

use futures::future::join_all;
use journey_customer::profile::IngestMode;
use journey_partition::Refusal;
use journey_proto::v1 as wire;
use journey_proto::v1::ingest_service_client::IngestServiceClient;
use journey_transport::CallChannel;
use journey_types::PartitionId;
use tokio::time::Instant;
use tonic::Status;
use tonic::metadata::MetadataValue;

use super::results::failed_as;
use crate::limits::{FORWARD_ANSWER_MAX, REQUEST_SIZE_BYTES_MAX};
use crate::node::Node;
use crate::router::leader_search::LeaderSearch;
use crate::router::scope::peer_request;
use crate::routes::Leader;

/// Request metadata: nothing of a partition after what failed for now.
pub const IN_ORDER: &str = "journey-in-order";

/// Events on their way to one node, in the order of their batch.
#[derive(Debug, Clone, Default)]
pub(super) struct ForwardedEvents<E = wire::CustomerEvent> {
    pub(super) partitions: Vec<PartitionId>,
    pub(super) events: Vec<E>,
}

impl<E: Clone> ForwardedEvents<E> {
    pub(super) fn push(&mut self, partition: PartitionId, event: E) {
        self.partitions.push(partition);
        self.events.push(event);
    }

    /// Copies the events at these positions.
    pub(super) fn select(&self, positions: &[usize]) -> Self {
        Self {
            partitions: positions.iter().map(|at| self.partitions[*at]).collect(),
            events: positions
                .iter()
                .map(|at| self.events[*at].clone())
                .collect(),
        }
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

/// Sends events to the leader of their partitions in an `Ingest` call.
pub(super) async fn forward(
    node: Arc<Node>,
    leader: Leader,
    forwarded: ForwardedEvents,
    mode: IngestMode,
    in_order: bool,
) -> Result<Vec<wire::EventResult>, Status> {
    let node = &*node;
    let send = |to, share| async move { forward_once(node, &to, share, mode, in_order).await };
    follow_redirects(node, leader, forwarded, send).await
}

/// Sends events to `leader`. Those that take no effect there are sent to their new leader.
pub(super) async fn follow_redirects<E: Clone, F>(
    node: &Node,
    leader: Leader,
    forwarded: ForwardedEvents<E>,
    send: impl Fn(Leader, ForwardedEvents<E>) -> F,
) -> Result<Vec<wire::EventResult>, Status>
where
    F: Future<Output = Result<Vec<wire::EventResult>, Status>>,
{
    let n_events = forwarded.events.len();
    let (mut results, mut refused) = match send(leader.clone(), forwarded.clone()).await {
        Ok(results) => (results, None),
        Err(status) => (vec![failed_as(&status); n_events], Some(status)),
    };
    let mut asked = vec![leader; n_events];
    let mut search = LeaderSearch::start();
    loop {
        let again = led_elsewhere(node, &forwarded.partitions, &results, &asked);
        let mut failures = again.values().flatten().map(|at| &results[*at].reason);
        let is_redirect = failures.any(|reason| reason == Refusal::NotLeader.code());
        if again.is_empty() || !search.may_continue(is_redirect).await {
            return refused.map_or(Ok(results), Err);
        }
        refused = None;
        let sent = (again.iter()).map(|(next, at)| send(next.clone(), forwarded.select(at)));
        let responses = join_all(sent.collect::<Vec<F>>()).await;
        for ((next, positions), answered) in again.into_iter().zip(responses) {
            let n_events = positions.len();
            let answered = answered.unwrap_or_else(|status| vec![failed_as(&status); n_events]);
            for (position, result) in positions.into_iter().zip(answered) {
                results[position] = result;
                asked[position] = next.clone();
            }
        }
    }
}

/// The positions of the events that took no effect, by the node to ask next.
fn led_elsewhere(
    node: &Node,
    partitions: &[PartitionId],
    results: &[wire::EventResult],
    asked: &[Leader],
) -> BTreeMap<Leader, Vec<usize>> {
    let mut again: BTreeMap<Leader, Vec<usize>> = BTreeMap::new();
    let mut instead: BTreeMap<PartitionId, Option<Leader>> = BTreeMap::new();
    let events = partitions.iter().zip(results).enumerate();
    for (position, (partition, result)) in events.filter(|(_, (_, result))| result.retry) {
        let next = match result.reason.as_str() {
            // An event that waits for a redirected event follows it.
            "RETRY_IN_ORDER" => instead.get(partition).cloned().flatten(),
            reason => {
                let hint = || node.routes().at(&result.leader_address);
                let next = || node.leader_instead(*partition, &asked[position], reason, hint());
                instead.entry(*partition).or_insert_with(next).clone()
            }
        };
        if let Some(next) = next {
            again.entry(next).or_default().push(position);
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
    let deadline = Instant::now() + FORWARD_ANSWER_MAX;
    let answered: Result<_, Status> = node
        .until_replaced(leader, &partitions, deadline, called)
        .await?;
    answered.map_err(|status| node.forward_failed(leader, &partitions, status))
}

pub(super) fn ingest_service(channel: CallChannel) -> IngestServiceClient<CallChannel> {
    IngestServiceClient::new(channel).max_decoding_message_size(REQUEST_SIZE_BYTES_MAX)
}
