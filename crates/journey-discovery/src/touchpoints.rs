//! Where the steps of a map meet published journeys.

use std::collections::{BTreeMap, BTreeSet};

use journey_model::{Catalog, EntryTrigger};

/// A place of a journey that hears an event.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Touchpoint {
    /// The journey.
    pub journey: String,
    /// The step that waits for it; `None` of an entry, a goal or an exit.
    pub step: Option<String>,
}

/// Those of the newest versions, by the name of the event.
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
        for heard in plan.event_matches() {
            steps.entry(heard.event.to_string()).or_default();
        }
        for step in &plan.steps {
            for (_, heard) in step.awaited_events() {
                let waiting = steps.entry(heard.event.to_string()).or_default();
                waiting.push(step.id.to_string());
            }
        }
        for (event, steps) in steps {
            // The last one is where people usually wait for it; earlier ones let them skip ahead.
            all.entry(event).or_default().insert(Touchpoint {
                journey: plan.journey.to_string(),
                step: steps.last().cloned(),
            });
        }
    }
    all
}
