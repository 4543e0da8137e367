//! Filters customers by their current journey and step.

use std::slice;
use std::sync::Arc;

use journey_analysis::counts::sum_here;
use journey_analysis::requests::published_id;
use journey_customer::journeys::Instance;
use journey_customer::kernel::CustomerState;
use journey_model::Catalog;
use journey_node::error::ServerError;
use journey_partition::PartitionHandle;
use journey_proto::v1 as wire;
use journey_types::{JourneyId, StepId};

/// A journey and an optional step.
pub(super) struct Place {
    journey: JourneyId,
    /// `None` matches any step.
    step: Option<StepId>,
}

impl Place {
    /// The customer's matching instances. Holdout instances do not take part and are excluded.
    pub(super) fn instances_of<'s>(
        &'s self,
        state: &'s CustomerState,
    ) -> impl Iterator<Item = &'s Arc<Instance>> {
        let is_there = |instance: &&Arc<Instance>| {
            let mut step = self.step.iter();
            instance.journey == self.journey
                && !instance.held_out
                && step.all(|step| instance.step == *step)
        };
        state.instances.values().filter(is_there)
    }

    /// Whether the partition's counts show no matching instance, so that its scan can be skipped.
    pub(super) fn is_empty_in(&self, partition: &PartitionHandle) -> bool {
        let counts = sum_here(slice::from_ref(partition), &self.journey, 0);
        match &self.step {
            None => counts.active() + counts.parked() == 0,
            Some(step) => counts.steps.get(step).is_none_or(|step| step.now() == 0),
        }
    }
}

/// The journey and step filter of a list request, if any.
///
/// # Errors
/// [`ServerError::NoJourney`], or [`ServerError::NotFound`] for a step that no version has.
pub(super) fn place_of(
    catalog: &Catalog,
    request: &wire::ListCustomersRequest,
) -> Result<Option<Place>, ServerError> {
    let (journey, step) = (request.journey.as_str(), request.step.as_str());
    if journey.is_empty() {
        if step.is_empty() {
            return Ok(None);
        }
        let text = "requires a journey: set `journey` to the journey that has this step";
        return Err(ServerError::invalid("step", text));
    }
    let journey = published_id(catalog, journey)?;
    if step.is_empty() {
        return Ok(Some(Place {
            journey,
            step: None,
        }));
    }
    // Customers may still be at a step that newer versions have removed.
    let versions = catalog.journeys.get(&journey).into_iter();
    let mut plans = versions.flat_map(|journey| journey.versions.values());
    let known = StepId::new(step).ok();
    let known = known.filter(|step| plans.any(|plan| plan.step_idx(step).is_some()));
    let step = known.ok_or_else(|| ServerError::NotFound {
        kind: "step",
        name: step.to_owned(),
        hint: "`journeyctl journey show` shows the steps of a journey",
    })?;
    let step = Some(step);
    Ok(Some(Place { journey, step }))
}
