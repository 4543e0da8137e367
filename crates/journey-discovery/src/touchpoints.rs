//! Links the steps of a process map to published journeys.

use std::collections::{BTreeMap, BTreeSet};

use journey_model::{Catalog, EntryTrigger};

/// A place in a journey that listens for an event.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Touchpoint {
    /// The journey.
    pub journey: String,
    /// The step that waits for the event. `None` for an entry, a goal or an exit.
    pub step: Option<String>,
}

/// The touchpoints of the newest journey versions, by event name.
#[must_use]
pub fn touchpoints(catalog: &Catalog) -> BTreeMap<String, BTreeSet<Touchpoint>> {
    let mut all: BTreeMap<String, BTreeSet<Touchpoint>> = BTreeMap::new();
    for plan in (catalog.journeys.keys()).filter_map(|id| catalog.newest_plan(id)) {
        let mut steps: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for rule in &plan.entry {
            if let EntryTrigger::Event { name, .. } = &rule.trigger {
                steps.entry(name.to_string()).or_default();
            }
        }
        for matching in plan.event_matches() {
            steps.entry(matching.event.to_string()).or_default();
        }
        for step in &plan.steps {
            for (_, matching) in step.awaited_events() {
                let waiting = steps.entry(matching.event.to_string()).or_default();
                waiting.push(step.id.to_string());
            }
        }
        for (event, steps) in steps {
            // Customers usually wait for the event at the last step. Earlier steps let them skip
            // ahead.
            all.entry(event).or_default().insert(Touchpoint {
                journey: plan.journey.to_string(),
                step: steps.last().cloned(),
            });
        }
    }
    all
}
