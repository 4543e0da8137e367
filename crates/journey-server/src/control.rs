//! Pauses, resumes and stops journeys. An instruction is written to the metadata group and is in
//! effect once every partition has adopted it.
//!
//! ```text
//!   call ──► `control` document (compare-and-set) ──► each partition adopts it through its journal
//!        ◄── effects held by workers (earlier claims are sent within two seconds, or never)
//! ```

mod journey_status;
mod retry;

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU32, Ordering};

use journey_analysis::requests::published_id;
use journey_consensus::NewDocument;
use journey_model::{Catalog, CheckReport, ConditionOwner, Directive, SchedulePublish};
use journey_node::access::grant::Workspaces;
use journey_node::catalogs;
use journey_node::control::{document_of, write};
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::operations::{Asker, documents_of};
use journey_node::router::scope::RequestScope;
use journey_partition::core::limits::DISPATCH_AFTER_TURN_MAX;
use journey_proto::v1 as wire;
use journey_types::{JourneyId, Timestamp, Verb};
use tokio::time::Instant;
use tonic::Status;

pub(crate) use self::journey_status::{instruction_to_wire, journey_status, pause_to_wire};
pub(crate) use self::retry::retry;
use crate::limits::UNANSWERED_LOOK_PAUSE;
use crate::operations::retention::make_room;

/// A request about a whole journey.
pub(crate) struct Action {
    pub(crate) verb: Verb,
    /// Whether a resume discards the journey's pending entries.
    pub(crate) skips_pending: bool,
}

impl From<Verb> for Action {
    fn from(verb: Verb) -> Self {
        Self {
            verb,
            skips_pending: false,
        }
    }
}

/// Applies an action to a whole journey and waits until it is in effect. No operation is created if
/// the journey is already in that state.
///
/// # Errors
/// [`ServerError::NoJourney`]; [`ServerError::Unavailable`] with the partitions that are not
/// reached.
pub(crate) async fn instruct(
    node: &Node,
    journey: &str,
    workspaces: &Workspaces,
    action: impl Into<Action>,
    asker: Asker<'_>,
) -> Result<wire::ControlJourneyResponse, Status> {
    let Action {
        verb,
        skips_pending,
    } = action.into();
    let id = published_id(&node.catalog_for(workspaces), journey)?;
    make_room(node).await?;
    let operation = AtomicU32::new(0);
    let written = write(node, |metadata, catalog| {
        let mut draft = asker.draft(node, catalog)?;
        let added = draft.add(Directive::of_all(id.clone(), verb.clone()));
        added.map_err(|reason| ServerError::Precondition { reason })?;
        if skips_pending {
            draft.skip_pending_entries();
        }
        if draft.changed_controls().next().is_none() {
            return Ok(Vec::new());
        }
        operation.store(draft.operation.number, Ordering::Relaxed);
        documents_of(&draft, metadata)
    });
    let (revision, changed) = written.await?;
    // Offers it to the partitions of this node.
    catalogs::current(node).await?;
    let missing = catalogs::not_adopting(node, &RequestScope::default(), revision).await;
    if !missing.is_empty() {
        let names: Vec<String> = missing.iter().map(ToString::to_string).collect();
        let reason = format!(
            "`{verb}` of journey `{id}` is stored, but not yet in effect in partitions {}, which have not responded; they apply it when they recover",
            names.join(", ")
        );
        return Err(ServerError::Unavailable { reason }.into());
    }
    let control = Some(after_dispatches(node, &id, Instant::now()).await?);
    let operation = if changed { operation.into_inner() } else { 0 };
    Ok(wire::ControlJourneyResponse {
        changed,
        control,
        operation,
    })
}

/// Returns the journey's status once no effect claimed before `adopted_at` can still be dispatched.
pub(crate) async fn after_dispatches(
    node: &Node,
    journey: &JourneyId,
    adopted_at: Instant,
) -> Result<wire::JourneyControl, Status> {
    let scope = RequestScope::default();
    loop {
        let control = node
            .read(&scope, || journey_status(node, &scope, journey))
            .await?;
        // Without claimed effects, no dispatch can be in flight.
        let may_be_written = control.unanswered > 0 || control.unanswered_is_partial;
        if !may_be_written || adopted_at.elapsed() > DISPATCH_AFTER_TURN_MAX {
            return Ok(control);
        }
        tokio::time::sleep(UNANSWERED_LOOK_PAUSE).await;
    }
}

/// The controls that start a sweep for new `qualify` conditions and per-customer schedules. The new
/// version of a segment starts its own sweep.
pub(crate) fn visits(catalog: &Catalog, report: &CheckReport, now: Timestamp) -> Vec<NewDocument> {
    let qualifying = report
        .new_conditions
        .iter()
        .filter_map(|owner| match owner {
            ConditionOwner::Journey(journey) => Some(journey),
            ConditionOwner::Segment(_) => None,
        });
    let journeys: BTreeSet<_> = qualifying
        .chain(report.new_customer_schedules.keys())
        .collect();
    let visit = |journey| {
        let mut control = catalog.controls.get(journey).cloned().unwrap_or_default();
        if let Some(&key) = report.new_customer_schedules.get(journey) {
            control.customer_schedule = Some(SchedulePublish { key, at: now });
        }
        document_of(journey, &control.with_sweep())
    };
    journeys.into_iter().map(visit).collect()
}
