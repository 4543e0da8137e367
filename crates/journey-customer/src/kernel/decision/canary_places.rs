//! The remaining places in canaries that are limited to a number of customers. Each partition has a
//! fixed share, so the limit holds without coordination.

use std::collections::BTreeMap;

use journey_model::{Canary, CanarySize, Catalog};
use journey_types::{DefinitionVersion, JourneyId};

use crate::journeys::{ArmRef, ExperimentFact};
use crate::kernel::fact::{Fact, FactBody};
use crate::reporting::JourneyCounts;

/// The remaining places of one partition, by journey.
#[derive(Debug, Clone, Default)]
pub struct CanaryPlaces(BTreeMap<JourneyId, u64>);

impl CanaryPlaces {
    /// Computes a partition's remaining places from its counts.
    #[must_use]
    pub fn of(
        catalog: &Catalog,
        counts: &BTreeMap<(JourneyId, DefinitionVersion), JourneyCounts>,
        partition: u32,
        n_partitions: u32,
    ) -> Self {
        let places = catalog.controls.iter().filter_map(|(journey, control)| {
            let canary = control.canary.as_ref()?;
            let CanarySize::People(n) = canary.size() else {
                return None;
            };
            let share = n / n_partitions + u32::from(partition % n_partitions < n % n_partitions);
            let counts = counts.get(&(journey.clone(), catalog.newest_plan(journey)?.version));
            let arm = counts.and_then(|it| it.arms.get(&ArmRef::of_canary(canary, Canary::NEW)));
            let n_taken = arm.map_or(0, |arm| arm.people);
            Some((journey.clone(), u64::from(share).saturating_sub(n_taken)))
        });
        Self(places.collect())
    }

    /// Subtracts the places that a turn's facts have used.
    pub fn take(&mut self, facts: &[Fact]) {
        if self.0.is_empty() {
            return;
        }
        for fact in facts {
            if let FactBody::Experiment(ExperimentFact::ArmDrawn {
                instance,
                arm,
                is_first: true,
                ..
            }) = &fact.body
                && (arm.experiment.as_str(), arm.arm.as_str()) == (Canary::EXPERIMENT, Canary::NEW)
                && let Some(left) = self.0.get_mut(&instance.journey)
            {
                *left = left.saturating_sub(1);
            }
        }
    }

    /// The places left in each canary, in the order of the journeys.
    pub fn left_mut(&mut self) -> impl Iterator<Item = &mut u64> {
        self.0.values_mut()
    }

    pub(crate) fn has_room(&self, journey: &JourneyId) -> bool {
        self.0.get(journey).is_none_or(|left| *left > 0)
    }
}
