//! Splits a batch of events by partition, submits or forwards each share, and collects the results.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use futures::future::FutureExt as _;
use journey_customer::kernel::Command;
use journey_customer::messaging::ConsentStatement;
use journey_customer::profile::IngestMode;
use journey_delivery::CONNECTOR_SOURCE;
use journey_model::{Catalog, SENTIMENT};
use journey_partition::SubmissionOrder;
use journey_proto::v1 as wire;
use journey_types::{CustomerEvent, PartitionId, Timestamp, Value};
use journey_wire::customer_of;
use tokio::time::Instant;
use tonic::Status;

use super::forward::{ForwardedEvents, forward};
use super::lanes::StreamLanes;
use super::results::{NOT_MERGED_YET, answer_event, failed_as, rejected, warnings_of};
use super::route::{Route, current_route};
use crate::access::grant::Workspaces;
use crate::address_mask::unmask_property;
use crate::convert::{EventFault, event_from_parts, event_from_wire, workspace_id};
use crate::error::ServerError;
use crate::layout::Layout;
use crate::limits::EVENTS_PER_BATCH_MAX;
use crate::node::{Commands, Node};
use crate::router::scope::RequestScope;
use crate::routes::Leader;
use crate::sender_reports;
use crate::shares::SharesUnderWay;

/// How the shares of a batch are routed.
#[derive(Debug)]
pub enum Routing<'w> {
    /// Each share is routed independently, optionally preserving order after failures.
    Single {
        /// The scope of the request.
        scope: &'w RequestScope,
        /// Whether a temporary failure also rejects the later events of the same partition.
        in_order: bool,
    },
    /// In the order of a stream.
    Stream(&'w mut StreamLanes),
}

impl Routing<'_> {
    /// The layout that routes the whole batch.
    fn layout(&self, node: &Node) -> Arc<Layout> {
        match self {
            Self::Single { .. } => node.layout(),
            Self::Stream(lanes) => lanes.layout(),
        }
    }

    /// Whether the batch belongs to a stream that resends the events of this node's partitions.
    const fn resends_here(&self) -> bool {
        matches!(self, Self::Stream(lanes) if lanes.resends_here())
    }

    /// Rejects an event for a workspace that the caller's token cannot access.
    fn admit(&self, event: &wire::CustomerEvent) -> Result<(), ServerError> {
        let workspaces = match self {
            Self::Single { scope, .. } => &scope.workspaces,
            Self::Stream(lanes) => lanes.workspaces(),
        };
        if *workspaces == Workspaces::All {
            return Ok(());
        }
        // An invalid workspace name is rejected later, by validation.
        workspace_id(&event.workspace).map_or(Ok(()), |workspace| workspaces.admit(&workspace))
    }
}

/// The events of a batch. They keep their wire form, because any of them may be forwarded.
#[derive(Debug, Default)]
pub struct Incoming {
    /// The events in order.
    pub events: Vec<wire::CustomerEvent>,
    /// The properties of each event, where the caller has already parsed them. The properties are
    /// read from the event if its entry is missing or empty.
    pub parsed: Vec<BTreeMap<String, Value>>,
}

impl From<Vec<wire::CustomerEvent>> for Incoming {
    fn from(events: Vec<wire::CustomerEvent>) -> Self {
        let parsed = Vec::new();
        Self { events, parsed }
    }
}

/// A submitted batch: the results so far and the shares in flight.
pub struct Batch {
    results: Vec<wire::EventResult>,
    under_way: SharesUnderWay<'static, wire::EventResult>,
}

/// Events grouped by destination.
#[derive(Default)]
struct Sorted {
    here: BTreeMap<PartitionId, (Vec<usize>, Commands)>,
    there: BTreeMap<Leader, (Vec<usize>, ForwardedEvents)>,
}

impl fmt::Debug for Batch {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Batch")
    }
}

impl Batch {
    /// Validates the events and submits them in order, by partition. Returns without waiting.
    ///
    /// # Errors
    /// When the batch is empty or too large.
    #[tracing::instrument(level = "debug", name = "ingest", skip_all, fields(n_events = incoming.events.len()))]
    pub fn submit(
        node: &Arc<Node>,
        incoming: Incoming,
        mode: IngestMode,
        mut routing: Routing<'_>,
    ) -> Result<Self, ServerError> {
        let events = &incoming.events;
        if events.is_empty() || events.len() > EVENTS_PER_BATCH_MAX {
            let n_events = events.len();
            let text =
                format!("contains {n_events} events, 1 to {EVENTS_PER_BATCH_MAX} are allowed");
            return Err(ServerError::invalid("events", text));
        }
        let mut results = vec![wire::EventResult::default(); events.len()];
        let kept = routing.resends_here().then(|| events.clone());
        let sorted = sort(node, incoming, mode, &mut routing, &mut results);
        let mut under_way = SharesUnderWay::begin();
        for (partition, (positions, commands)) in sorted.here {
            if let (Routing::Stream(lanes), Some(kept)) = (&mut routing, &kept) {
                let share = ForwardedEvents {
                    partitions: vec![partition; positions.len()],
                    events: positions.iter().map(|at| kept[*at].clone()).collect(),
                };
                let noted = positions.iter().map(|at| results[*at].clone()).collect();
                let answers = lanes.submit_resendable(partition, commands, share, noted, mode);
                under_way.sent_on(positions, answers);
                continue;
            }
            let (order, guard) = match &mut routing {
                Routing::Single { in_order, .. } => {
                    let order = in_order.then(SubmissionOrder::default);
                    (order, None)
                }
                Routing::Stream(lanes) => {
                    let (order, guard) = lanes.submitted_here(partition, &commands);
                    (Some(order), Some(guard))
                }
            };
            let (partition_id, n_events) = (partition.get(), commands.len());
            tracing::debug!(partition_id, n_events, "events submitted");
            let submitted = node.submit(partition, commands, order);
            under_way.submitted(partition, positions, submitted, guard);
        }
        for (leader, (positions, forwarded)) in sorted.there {
            let (node_id, n_events) = (leader.node.get(), positions.len());
            tracing::debug!(to = node_id, n_events, "events forwarded");
            let answers = match &mut routing {
                Routing::Single { in_order, .. } => {
                    forward(Arc::clone(node), leader, forwarded, mode, *in_order).boxed()
                }
                Routing::Stream(lanes) => lanes.submitted_there(leader, forwarded, mode),
            };
            under_way.sent_on(positions, answers);
        }
        Ok(Self { results, under_way })
    }

    /// Returns one error for the whole batch if every event was rejected on admission because of
    /// overload or low disk space.
    pub fn refused_as_a_whole(&self) -> Option<ServerError> {
        self.under_way.refused_as_a_whole(self.results.len())
    }

    /// The number of events in the batch.
    pub const fn n_events(&self) -> usize {
        self.results.len()
    }

    /// The time at which the batch was submitted.
    pub const fn begun(&self) -> Instant {
        self.under_way.begun()
    }

    /// Waits for every share and puts the results in the order of the batch.
    ///
    /// # Errors
    /// The status of a failed forwarded call, if that call carried the whole batch.
    pub async fn finish(self, node: &Node) -> Result<Vec<wire::EventResult>, Status> {
        let Self {
            mut results,
            under_way,
        } = self;
        let is_one_call = under_way.is_one_call(results.len());
        let mut failure = None;
        let answered = |result: &mut wire::EventResult, partition, answer| {
            answer_event(node, result, partition, answer);
        };
        let failed = |result: &mut wire::EventResult, status: &Status| {
            *result = failed_as(status);
            failure.get_or_insert_with(|| status.clone());
        };
        under_way
            .finish(node.answer_max(), &mut results, answered, failed)
            .await;
        match failure {
            Some(status) if is_one_call => Err(status),
            Some(_) | None => Ok(results),
        }
    }
}

/// Groups events by destination, and records immediate rejections in `results`.
fn sort(
    node: &Node,
    incoming: Incoming,
    mode: IngestMode,
    routing: &mut Routing<'_>,
    results: &mut [wire::EventResult],
) -> Sorted {
    let (events, mut parsed) = (incoming.events, incoming.parsed.into_iter());
    let received_at = node.now();
    let (catalog, layout) = (node.catalog(), routing.layout(node));
    let needs_route = !node.routes().is_alone() || routing.resends_here();
    let mut chosen: BTreeMap<PartitionId, Route> = BTreeMap::new();
    let mut sorted = Sorted::default();
    // Twice the average share, so that few lists have to grow.
    let capacity = (2 * events.len()).div_ceil(layout.slots.n_partitions() as usize);
    let new_share = || (Vec::with_capacity(capacity), Vec::with_capacity(capacity));
    for (position, event) in events.into_iter().enumerate() {
        let properties = parsed.next().unwrap_or_default();
        if let Err(refused) = routing.admit(&event) {
            results[position] = rejected(refused.reason(), refused.to_string(), false);
            continue;
        }
        // An event with an invalid customer key is rejected below, like a local event.
        if needs_route && let Ok(customer) = customer_of(&event) {
            let partition = node.partition_in(&layout, &customer);
            let route = chosen
                .entry(partition)
                .or_insert_with(|| route_of(node, routing, partition, &event));
            match route {
                Route::Here => {}
                Route::There(leader) => {
                    let (positions, forwarded) = sorted.there.entry(leader.clone()).or_default();
                    positions.push(position);
                    forwarded.push(partition, event);
                    continue;
                }
                Route::Refused(refusal, message, leader) => {
                    let mut result = rejected(refusal.code(), message.clone(), true);
                    result.leader_address.clone_from(leader);
                    results[position] = result;
                    continue;
                }
            }
        }
        match conformed(event_from_parts(event, properties, received_at), &catalog) {
            Ok(mut event) => {
                unmask_property(node, &mut event);
                if mode == IngestMode::Live {
                    sender_reports::note(node, &event);
                }
                if is_left_apart(&event, &catalog) {
                    // Joined with the answer, if that is `accepted`.
                    results[position].reason = NOT_MERGED_YET.to_owned();
                }
                results[position].warnings = warnings_of(&event, &catalog);
                let partition = node.partition_in(&layout, &event.customer);
                let share = sorted.here.entry(partition).or_insert_with(new_share);
                share.0.push(position);
                share
                    .1
                    .push((event.customer.clone(), Command::ingest(event, mode)));
            }
            Err((code, message)) => results[position] = rejected(code, message, false),
        }
    }
    sorted
}

/// Chooses the route for a partition's events. `first` is its first event in the batch.
fn route_of(
    node: &Node,
    routing: &mut Routing<'_>,
    partition: PartitionId,
    first: &wire::CustomerEvent,
) -> Route {
    match routing {
        Routing::Single { scope, .. } => current_route(node, scope, partition),
        Routing::Stream(lanes) => lanes.route_of(partition, first),
    }
}

/// Whether the event has a second identifier that it does not merge.
fn is_left_apart(event: &CustomerEvent, catalog: &Catalog) -> bool {
    let identity = &catalog.within(&event.customer.workspace).identity;
    event.other_identifier().is_some() && identity.leaves_unmerged(event)
}

/// Validates an event, applies its schema and scores its sentiment.
///
/// # Errors
/// Returns the reason code and the message when the event is invalid.
pub fn checked(
    event: wire::CustomerEvent,
    received_at: Timestamp,
    catalog: &Catalog,
) -> Result<CustomerEvent, (&'static str, String)> {
    conformed(event_from_wire(event, received_at), catalog)
}

fn conformed(
    converted: Result<CustomerEvent, EventFault>,
    catalog: &Catalog,
) -> Result<CustomerEvent, (&'static str, String)> {
    let mut event = converted.map_err(|fault| (fault.code, fault.message))?;
    let catalog = catalog.within(&event.customer.workspace);
    // A schema describes the user's own events of that name. A connector cannot adapt to it.
    if event.source.as_str() != CONNECTOR_SOURCE
        && let Err(refusal) = catalog.schemas.conform(&mut event)
        && !ConsentStatement::overrides_schema(&event, catalog)
    {
        return Err(("schema_refused", refusal.to_string()));
    }
    if let Some(score) = catalog.policies.care.sentiment_of(&event) {
        event.properties.insert(SENTIMENT.to_owned(), score);
    }
    Ok(event)
}
