//! One worker stream to another node, on behalf of a worker that is connected here.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_node::limits::FORWARD_ANSWER_MAX;
use journey_node::node::Node;
use journey_node::router::scope::streamed_peer_request;
use journey_node::routes::Leader;
use journey_node::workers::settle::service;
use journey_node::workers::unsent::Unsent;
use journey_proto::v1 as wire;
use journey_proto::v1::work_request::Request as WorkMessage;
use journey_proto::v1::work_response::Response as WorkAnswer;
use journey_transport::CallChannel;
use journey_types::{NodeId, Timestamp};
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::{CancellationToken, DropGuard};
use tonic::Streaming;

use crate::limits::{FORWARD_WIND_UP_MAX, WORKER_MESSAGES_QUEUED_MAX};

/// A message from another node.
pub(in crate::workers) enum ForwardedMessage {
    Effect(Box<wire::Effect>, Unsent),
    Results(Vec<wire::OutcomeResult>),
    Recalled(u32),
    /// The stream is over.
    Ended,
}

/// A forwarded message and its source.
pub(in crate::workers) struct ReceivedMessage {
    pub(super) node: NodeId,
    pub(super) generation: u64,
    pub(super) incoming: ForwardedMessage,
}

/// Identifies an attempt in the worker protocol: effect ID and attempt number.
pub(super) type AttemptName = (String, u32);

/// One attempt that came from another node and has no outcome yet.
#[derive(Debug)]
pub(super) struct RemoteAttempt {
    pub(super) until: Timestamp,
    /// The worker's outcome while it is in flight to the remote node.
    pub(super) outcome: Option<wire::Outcome>,
}

/// An open stream. Dropping it ends it.
pub(super) struct ForwardedStream {
    pub(super) generation: u64,
    pub(super) address: String,
    /// Credit lent to the remote node, both unused and held by attempts.
    pub(super) lent: u32,
    /// The rebalance round in which the stream last received credit.
    pub(super) lent_at_look: u64,
    pub(super) held: BTreeMap<AttemptName, RemoteAttempt>,
    /// Whether the stream has dispatched an effect since the last rebalance.
    pub(super) is_active: bool,
    pub(super) is_recalling: bool,
    requests: mpsc::Sender<wire::WorkRequest>,
    _ends: DropGuard,
}

impl ForwardedStream {
    /// Opens a stream with the subscription's credit. Incoming messages go to `sender`.
    pub(super) fn open(
        node: &Arc<Node>,
        leader: &Leader,
        subscribe: wire::Subscribe,
        generation: u64,
        sender: mpsc::Sender<ReceivedMessage>,
    ) -> Self {
        let (requests, queue) = mpsc::channel(WORKER_MESSAGES_QUEUED_MAX);
        let lent = subscribe.credit;
        let first = wire::WorkRequest {
            request: Some(WorkMessage::Subscribe(subscribe)),
        };
        let has_room = requests.try_send(first).is_ok();
        debug_assert!(has_room, "a new channel has room");
        let end = CancellationToken::new();
        let reader = ForwardedReader {
            node: Arc::clone(node),
            from: leader.node,
            generation,
            sender,
            ended: end.clone(),
        };
        let channel = node.channels().of(leader).ok();
        tokio::spawn(reader.run(channel, queue));
        let address = leader.address.clone();
        Self::new(generation, address, lent, requests, end.drop_guard())
    }

    /// Creates a stream that has no attempts in progress.
    pub(super) fn new(
        generation: u64,
        address: String,
        lent: u32,
        requests: mpsc::Sender<wire::WorkRequest>,
        ends: DropGuard,
    ) -> Self {
        Self {
            generation,
            address,
            lent,
            lent_at_look: 0,
            held: BTreeMap::new(),
            is_active: false,
            is_recalling: false,
            requests,
            _ends: ends,
        }
    }

    /// Lent credit that no attempt holds.
    pub(super) fn n_unused(&self) -> u32 {
        let n_held = u32::try_from(self.held.len()).unwrap_or(u32::MAX);
        self.lent.saturating_sub(n_held)
    }

    /// Sends without blocking. Returns `false` if the stream is full or closed.
    pub(super) fn send(&self, request: WorkMessage) -> bool {
        let request = Some(request);
        self.requests
            .try_send(wire::WorkRequest { request })
            .is_ok()
    }
}

/// The receiving half of a stream.
struct ForwardedReader {
    node: Arc<Node>,
    from: NodeId,
    generation: u64,
    sender: mpsc::Sender<ReceivedMessage>,
    /// Cancelled when the worker no longer needs the stream.
    ended: CancellationToken,
}

impl ForwardedReader {
    /// Receives messages until the stream ends.
    async fn run(self, channel: Option<CallChannel>, queue: mpsc::Receiver<wire::WorkRequest>) {
        if let Some(channel) = channel {
            let mut service = service(channel);
            let opened = service.work(streamed_peer_request(ReceiverStream::new(queue)));
            if let Ok(Ok(opened)) = timeout(FORWARD_ANSWER_MAX, opened).await {
                self.receive(opened.into_inner()).await;
            }
        }
        if !self.ended.is_cancelled() {
            // The notification is not needed if the worker has disconnected.
            drop(
                self.sender
                    .send(self.received(ForwardedMessage::Ended))
                    .await,
            );
        }
    }

    async fn receive(&self, mut responses: Streaming<wire::WorkResponse>) {
        loop {
            let response = tokio::select! {
                biased;
                () = self.ended.cancelled() => break,
                response = responses.message() => response,
            };
            let Ok(Some(response)) = response else { return };
            let Some(incoming) = self.incoming(response) else {
                continue;
            };
            if self.sender.send(self.received(incoming)).await.is_err() {
                break;
            }
        }
        // The remote node records the outcomes that it received and closes its side. Release any
        // effects that it sends in the meantime.
        let given_back = async {
            while let Ok(Some(response)) = responses.message().await {
                drop(self.incoming(response));
            }
        };
        drop(timeout(FORWARD_WIND_UP_MAX, given_back).await);
    }

    fn incoming(&self, response: wire::WorkResponse) -> Option<ForwardedMessage> {
        match response.response? {
            WorkAnswer::Effect(effect) => {
                let unsent = Unsent::of_effect(&self.node, &effect);
                Some(ForwardedMessage::Effect(Box::new(effect), unsent))
            }
            WorkAnswer::Results(results) => Some(ForwardedMessage::Results(results.results)),
            WorkAnswer::Recalled(recalled) => Some(ForwardedMessage::Recalled(recalled.credit)),
            WorkAnswer::Subscribed(_) => None,
        }
    }

    const fn received(&self, incoming: ForwardedMessage) -> ReceivedMessage {
        ReceivedMessage {
            node: self.from,
            generation: self.generation,
            incoming,
        }
    }
}
