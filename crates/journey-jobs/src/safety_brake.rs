//! Pauses journeys whose recent emails cause too many bounces or complaints.
//!
//! Every node checks the partitions that it leads. If the cluster's rate exceeds a threshold, so does
//! the rate of at least one node, and only such a node asks the others for their counts. The job has
//! no state of its own, and the pause is written by compare-and-set, so it happens once.

use std::sync::Arc;

use journey_consensus::AuditNote;
use journey_customer::Feedback;
use journey_model::{BrakeTrip, Catalog, Directive, SafetyBrake, Verb};
use journey_node::control::write;
use journey_node::error::ServerError;
use journey_node::feedback;
use journey_node::job::{Job, JobSpec, Next, Scope};
use journey_node::node::Node;
use journey_node::operations::{Asker, documents_of};
use journey_partition::PartitionHandle;
use journey_types::{JourneyId, Timestamp};
use tokio_util::sync::CancellationToken;
use tonic::Status;

use crate::limits::SAFETY_BRAKE_INTERVAL;

/// The caller in the list of operations and in the audit log.
const CALLER: &str = "safety brake";

/// Evaluates the safety brake of every running journey.
#[derive(Clone)]
pub(crate) struct SafetyBrakeJob(pub(crate) Arc<Node>);

impl Job for SafetyBrakeJob {
    fn spec(&self) -> JobSpec {
        JobSpec {
            scope: Scope::Leader,
            start_delay: SAFETY_BRAKE_INTERVAL,
            ..JobSpec::new("safety-brake")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let (catalog, partitions) = (self.0.catalog(), self.0.partitions());
        let led = partitions.values().filter(|it| it.leads());
        let led: Vec<PartitionHandle> = led.cloned().collect();
        for journey in catalog.journeys.keys() {
            if let Err(status) = evaluate(&self.0, &catalog, &led, journey).await {
                tracing::debug!(%journey, %status, "failed to evaluate the safety brake");
            }
        }
        Next::After(SAFETY_BRAKE_INTERVAL)
    }
}

/// The brake that can pause the journey now.
fn brake_of<'c>(catalog: &'c Catalog, journey: &JourneyId) -> Option<&'c SafetyBrake> {
    feedback::brake_of(catalog, journey).filter(|_| !catalog.is_paused(journey))
}

fn resumed_at(catalog: &Catalog, journey: &JourneyId) -> Option<Timestamp> {
    catalog.controls.get(journey)?.resumed_at
}

async fn evaluate(
    node: &Node,
    catalog: &Catalog,
    led: &[PartitionHandle],
    journey: &JourneyId,
) -> Result<(), Status> {
    let Some(brake) = brake_of(catalog, journey) else {
        return Ok(());
    };
    let since = Feedback::cohort(node.now().minus(brake.window), resumed_at(catalog, journey));
    let exceeded = |it: Feedback| brake.exceeded(it.n_sent, it.n_bounced, it.n_complained);
    if exceeded(feedback::sum_here(led, journey, since)).is_none() {
        return Ok(());
    }
    let trip = exceeded(feedback::sum(node, journey, since).await?);
    if let Some(trip) = trip.filter(|it| it.n_sent >= brake.min_messages) {
        pause(node, catalog, journey, trip).await?;
    }
    Ok(())
}

/// Pauses the journey, unless its brake has changed or it was resumed since the catalog `evaluated`.
async fn pause(
    node: &Node,
    evaluated: &Catalog,
    journey: &JourneyId,
    trip: BrakeTrip,
) -> Result<(), ServerError> {
    let reason = trip.to_string();
    let written = write(node, |metadata, catalog| {
        if brake_of(catalog, journey) != brake_of(evaluated, journey)
            || resumed_at(catalog, journey) != resumed_at(evaluated, journey)
        {
            return Ok(Vec::new());
        }
        let asker = Asker {
            by: CALLER,
            reason: &reason,
            id: "",
        };
        let mut draft = asker.draft(node, catalog)?;
        let verb = Verb::PAUSE;
        draft
            .add(Directive::of_all(journey.clone(), verb))
            .map_err(|reason| ServerError::Precondition { reason })?;
        draft.controls.entry(journey.clone()).or_default().brake = Some(trip);
        documents_of(&draft, metadata)
    });
    if written.await?.1 {
        tracing::warn!(%journey, reason, "safety brake paused a journey");
        node.record(AuditNote {
            at_ms: node.now().unix_ms(),
            caller: CALLER.to_owned(),
            call: "PauseJourney".to_owned(),
            subject: format!("{journey}: {reason}"),
        })
        .await?;
    }
    Ok(())
}
