//! Validates the events that a producer has numbered, and submits them with their positions.

use std::collections::BTreeMap;

use futures::future::FutureExt as _;
use journey_customer::kernel::{Command, Rejection};
use journey_partition::{Answer, Refusal, SubmissionOrder};
use journey_proto::v1 as wire;
use journey_proto::v1::producer_service_client::ProducerServiceClient;
use journey_types::{CustomerKey, PartitionId, Taken};
use journey_wire::customer_of;
use tonic::Status;

use super::batch::checked;
use super::forward::{ForwardedEvents, follow_redirects};
use super::mode_of;
use super::resend::moved_events;
use super::results::{answer_event, failed_as, rejected, warnings_of};
use super::route::{Route, current_route};
use crate::error::ServerError;
use crate::limits::EVENTS_PER_BATCH_MAX;
use crate::node::{Commands, Node};
use crate::producers::convert::{position_from_wire, producer_id};
use crate::router::scope::{RequestScope, peer_request};
use crate::routes::Leader;
use crate::shares::SharesUnderWay;

type NumberedEvents = ForwardedEvents<wire::NumberedEvent>;

/// Events by where they go, each share with its places in the request.
#[derive(Default)]
struct Sorted {
    here: BTreeMap<PartitionId, (Vec<usize>, Commands, Vec<Taken>)>,
    there: BTreeMap<Leader, (Vec<usize>, NumberedEvents)>,
}

/// Returns one result for each event. A result without `retry` is final, or `PRODUCER_REFUSED`.
///
/// # Errors
/// When the request is invalid.
pub async fn produce(
    node: &Node,
    scope: &RequestScope,
    request: wire::ProduceRequest,
) -> Result<Vec<wire::EventResult>, Status> {
    let n_events = request.events.len();
    if !(1..=EVENTS_PER_BATCH_MAX).contains(&n_events) {
        let text = format!("contains {n_events} events, 1 to {EVENTS_PER_BATCH_MAX} are allowed");
        return Err(ServerError::invalid("events", text).into());
    }
    let kept = node.resendable(scope, &request.events);
    let (producer, mode) = (&request.producer.clone(), request.mode);
    let mut results = produce_once(node, scope, request).await?;
    let partition_at = |at: usize| kept.partition_of(node, customer_in(&kept.items()[at]));
    let select = |results: &[wire::EventResult]| moved_events(results, partition_at);
    let send = |events: Vec<wire::NumberedEvent>| async move {
        let n_events = events.len();
        let request = wire::ProduceRequest {
            producer: producer.clone(),
            events,
            mode,
        };
        let results = produce_once(node, scope, request).await;
        results.unwrap_or_else(|status| vec![call_failed(&status); n_events])
    };
    kept.resend(node, &mut results, select, send).await;
    Ok(results)
}

async fn produce_once(
    node: &Node,
    scope: &RequestScope,
    request: wire::ProduceRequest,
) -> Result<Vec<wire::EventResult>, Status> {
    let n_events = request.events.len();
    let partitions = || {
        let customers = request.events.iter().filter_map(customer_in);
        customers.map(|it| node.partition_of(&it))
    };
    let pass = node.pass(|| partitions().collect()).await;
    let (producer, mode) = (request.producer.clone(), request.mode);
    let mut results = vec![wire::EventResult::default(); n_events];
    let sorted = sort(node, scope, request, &mut results)?;
    let mut under_way = SharesUnderWay::begin();
    for (partition, (positions, commands, numbers)) in sorted.here {
        let order = SubmissionOrder::numbered(numbers.into());
        let submitted = node.submit(partition, commands, Some(order));
        under_way.submitted(partition, positions, submitted, None);
    }
    drop(pass);
    let send = |leader, share| forward_once(node, leader, share, producer.clone(), mode);
    for (leader, (positions, share)) in sorted.there {
        under_way.sent_on(
            positions,
            follow_redirects(node, leader, share, send).boxed(),
        );
    }
    let answered = |result: &mut wire::EventResult, partition, answer: Answer| {
        let may_pass = may_pass(&answer);
        answer_event(node, result, partition, answer);
        result.retry = may_pass.unwrap_or(result.retry);
    };
    let failed = |result: &mut wire::EventResult, status: &Status| *result = call_failed(status);
    under_way
        .finish(node.answer_max(), &mut results, answered, failed)
        .await;
    Ok(results)
}

/// The failure of a call is never the final result of its events.
fn call_failed(status: &Status) -> wire::EventResult {
    wire::EventResult {
        retry: true,
        ..failed_as(status)
    }
}

async fn forward_once(
    node: &Node,
    leader: Leader,
    share: NumberedEvents,
    producer: String,
    mode: i32,
) -> Result<Vec<wire::EventResult>, Status> {
    let partitions = share.distinct();
    let share = wire::ProduceRequest {
        producer,
        events: share.events,
        mode,
    };
    let call = |channel| {
        let request = peer_request(share.clone(), &[]);
        async move { ProducerServiceClient::new(channel).produce(request).await }
    };
    Ok(node.try_forward(&leader, &partitions, &call).await?.results)
}

/// Where a producer, which can go on only behind a final answer, must hear otherwise than a caller.
const fn may_pass(answer: &Answer) -> Option<bool> {
    match answer {
        // For days, and for one customer alone.
        Answer::Rejected(Rejection::TooManyEventIds { .. } | Rejection::QuarantineFull) => {
            Some(false)
        }
        Answer::Refused(Refusal::Stopped { .. }) => Some(true),
        Answer::Done { .. } | Answer::Rejected(_) | Answer::Refused(_) => None,
    }
}

fn customer_in(numbered: &wire::NumberedEvent) -> Option<CustomerKey> {
    customer_of(numbered.event.as_ref()?).ok()
}

/// Puts each event where it goes; what is refused at once has its result.
fn sort(
    node: &Node,
    scope: &RequestScope,
    request: wire::ProduceRequest,
    results: &mut [wire::EventResult],
) -> Result<Sorted, ServerError> {
    let (producer, mode) = (producer_id(&request.producer)?, mode_of(request.mode)?);
    let (received_at, catalog, layout) = (node.now(), node.catalog(), node.layout());
    // One route for all events of a partition, so that none overtakes another.
    let mut routes: BTreeMap<PartitionId, Route> = BTreeMap::new();
    let mut sorted = Sorted::default();
    for (position, numbered) in request.events.into_iter().enumerate() {
        if let Some(customer) = customer_in(&numbered) {
            let partition = node.partition_in(&layout, &customer);
            let route = routes.entry(partition);
            match route.or_insert_with(|| current_route(node, scope, partition)) {
                Route::Here => {}
                Route::There(leader) => {
                    let share = sorted.there.entry(leader.clone()).or_default();
                    share.0.push(position);
                    share.1.push(partition, numbered);
                    continue;
                }
                Route::Refused(refusal, message, leader) => {
                    results[position] = rejected(refusal.code(), message.clone(), true);
                    results[position].leader_address.clone_from(leader);
                    continue;
                }
            }
        }
        match checked(numbered.event.unwrap_or_default(), received_at, &catalog) {
            Ok(event) => {
                results[position].warnings = warnings_of(&event, &catalog);
                let customer = event.customer.clone();
                let partition = node.partition_in(&layout, &customer);
                let share = sorted.here.entry(partition).or_default();
                share.0.push(position);
                share.1.push((customer, Command::ingest(event, mode)));
                share.2.push(Taken {
                    producer: producer.clone(),
                    source_partition: numbered.track,
                    position: position_from_wire(numbered.position),
                });
            }
            Err((code, message)) => results[position] = rejected(code, message, false),
        }
    }
    Ok(sorted)
}
