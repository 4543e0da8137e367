//! Selects the version that a customer enters during a canary. The two sides are experiment arms,
//! and are counted and compared as such.

use journey_model::{Canary, Plan};
use journey_types::JourneyId;

use super::Turn;
use crate::experiment::ArmRef;
use crate::instance_ref::InstanceRef;

impl<'a> Turn<'a> {
    /// The version of a journey that this customer enters now.
    pub(crate) fn plan_to_enter(&self, journey: &JourneyId) -> Option<&'a Plan> {
        let catalog = self.context.catalog;
        let plan = match catalog.canary(journey) {
            Some(canary) if self.canary_arm(journey, canary) != Some(Canary::NEW) => {
                catalog.plan(journey, canary.baseline)
            }
            _ => catalog.newest_plan(journey),
        };
        plan.map(|plan| &**plan)
    }

    /// Records the canary arm of a new instance.
    pub(super) fn record_canary_arm(&mut self, instance: InstanceRef) {
        if let Some(canary) = self.context.catalog.canary(&instance.journey)
            && let Some(arm) = self.canary_arm(&instance.journey, canary)
        {
            self.record_draw(instance, ArmRef::of_canary(canary, arm));
        }
    }

    /// `None` once the canary is full, so that both arms cover the same period.
    fn canary_arm(&self, journey: &JourneyId, canary: &Canary) -> Option<&'static str> {
        let part = self
            .state
            .journeys
            .participation(journey, Canary::EXPERIMENT);
        if part.is_some_and(|part| canary.has_phase(part.phase) && part.arm == Canary::NEW) {
            return Some(Canary::NEW);
        }
        // The control side may have been drawn under another identifier of the person.
        let is_control = part.is_some_and(|part| part.phase == canary.phase());
        let arm = if !is_control && canary.draws(&self.state.key) {
            Canary::NEW
        } else {
            Canary::CONTROL
        };
        self.context.canary_places.has_room(journey).then_some(arm)
    }
}
