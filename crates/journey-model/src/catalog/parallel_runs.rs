//! Finds the journeys that are in a parallel run.

use std::sync::Arc;

use journey_types::{JourneyId, Timestamp};

use super::Catalog;
use crate::plan::Plan;

impl Plan {
    /// Whether this version has a `parallel_run` that is not live.
    #[must_use]
    pub fn is_parallel_run(&self) -> bool {
        self.parallel_run.as_ref().is_some_and(|it| !it.is_live)
    }
}

impl Catalog {
    /// Whether the journey sends nothing. The newest version decides for the instances of all
    /// versions, so going live needs no migration.
    #[must_use]
    pub fn is_parallel_run(&self, journey: &JourneyId) -> bool {
        self.newest_plan(journey)
            .is_some_and(|it| it.is_parallel_run())
    }

    /// When the oldest retained version with a parallel run was published.
    #[must_use]
    pub fn parallel_run_since(&self, journey: &JourneyId) -> Option<Timestamp> {
        let journey = self.journeys.get(journey)?;
        let first = journey.versions.values().find(|it| it.is_parallel_run())?;
        journey.published_at.get(&first.version).copied()
    }

    /// The catalog in which every parallel run is live, so that tests and simulations show messages.
    #[must_use]
    pub fn with_parallel_runs_live(&self) -> Self {
        let mut live = self.clone();
        let journeys = Arc::make_mut(&mut live.journeys).values_mut();
        let plans = journeys.flat_map(|it| it.versions.values_mut());
        for plan in plans.filter(|it| it.is_parallel_run()) {
            let run = Arc::make_mut(plan).parallel_run.get_or_insert_default();
            run.is_live = true;
        }
        for own in live.by_workspace.values_mut() {
            *own = Arc::new(own.with_parallel_runs_live());
        }
        live
    }
}
