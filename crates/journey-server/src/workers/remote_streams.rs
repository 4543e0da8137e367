//! The effects of partitions that other nodes lead, for one worker stream: a stream of its own to
//! each such node.
//!
//! ```text
//!   worker ◄──► WorkerStream ─┬─ partitions led here (NodeSubscription)
//!                             └─ RemoteStreams ─┬─ stream to node 2 ─► partitions it leads
//!                                               └─ stream to node 3 ─► …
//! ```
//!
//! The worker's credit is one: what is lent to another node is not with the partitions here, and
//! what lies idle at one is called back and lent where it is used up. A stream that breaks is
//! opened again; what was handed out on it stays with the worker, whose outcomes go by the table
//! then.

mod forwarded_stream;
mod remote_credit;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_node::routes::{Leader, RouteTable};
use journey_proto::v1 as wire;
use journey_types::NodeId;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, Interval, MissedTickBehavior};

pub(super) use self::forwarded_stream::ReceivedMessage;
use self::forwarded_stream::{ForwardedMessage, ForwardedStream};
use self::remote_credit::RemoteCredit;
pub(super) use self::remote_credit::RemoteEvent;
use super::credit::Ledger;
use crate::limits::{FORWARD_STREAM_PAUSE, WORKER_MESSAGES_QUEUED_MAX};

/// The streams to other nodes.
pub(super) struct RemoteStreams {
    node: Arc<Node>,
    subscribe: wire::Subscribe,
    /// `None` for a stream that comes from another node itself.
    routes: Option<watch::Receiver<Arc<RouteTable>>>,
    credit: RemoteCredit,
    /// Not before then is a node tried again.
    retry_at: BTreeMap<NodeId, Instant>,
    n_opened: u64,
    looks: Interval,
    sender: mpsc::Sender<ReceivedMessage>,
    receiver: mpsc::Receiver<ReceivedMessage>,
}

impl RemoteStreams {
    pub(super) fn new(node: Arc<Node>, scope: &RequestScope, subscribe: wire::Subscribe) -> Self {
        let (sender, receiver) = mpsc::channel(WORKER_MESSAGES_QUEUED_MAX);
        let mut looks = tokio::time::interval(FORWARD_STREAM_PAUSE);
        looks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let routes = (!scope.is_forwarded).then(|| node.routes().watch());
        Self {
            node,
            subscribe,
            routes,
            credit: RemoteCredit::default(),
            retry_at: BTreeMap::new(),
            n_opened: 0,
            looks,
            sender,
            receiver,
        }
    }

    /// Credit that is not here: with other nodes, or held against them.
    pub(super) fn n_credit(&self) -> u32 {
        self.credit.n_credit()
    }

    /// Waits for something from another node, a change of the routes, or the next look at the
    /// credit.
    ///
    /// # Cancel safety
    /// Safe.
    pub(super) async fn next(&mut self) -> Option<ReceivedMessage> {
        let Some(routes) = &mut self.routes else {
            return std::future::pending().await;
        };
        let is_needed = !self.credit.is_empty() || !routes.borrow().addresses.is_empty();
        tokio::select! {
            biased;
            received = self.receiver.recv() => received,
            changed = routes.changed() => {
                if changed.is_err() {
                    // A node alone: nothing will ever change.
                    self.routes = None;
                }
                None
            }
            _ = self.looks.tick(), if is_needed => None,
        }
    }

    /// Takes in what came.
    pub(super) fn take(&mut self, received: ReceivedMessage, ledger: &mut Ledger) -> RemoteEvent {
        if matches!(received.incoming, ForwardedMessage::Ended) {
            let again_at = Instant::now() + FORWARD_STREAM_PAUSE * 2;
            self.retry_at.insert(received.node, again_at);
        }
        self.credit.take(received, ledger)
    }

    /// Sends outcomes of what another node handed out back to it, and returns the others.
    pub(super) fn send_back(&mut self, outcomes: Vec<wire::Outcome>) -> Vec<wire::Outcome> {
        self.credit.send_back(outcomes)
    }

    /// Outcomes were recorded by the table: what was held against streams that broke is free again.
    pub(super) fn answered(&mut self, results: &[wire::OutcomeResult], ledger: &mut Ledger) {
        self.credit.answered(results, ledger);
    }

    /// Opens what is missing, closes what is gone, and evens the credit out.
    pub(super) fn look(&mut self, ledger: &mut Ledger) {
        let Some(routes) = &mut self.routes else {
            return;
        };
        let table = Arc::clone(&routes.borrow_and_update());
        self.credit.forget_gone(&table, self.node.now(), ledger);
        let missing = missing(&table, self.credit.streams(), &self.retry_at);
        for (leader, credit) in self.credit.even_out(missing, ledger) {
            self.open(&leader, credit);
        }
    }

    fn open(&mut self, leader: &Leader, lent: u32) {
        self.n_opened += 1;
        let subscribe = wire::Subscribe {
            credit: lent,
            ..self.subscribe.clone()
        };
        let opened = ForwardedStream::open(
            &self.node,
            leader,
            subscribe,
            self.n_opened,
            self.sender.clone(),
        );
        self.credit.opened(leader.node, opened);
    }
}

/// Other nodes that lead something and have no stream yet.
fn missing(
    table: &RouteTable,
    streams: &BTreeMap<NodeId, ForwardedStream>,
    retry_at: &BTreeMap<NodeId, Instant>,
) -> Vec<Leader> {
    let leads = |node: &NodeId| table.leaders.values().any(|leader| leader == node);
    let now = Instant::now();
    table
        .addresses
        .iter()
        .filter(|(node, _)| table.own != Some(**node) && leads(node))
        .filter(|(node, _)| !streams.contains_key(node))
        .filter(|(node, _)| retry_at.get(node).is_none_or(|at| *at <= now))
        .map(|(node, address)| Leader {
            node: *node,
            address: address.clone(),
        })
        .collect()
}

const _: () = assert!(
    FORWARD_STREAM_PAUSE.as_millis() < Duration::from_secs(1).as_millis(),
    "credit moves well before a claim could run out"
);
