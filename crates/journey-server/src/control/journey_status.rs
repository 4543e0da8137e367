//! A journey's control state, number of enrolled customers and effects held by workers.

use journey_analysis::counts::sum_here;
use journey_customer::messaging::EffectStatus;
use journey_model::{Instruction, JourneyControl};
use journey_node::error::{ServerError, internal};
use journey_node::limits::CUSTOMERS_READ_AT_ONCE;
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_partition::PartitionHandle;
use journey_proto::v1 as wire;
use journey_proto::v1::journey_service_client::JourneyServiceClient;
use journey_types::{JourneyId, Timestamp};
use journey_wire::timestamp_to_wire;
use tokio::time::Instant;
use tonic::Status;

use crate::limits::UNANSWERED_COUNT_MAX;

/// Aggregates the journey's status over the partitions in scope.
///
/// # Errors
/// [`ServerError::NotLeader`] while a partition is unreachable.
pub(crate) async fn journey_status(
    node: &Node,
    scope: &RequestScope,
    journey: &JourneyId,
) -> Result<wire::JourneyControl, Status> {
    let catalog = node.catalog();
    let control = catalog.controls.get(journey);
    let scatter = node.scatter(scope).await?;
    let is_behind = |partition: &&PartitionHandle| partition.n_sweeps() < catalog.n_sweeps();
    let n_behind = scatter.here.iter().filter(is_behind).count();
    // After the progress, so that the counts include every sweep that it reports as complete.
    let counts = sum_here(&scatter.here, journey, 0);
    let unanswered = unanswered(node, &scatter.here, journey, node.now()).await?;
    let mut sum = wire::JourneyControl {
        journey: journey.to_string(),
        paused: control.and_then(pause_to_wire),
        stopped: control.and_then(|it| it.stopped.as_ref().map(instruction_to_wire)),
        queues_events: control.is_some_and(|it| it.queues_events),
        people: counts.people(),
        instances: counts.active() + counts.parked(),
        parked: counts.parked(),
        unanswered: unanswered.n,
        unanswered_is_partial: unanswered.is_partial,
        partitions_behind: u32::try_from(n_behind).unwrap_or(u32::MAX),
        partitions_missing: Vec::new(),
    };
    let request = wire::GetJourneyControlRequest {
        id: journey.to_string(),
        allow_partial: false,
    };
    let call = |channel, request| async move {
        let mut service = JourneyServiceClient::new(channel);
        service.get_journey_control(request).await
    };
    let others: Vec<wire::JourneyControl> = scatter.ask(node, &request, call).await?;
    for other in others {
        sum.people += other.people;
        sum.instances += other.instances;
        sum.parked += other.parked;
        sum.unanswered += other.unanswered;
        sum.unanswered_is_partial |= other.unanswered_is_partial;
        sum.partitions_behind += other.partitions_behind;
    }
    Ok(sum)
}

/// The author and time of an instruction.
pub(crate) fn instruction_to_wire(instruction: &Instruction) -> wire::Instruction {
    wire::Instruction {
        at: Some(timestamp_to_wire(instruction.at)),
        by: instruction.by.clone(),
        reason: String::new(),
    }
}

/// The pause of a journey, with the safety brake's reason.
pub(crate) fn pause_to_wire(control: &JourneyControl) -> Option<wire::Instruction> {
    Some(wire::Instruction {
        reason: control.brake.map(|it| it.to_string()).unwrap_or_default(),
        ..instruction_to_wire(control.paused.as_ref()?)
    })
}

/// Effects that workers hold.
#[derive(Default)]
struct Unanswered {
    n: u64,
    is_partial: bool,
}

/// Counts a journey's claimed effects. Scans only customers with open effects, within a time
/// budget.
async fn unanswered(
    node: &Node,
    partitions: &[PartitionHandle],
    journey: &JourneyId,
    now: Timestamp,
) -> Result<Unanswered, ServerError> {
    let began_at = Instant::now();
    let mut found = Unanswered::default();
    for partition in partitions {
        let mut after = None;
        loop {
            if began_at.elapsed() > UNANSWERED_COUNT_MAX {
                found.is_partial = true;
                return Ok(found);
            }
            let page = partition.open_effects(after.as_ref(), CUSTOMERS_READ_AT_ONCE);
            let page = page.map_err(internal)?;
            for place in &page {
                let state = node.listed_customer(partition, &place.customer)?;
                let rows = state.iter().flat_map(|state| state.outbox.values());
                let claimed = rows.filter(|row| {
                    row.journey == *journey
                        && matches!(row.status, EffectStatus::Claimed { until } if until > now)
                });
                found.n += claimed.count() as u64;
            }
            if page.len() < CUSTOMERS_READ_AT_ONCE {
                break;
            }
            after = page.last().cloned();
            tokio::task::yield_now().await;
        }
    }
    Ok(found)
}
