//! Reverts operations, and maintains the savepoints for that.
//!
//! A revert also undoes later progress caused by timers, but not progress caused by the customer or
//! a worker: a customer who has paid does not return to the payment reminder.

use std::collections::BTreeSet;

use journey_model::{Operation, StepKind, WaitTrigger};
use journey_types::{CustomerEvent, EffectKey, InstanceNumber, JourneyId};

use super::fact::{OverrideFact, Restoration};
use super::{InstanceChange, Savepoint};
use crate::journeys::instance::{Departure, Ending, Instance};
use crate::journeys::step::can_wake;
use crate::kernel::limits::{REVERT_GRACE_PERIOD, SAVING_CUSTOMER_SIZE_BYTES_MAX};
use crate::kernel::{InstanceRef, Measure as _, Position, Turn};

/// The exit reason of an instance whose launch was reverted.
const REVERTED: &str = "reverted";

impl<'a> Turn<'a> {
    /// Ends an instance so that a revert can restore it.
    pub(super) fn exit(&mut self, operation: &Operation, instance: &Instance, reason: &str) {
        self.count_affected(operation, instance, InstanceChange::Exited);
        self.save(operation, instance, Some(reason.to_owned()));
        self.end(instance, Ending::Exited(reason.to_owned()));
    }

    pub(super) fn save(
        &mut self,
        operation: &Operation,
        instance: &Instance,
        exited: Option<String>,
    ) {
        if self.state.bounded_size_bytes() + instance.size_bytes() > SAVING_CUSTOMER_SIZE_BYTES_MAX
            || self.is_forked(instance)
        {
            return self.count_affected(operation, instance, InstanceChange::NotRevertible);
        }
        self.record(OverrideFact::Saved {
            instance: instance.number,
            operation: operation.number,
            until: operation.revertible_until(),
            exited,
        });
    }

    /// Whether a revert in this turn may still restore an ended instance, which needs its slot.
    pub(in crate::journeys) fn awaits_restore(&self, journey: &JourneyId) -> bool {
        let Some(current) = self.journeys.following else {
            return false;
        };
        let mut savepoints = self.state.overrides.savepoints.iter();
        savepoints.any(|((_, by), it)| {
            it.exited.is_some()
                && it.instance.journey == *journey
                && self.context.catalog.reverted_by(*by) >= Some(current.number)
        })
    }

    pub(super) fn revert(&mut self, of: u32, operation: &Operation, journey: &JourneyId) {
        let saved = self.state.overrides.savepoints.iter();
        let saved = saved.filter(|((_, by), it)| *by == of && it.instance.journey == *journey);
        for savepoint in saved.map(|(_, it)| it.clone()).collect::<Vec<_>>() {
            self.restore(of, operation, &savepoint);
        }
        for number in self.running() {
            let instance = self.state.instances.get(&number).cloned();
            let Some(instance) = instance.filter(|it| it.journey == *journey) else {
                continue;
            };
            if self
                .launch_of(journey, &instance.entry)
                .is_some_and(|(it, _)| it.number == of)
            {
                self.count_affected(operation, &instance, InstanceChange::Exited);
                self.end(&instance, Ending::Exited(REVERTED.to_owned()));
                continue;
            }
            let is_shifted = instance.shifts.contains_key(&of);
            // An instance at a `parallel` step is counted through its branches.
            if instance.moved_by.contains_key(&of)
                || is_shifted && self.all_branches_of(number).is_empty()
            {
                self.count_affected(operation, &instance, InstanceChange::Rescheduled);
            }
            self.undo_move(&instance, of);
            if self.state.overrides.priorities.contains_key(&(number, of)) {
                self.count_affected(operation, &instance, InstanceChange::Prioritized);
                self.record(OverrideFact::PrioritySet {
                    instance: number,
                    operation: of,
                    priority: None,
                });
            }
        }
        self.on_operation_reverted(of, operation, journey);
        self.lift_pauses(operation, journey, |_, by| by == of);
        self.lift_named_pauses(operation, journey);
    }

    fn restore(&mut self, of: u32, operation: &Operation, savepoint: &Savepoint) {
        let saved = &savepoint.instance;
        let (number, now) = (saved.number, self.position(saved.number));
        let is_kept = self.stamp <= savepoint.until.plus(REVERT_GRACE_PERIOD);
        let Some(plan) = self.plan_of(saved).filter(|_| is_kept) else {
            return;
        };
        let comes_back =
            savepoint.exited.is_some() && self.has_capacity(plan, saved.key.as_deref());
        if now.is_none() && !comes_back {
            return;
        }
        self.count_affected(operation, saved, InstanceChange::Restored);
        let awaited = now
            .as_ref()
            .and_then(|now| now.instance.wait.awaited_effect);
        if let Some(now) = &now {
            if awaited != saved.wait.awaited_effect {
                self.recall_work(number, "its step was left");
            }
            self.leave(&now.instance);
        } else if let Some((version, reason)) = savepoint.exited.clone() {
            let instance = InstanceRef {
                version,
                ..saved.to_ref()
            };
            self.record(OverrideFact::ExitUndone { instance, reason });
        }
        let reached = saved.open_goals.keys();
        let reached = reached.filter(|goal| now.as_ref().is_some_and(|now| now.has_reached(goal)));
        self.record(OverrideFact::Restored(Box::new(Restoration {
            instance: saved.to_ref(),
            operation: of,
            step: saved.step.clone(),
            is_parked: saved.parked.is_some(),
            is_revived: now.is_none(),
            is_secondary: now.as_ref().map_or_else(
                || self.is_enrolled(&saved.journey),
                |now| now.instance.is_secondary,
            ),
            n_endings: self.control(&saved.journey).map_or(0, |it| it.n_endings),
            reached: reached.cloned().collect(),
        })));
        self.on_instance_restored(of, saved);
        self.catch_up_on_moves(of, operation, saved, now.as_ref());
        let is_recalled = saved.wait.awaited_effect.is_some_and(|effect| {
            awaited != Some(effect) && !self.state.outbox.contains_key(&effect)
        });
        let stands_before_step = saved.held_back.as_ref().is_some_and(|held| held.runs_step);
        let is_asleep = self.position(number).is_some_and(|at| !can_wake(&at));
        if saved.parked.is_none() && !stands_before_step {
            if !self.resume_message_wait(number) && (is_recalled || is_asleep) {
                self.make_ready(number);
            }
            self.recheck_conditions(number);
        }
    }

    /// Updates a restored wait: undoes moves reverted since the savepoint, and applies newer ones.
    fn catch_up_on_moves(
        &mut self,
        of: u32,
        operation: &Operation,
        saved: &Instance,
        now: Option<&Position<'a>>,
    ) {
        let catalog = self.context.catalog;
        let movers = saved.moved_by.keys().chain(saved.shifts.keys());
        for number in movers.copied().collect::<BTreeSet<_>>() {
            if catalog
                .reverted_by(number)
                .is_some_and(|by| by <= operation.number)
            {
                self.undo_move(saved, number);
            }
        }
        if let Some(now) = now {
            for (number, by) in now.instance.shifts.range(of + 1..) {
                let has_moved = now.instance.moved_by.contains_key(number);
                self.shift_dates(saved.number, *number, *by, has_moved);
            }
        }
        for (number, by) in now
            .into_iter()
            .flat_map(|now| now.instance.moved_by.range(of + 1..))
        {
            // A later migration's move compensated for a step that the instance has now left.
            let mut verbs = catalog
                .operations
                .get(number)
                .into_iter()
                .flat_map(|it| it.verbs_of(&saved.journey));
            if !verbs.any(journey_types::Verb::expires) {
                self.shift_wait(saved, *number, *by);
            }
        }
    }

    /// Drops the savepoints of an instance that leaves its step by an event, a condition or an
    /// outcome, or by the timeout of a call or task that a worker may have completed.
    pub(in crate::journeys) fn drop_savepoints_behind(
        &mut self,
        at: &Position<'a>,
        how: &Departure,
    ) {
        if self.state.overrides.savepoints.is_empty() {
            return;
        }
        let has_acted =
            if let (StepKind::WaitUntil(branches), Departure::Branch(idx)) = (&at.step.kind, how) {
                let trigger = branches
                    .get(usize::from(*idx))
                    .map(|branch| &branch.trigger);
                matches!(
                    trigger,
                    Some(WaitTrigger::Event { .. } | WaitTrigger::When { .. })
                )
            } else {
                at.instance.wait.awaited_effect.is_some_and(|effect| {
                    *how != Departure::TimedOut || self.may_have_started_work(effect)
                })
            };
        if has_acted {
            let root = self.root_of(at.instance.number);
            self.drop_savepoints(|_, savepoint| savepoint.instance.number == root);
        }
    }

    /// Drops the savepoints of exited instances that would have matched the event.
    pub(in crate::journeys) fn drop_savepoints_missing(&mut self, event: &CustomerEvent) {
        self.drop_savepoints(|turn, savepoint| {
            savepoint.exited.is_some() && turn.would_match(&savepoint.instance, event)
        });
    }

    /// Drops the savepoints whose restore would repeat work that a worker has completed.
    pub(crate) fn drop_savepoints_awaiting(&mut self, effect: EffectKey) {
        self.drop_savepoints(|_, it| it.instance.wait.awaited_effect == Some(effect));
    }

    /// Drops expired savepoints, in a turn that changes the customer anyway.
    pub(crate) fn drop_expired_savepoints(&mut self) {
        self.drop_savepoints(|turn, savepoint| savepoint.until < turn.stamp);
    }

    fn drop_savepoints(&mut self, goes: impl Fn(&Self, &Savepoint) -> bool) {
        let going = self
            .state
            .overrides
            .savepoints
            .iter()
            .filter(|(_, it)| goes(self, it));
        let going: Vec<(InstanceNumber, u32)> = going.map(|(key, _)| *key).collect();
        for (instance, operation) in going {
            self.record(OverrideFact::SavepointDropped {
                instance,
                operation,
            });
        }
    }
}
