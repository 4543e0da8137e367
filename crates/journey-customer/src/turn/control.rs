//! Applies journey controls (pause, resume, stop) to instances at the start of every turn.
//!
//! Pausing a whole journey needs no sweep. An instance is held back when it would move. On resume,
//! its timers shift by the length of the pause, its pending step runs, and its buffered events are
//! applied in order.

use std::sync::Arc;

use journey_model::{Catalog, JourneyControl, StepKind, WaitTrigger};
use journey_types::limits::DELAY_MAX;
use journey_types::{CustomerEvent, InstanceNumber, JourneyId, TimeSpan, Timestamp};

use super::Turn;
use super::operations::may_follow;
use crate::contact::Digest;
use crate::effect::OutboxRow;
use crate::effect::request::Request;
use crate::instance::fact::InstanceFact;
use crate::instance::{Ending, Instance};
use crate::limits::HELD_BACK_LOOK_MIN;
use crate::state::CustomerState;
use crate::step::moved_timers;

/// The exit reason when a stop also ends running instances.
pub(super) const STOPPED: &str = "stopped";
/// The exit reason when a paced launch is cancelled before the instance starts.
pub(super) const CANCELLED: &str = "cancelled";

/// Whether a sweep must give this customer a turn, to apply a control or re-evaluate a condition
/// that nothing else would trigger in time. Timers that only need shifting are updated when the
/// first one fires. Sweeps up to `n_sweeps` are complete.
#[must_use]
pub fn is_behind(state: &CustomerState, catalog: &Catalog, n_sweeps: u64) -> bool {
    if !state.is_person() {
        return false;
    }
    let has_paused_digest = state
        .contact
        .digests
        .values()
        .any(|it| it.due_at == Digest::PAUSED);
    let has_pending_entries = !state.journeys.pending.is_empty();
    if has_paused_digest || has_pending_entries || may_follow(state, catalog, n_sweeps) {
        return true;
    }
    if !catalog.customer_schedules.is_empty() {
        return true;
    }
    let may_read_context = !catalog.context.declared.facts.is_empty();
    if !catalog.conditions.is_empty() || (may_read_context && !state.instances.is_empty()) {
        return true;
    }
    let controls = &catalog.controls;
    let is_behind = |instance: &Instance| {
        let Some(control) = controls.get(&instance.journey) else {
            return false;
        };
        let is_asleep = instance.held_back.is_some() || waits_for_condition(instance, catalog);
        must_end(instance, control) || (is_asleep && may_go_on(instance, control))
    };
    let mut queues = state
        .journeys
        .memories
        .iter()
        .filter(|(_, memory)| !memory.queue.is_empty());
    state.instances.values().any(|instance| is_behind(instance))
        || queues.any(|(journey, _)| {
            controls
                .get(journey)
                .is_some_and(|it| it.refusal().is_none())
        })
}

/// Whether a customer may have addresses, suppressions or open messages from before stored format 4.
#[must_use]
pub fn needs_backfill(state: &CustomerState) -> bool {
    let has_addresses = !state.profile.traits.is_empty() && state.addresses.book.current.is_empty();
    state.is_person()
        && (has_addresses
            || !state.contact.suppressed.is_empty()
            || state.contact.has_paused()
            || state.unsent_rows().next().is_some())
}

/// Whether the journey's running instances were ended after this one entered.
const fn must_end(instance: &Instance, control: &JourneyControl) -> bool {
    instance.n_endings < control.n_endings
}

/// Whether the journey is running and the instance has not resumed from the last pause. Held-out
/// instances are exempt: they last as long as the goal windows, which a pause does not extend.
fn may_go_on(instance: &Instance, control: &JourneyControl) -> bool {
    let is_held_back = instance.held_back.is_some();
    !instance.held_out
        && control.paused.is_none()
        && (is_held_back || instance.paused_total != control.paused_total)
}

/// Whether the instance waits for a condition, which may have become true during a pause.
fn waits_for_condition(instance: &Instance, catalog: &Catalog) -> bool {
    let plan = catalog.plan(&instance.journey, instance.version);
    let step = plan.and_then(|plan| Some(plan.step(plan.step_idx(&instance.step)?)));
    step.is_some_and(|step| {
        matches!(&step.kind, StepKind::WaitUntil(branches)
            if branches.iter().any(|it| matches!(it.trigger, WaitTrigger::When { .. })))
    })
}

impl<'a> Turn<'a> {
    /// The control state of a journey, if any.
    pub(super) fn control(&self, journey: &JourneyId) -> Option<&'a JourneyControl> {
        self.context.catalog.controls.get(journey)
    }

    /// Whether the instance is paused: with its journey, individually, or until its start in a
    /// launch.
    pub(crate) fn is_paused(&self, instance: &Instance) -> bool {
        let with_journey = self.control(&instance.journey).is_some_and(|control| {
            let asked_at = self.following.map(|operation| operation.said.at);
            control.paused.is_some() || asked_at.is_some_and(|at| control.resumed_at >= Some(at))
        });
        with_journey
            || self.state.steering.pauses.contains_key(&instance.number)
            || self.starts_at(instance).is_some()
    }

    /// Whether a pause keeps the row from being dispatched. A digest is never held as a whole: the
    /// gate takes its paused items out.
    pub(crate) fn holds_back(&self, row: &OutboxRow) -> bool {
        let purpose = row.message().map(|_| row.purpose.as_str());
        !row.is_digest() && self.pauses(&row.request(), purpose)
    }

    /// Whether a request's journey or instance is paused. A message, which has a purpose, is also
    /// held by the customer's own pause.
    pub(crate) fn pauses(&self, request: &Request<'_>, purpose: Option<&str>) -> bool {
        self.context.catalog.is_paused(request.journey)
            || self
                .state
                .pause_of(request.instance, request.step)
                .is_some()
            || purpose.is_some_and(|it| self.state.contact.has_paused_purpose(it))
    }

    /// Applies journey controls that changed since the customer's last turn to every instance.
    pub(crate) fn follow_controls(&mut self) {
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
            let is_waiting_to_start = self.state.steering.starts.contains_key(&number);
            let is_cancelled =
                is_waiting_to_start && self.is_called_off(&instance.journey, &instance.entry);
            if must_end(&instance, control) || is_cancelled {
                // A pending operation ends and counts the instance itself.
                if self.following.is_none() {
                    let reason = if is_cancelled { CANCELLED } else { STOPPED };
                    self.end(&instance, Ending::Exited(reason.to_owned()));
                }
            } else if self.is_paused(&instance) {
                self.stand_still(&instance, control);
            } else if may_go_on(&instance, control) {
                self.go_on(&instance, control);
            }
        }
        self.advance_if_moving();
        // While an operation is applied, a new instance would still count as paused.
        if self.following.is_none() {
            // A slot may have become free while the journey accepted no entries.
            self.admit_queued();
            self.advance_if_moving();
            self.admit_pending();
        }
    }

    /// Runs a new instance as if it had been paused before its first step when these events arrived.
    pub(super) fn start_with_kept(
        &mut self,
        number: InstanceNumber,
        events: &[Arc<CustomerEvent>],
    ) {
        if events.is_empty() || self.ready.remove(&number.into()).is_none() {
            return;
        }
        let instance = |turn: &Self| {
            let instance = turn.state.instances.get(&number);
            Arc::clone(instance.expect("an instance that is ready runs"))
        };
        self.hold_back(&instance(self), true);
        for event in events {
            self.keep(&instance(self), event);
        }
        let instance = instance(self);
        let left_alone = JourneyControl::default();
        self.go_on(
            &instance,
            self.control(&instance.journey).unwrap_or(&left_alone),
        );
    }

    fn stand_still(&mut self, instance: &Instance, control: &JourneyControl) {
        let is_held_anew = match instance.held_back.as_deref() {
            // If timers keep running, only the hold causes conditions to be re-evaluated on resume.
            None => {
                control.timers_run
                    && !instance.held_out
                    && waits_for_condition(instance, self.context.catalog)
            }
            Some(held) => self
                .starts_at(instance)
                .is_some_and(|start| start != held.look_at),
        };
        if is_held_anew {
            self.hold_back(instance, false);
        }
    }

    /// Resumes an instance together with the other branches of its root, so that none gets ahead.
    fn go_on(&mut self, instance: &Instance, control: &JourneyControl) {
        let first_new = self.state.next_instance;
        let mut resumed = self.all_branches_of(self.root_of(instance.number));
        resumed.retain(|number| {
            let branch = self
                .state
                .instances
                .get(number)
                .filter(|it| it.number > instance.number);
            branch.is_some_and(|it| !self.is_paused(it) && may_go_on(it, control))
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
            self.take_in_oldest(&resumed, n_events, first_new);
        }
        for number in resumed {
            self.look_at_conditions(number);
        }
    }

    /// Runs the pending steps of resumed branches in the order in which the branches reached them,
    /// so that the earlier result wins `join: first`.
    fn advance_in_arrival_order(&mut self, mut resumed: Vec<Arc<Instance>>) {
        resumed.retain(|it| self.ready.contains_key(&it.number.into()));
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
        let resumed_at = control.resumed_at.max(self.lifted_at);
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
            self.ready.insert(number.into(), 0);
        }
    }

    /// Re-evaluates conditions, which may have become true during the pause.
    pub(super) fn look_at_conditions(&mut self, number: InstanceNumber) {
        let Some(position) = self.position(number) else {
            return;
        };
        match self.consequence(&position, |_| true) {
            Some(consequence) => self.carry_out(&position, consequence),
            None => self.refresh_wait(number),
        }
    }

    /// Holds an instance until its journey resumes. Rechecks back off as the pause lasts.
    pub(crate) fn hold_back(&mut self, instance: &Instance, runs_step: bool) {
        let control = self.control(&instance.journey);
        let pause = control.and_then(|control| control.paused.as_ref());
        let paused_for = if self.state.steering.pauses.contains_key(&instance.number) {
            // Only an operation ends this pause, and its sweep reaches every customer.
            DELAY_MAX
        } else {
            pause.map_or(TimeSpan::ZERO, |pause| self.stamp.since(pause.at))
        };
        let look_at = self.stamp.plus(paused_for.max(HELD_BACK_LOOK_MIN));
        self.record(InstanceFact::HeldBack {
            instance: instance.number,
            runs_step,
            look_at: self.starts_at(instance).unwrap_or(look_at),
        });
    }

    /// Extends the hold of instances whose recheck is due.
    pub(crate) fn hold_back_longer(&mut self, due_at: Timestamp) {
        let is_due = |instance: &&Arc<Instance>| {
            let held_back = instance.held_back.as_deref();
            held_back.is_some_and(|held| held.look_at == due_at)
        };
        let due = self.state.instances.values().filter(is_due);
        for instance in due.cloned().collect::<Vec<_>>() {
            self.spend_step();
            self.hold_back(&instance, false);
        }
    }
}

const fn difference(longer: TimeSpan, shorter: TimeSpan) -> TimeSpan {
    TimeSpan::from_ms(longer.ms() - shorter.ms())
}
