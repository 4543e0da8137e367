//! Sums the sent emails, bounces and complaints of a journey over partitions and nodes.

use journey_customer::messaging::{Cohorts, Feedback};
use journey_model::{Catalog, DocumentKind, SafetyBrake};
use journey_partition::PartitionHandle;
use journey_proto::v1 as wire;
use journey_proto::v1::journey_service_client::JourneyServiceClient;
use journey_types::{JourneyId, Timestamp};
use journey_wire::timestamp_to_wire;
use tonic::Status;

use crate::limits::FORWARD_ANSWER_SIZE_BYTES_MAX;
use crate::node::Node;
use crate::router::scope::RequestScope;

/// The safety brake that covers a journey. A workspace's own policy does not cover a shared journey,
/// because the pause would affect all workspaces.
#[must_use]
pub fn brake_of<'c>(catalog: &'c Catalog, journey: &JourneyId) -> Option<&'c SafetyBrake> {
    let workspace = catalog.owners.of(DocumentKind::Journey, journey.as_str());
    let catalog = catalog.around(workspace);
    let brake = catalog.policies.safety_brake.as_deref()?;
    let purpose = &catalog.newest_plan(journey)?.policy.purpose;
    brake.scope.covers(purpose, journey).then_some(brake)
}

/// Sums the cohorts that begin at `since` or later, in these partitions.
#[must_use]
pub fn sum_here(partitions: &[PartitionHandle], journey: &JourneyId, since: Timestamp) -> Feedback {
    let mut sum = Feedback::default();
    for partition in partitions {
        sum.add(partition.feedback(journey, since));
    }
    sum
}

/// Sums the cohorts that begin at `since` or later, in the whole cluster.
///
/// # Errors
/// When a partition's leader is unavailable.
pub async fn sum(node: &Node, journey: &JourneyId, since: Timestamp) -> Result<Feedback, Status> {
    let scatter = node.scatter(&RequestScope::default()).await?;
    let mut sum = sum_here(&scatter.here, journey, since);
    let request = wire::GetJourneyCountsRequest {
        id: journey.to_string(),
        version: 0,
        allow_partial: false,
    };
    let call = |channel, request| async move {
        JourneyServiceClient::new(channel)
            .max_decoding_message_size(FORWARD_ANSWER_SIZE_BYTES_MAX)
            .get_journey_counts(request)
            .await
    };
    let others: Vec<wire::GetJourneyCountsResponse> = scatter.ask(node, &request, call).await?;
    let since = timestamp_to_wire(since);
    let cohorts = others.into_iter().filter_map(|it| it.counts);
    for cohort in cohorts.flat_map(|it| it.email_cohorts) {
        if start_of(&cohort) >= Some((since.seconds, since.nanos)) {
            sum.add(Feedback {
                n_sent: cohort.sent,
                n_bounced: cohort.bounced,
                n_complained: cohort.complained,
            });
        }
    }
    Ok(sum)
}

/// Converts cohorts for the API, oldest first.
#[must_use]
pub fn to_wire(cohorts: &Cohorts) -> Vec<wire::EmailCohort> {
    let cohorts = cohorts.iter().map(|(start, it)| wire::EmailCohort {
        start: Some(timestamp_to_wire(*start)),
        sent: it.n_sent,
        bounced: it.n_bounced,
        complained: it.n_complained,
    });
    cohorts.collect()
}

/// Adds the cohorts of another node, and keeps the order.
pub fn merge(sum: &mut Vec<wire::EmailCohort>, others: Vec<wire::EmailCohort>) {
    for other in others {
        match sum.binary_search_by_key(&start_of(&other), start_of) {
            Ok(idx) => {
                sum[idx].sent += other.sent;
                sum[idx].bounced += other.bounced;
                sum[idx].complained += other.complained;
            }
            Err(idx) => sum.insert(idx, other),
        }
    }
}

fn start_of(cohort: &wire::EmailCohort) -> Option<(i64, i32)> {
    cohort.start.as_ref().map(|it| (it.seconds, it.nanos))
}
