//! Keeps one ingest stream in order per partition (G3), also when its events are forwarded.
//!
//! After a temporary failure, later events of the partition must not overtake the failed one. They
//! are rejected with `RETRY_IN_ORDER` until the client resends it. While events of a partition are
//! in flight, later events take the same route: the local partition, or the same [`Lane`]. If the
//! lane's node no longer leads, this node resends the rejected events to the new leader, one batch
//! at a time.
//!
//! A stream routes by one slot map, and adopts a newer one only while no event is in flight and no
//! order is broken. During a resize, it also resends the events that this node's partitions reject.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use futures::future::{BoxFuture, FutureExt as _};
use journey_customer::kernel::Command;
use journey_customer::profile::IngestMode;
use journey_partition::{Refusal, SubmissionOrder};
use journey_proto::v1 as wire;
use journey_types::{CustomerKey, PartitionId, Timestamp};
use parking_lot::Mutex;
use tokio::time::{Instant, sleep};
use tonic::Status;

use super::forward::{ForwardedEvents, fingerprint};
use super::ingest_events;
use super::lane::{Lane, LaneResponse};
use super::resend::positions_to_resend;
use super::results::{answer_event, failed_as, rejected};
use super::route::{Route, current_route};
use crate::access::grant::Workspaces;
use crate::convert::event_from_wire;
use crate::error::ServerError;
use crate::layout::Layout;
use crate::limits::{FORWARD_ANSWER_MAX, LEADERLESS_PAUSE};
use crate::node::{Commands, Node};
use crate::router::forward::no_answer;
use crate::router::scope::RequestScope;
use crate::routes::Leader;
use crate::shares::ShareGuard;

/// The routing of one stream.
pub struct StreamLanes {
    node: Arc<Node>,
    scope: RequestScope,
    /// Its slot map decides which events share an order.
    layout: Arc<Layout>,
    /// Whether slots may move, or have moved since [`Self::layout`].
    is_resizing: bool,
    orders: BTreeMap<PartitionId, PartitionOrder>,
    lanes: BTreeMap<Leader, Lane>,
}

/// The order of one partition.
#[derive(Default)]
struct PartitionOrder {
    /// Of what was submitted here.
    here: SubmissionOrder,
    /// Whether this node resends the events that `here` rejects. Then only `there` records failures.
    is_resent_here: bool,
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
        self.there.is_broken() || (!self.is_resent_here && self.here.is_broken())
    }

    /// Whether this is the event at which the order broke: then its producer resends from there.
    fn is_resent_by(&self, event: &wire::CustomerEvent, now: Timestamp) -> bool {
        if *self.there.broken_at.lock() == Some(fingerprint(event)) {
            return true;
        }
        if self.is_resent_here {
            return false;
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
            layout: node.layout(),
            is_resizing: false,
            node,
            scope,
            orders: BTreeMap::new(),
            lanes: BTreeMap::new(),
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

    /// The layout by which the stream routes its events.
    pub(super) fn layout(&self) -> Arc<Layout> {
        Arc::clone(&self.layout)
    }

    /// Whether local shares must go through [`Self::submit_resendable`].
    pub(super) const fn resends_here(&self) -> bool {
        self.is_resizing && !self.scope.is_forwarded
    }

    /// Adopts the node's layout if the order allows it. Returns `false` if the events in flight must
    /// be answered first.
    fn follow_layout(&mut self) -> bool {
        let current = self.node.layout();
        let has_moved = !Arc::ptr_eq(&current, &self.layout) && current.slots != self.layout.slots;
        if !has_moved && current.resize.is_some() == self.is_resizing {
            self.layout = current;
            return true;
        }
        // A share records its failures before it ends, so the order of these two checks matters.
        let is_idle = !self.orders.values().any(PartitionOrder::is_under_way);
        if self.orders.values().any(PartitionOrder::is_broken) {
            // The source rejects the events of moved slots, and the resend finds their target.
            self.is_resizing |= is_idle;
            return self.is_resizing;
        }
        if is_idle {
            self.orders.clear();
            self.is_resizing = current.resize.is_some();
            self.layout = current;
        }
        is_idle
    }

    /// Waits for the events in flight on outdated routes, so that later events can take the new
    /// routes without overtaking them.
    pub async fn follow_leaders(&mut self) {
        while !(self.follow_layout() && self.has_followed_leaders()) {
            sleep(LEADERLESS_PAUSE).await;
        }
    }

    /// Whether all events in flight are on the current route of their partition.
    pub fn has_followed_leaders(&self) -> bool {
        let is_retired = |leader| {
            self.lanes
                .get(leader)
                .is_some_and(|it| it.retired.is_cancelled())
        };
        let mut in_flight = self.orders.iter().filter(|(_, order)| order.is_under_way());
        in_flight.all(|(partition, order)| {
            order.route == Some(current_route(&self.node, &self.scope, *partition))
                && !(order.is_resent_here && order.here.is_broken())
                && !matches!(&order.route, Some(Route::There(leader)) if is_retired(leader))
        })
    }

    /// Where the events of a partition go, of which this is the first of a batch.
    pub(super) fn route_of(
        &mut self,
        partition: PartitionId,
        first: &wire::CustomerEvent,
    ) -> Route {
        let (node, scope) = (&self.node, &self.scope);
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
        // A single node skips `route_of`. Without a route, the next batch would wait for this one.
        order.route = Some(Route::Here);
        (order.here.clone(), ShareGuard::new(&order.n_out))
    }

    /// Submits a share to a local partition during a resize. `noted` has the warnings of the events.
    /// The caller must await the share as for [`Self::submitted_there`].
    pub(super) fn submit_resendable(
        &mut self,
        partition: PartitionId,
        commands: Commands,
        events: ForwardedEvents,
        mut noted: Vec<wire::EventResult>,
        mode: IngestMode,
    ) -> BoxFuture<'static, Result<Vec<wire::EventResult>, Status>> {
        let order = self.orders.entry(partition).or_default();
        if !order.is_under_way() {
            order.here = SubmissionOrder::default();
        }
        order.is_resent_here = true;
        let submitted = self
            .node
            .submit(partition, commands, Some(order.here.clone()));
        let (share, begun) = (self.share(events, mode), Instant::now());
        async move {
            let wait_max = share.node.answer_max();
            let wait_max = wait_max.map(|it| it.saturating_sub(begun.elapsed()));
            let answers = submitted.answers(noted.len(), wait_max).await;
            for (result, answer) in noted.iter_mut().zip(answers) {
                answer_event(&share.node, result, partition, answer);
            }
            share.finish(Ok(noted), || {}).await
        }
        .boxed()
    }

    /// Sends a share down the lane to its leader. The caller must await the shares of a stream in
    /// order, because a resent share must not overtake an earlier one.
    pub(super) fn submitted_there(
        &mut self,
        leader: Leader,
        forwarded: ForwardedEvents,
        mode: IngestMode,
    ) -> BoxFuture<'static, Result<Vec<wire::EventResult>, Status>> {
        let sent = self.lane(&leader).map(|lane| {
            let response = lane.send(forwarded.events.clone(), mode);
            (response, lane.retired.clone(), lane.aborted.clone())
        });
        let (partitions, n_events) = (forwarded.distinct(), forwarded.events.len());
        let share = self.share(forwarded, mode);
        let deadline = Instant::now() + FORWARD_ANSWER_MAX;
        async move {
            let (response, retired, aborted) = match sent {
                Ok(sent) => sent,
                Err(error) => return share.finish(Err(error.into()), || {}).await,
            };
            let response = (share.node).until_replaced(&leader, &partitions, deadline, response);
            let response = response.await;
            if matches!(response, Ok(Ok(LaneResponse::Unread) | Err(_))) {
                share.route_around(&leader);
            }
            // Abandoned events may still take effect. A resend is then a duplicate.
            let answered = match response.inspect_err(|_| aborted.cancel()) {
                Ok(Ok(LaneResponse::Results(results))) => Ok(results),
                Ok(Ok(LaneResponse::Unread)) => Ok(vec![held_back(); n_events]),
                Ok(Err(_)) => Err(no_answer(&leader).into()),
                Err(status) => Err(status),
            };
            // After a rejection, the other node rejects these partitions on this lane for good.
            share.finish(answered, move || retired.cancel()).await
        }
        .boxed()
    }

    /// Counts events as in flight until their share is finished.
    fn share(&mut self, events: ForwardedEvents, mode: IngestMode) -> Share {
        let (mut guards, mut orders) = (Vec::new(), BTreeMap::new());
        for partition in events.distinct() {
            let order = self.orders.entry(partition).or_default();
            guards.push(ShareGuard::new(&order.n_out));
            orders.insert(partition, Arc::clone(&order.there));
        }
        Share {
            node: Arc::clone(&self.node),
            events,
            mode,
            orders,
            _guards: guards,
        }
    }

    /// The lane to a node. A retired lane is replaced only when none of its events is in flight,
    /// because events on the new lane would overtake them.
    fn lane(&mut self, leader: &Leader) -> Result<&Lane, ServerError> {
        let is_in_use = || {
            let route = Some(Route::There(leader.clone()));
            (self.orders.values()).any(|order| order.is_under_way() && order.route == route)
        };
        let lane = self.lanes.get(leader);
        if lane.is_none_or(|lane| lane.retired.is_cancelled() && !is_in_use()) {
            let channel = self.node.channels().of(leader)?;
            self.lanes.insert(leader.clone(), Lane::open(channel));
        }
        Ok(&self.lanes[leader])
    }
}

/// The result of an event that waits for an earlier event of its partition.
fn held_back() -> wire::EventResult {
    let refusal = Refusal::RetryInOrder;
    rejected(refusal.code(), refusal.to_string(), true)
}

/// Events in flight that this node can send again.
struct Share {
    node: Arc<Node>,
    events: ForwardedEvents,
    mode: IngestMode,
    orders: BTreeMap<PartitionId, Arc<OrderThere>>,
    _guards: Vec<ShareGuard>,
}

impl Share {
    /// Routes the partitions away from a node whose lane has ended. Without a local replica, the
    /// route table still names that node after a failover.
    fn route_around(&self, failed: &Leader) {
        let routes = self.node.routes();
        for partition in self.orders.keys() {
            if routes.leader_elsewhere(*partition).as_ref() == Some(failed) {
                routes.unreached(*partition, failed.node);
            }
        }
    }

    /// Resends the events whose route has changed, and records the failures that remain.
    async fn finish(
        self,
        mut answered: Result<Vec<wire::EventResult>, Status>,
        before_resend: impl FnOnce(),
    ) -> Result<Vec<wire::EventResult>, Status> {
        let ForwardedEvents { partitions, events } = &self.events;
        if let Ok(results) = &mut answered
            && results.len() == events.len()
        {
            let held = self.orders.iter().filter(|(_, order)| order.is_broken());
            let held = held.map(|(partition, _)| *partition).collect();
            let positions = positions_to_resend(results, |at| partitions[at], held);
            if !positions.is_empty() {
                before_resend();
                // The stream has already checked the workspaces of these events.
                let (scope, again) = (RequestScope::default(), self.events.select(&positions));
                let resent =
                    ingest_events(&self.node, &scope, again.events.into(), self.mode, true);
                let resent = Box::pin(resent).await;
                let resent = resent.unwrap_or_else(|it| vec![failed_as(&it); positions.len()]);
                for (position, result) in positions.into_iter().zip(resent) {
                    results[position] = result;
                }
            }
        }
        let fingerprints = events.iter().map(fingerprint);
        let events: Vec<_> = partitions.iter().copied().zip(fingerprints).collect();
        note_failures(&answered, &events, &self.orders);
        answered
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

#[cfg(test)]
mod tests;
