//! Moves an instance on from its step, parks it or ends it.

use journey_model::{Plan, StepIdx, StepKind, Target};
use journey_types::{InstanceNumber, StepId, TimeSpan};

use super::{Position, Turn};
use crate::instance::fact::InstanceFact;
use crate::instance::{Departure, Ending, Instance};
use crate::limits::ANSWER_WAIT_MIN;
use crate::step::{message, work};

impl<'a> Turn<'a> {
    /// Moves an instance on: to the start of the next step, or to its end.
    pub(crate) fn go(&mut self, position: &Position<'a>, how: Departure, target: Target) {
        // A wait until `now` would not have delayed the old cluster either.
        if let Departure::AlreadyDue { due_at, .. } = how
            && due_at < self.stamp
        {
            self.mark_elapsed_wait(position.instance.number, due_at);
        }
        self.go_on_counting(&position.instance);
        self.drop_savepoints_behind(position, &how);
        let reason = if how == Departure::TimedOut {
            "timed out"
        } else {
            "its step was left"
        };
        work::recall(self, position.instance.number, reason);
        if matches!(position.step.kind, StepKind::Parallel(_)) {
            self.end_branches_of(position.instance.number);
        }
        let to = match target {
            Target::Step(step_idx) => Some(step_id(position.plan, step_idx)),
            Target::End => None,
        };
        let is_end = to.is_none();
        self.record(InstanceFact::StepMoved {
            instance: position.instance_ref(),
            from: position.step.id.clone(),
            how,
            to,
            stayed: match self.stores_series() {
                true => self.stamp.since(position.instance.step_entered_at),
                false => TimeSpan::ZERO,
            },
        });
        match (is_end, position.instance.parent) {
            (true, Some(parent)) => self.join_parent(&position.instance, parent),
            (true, None) => self.end_leaving(&position.instance, None, Ending::Completed),
            (false, _) => self.make_ready(position.instance.number),
        }
    }

    /// An immediate outcome does not count as a wait, so the instance's loop counters carry over.
    fn go_on_counting(&mut self, instance: &Instance) {
        if self.stamp.since(instance.step_entered_at) >= ANSWER_WAIT_MIN {
            return;
        }
        self.depth = self.depth.max(instance.wait.depth);
        if let Some(usage) = &instance.wait.usage {
            self.budget.restore(instance.number, usage);
        }
    }

    /// Handles a failed step: follows `on_error`. Without it, a message step continues and any
    /// other step parks the instance.
    pub(crate) fn fail(&mut self, position: &Position<'a>, reason: String) {
        self.note_harm(Some(position.instance.number));
        let is_message = matches!(position.step.kind, StepKind::Message(_));
        let target = position.step.on_error;
        match target.or(is_message.then_some(position.step.next)) {
            Some(target) => self.go(position, Departure::Failed(reason), target),
            None => self.park(&position.instance, reason),
        }
    }

    /// Parks an instance, which makes the failure visible. Its exits and goals stay active.
    pub(crate) fn park(&mut self, instance: &Instance, reason: String) {
        self.stop(instance.number);
        work::recall(self, instance.number, "its instance was parked");
        self.record(InstanceFact::Parked {
            instance: instance.to_ref(),
            reason,
            step: Some(instance.step.clone()),
        });
        self.refresh_wait(instance.number);
        // Above the size limit, every woken instance would be parked too.
        if !self.is_over_size {
            self.reconsider_excluded(&instance.journey);
        }
    }

    /// Ends an instance at the step it is at.
    pub(crate) fn end(&mut self, instance: &Instance, ending: Ending) {
        // Ending a branch early ends the whole instance.
        if let Some(parent) = instance
            .parent
            .and_then(|it| self.state.instances.get(&it).cloned())
        {
            return self.end(&parent, ending);
        }
        self.end_branches_of(instance.number);
        self.note_ending(instance.number, &ending);
        self.end_leaving(instance, Some(instance.step.clone()), ending);
    }

    fn end_leaving(&mut self, instance: &Instance, left: Option<StepId>, ending: Ending) {
        self.stop(instance.number);
        work::recall(self, instance.number, "its instance ended");
        let is_inside_still = self.is_inside_beside(instance);
        self.record(if instance.held_out {
            InstanceFact::HoldoutEnded {
                instance: instance.to_ref(),
                ending: ending.clone(),
                is_inside_still,
            }
        } else {
            InstanceFact::Ended {
                instance: instance.to_ref(),
                entered_at: instance.entered_at,
                left,
                was_parked: instance.parked.is_some(),
                arms: self.arms_of(&instance.journey, instance.number),
                ending: ending.clone(),
                is_inside_still,
            }
        });
        message::withdraw_all(self, instance, &ending);
        self.reconsider_excluded(&instance.journey);
        self.enter_after(instance, &ending);
    }

    /// Whether another instance represents, or can represent, the customer in unique customer
    /// counts. Instances that predate those counts each count as one customer.
    fn is_inside_beside(&self, instance: &Instance) -> bool {
        let mut others = self.state.instances.values();
        instance.is_beside
            || others.any(|other| {
                other.journey == instance.journey
                    && other.number != instance.number
                    && other.is_beside
            })
    }

    /// An instance that ended or was parked has nothing more to do in this turn.
    pub(super) fn stop(&mut self, number: InstanceNumber) {
        self.ready.retain(|at, _| at.instance != number);
        self.out_of_steps.retain(|at, _| at.instance != number);
    }
}

fn step_id(plan: &Plan, step_idx: StepIdx) -> StepId {
    plan.step(step_idx).id.clone()
}
