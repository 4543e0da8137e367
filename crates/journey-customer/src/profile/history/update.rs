//! Decides which aggregates an event feeds, and which aggregates a customer keeps.

use std::collections::{BTreeMap, BTreeSet};

use journey_model::AggregateSpec;
use journey_types::{AggregateId, CustomerEvent, EventName};

use super::fact::HistoryFact;
use super::{Feed, aggregate};
use crate::kernel::{CustomerState, EvaluationSubject, Evaluator, Recorder};

/// Changes the set of a customer's aggregates.
pub(crate) struct HistoryHandler<'t> {
    pub(in crate::profile) published_aggregates: &'t BTreeSet<AggregateId>,
    pub(in crate::profile) recorder: Recorder<'t>,
}

impl HistoryHandler<'_> {
    /// Drops aggregates that no published journey reads, because they would miss future events.
    pub(crate) fn forget_aggregates(&mut self) {
        let stored = self.recorder.state().history.keys();
        let unread = stored.filter(|id| !self.published_aggregates.contains(id));
        let aggregates: Vec<_> = unread.copied().collect();
        if !aggregates.is_empty() {
            self.recorder
                .record(HistoryFact::AggregatesForgotten { aggregates });
        }
    }
}

/// Matches events with the aggregates of the adopted catalog. It records nothing.
pub(crate) struct FeedHandler<'t> {
    pub(in crate::profile) aggregates: &'t BTreeMap<EventName, Vec<AggregateSpec>>,
    pub(in crate::profile) state: &'t CustomerState,
    pub(in crate::profile) evaluator: Evaluator<'t>,
}

impl FeedHandler<'_> {
    /// The aggregates that an event feeds, each with its amount.
    pub(crate) fn feeds(&self, event: &CustomerEvent) -> Vec<Feed> {
        let Some(specs) = self.aggregates.get(&event.name) else {
            return Vec::new();
        };
        let subject = EvaluationSubject {
            event: Some(event),
            ..EvaluationSubject::default()
        };
        // An event for which the filter fails is not counted.
        let is_fed = |spec: &&AggregateSpec| self.evaluator.passes(spec.filter.as_ref(), subject);
        let feed = |spec: &AggregateSpec| {
            let property = spec.property.as_deref();
            let begins = !self.state.history.contains_key(&spec.id);
            Feed {
                aggregate: spec.id,
                window_max: spec.window_max,
                amount_nanos: property.map_or(0, |name| aggregate::amount_nanos(event, name)),
                since: begins.then(|| self.state.last_sequence.next()),
                window_rank: None,
            }
        };
        specs.iter().filter(is_fed).map(feed).collect()
    }
}
