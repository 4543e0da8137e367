//! Moves an instance on from its step, parks it or ends it.

use journey_model::{Plan, StepIdx, StepKind, Target};
use journey_types::{StepId, StoredFormat};

use super::fact::InstanceFact;
use super::{Departure, Ending, Instance};
use crate::journeys::entry::fact::EntryFact;
use crate::kernel::limits::ANSWER_WAIT_MIN;
use crate::kernel::{Position, Turn};

impl<'a> Turn<'a> {
    /// Moves an instance on: to the start of the next step, or to its end.
    pub(crate) fn go_to(&mut self, position: &Position<'a>, how: Departure, target: Target) {
        // A wait until `now` would not have delayed the old cluster either.
        if let Departure::AlreadyDue { due_at, .. } = how
            && due_at < self.stamp
        {
            self.postpone_overdue(position.instance.number, due_at);
        }
        self.go_without_wait(&position.instance);
        self.drop_savepoints_behind(position, &how);
        let reason = if how == Departure::TimedOut {
            "timed out"
        } else {
            "its step was left"
        };
        self.recall_work(position.instance.number, reason);
        if matches!(position.step.kind, StepKind::Parallel(_)) {
            self.end_branches_of(position.instance.number);
        }
        let to = match target {
            Target::Step(step_idx) => Some(step_id(position.plan, step_idx)),
            Target::End => None,
        };
        let is_end = to.is_none();
        if is_end && (position.plan).is_drop_off_move(position.step.id.as_str(), &how.end_reason())
        {
            note_drop_off(self, &position.instance);
        }
        self.record(InstanceFact::StepMoved {
            instance: position.instance_ref(),
            from: position.step.id.clone(),
            how,
            to,
            stayed: self.stamp.since(position.instance.step_entered_at),
        });
        match (is_end, position.instance.parent) {
            (true, Some(parent)) => self.join_parent(&position.instance, parent),
            (true, None) => self.end_leaving(&position.instance, None, Ending::Completed),
            (false, _) => self.make_ready(position.instance.number),
        }
    }

    /// An immediate outcome does not count as a wait, so the instance's loop counters carry over.
    fn go_without_wait(&mut self, instance: &Instance) {
        if self.stamp.since(instance.step_entered_at) >= ANSWER_WAIT_MIN {
            return;
        }
        self.queues.depth = self.queues.depth.max(instance.wait.depth);
        if let Some(usage) = &instance.wait.usage {
            self.budget.restore(instance.number, usage);
        }
    }

    /// Handles a failed step: follows `on_error`. Without it, a message step continues and any
    /// other step parks the instance.
    pub(crate) fn fail(&mut self, position: &Position<'a>, reason: String) {
        self.record_harm(Some(position.instance.number));
        let is_message = matches!(position.step.kind, StepKind::Message(_));
        let target = position.step.on_error;
        match target.or(is_message.then_some(position.step.next)) {
            Some(target) => self.go_to(position, Departure::Failed(reason), target),
            None => self.park(&position.instance, reason),
        }
    }

    /// Parks an instance, which makes the failure visible. Its exits and goals stay active.
    pub(crate) fn park(&mut self, instance: &Instance, reason: String) {
        self.stop(instance.number);
        self.recall_work(instance.number, "its instance was parked");
        self.record(InstanceFact::Parked {
            instance: instance.to_ref(),
            reason,
            step: Some(instance.step.clone()),
        });
        self.refresh_wait(instance.number);
        // Above the size limit, every woken instance would be parked too.
        if !self.is_over_size {
            self.on_precedence_changed(&instance.journey);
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
        self.record_ending(instance.number, matches!(ending, Ending::Exited(_)));
        if let Ending::Exited(reason) = &ending
            && self
                .plan_of(instance)
                .is_some_and(|plan| plan.is_drop_off_exit(reason))
        {
            note_drop_off(self, instance);
        }
        self.end_leaving(instance, Some(instance.step.clone()), ending);
    }

    fn end_leaving(&mut self, instance: &Instance, left: Option<StepId>, ending: Ending) {
        self.stop(instance.number);
        self.recall_work(instance.number, "its instance ended");
        let still_enrolled = self.has_other_instance(instance);
        self.record(if instance.held_out {
            InstanceFact::HoldoutEnded {
                instance: instance.to_ref(),
                ending: ending.clone(),
                still_enrolled,
            }
        } else {
            InstanceFact::Ended {
                instance: instance.to_ref(),
                entered_at: instance.entered_at,
                left,
                was_parked: instance.parked.is_some(),
                arms: self.arms_of(&instance.journey, instance.number),
                ending: ending.clone(),
                still_enrolled,
            }
        });
        self.on_instance_ended(instance, &ending);
        self.on_precedence_changed(&instance.journey);
        self.enter_after(instance, &ending);
    }

    /// Whether another instance represents, or can represent, the customer in unique customer
    /// counts. Instances that predate those counts each count as one customer.
    fn has_other_instance(&self, instance: &Instance) -> bool {
        let mut others = self.state.instances.values();
        instance.is_secondary
            || others.any(|other| {
                other.journey == instance.journey
                    && other.number != instance.number
                    && other.is_secondary
            })
    }
}

/// Stores the step of a drop-off with the customer, so that a report can list its customers.
fn note_drop_off(turn: &mut Turn<'_>, instance: &Instance) {
    let record = turn.state.journeys.memories.get(&instance.journey);
    if turn.context.stored_format >= StoredFormat::ATTRIBUTION
        && !instance.held_out
        && record.is_some_and(|record| !record.dropped_at.contains(&instance.step))
    {
        turn.record(EntryFact::DroppedOff {
            journey: instance.journey.clone(),
            step: instance.step.clone(),
        });
    }
}

fn step_id(plan: &Plan, step_idx: StepIdx) -> StepId {
    plan.step(step_idx).id.clone()
}
