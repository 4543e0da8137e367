//! Assigns experiment arms and records the turn's contribution to the results.
//!
//! Selects the version that a customer enters during a canary. The two sides are experiment arms,
//! and are counted and compared as such.

use journey_model::{Canary, Experiment, ExperimentArm, Plan, Step};
use journey_types::{InstanceNumber, JourneyId, Timestamp};

use super::ArmRef;
use super::fact::ExperimentFact;
use crate::kernel::limits::ATTRIBUTION_WINDOW;
use crate::kernel::{InstanceRef, Turn};

impl<'a> Turn<'a> {
    /// Records an instance's arm. Only the customer's first assignment in a phase counts.
    pub(in crate::journeys) fn record_draw(&mut self, instance: InstanceRef, arm: ArmRef) {
        let known = self
            .state
            .journeys
            .participation(&instance.journey, &arm.experiment);
        let is_first = known.is_none_or(|known| known.phase != arm.phase)
            && !self.is_globally_held_out(instance.number);
        let assignment = is_first.then(|| self.assignment_fact(&instance, &arm));
        self.record(ExperimentFact::ArmDrawn {
            instance,
            arm,
            is_first,
            goals_until: self.stamp.plus(ATTRIBUTION_WINDOW),
        });
        if let Some(assignment) = assignment.flatten() {
            self.record(assignment);
        }
    }

    /// The customer's arm in an experiment, with its position. A person keeps an arm that was drawn
    /// under another identifier, also across experiments that share a salt.
    pub(in crate::journeys) fn arm_of<'e>(
        &self,
        plan: &Plan,
        step: &Step,
        experiment: &'e Experiment,
    ) -> (u16, &'e ExperimentArm) {
        let journeys = &self.state.journeys;
        let own = journeys.participation(&plan.journey, step.id.as_str());
        // The phase is a hash of the arms, their weights and the salt.
        let salted = experiment
            .salt
            .iter()
            .flat_map(|_| journeys.memories.values());
        let mut known = own
            .into_iter()
            .chain(salted.flat_map(|it| it.participations.values()));
        let kept = known
            .find(|it| it.phase == experiment.phase)
            .and_then(|part| {
                // An experiment that is settled on one arm keeps its phase.
                (0..)
                    .zip(experiment.all_arms())
                    .find(|(_, arm)| arm.name == part.arm && arm.weight > 0)
            });
        kept.unwrap_or_else(|| plan.draw_arm(step, experiment, &self.state.key))
    }

    /// Whether the journey holds the customer out. A person stays on the side that was drawn under
    /// another identifier, and a larger share keeps everyone who is already held out.
    fn is_held_out(&self, plan: &Plan) -> bool {
        let share = u32::from(plan.policy.holdout);
        if share == 0 {
            return false;
        }
        let known = self.state.journeys.participation(&plan.journey, "");
        match known.map(|it| (it.arm == ArmRef::HELD_OUT, it.phase)) {
            Some((true, drawn_share)) if drawn_share <= share => true,
            Some((false, drawn_share)) if drawn_share >= share => false,
            Some(_) | None => plan.holds_out(&self.state.key),
        }
    }

    /// The end of the holdout for an entry now, which is when its last goal window closes. `None`
    /// if the customer is not held out.
    pub(in crate::journeys) fn held_out_until(&self, plan: &Plan) -> Option<Timestamp> {
        let spans = plan.goals.iter();
        let spans = spans.map(|goal| goal.within.unwrap_or(ATTRIBUTION_WINDOW));
        self.is_held_out(plan)
            .then(|| self.stamp.plus(spans.max().unwrap_or(ATTRIBUTION_WINDOW)))
    }

    /// The arms for which an instance or one of its branches counts in reports.
    pub(crate) fn arms_of(&self, journey: &JourneyId, instance: InstanceNumber) -> Vec<ArmRef> {
        let memory = self.state.journeys.memories.get(journey);
        let Some(memory) = memory.filter(|it| !it.participations.is_empty()) else {
            return Vec::new();
        };
        let parents =
            std::iter::successors(Some(instance), |it| self.state.instances.get(it)?.parent);
        let root = parents.last().unwrap_or(instance);
        let parts = memory.participations.iter();
        let parts = parts.filter(|(_, part)| part.instance == root);
        let arms = parts.map(|(experiment, part)| ArmRef {
            experiment: experiment.clone(),
            phase: part.phase,
            arm: part.arm.clone(),
        });
        arms.collect()
    }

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
    pub(in crate::journeys) fn record_canary_arm(&mut self, instance: InstanceRef) {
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
