//! Pauses journeys whose recent emails cause too many bounces or complaints.
//!
//! Every node checks the partitions that it leads. If the cluster's rate exceeds a threshold, so does
//! the rate of at least one node, and only then does the coordinator sum the counts of all nodes. The
//! pause is written by compare-and-set, so it happens once.

use std::sync::Arc;
use std::time::Duration;

use journey_consensus::AuditNote;
use journey_customer::messaging::Feedback;
use journey_model::{BrakeTrip, Catalog, Directive, SafetyBrake};
use journey_node::control::write;
use journey_node::coordinator::SharedValue;
use journey_node::error::ServerError;
use journey_node::feedback;
use journey_node::job::{Job, JobSpec, Next, next_change};
use journey_node::node::Node;
use journey_node::operations::{Asker, documents_of};
use journey_partition::PartitionHandle;
use journey_proto::internal::{EvaluatedBrakes, Topic};
use journey_types::{JourneyId, Timestamp, Verb};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tonic::Status;

use crate::limits::SAFETY_BRAKE_INTERVAL;
use crate::parts::JobParts;

/// Pauses journeys with too many bounces or complaints.
#[derive(Clone)]
pub(crate) struct SafetyBrakeJob {
    node: Arc<Node>,
    evaluated: SharedValue,
    catalogs: watch::Receiver<()>,
}

impl Job for SafetyBrakeJob {
    fn spec(&self) -> JobSpec {
        JobSpec {
            start_delay: SAFETY_BRAKE_INTERVAL,
            ..JobSpec::new("safety-brake")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let node = &*self.node;
        self.catalogs.mark_unchanged();
        let catalog = node.catalog();
        let mut journeys = catalog.journeys.keys();
        if journeys.all(|it| brake_of(&catalog, it).is_none()) {
            return Next::OnChange;
        }
        let mut suspects = self.evaluated.requested();
        suspects.extend(exceeded_here(node, &catalog));
        if suspects.is_empty() {
            return Next::After(SAFETY_BRAKE_INTERVAL);
        }
        let received = self.evaluated.receive::<EvaluatedBrakes>(&suspects).await;
        let is_received = received.is_some();
        let mut evaluated = received.map(|it| it.value).unwrap_or_default();
        for journey in catalog.journeys.keys() {
            let id = journey.to_string();
            if !suspects.contains(&id) || evaluated.journeys.contains(&id) {
                continue;
            }
            match evaluate(node, &catalog, journey).await {
                Ok(()) => evaluated.journeys.push(id),
                Err(status) => {
                    tracing::debug!(%journey, %status, "failed to evaluate the safety brake");
                }
            }
        }
        if is_received {
            return Next::After(Duration::ZERO);
        }
        self.evaluated.publish(&evaluated);
        Next::After(SAFETY_BRAKE_INTERVAL)
    }

    async fn changed(&mut self) {
        tokio::select! {
            () = next_change(&mut self.catalogs) => {}
            () = self.evaluated.newly_requested() => {}
        }
    }
}

impl SafetyBrakeJob {
    pub(crate) fn new(parts: &JobParts) -> Self {
        let coordinator = &parts.coordinator;
        Self {
            node: Arc::clone(&parts.node),
            evaluated: coordinator.value(Topic::SafetyBrakes, SAFETY_BRAKE_INTERVAL),
            catalogs: parts.node.hosted().watch_catalog(),
        }
    }
}

/// The brake that can pause the journey now.
fn brake_of<'c>(catalog: &'c Catalog, journey: &JourneyId) -> Option<&'c SafetyBrake> {
    feedback::brake_of(catalog, journey).filter(|_| !catalog.is_paused(journey))
}

fn resumed_at(catalog: &Catalog, journey: &JourneyId) -> Option<Timestamp> {
    catalog.controls.get(journey)?.resumed_at
}

/// The start of the first cohort that a brake counts.
fn since(node: &Node, catalog: &Catalog, journey: &JourneyId, brake: &SafetyBrake) -> Timestamp {
    Feedback::cohort(node.now().minus(brake.window), resumed_at(catalog, journey))
}

/// The IDs of the journeys that exceed a threshold in the partitions that this node leads.
fn exceeded_here(node: &Node, catalog: &Catalog) -> Vec<String> {
    let partitions = node.partitions();
    let led = partitions.values().filter(|it| it.leads());
    let led: Vec<PartitionHandle> = led.cloned().collect();
    let exceeded = catalog.journeys.keys().filter_map(|journey| {
        let brake = brake_of(catalog, journey)?;
        let sum = feedback::sum_here(&led, journey, since(node, catalog, journey, brake));
        brake.exceeded(sum.n_sent, sum.n_bounced, sum.n_complained)?;
        Some(journey.to_string())
    });
    exceeded.collect()
}

/// Evaluates a journey's brake on the counts of all partitions.
async fn evaluate(node: &Node, catalog: &Catalog, journey: &JourneyId) -> Result<(), Status> {
    let Some(brake) = brake_of(catalog, journey) else {
        return Ok(());
    };
    let sum = feedback::sum(node, journey, since(node, catalog, journey, brake)).await?;
    if let Some(trip) = brake.trip(sum.n_sent, sum.n_bounced, sum.n_complained) {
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
            by: SafetyBrake::CALLER,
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
            caller: SafetyBrake::CALLER.to_owned(),
            call: "PauseJourney".to_owned(),
            subject: format!("{journey}: {reason}"),
            call_id: 0,
        })
        .await?;
    }
    Ok(())
}
