//! Receives a worker's effects from remote partitions, over one stream per leader node.
//!
//! ```text
//!   worker ◄──► WorkerStream ─┬─ partitions led here (NodeSubscription)
//!                             └─ RemoteStreams ─┬─ stream to node 2 ─► partitions it leads
//!                                               └─ stream to node 3 ─► …
//! ```
//!
//! All nodes share the worker's credit. Credit lent to another node is unavailable to local
//! partitions. Idle credit is recalled and lent to nodes that have run out. While a node has no
//! credit at all, busy nodes give up credit too. A broken stream is reopened. The worker keeps that
//! stream's effects, and their outcomes use the route table.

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
    /// Earliest reconnect time for each node.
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

    /// Credit that is lent to other nodes or held by orphaned attempts.
    pub(super) fn n_credit(&self) -> u32 {
        self.credit.n_credit()
    }

    /// Waits for a message from another node, a route change or the next credit rebalance.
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
                    // The routes of a standalone node never change.
                    self.routes = None;
                }
                None
            }
            _ = self.looks.tick(), if is_needed => None,
        }
    }

    /// Handles a message from another node.
    pub(super) fn take(&mut self, received: ReceivedMessage, ledger: &mut Ledger) -> RemoteEvent {
        if matches!(received.incoming, ForwardedMessage::Ended) {
            let again_at = Instant::now() + FORWARD_STREAM_PAUSE * 2;
            self.retry_at.insert(received.node, again_at);
        }
        self.credit.take(received, ledger)
    }

    /// Sends outcomes to the remote nodes that dispatched their effects, and returns the rest.
    pub(super) fn send_back(&mut self, outcomes: Vec<wire::Outcome>) -> Vec<wire::Outcome> {
        self.credit.send_back(outcomes)
    }

    /// Frees the credit of orphaned attempts whose outcomes were recorded through the route table.
    pub(super) fn answered(&mut self, results: &[wire::OutcomeResult], ledger: &mut Ledger) {
        self.credit.answered(results, ledger);
    }

    /// Opens missing streams, closes obsolete ones and rebalances credit.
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

/// Other nodes that may lead a partition, have no stream and are due for a connection attempt.
fn missing(
    table: &RouteTable,
    streams: &BTreeMap<NodeId, ForwardedStream>,
    retry_at: &BTreeMap<NodeId, Instant>,
) -> Vec<Leader> {
    // Without a local replica, the table names the preferred leader, even after a failover.
    let may_have_taken_over = |node: &NodeId| {
        table.witnesses.iter().any(|(partition, replicas)| {
            let has_failed = |preferred| retry_at.contains_key(preferred);
            replicas.contains(node) && table.leaders.get(partition).is_some_and(has_failed)
        })
    };
    let leads = |node: &NodeId| {
        table.leaders.values().any(|leader| leader == node) || may_have_taken_over(node)
    };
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

#[cfg(test)]
mod tests {
    use journey_types::PartitionId;

    use super::*;

    #[test]
    fn a_worker_subscribes_at_the_other_replicas_when_the_preferred_leader_fails() {
        let (nodes, partition) = ([1, 2, 3, 4].map(NodeId::new), PartitionId::new(0));
        let table = RouteTable {
            own: Some(NodeId::new(5)),
            addresses: nodes.map(|it| (it, format!("node-{it}:7701"))).into(),
            leaders: [(partition, nodes[0])].into(),
            witnesses: [(partition, nodes[..3].to_vec())].into(),
        };
        let wanted = |retry_at| -> Vec<NodeId> {
            let missing = missing(&table, &BTreeMap::new(), &retry_at);
            missing.iter().map(|it| it.node).collect()
        };
        assert_eq!(wanted(BTreeMap::new()), nodes[..1]);
        assert_eq!(wanted([(nodes[0], Instant::now())].into()), nodes[..3]);
    }
}
