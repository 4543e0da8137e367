//! Keeps one ingest stream in order per partition (G3), over the hop to other nodes too.
//!
//! After a failure that is not final, later events of that stream for that partition must not
//! overtake the one that failed: they are refused `RETRY_IN_ORDER` until the client sends the
//! failed one again. While anything of a partition is under way, what follows takes the same route:
//! through this node's partition, or down the same lane, a stream of its own to the node that led
//! then. A new leader is gone to when everything has come back from the old one.

use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use futures::future::{BoxFuture, FutureExt as _};
use journey_customer::{Command, IngestMode};
use journey_partition::{Refusal, SubmissionOrder};
use journey_proto::v1 as wire;
use journey_transport::CallChannel;
use journey_types::{CustomerKey, NodeId, PartitionId, Timestamp};
use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot};
use tokio::time::{sleep, timeout};
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::CancellationToken;
use tonic::Status;

use super::forward::{ForwardedEvents, fingerprint, ingest_service, mode_to_wire};
use super::route::{Route, current_route};
use crate::access::grant::Workspaces;
use crate::convert::event_from_wire;
use crate::error::ServerError;
use crate::limits::{FORWARD_ANSWER_MAX, LANE_BATCHES_MAX, LANE_REPLACED_GRACE, LEADERLESS_PAUSE};
use crate::node::Node;
use crate::router::forward::{ForwardWait, no_answer};
use crate::router::scope::RequestScope;
use crate::routes::{Leader, RouteTable};
use crate::shares::ShareGuard;

/// The routing of one stream.
pub struct StreamLanes {
    node: Arc<Node>,
    scope: RequestScope,
    /// What its events are taken for: see [`taken_for`].
    taken_for: RequestScope,
    orders: BTreeMap<PartitionId, PartitionOrder>,
    lanes: BTreeMap<NodeId, Lane>,
    /// The routes by which every partition goes where it is led.
    followed: Arc<RouteTable>,
}

/// What the events of a stream are taken for. One that another node has sent here, since this one
/// led a partition until just now, goes on to whoever leads instead, as if it came from a client: a
/// stream cannot be turned away without breaking its order.
fn taken_for(scope: &RequestScope) -> RequestScope {
    RequestScope {
        is_forwarded: scope.is_forwarded && !scope.may_go_on,
        ..scope.clone()
    }
}

/// The order of one partition.
#[derive(Default)]
struct PartitionOrder {
    /// Of what was submitted here.
    here: SubmissionOrder,
    /// Of what was sent on.
    there: Arc<OrderThere>,
    /// Where the latest share went, while anything is under way.
    route: Option<Route>,
    n_out: Arc<AtomicUsize>,
}

/// At which event the order broke elsewhere.
#[derive(Default)]
struct OrderThere {
    broken_at: Mutex<Option<u64>>,
}

impl OrderThere {
    fn is_broken(&self) -> bool {
        self.broken_at.lock().is_some()
    }

    /// The earliest of several stays.
    fn break_at(&self, event: u64) {
        self.broken_at.lock().get_or_insert(event);
    }
}

impl PartitionOrder {
    fn is_broken(&self) -> bool {
        self.there.is_broken() || self.here.is_broken()
    }

    /// Whether this is the event at which the order broke: then its producer resends from there.
    fn is_resent_by(&self, event: &wire::CustomerEvent, now: Timestamp) -> bool {
        if *self.there.broken_at.lock() == Some(fingerprint(event)) {
            return true;
        }
        let Ok(event) = event_from_wire(event.clone(), now) else {
            return false;
        };
        let mode = IngestMode::Live;
        let command = (event.customer.clone(), Command::ingest(event, mode));
        self.here.is_resent_by(&[command])
    }

    fn is_under_way(&self) -> bool {
        self.n_out.load(Ordering::Acquire) > 0
    }

    /// Where events go of which this is the first of a batch: after what is under way, and nowhere
    /// behind what failed.
    fn route(
        &mut self,
        first: &wire::CustomerEvent,
        now: Timestamp,
        current_route: impl FnOnce() -> Route,
    ) -> Route {
        if self.is_broken() {
            if !self.is_resent_by(first, now) {
                let refusal = Refusal::RetryInOrder;
                let message = refusal.to_string();
                return Route::Refused(refusal, message, String::new());
            }
            self.here = SubmissionOrder::default();
            self.there = Arc::default();
        }
        let route = match &self.route {
            Some(route) if self.is_under_way() => route.clone(),
            Some(_) | None => current_route(),
        };
        if matches!(route, Route::Refused(..)) {
            self.there.break_at(fingerprint(first));
        } else {
            self.route = Some(route.clone());
        }
        route
    }
}

impl fmt::Debug for StreamLanes {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("StreamLanes")
    }
}

impl StreamLanes {
    /// The routing state of a new stream.
    pub fn new(node: Arc<Node>, scope: RequestScope) -> Self {
        Self {
            node,
            taken_for: taken_for(&scope),
            scope,
            orders: BTreeMap::new(),
            lanes: BTreeMap::new(),
            followed: Arc::default(),
        }
    }

    /// What its events may touch.
    pub const fn workspaces(&self) -> &Workspaces {
        &self.scope.workspaces
    }

    /// Whether the stream comes from another node.
    pub const fn is_forwarded(&self) -> bool {
        self.scope.is_forwarded
    }

    /// Waits, where leaders have moved, until what is under way to the ones before has come back:
    /// then what follows may go to the new ones without overtaking it.
    pub async fn follow_leaders(&mut self) {
        let table = self.node.routes().table();
        if Arc::ptr_eq(&table, &self.followed) {
            return;
        }
        for (partition, order) in &self.orders {
            while order.is_under_way()
                && order.route != Some(current_route(&self.node, &self.taken_for, *partition))
            {
                sleep(LEADERLESS_PAUSE).await;
            }
        }
        self.followed = table;
    }

    /// Whether no leader has moved since.
    pub fn has_followed_leaders(&self) -> bool {
        Arc::ptr_eq(&self.node.routes().table(), &self.followed)
    }

    /// Where the events of a partition go, of which this is the first of a batch.
    pub(super) fn route_of(
        &mut self,
        partition: PartitionId,
        first: &wire::CustomerEvent,
    ) -> Route {
        let (node, scope) = (&self.node, &self.taken_for);
        let order = self.orders.entry(partition).or_default();
        order.route(first, node.now(), || current_route(node, scope, partition))
    }

    /// The order under which a share is submitted here. A share that begins with the event that
    /// failed first takes the order up again.
    pub(super) fn submitted_here(
        &mut self,
        partition: PartitionId,
        commands: &[(CustomerKey, Command)],
    ) -> (SubmissionOrder, ShareGuard) {
        let order = self.orders.entry(partition).or_default();
        if order.here.is_resent_by(commands) {
            order.here = SubmissionOrder::default();
        }
        (order.here.clone(), ShareGuard::new(&order.n_out))
    }

    /// Sends a share down the lane to its leader.
    pub(super) fn submitted_there(
        &mut self,
        leader: Leader,
        forwarded: ForwardedEvents,
        mode: IngestMode,
    ) -> BoxFuture<'static, Result<Vec<wire::EventResult>, Status>> {
        let partitions = forwarded.distinct();
        let follows = partitions.iter().any(|partition| {
            let order = self.orders.get(partition);
            order.is_some_and(PartitionOrder::is_under_way)
        });
        let outs: Vec<ShareGuard> = partitions
            .iter()
            .map(|partition| ShareGuard::new(&self.orders.entry(*partition).or_default().n_out))
            .collect();
        let orders: BTreeMap<PartitionId, Arc<OrderThere>> = partitions
            .iter()
            .filter_map(|partition| {
                let order = self.orders.get(partition)?;
                Some((*partition, Arc::clone(&order.there)))
            })
            .collect();
        let events: Vec<(PartitionId, u64)> = forwarded
            .partitions
            .iter()
            .copied()
            .zip(forwarded.events.iter().map(fingerprint))
            .collect();
        let sent = self.lane(&leader, follows).and_then(|lane| {
            let answers = lane.send(&leader, forwarded.events, mode)?;
            Ok((answers, lane.closed.clone()))
        });
        let node = Arc::clone(&self.node);
        let wait = ForwardWait::start(LANE_REPLACED_GRACE);
        async move {
            let answered = match sent {
                Err(error) => Err(Status::from(error)),
                Ok((answers, closed)) => {
                    let answered = node
                        .until_replaced(&leader, &partitions, wait, answers)
                        .await;
                    match answered {
                        Ok(Ok(results)) => Ok(results),
                        Ok(Err(_)) => Err(no_answer(&leader).into()),
                        Err(given_up) => {
                            // What is still in it may take effect later, as a repeat under the same
                            // ids.
                            closed.cancel();
                            Err(given_up)
                        }
                    }
                }
            };
            note_failures(&answered, &events, &orders);
            drop(outs);
            answered
        }
        .boxed()
    }

    /// The lane to a node. Whatever follows something that is under way goes down the same lane or
    /// nowhere: down a new one it would overtake what was lost with the old one.
    fn lane(&mut self, leader: &Leader, follows: bool) -> Result<&Lane, ServerError> {
        let is_open = self
            .lanes
            .get(&leader.node)
            .is_some_and(|lane| !lane.closed.is_cancelled() && lane.address == leader.address);
        if !is_open && follows {
            return Err(ended(leader));
        }
        if !is_open {
            let channel = self.node.channels().of(leader)?;
            let lane = Lane::open(&self.scope, channel, leader.address.clone());
            self.lanes.insert(leader.node, lane);
        }
        Ok(&self.lanes[&leader.node])
    }
}

impl Drop for StreamLanes {
    fn drop(&mut self) {
        // Lanes end by themselves when their last answer is in.
        self.lanes.clear();
    }
}

/// Breaks the order of each partition at its first event that failed for now.
fn note_failures(
    answered: &Result<Vec<wire::EventResult>, Status>,
    events: &[(PartitionId, u64)],
    orders: &BTreeMap<PartitionId, Arc<OrderThere>>,
) {
    for (position, (partition, event)) in events.iter().enumerate() {
        let has_failed = match answered {
            Ok(results) => results.get(position).is_none_or(|result| result.retry),
            Err(_) => true,
        };
        if has_failed && let Some(order) = orders.get(partition) {
            order.break_at(*event);
        }
    }
}

/// One share on its way down a lane.
struct LaneShare {
    events: Vec<wire::CustomerEvent>,
    mode: IngestMode,
    answers: oneshot::Sender<Vec<wire::EventResult>>,
}

/// A stream to another node that carries the shares of one client's stream, in their order.
struct Lane {
    address: String,
    shares: mpsc::Sender<LaneShare>,
    closed: CancellationToken,
}

impl Lane {
    fn open(scope: &RequestScope, channel: CallChannel, address: String) -> Self {
        let (shares, queue) = mpsc::channel(LANE_BATCHES_MAX);
        let closed = CancellationToken::new();
        let guard = closed.clone().drop_guard();
        let given_up = closed.clone();
        let scope = scope.clone();
        tokio::spawn(async move {
            let _closes = guard;
            tokio::select! {
                biased;
                () = given_up.cancelled() => {}
                () = run_lane(channel, scope, queue) => {}
            }
        });
        Self {
            address,
            shares,
            closed,
        }
    }

    fn send(
        &self,
        leader: &Leader,
        events: Vec<wire::CustomerEvent>,
        mode: IngestMode,
    ) -> Result<oneshot::Receiver<Vec<wire::EventResult>>, ServerError> {
        let (answers, receiver) = oneshot::channel();
        let sent = LaneShare {
            events,
            mode,
            answers,
        };
        self.shares.try_send(sent).map_err(|_| ended(leader))?;
        Ok(receiver)
    }
}

fn ended(leader: &Leader) -> ServerError {
    ServerError::Unavailable {
        reason: format!("the stream to node {} has ended", leader.node),
    }
}

/// Carries shares there and results back until the client's stream is gone and all is answered, or
/// the connection is gone: then what is unanswered is dropped, and its outcome is unknown.
async fn run_lane(
    channel: CallChannel,
    scope: RequestScope,
    mut shares: mpsc::Receiver<LaneShare>,
) {
    let (requests, queue) = mpsc::channel(LANE_BATCHES_MAX);
    let mut service = ingest_service(channel);
    let opened = service.ingest_stream(scope.streamed_on(ReceiverStream::new(queue)));
    let Ok(Ok(opened)) = timeout(FORWARD_ANSWER_MAX, opened).await else {
        return;
    };
    let mut responses = opened.into_inner();
    let mut unanswered: VecDeque<oneshot::Sender<Vec<wire::EventResult>>> = VecDeque::new();
    let (mut n_sent, mut n_answered) = (0_u64, 0_u64);
    let mut goes_on = true;
    while goes_on || !unanswered.is_empty() {
        tokio::select! {
            biased;
            response = responses.message() => {
                let (Ok(Some(response)), Some(answers)) = (response, unanswered.pop_front()) else {
                    return;
                };
                n_answered += 1;
                if response.batch != n_answered {
                    return;
                }
                // Nobody waits for a share that was given up.
                drop(answers.send(response.results));
            }
            share = shares.recv(), if goes_on => match share {
                None => goes_on = false,
                Some(share) => {
                    n_sent += 1;
                    let request = wire::IngestStreamRequest {
                        batch: n_sent,
                        events: share.events,
                        mode: mode_to_wire(share.mode).into(),
                    };
                    unanswered.push_back(share.answers);
                    if requests.send(request).await.is_err() {
                        return;
                    }
                }
            },
        }
    }
}

#[cfg(test)]
mod tests;
