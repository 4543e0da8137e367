//! Computes cluster-wide values once for all nodes.
//!
//! Every node runs the same job. On the coordinator, which is the leader of the metadata group, the
//! job polls the other nodes and publishes the result. On the other nodes, it waits for that result.
//!
//! ```text
//!   all nodes ──poll──► coordinator's job ──► Board ──AwaitValue──► the job on each other node
//! ```
//!
//! A node that has no recent value computes the value itself. This one rule covers a lost quorum, a
//! network split, and a coordinator that fails to compute.

pub mod board;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use journey_consensus::{GroupId, MetadataHandle};
use journey_proto::internal::coordinator_client::CoordinatorClient;
use journey_proto::internal::{AwaitValueRequest, AwaitValueResponse, Topic};
use journey_transport::Dialer;
use journey_types::NodeId;
use prost::Message;
use tokio::time::{Instant, sleep, timeout};
use tonic::Status;

use self::board::{Board, TopicState, millis};
use crate::job::Next;
use crate::limits::{EVIDENCE_SIZE_BYTES_MAX, LEARNED_SIZE_BYTES_MAX};
use crate::router::channels::ForwardChannels;
use crate::routes::Leader;

/// How late a value may be before nodes compute it themselves. It covers an election, and the two
/// seconds that the coordinator waits for a silent node.
const LATENESS_MAX: Duration = Duration::from_secs(3);
/// Delay before a node asks again for a value that is late.
const RETRY_DELAY: Duration = Duration::from_millis(500);
/// Time allowed for the transfer of a request and its response.
const TRANSIT_MAX: Duration = Duration::from_secs(2);

/// This node's access to the coordinator. Clones share one connection.
#[derive(Debug, Clone)]
pub struct Coordinator {
    own: NodeId,
    metadata: MetadataHandle,
    board: Arc<Board>,
    channels: Arc<ForwardChannels>,
}

impl Coordinator {
    /// Creates the access for node `own`. `dialer` connects to peer ports.
    #[must_use]
    pub fn new(own: NodeId, metadata: MetadataHandle, board: Arc<Board>, dialer: Dialer) -> Self {
        Self {
            own,
            metadata,
            board,
            channels: Arc::new(ForwardChannels::new(dialer)),
        }
    }

    /// Returns the value of a topic that is computed once per `interval`.
    #[must_use]
    pub fn value(&self, topic: Topic, interval: Duration) -> SharedValue {
        SharedValue {
            coordinator: self.clone(),
            topic,
            state: self.board.topic(topic),
            interval,
            known: None,
            received_at: None,
            n_failures: 0,
            n_rounds_to_skip: 0,
        }
    }

    /// Returns the newest value that another node has, regardless of its age.
    async fn last_of_peers(&self, topic: Topic) -> Option<bytes::Bytes> {
        let mut calls = Vec::new();
        for record in self.metadata.current().nodes() {
            let (node, address) = (record.id, record.place.peer_address.clone());
            if node != self.own && record.is_member() {
                calls.push(self.last_of(Leader { node, address }, topic));
            }
        }
        let responses = join_all(calls).await.into_iter().flatten();
        responses.min_by_key(|it| it.age_ms)?.value
    }

    async fn last_of(&self, peer: Leader, topic: Topic) -> Option<AwaitValueResponse> {
        let request = AwaitValueRequest {
            cluster: self.metadata.current().identity()?.origin.cluster_id,
            topic: topic.into(),
            // No value has this version, so the peer responds at once.
            known_version: 0,
            age_max_ms: u64::MAX,
            subjects: Vec::new(),
        };
        let mut client = CoordinatorClient::new(self.channels.of(&peer).ok()?)
            .max_decoding_message_size(LEARNED_SIZE_BYTES_MAX);
        let response = timeout(TRANSIT_MAX, client.await_value(request)).await;
        Some(response.ok()?.ok()?.into_inner()).filter(|it| it.value.is_some())
    }

    fn is_own(&self) -> bool {
        self.metadata.group().leadership().borrow().is_leader
    }
}

/// One job's view of a cluster-wide value.
#[derive(Debug, Clone)]
pub struct SharedValue {
    coordinator: Coordinator,
    topic: Topic,
    state: Arc<TopicState>,
    interval: Duration,
    /// The sender and the version of the last value that was received.
    known: Option<(NodeId, u64)>,
    received_at: Option<Instant>,
    /// The consecutive failures of this node's own computation.
    n_failures: u32,
    n_rounds_to_skip: usize,
}

/// A value from the coordinator.
#[derive(Debug)]
pub struct Received<M> {
    /// The value.
    pub value: M,
    /// The coordinator.
    pub from: NodeId,
    /// The age of the value when the coordinator sent it.
    pub age: Duration,
    /// The time that the request and the response spent in transit.
    pub transit: Duration,
}

impl SharedValue {
    /// Returns the next value, and when the job should ask again. Runs `compute` only if no value
    /// is received.
    ///
    /// # Cancel safety
    /// As `compute`.
    pub async fn next<M: Message + Default>(
        &mut self,
        subjects: &BTreeSet<String>,
        compute: impl Future<Output = Result<M, Status>>,
    ) -> (Result<M, Status>, Next) {
        if let Some(received) = self.receive(subjects).await {
            (self.n_failures, self.n_rounds_to_skip) = (0, 0);
            // The next call waits for the next value.
            return (Ok(received.value), Next::After(Duration::ZERO));
        }
        let next = Next::After(self.interval);
        if self.n_rounds_to_skip > 0 && !self.coordinator.is_own() {
            self.n_rounds_to_skip -= 1;
            return (Err(Status::unavailable("the last attempt failed")), next);
        }
        let computed = compute.await;
        if let Ok(value) = &computed {
            self.publish(value);
            (self.n_failures, self.n_rounds_to_skip) = (0, 0);
        } else {
            // If no node can compute the value, the backoff keeps the calls per node constant.
            let metadata = self.coordinator.metadata.current();
            let n_nodes = metadata.nodes().filter(|it| it.is_member()).count();
            self.n_rounds_to_skip = 2_usize.saturating_pow(self.n_failures).min(n_nodes);
            self.n_failures = self.n_failures.saturating_add(1);
        }
        (computed, next)
    }

    /// Like [`Self::next`], but returns the last value while no new value can be computed. A node
    /// that has no value, for example after a restart, fetches it from the other nodes.
    ///
    /// # Cancel safety
    /// As `compute`.
    pub async fn next_or_last<M: Message + Default>(
        &mut self,
        compute: impl Future<Output = Result<M, Status>>,
    ) -> (Option<M>, Next) {
        let (received_at, n_failures) = (self.received_at, self.n_failures);
        let (result, next) = self.next(&BTreeSet::new(), compute).await;
        match result {
            Ok(value) => {
                // Every node keeps a copy, because an outage can include the coordinator.
                if self.received_at != received_at {
                    self.publish(&value);
                }
                return (Some(value), next);
            }
            Err(status) => tracing::debug!(topic = ?self.topic, %status, "no new shared value"),
        }
        // The fetch follows the backoff of the computation.
        if self.n_failures > n_failures
            && self.state.last().is_none()
            && let Some(value) = Box::pin(self.coordinator.last_of_peers(self.topic)).await
        {
            self.state.publish(value);
        }
        (self.state.last().and_then(|it| M::decode(it).ok()), next)
    }

    /// Discards the last value. Call it when the job stops updating the value.
    pub fn clear(&self) {
        self.state.clear();
    }

    /// Waits for the coordinator's next value, and asks it to cover `subjects` from now on. Returns
    /// `None` if this node must compute the value.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn receive<M: Message + Default>(
        &mut self,
        subjects: &BTreeSet<String>,
    ) -> Option<Received<M>> {
        let received = loop {
            if self.coordinator.is_own() {
                return None;
            }
            if let Some(received) = Box::pin(self.receive_bytes(subjects)).await {
                break received;
            }
            if self.received_at?.elapsed() >= self.interval + LATENESS_MAX {
                return None;
            }
            sleep(RETRY_DELAY).await;
        };
        self.received_at = Some(Instant::now());
        Some(Received {
            value: M::decode(received.value).ok()?,
            from: received.from,
            age: received.age,
            transit: received.transit,
        })
    }

    /// Offers a value that this node has computed to the other nodes.
    pub fn publish(&self, value: &impl Message) {
        self.state.publish(value.encode_to_vec().into());
    }

    /// The subjects that other nodes have recently asked this node for.
    #[must_use]
    pub fn requested(&self) -> BTreeSet<String> {
        self.state.requested()
    }

    /// Completes when another node asks for a new subject.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn newly_requested(&self) {
        self.state.newly_requested().await;
    }

    async fn receive_bytes(
        &mut self,
        subjects: &BTreeSet<String>,
    ) -> Option<Received<bytes::Bytes>> {
        let coordinator = &self.coordinator;
        let mut leadership = coordinator.metadata.group().leadership();
        let replica = leadership.borrow().leader?;
        let metadata = coordinator.metadata.current();
        let record = metadata.node_of_replica(GroupId::METADATA, replica)?;
        let (node, address) = (record.id, record.place.peer_address.clone());
        if node == coordinator.own {
            return None;
        }
        let age_max = self.interval + LATENESS_MAX;
        let request = AwaitValueRequest {
            cluster: metadata.identity()?.origin.cluster_id,
            topic: self.topic.into(),
            known_version: self.known.filter(|it| it.0 == node).map_or(0, |it| it.1),
            age_max_ms: millis(age_max),
            subjects: subjects.iter().cloned().collect(),
        };
        drop(metadata);
        let channel = coordinator.channels.of(&Leader { node, address }).ok()?;
        let mut client = CoordinatorClient::new(channel)
            .max_decoding_message_size(EVIDENCE_SIZE_BYTES_MAX.max(LEARNED_SIZE_BYTES_MAX));
        let sent_at = Instant::now();
        let call = timeout(age_max + TRANSIT_MAX, client.await_value(request));
        let replaced = async { drop(leadership.wait_for(|it| it.leader != Some(replica)).await) };
        let response = tokio::select! {
            response = call => response.ok()?.ok()?.into_inner(),
            () = replaced => return None,
        };
        self.known = Some((node, response.version));
        let held = Duration::from_millis(response.held_ms);
        Some(Received {
            value: response.value?,
            from: node,
            age: Duration::from_millis(response.age_ms),
            transit: sent_at.elapsed().saturating_sub(held),
        })
    }
}
