//! Assigns experiment arms and records the turn's contribution to the results.

use journey_model::{Experiment, ExperimentArm, Plan, Step};
use journey_types::{InstanceNumber, JourneyId, StoredFormat, Timestamp};

use super::Turn;
use crate::experiment::ArmRef;
use crate::experiment::fact::ExperimentFact;
use crate::identity::fact::IdentityFact;
use crate::instance_ref::InstanceRef;
use crate::limits::GOALS_COUNT_FOR;

impl Turn<'_> {
    /// Records an instance's arm. Only the customer's first assignment in a phase counts.
    pub(crate) fn record_draw(&mut self, instance: InstanceRef, arm: ArmRef) {
        let known = self
            .state
            .journeys
            .participation(&instance.journey, &arm.experiment);
        let is_first = known.is_none_or(|known| known.phase != arm.phase)
            && !self.is_globally_held_out(instance.number);
        // A merge by an operator leaves assignments even without an identity document.
        let is_recorded = is_first
            && (self.prepares_for_merges() || !self.state.identity.merges.assignments.is_empty());
        let assignment = is_recorded.then(|| IdentityFact::AssignmentRecorded {
            journey: instance.journey.clone(),
            experiment: arm.experiment.clone(),
            instance: instance.number,
        });
        self.record(ExperimentFact::ArmDrawn {
            instance,
            arm,
            is_first,
            goals_until: self.stamp.plus(GOALS_COUNT_FOR),
        });
        if let Some(assignment) = assignment {
            self.record(assignment);
        }
    }

    /// The customer's arm in an experiment, with its position. A person keeps an arm that was drawn
    /// under another identifier, also across experiments that share a salt.
    pub(crate) fn arm_of<'e>(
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
    pub(super) fn held_out_until(&self, plan: &Plan) -> Option<Timestamp> {
        let spans = plan.goals.iter();
        let spans = spans.map(|goal| goal.within.unwrap_or(GOALS_COUNT_FOR));
        self.is_held_out(plan)
            .then(|| self.stamp.plus(spans.max().unwrap_or(GOALS_COUNT_FOR)))
    }

    /// Whether the cluster stores the fields of facts that reports need.
    pub(super) fn stores_series(&self) -> bool {
        self.context.stored_format >= StoredFormat::SERIES
    }

    /// The arms for which an instance or one of its branches counts in reports.
    pub(super) fn arms_of(&self, journey: &JourneyId, instance: InstanceNumber) -> Vec<ArmRef> {
        let memory = self.state.journeys.memories.get(journey);
        let Some(memory) =
            memory.filter(|it| !it.participations.is_empty() && self.stores_series())
        else {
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

    /// Journals the turn's contribution to experiment results so far.
    pub(super) fn record_results(&mut self) {
        for fact in std::mem::take(&mut self.tally).into_facts() {
            self.record(fact);
        }
    }
}
