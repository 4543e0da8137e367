//! Predicts the `history` aggregates that publishing a condition would backfill.
//!
//! The backfill's own command is decided on a copy of each customer. The events come from the
//! archives of all partitions, because a merge or a resize leaves them where they arrived.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_customer::kernel::{Command, CustomerState};
use journey_customer::profile::EarlierEvents;
use journey_expression::{AggregateNeed, Expression};
use journey_model::{
    AggregateSpec, Catalog, DECISION_CLOSED, OUTCOME_IGNORED, STRUGGLE_EVENTS, StepKind,
};
use journey_node::archive::backfill_requests::BackfillRequest;
use journey_node::archive::upgrade_backfill::UpgradeStep;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_partition::OperationPreview;
use journey_types::{AggregateId, CatalogRevision, EventName, Sequence, WorkspaceId};

use super::archived_events::EventsByCustomer;

/// Further events that the engine raises. `ReadArchive` omits raised events.
const RAISED_EVENTS: [&str; 5] = [
    "segment_entered",
    "segment_left",
    "message_failed",
    DECISION_CLOSED,
    OUTCOME_IGNORED,
];

/// The aggregates of a condition that no published document maintains for their whole window.
///
/// # Errors
/// When the condition reads a history that is incomplete and cannot be predicted.
pub(super) fn new_aggregates(
    node: &Node,
    condition: &Expression,
    catalog: &Catalog,
) -> Result<Vec<AggregateNeed>, ServerError> {
    let mut new = Vec::new();
    for need in condition.aggregates() {
        let event = &need.event;
        let reason = match catalog
            .aggregates
            .values()
            .flatten()
            .find(|it| it.id == need.id)
        {
            Some(_) if is_backfilling(node, need.id) => {
                format!("past `{event}` events are still being counted; try again later")
            }
            Some(spec) if spec.window_max >= need.window => continue,
            _ if is_raised(event, catalog) => format!(
                "`{event}` events come from journeyd itself, and are counted only after you publish \
                 a segment with this condition"
            ),
            _ => {
                new.push(need.clone());
                continue;
            }
        };
        return Err(ServerError::Precondition { reason });
    }
    Ok(new)
}

pub(super) fn is_backfilling(node: &Node, aggregate: AggregateId) -> bool {
    let metadata = node.metadata().current();
    // Any aggregate may rely on the event summaries.
    UpgradeStep::Summaries.request(&metadata).is_some()
        || BackfillRequest::all(&metadata).any(|it| it.aggregates.contains(&aggregate))
}

/// Rejects a condition that names a segment whose backfill is running. Until it ends, a segment such
/// as "no purchase in 30 days" includes recent buyers.
pub(super) fn check_segments(
    condition: &Expression,
    catalog: &Catalog,
    is_backfilling: impl Fn(AggregateId) -> bool,
) -> Result<(), ServerError> {
    // An expression records only whether it reads any segment, so the ids are found in its source.
    let literals = || condition.source().split(['"', '\'']);
    for (id, segment) in catalog.segments.iter() {
        let mut needs = segment.condition.aggregates().iter();
        if condition.dependencies().segments
            && literals().any(|it| it == id.as_str())
            && needs.any(|it| is_backfilling(it.id))
        {
            let reason =
                format!("past events are still being counted for segment `{id}`; try again later");
            return Err(ServerError::Precondition { reason });
        }
    }
    Ok(())
}

fn is_raised(event: &EventName, catalog: &Catalog) -> bool {
    let plans = catalog
        .journeys
        .values()
        .flat_map(|it| it.versions.values());
    let mut steps = plans.flat_map(|plan| &plan.steps);
    RAISED_EVENTS.contains(&event.as_str())
        || STRUGGLE_EVENTS.contains(&event.as_str())
        || event.as_str() == journey_model::TEXT_SCORED
        || steps.any(|step| matches!(&step.kind, StepKind::Emit(emit) if emit.event == *event))
}

/// A backfill that changes nothing.
pub(super) struct Backfill {
    /// The published catalog with the new aggregates.
    pub(super) catalog: Arc<Catalog>,
    aggregates: Arc<BTreeMap<AggregateId, CatalogRevision>>,
    events: Arc<EventsByCustomer>,
}

impl Backfill {
    pub(super) fn new(
        published: &Catalog,
        workspace: &WorkspaceId,
        needs: &[AggregateNeed],
        events: Arc<EventsByCustomer>,
    ) -> Self {
        let mut catalog = published.clone();
        let own = match catalog.by_workspace.get_mut(workspace) {
            Some(own) => Arc::make_mut(own),
            None => &mut catalog,
        };
        let mut aggregates = BTreeMap::new();
        for need in needs.iter().cloned() {
            let specs = own.aggregates.entry(need.event.clone()).or_default();
            if let Some(spec) = specs.iter_mut().find(|it| it.id == need.id) {
                spec.window_max = spec.window_max.max(need.window);
                aggregates
                    .entry(need.id)
                    .or_insert(EarlierEvents::WINDOW_ONLY);
                continue;
            }
            own.aggregate_ids.insert(need.id);
            aggregates.insert(need.id, published.revision.next());
            specs.push(AggregateSpec {
                id: need.id,
                event: need.event,
                filter: need.filter,
                property: need.property,
                window_max: need.window,
                label: need.label,
            });
        }
        Self {
            catalog: Arc::new(catalog),
            aggregates: Arc::new(aggregates),
            events,
        }
    }

    /// The customer after the backfill. `preview` must use [`Self::catalog`].
    pub(super) fn apply(
        &self,
        preview: &OperationPreview,
        mut state: CustomerState,
    ) -> CustomerState {
        // A customer can still have a part of an aggregate that was published earlier.
        let is_new = |id: &AggregateId| {
            self.aggregates
                .get(id)
                .is_some_and(|it| *it != EarlierEvents::WINDOW_ONLY)
        };
        if state.history.keys().any(is_new) {
            state.history.retain(|id, _| !is_new(id));
        }
        let ids = state.identifiers().chain([&state.key.customer]);
        let own = ids.flat_map(|id| self.events.of(id));
        // The command takes the customer's own events in descending order of their facts.
        let numbered = (state.last_sequence.get() + 1..)
            .zip(own)
            .map(|(number, mut event)| {
                event.customer = state.key.clone();
                (Sequence::new(number), event)
            });
        let mut events: Vec<_> = numbered.collect();
        events.reverse();
        let Some((newest, _)) = events.first() else {
            return state;
        };
        state.last_sequence = *newest;
        let aggregates = Arc::clone(&self.aggregates);
        let command = Command::BackfillAggregates(Arc::new(EarlierEvents { aggregates, events }));
        if let Some(decision) = preview.dry_run(&state, &command) {
            state.history = decision.state.history;
        }
        state
    }
}

#[cfg(test)]
mod tests {
    use journey_model::{Source, check};

    use super::*;
    use crate::requests::compile_condition;

    #[test]
    fn a_segment_cannot_be_sent_to_during_its_backfill() {
        let text = "segment: away\nwhen: history.absent('purchase', '30d')\n---\n\
                    segment: away_team\nwhen: has(customer.traits.team)\n";
        let report = check(&[Source::new("test", text)], &Catalog::default());
        let documents = report.documents.into_iter().map(|it| it.published(1));
        let documents: Vec<_> = documents.collect();
        let catalog = Catalog::build(CatalogRevision::default(), &documents).unwrap();
        let is_accepted = |source: &str, is_backfilling: bool| {
            let condition = compile_condition(source, &catalog).unwrap();
            check_segments(&condition, &catalog, |_| is_backfilling).is_ok()
        };
        assert!(!is_accepted("'away' in customer.segments", true));
        assert!(!is_accepted("!(\"away\" in customer.segments)", true));
        assert!(is_accepted("'away' in customer.segments", false));
        assert!(is_accepted("'away_team' in customer.segments", true));
        assert!(is_accepted("customer.traits.status == 'away'", true));
    }
}
