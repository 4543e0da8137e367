//! Applies journey controls (pause, resume, stop) to instances at the start of every turn.
//!
//! Pausing a whole journey needs no sweep. An instance is held back when it would move. On resume,
//! its timers shift by the length of the pause, its pending step runs, and its buffered events are
//! applied in order.

use std::sync::Arc;

use journey_model::{Catalog, JourneyControl, StepKind, WaitTrigger};
use journey_types::limits::DELAY_MAX;
use journey_types::{CustomerEvent, InstanceNumber, JourneyId, TimeSpan, Timestamp};

use crate::journeys::instance::fact::InstanceFact;
use crate::journeys::instance::{Ending, Instance};
use crate::journeys::step::moved_timers;
use crate::kernel::Turn;
use crate::kernel::limits::HOLD_RECHECK_MIN;

/// The exit reason when a stop also ends running instances.
pub(in crate::journeys) const STOPPED: &str = "stopped";
/// The exit reason when a paced launch is cancelled before the instance starts.
pub(super) const CANCELLED: &str = "cancelled";

/// Whether the journey's running instances were ended after this one entered.
pub(crate) const fn must_end(instance: &Instance, control: &JourneyControl) -> bool {
    instance.n_endings < control.n_endings
}

/// Whether the journey is running and the instance has not resumed from the last pause. Held-out
/// instances are exempt: they last as long as the goal windows, which a pause does not extend.
pub(crate) fn may_resume(instance: &Instance, control: &JourneyControl) -> bool {
    let is_held_back = instance.held_back.is_some();
    !instance.held_out
        && control.paused.is_none()
        && (is_held_back || instance.paused_total != control.paused_total)
}

/// Whether the instance waits for a condition, which may have become true during a pause.
pub(crate) fn waits_for_condition(instance: &Instance, catalog: &Catalog) -> bool {
    let plan = catalog.plan(&instance.journey, instance.version);
    let step = plan.and_then(|plan| Some(plan.step(plan.step_idx(&instance.step)?)));
    step.is_some_and(|step| {
        matches!(&step.kind, StepKind::WaitUntil(branches)
            if branches.iter().any(|it| matches!(it.trigger, WaitTrigger::When { .. })))
    })
}

impl<'a> Turn<'a> {
    /// The control state of a journey, if any.
    pub(crate) fn control(&self, journey: &JourneyId) -> Option<&'a JourneyControl> {
        self.context.catalog.controls.get(journey)
    }

    /// Whether the instance is paused: with its journey, individually, or until its start in a
    /// launch.
    pub(crate) fn is_paused(&self, instance: &Instance) -> bool {
        let with_journey = self.control(&instance.journey).is_some_and(|control| {
            let asked_at = self.journeys.following.map(|operation| operation.said.at);
            control.paused.is_some() || asked_at.is_some_and(|at| control.resumed_at >= Some(at))
        });
        with_journey
            || self.state.overrides.pauses.contains_key(&instance.number)
            || self.starts_at(instance).is_some()
    }

    /// Applies journey controls that changed since the customer's last turn to every instance.
    pub(crate) fn apply_controls(&mut self) {
        let is_held_back = || {
            self.state
                .instances
                .values()
                .any(|it| it.held_back.is_some())
        };
        let has_pending_entries = !self.state.journeys.pending.is_empty();
        if self.context.catalog.controls.is_empty() && !has_pending_entries && !is_held_back() {
            return;
        }
        let left_alone = JourneyControl::default();
        for number in self.running() {
            let instance = self.state.instances.get(&number).cloned();
            let Some(instance) = instance else { continue };
            let control = self.control(&instance.journey).unwrap_or(&left_alone);
            let is_waiting_to_start = self.state.overrides.starts.contains_key(&number);
            let is_cancelled =
                is_waiting_to_start && self.is_launch_cancelled(&instance.journey, &instance.entry);
            if must_end(&instance, control) || is_cancelled {
                // A pending operation ends and counts the instance itself.
                if self.journeys.following.is_none() {
                    let reason = if is_cancelled { CANCELLED } else { STOPPED };
                    self.end(&instance, Ending::Exited(reason.to_owned()));
                }
            } else if self.is_paused(&instance) {
                self.pause_instance(&instance, control);
            } else if may_resume(&instance, control) {
                self.resume_instance(&instance, control);
            }
        }
        self.advance_if_moving();
        // While an operation is applied, a new instance would still count as paused.
        if self.journeys.following.is_none() {
            // A slot may have become free while the journey accepted no entries.
            self.admit_queued();
            self.advance_if_moving();
            self.admit_pending();
        }
    }

    /// Runs a new instance as if it had been paused before its first step when these events arrived.
    pub(in crate::journeys) fn start_with_buffer(
        &mut self,
        number: InstanceNumber,
        events: &[Arc<CustomerEvent>],
    ) {
        if events.is_empty() || self.queues.ready.remove(&number.into()).is_none() {
            return;
        }
        let instance = |turn: &Self| {
            let instance = turn.state.instances.get(&number);
            Arc::clone(instance.expect("an instance that is ready runs"))
        };
        self.hold_instance(&instance(self), true);
        for event in events {
            self.keep(&instance(self), event);
        }
        let instance = instance(self);
        let left_alone = JourneyControl::default();
        self.resume_instance(
            &instance,
            self.control(&instance.journey).unwrap_or(&left_alone),
        );
    }

    fn pause_instance(&mut self, instance: &Instance, control: &JourneyControl) {
        let is_held_anew = match instance.held_back.as_deref() {
            // If timers keep running, only the hold causes conditions to be re-evaluated on resume.
            None => {
                control.timers_run
                    && !instance.held_out
                    && waits_for_condition(instance, self.context.catalog)
            }
            Some(held) => self
                .starts_at(instance)
                .is_some_and(|start| start != held.recheck_at),
        };
        if is_held_anew {
            self.hold_instance(instance, false);
        }
    }

    /// Resumes an instance together with the other branches of its root, so that none gets ahead.
    fn resume_instance(&mut self, instance: &Instance, control: &JourneyControl) {
        let first_new = self.state.next_instance;
        let mut resumed = self.all_branches_of(self.root_of(instance.number));
        resumed.retain(|number| {
            let branch = self
                .state
                .instances
                .get(number)
                .filter(|it| it.number > instance.number);
            branch.is_some_and(|it| !self.is_paused(it) && may_resume(it, control))
        });
        resumed.insert(0, instance.number);
        let mut held = resumed.clone();
        // A branch that ends can pass its remaining events to a parent that was not paused.
        let root = self.root_of(instance.number);
        for number in [root].into_iter().chain(self.all_branches_of(root)) {
            let other = self.state.instances.get(&number);
            if other.is_some_and(|it| it.held_back.is_none() && !self.is_paused(it))
                && !resumed.contains(&number)
                && !self.branches_of(number).is_empty()
            {
                resumed.push(number);
            }
        }
        loop {
            let n_events = self.longest_buffer(&resumed);
            // A branch that reached its step during the pause runs it after the earlier events.
            let is_due = |it: &Instance| {
                it.held_back
                    .as_ref()
                    .is_none_or(|it| !it.runs_step || it.events.len() == n_events)
            };
            let instances = held.iter().filter_map(|it| self.state.instances.get(it));
            let due: Vec<_> = instances.filter(|it| is_due(it)).cloned().collect();
            held.retain(|number| due.iter().all(|it| it.number != *number));
            due.iter().for_each(|it| self.end_hold(it, control));
            self.advance_in_arrival_order(due);
            if n_events == 0 || self.is_spent() {
                break;
            }
            self.apply_oldest(&resumed, n_events, first_new);
        }
        for number in resumed {
            self.recheck_conditions(number);
        }
    }

    /// Runs the pending steps of resumed branches in the order in which the branches reached them,
    /// so that the earlier result wins `join: first`.
    fn advance_in_arrival_order(&mut self, mut resumed: Vec<Arc<Instance>>) {
        resumed.retain(|it| self.queues.ready.contains_key(&it.number.into()));
        while let Some(earliest) = resumed.iter().map(|it| it.step_entered_at).min() {
            resumed.retain(|it| it.step_entered_at > earliest);
            if resumed.is_empty() {
                self.advance();
            } else {
                self.run_ready_except(|number| resumed.iter().any(|it| it.number == number));
            }
        }
    }

    fn end_hold(&mut self, instance: &Instance, control: &JourneyControl) {
        let number = instance.number;
        let held_back = instance.held_back.as_deref();
        let runs_step = held_back.is_some_and(|held| held.runs_step) && instance.parked.is_none();
        // A deferred message began its step before the pause, so its deadlines only shift.
        let delayed_by = if runs_step && !instance.is_deferred() {
            let since_step = self.stamp.since(instance.step_entered_at);
            difference(since_step, instance.delayed_by)
        } else {
            difference(control.paused_total, instance.paused_total)
        };
        let resumed_at = control.resumed_at.max(self.journeys.lifted_at);
        // A new instance may be held only to replay its buffered events.
        let was_held = held_back.is_some() && instance.entered_at < self.stamp;
        if was_held && let Some(due_at) = self.paced_start(instance).max(resumed_at) {
            self.mark_overdue(number, due_at);
        } else if let Some(at) = resumed_at {
            self.postpone_overdue(number, at);
        }
        let timers = match self.position(number) {
            Some(position) => moved_timers(self, &position, delayed_by, resumed_at),
            None => instance.wait.timers.clone(),
        };
        self.record(InstanceFact::Resumed {
            instance: number,
            paused_total: control.paused_total,
            delayed_by,
            timers,
        });
        self.keep_date(instance);
        if runs_step {
            self.queues.ready.insert(number.into(), 0);
        }
    }

    /// Re-evaluates conditions, which may have become true during the pause.
    pub(super) fn recheck_conditions(&mut self, number: InstanceNumber) {
        let Some(position) = self.position(number) else {
            return;
        };
        match self.consequence(&position, |_| true) {
            Some(consequence) => self.execute(&position, consequence),
            None => self.refresh_wait(number),
        }
    }

    /// Holds an instance until its journey resumes. Rechecks back off as the pause lasts.
    pub(crate) fn hold_instance(&mut self, instance: &Instance, runs_step: bool) {
        let control = self.control(&instance.journey);
        let pause = control.and_then(|control| control.paused.as_ref());
        let paused_for = if self.state.overrides.pauses.contains_key(&instance.number) {
            // Only an operation ends this pause, and its sweep reaches every customer.
            DELAY_MAX
        } else {
            pause.map_or(TimeSpan::ZERO, |pause| self.stamp.since(pause.at))
        };
        let recheck_at = self.stamp.plus(paused_for.max(HOLD_RECHECK_MIN));
        self.record(InstanceFact::PauseHold {
            instance: instance.number,
            runs_step,
            recheck_at: self.starts_at(instance).unwrap_or(recheck_at),
        });
    }

    /// Extends the hold of instances whose recheck is due.
    pub(crate) fn extend_holds(&mut self, due_at: Timestamp) {
        let is_due = |instance: &&Arc<Instance>| {
            let held_back = instance.held_back.as_deref();
            held_back.is_some_and(|held| held.recheck_at == due_at)
        };
        let due = self.state.instances.values().filter(is_due);
        for instance in due.cloned().collect::<Vec<_>>() {
            self.spend_step();
            self.hold_instance(&instance, false);
        }
    }

    /// Resumes the instances whose pauses were lifted at the stamp of this turn.
    pub(crate) fn apply_lifted_pauses(&mut self) {
        self.journeys.lifted_at = Some(self.stamp);
        self.apply_controls();
    }
}

const fn difference(longer: TimeSpan, shorter: TimeSpan) -> TimeSpan {
    TimeSpan::from_ms(longer.ms() - shorter.ms())
}
