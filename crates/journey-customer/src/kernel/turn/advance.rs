//! Processes a turn's events and runs its ready instances, within the budget.
//!
//! A turn that exhausts its budget records the remaining work, and resumes it later. This module
//! also checks the invariant at the end of a turn.

use std::sync::Arc;

use journey_types::{EVENT_SUMMARIES, InstanceNumber};

use super::budget::{Allowance, Budget};
use super::changes::Changes;
use super::{Incoming, Turn};
use crate::journeys::step;
use crate::kernel::instance_ref::PositionRef;
use crate::kernel::paused_turn::PausedTurn;
use crate::kernel::paused_turn::fact::TurnFact;
use crate::kernel::rejection::Rejection;
use crate::messaging::orders::record_order;
use crate::profile::{HistoryFact, IngestMode, read_summaries};

impl Turn<'_> {
    /// Advances only if work is pending.
    pub(crate) fn advance_if_moving(&mut self) {
        if self.can_move() {
            self.advance();
        }
    }

    /// Whether the turn's budget is spent.
    pub(crate) const fn is_spent(&self) -> bool {
        self.budget.is_spent()
    }

    /// Counts something about as costly as a step.
    pub(crate) const fn spend_step(&mut self) {
        self.budget.spend_step();
    }

    pub(in crate::kernel) fn can_move(&self) -> bool {
        !self.queues.raised.is_empty()
            || !self.queues.ready.is_empty()
            || !self.queues.intents.is_empty()
            || !self.changes.is_empty()
    }

    /// Applies an event: to the profile and history, then to running instances, then to entries.
    pub(in crate::kernel) fn apply_event(&mut self, incoming: &Incoming) {
        self.budget.spend_step();
        self.set_depth(incoming.depth);
        self.history_handler().forget_aggregates();
        let feeds = self.feed_handler().feeds(&incoming.event);
        // Before the event sets its traits, whose earlier values reveal a repetition.
        let opt_outs = self.new_trait_opt_outs(&incoming.event);
        let size_before = self.budget.size_bytes();
        let is_import = incoming.event.name.as_str() == EVENT_SUMMARIES;
        self.record(HistoryFact::EventAccepted {
            fingerprint: incoming.fingerprint,
            event: Arc::clone(&incoming.event),
            raised_by: incoming.raised_by.clone(),
            mode: incoming.mode,
            feeds,
            is_summarized: !is_import,
        });
        if let Some(raised_by) = &incoming.raised_by {
            self.charge(raised_by.number, size_before);
        }
        if let Some(journey) = incoming.signalled() {
            let meant = self
                .state
                .instances
                .values()
                .filter(|it| it.journey.as_str() == journey);
            for number in meant.map(|it| it.number).collect::<Vec<_>>() {
                self.match_event(number, &incoming.event);
            }
            return;
        }
        self.trait_handler().merge_identified(&incoming.event);
        self.record_contact(&incoming.event, incoming.mode, opt_outs);
        self.update_care(incoming);
        self.learn_from(incoming);
        match incoming.mode {
            // Imported events trigger nothing, so their changes are discarded from the review.
            IngestMode::History => {
                if is_import && let Ok(summaries) = read_summaries(&incoming.event, self.stamp) {
                    self.record(HistoryFact::SummariesImported { summaries });
                }
                record_order(self, &incoming.event);
                self.store_all_conditions();
                self.changes = Changes::default();
            }
            IngestMode::Live => {
                self.keep_recent(&incoming.event);
                self.count_holdout_conversion(&incoming.event);
                self.exit_completed(&incoming.event, |_| true);
                self.match_instances(&incoming.event);
                record_order(self, &incoming.event);
                let enter = |turn: &mut Self| turn.enter_by_event(incoming);
                match &incoming.raised_by {
                    Some(instance) => self.enter_for(instance.number, enter),
                    None => enter(self),
                }
            }
        }
    }

    /// Resets the depth for an external cause, as opposed to an event raised in the turn.
    pub(crate) const fn reset_depth(&mut self) {
        self.queues.depth = 0;
        self.queues.deepest = 0;
    }

    /// Sets the depth of the event that causes the next actions.
    fn set_depth(&mut self, depth: u8) {
        self.queues.depth = depth;
        self.queues.deepest = self.queues.deepest.max(depth);
    }

    pub(in crate::kernel) fn apply_raised(&mut self) {
        while !self.budget.is_spent() {
            let Some(raised) = self.queues.raised.pop() else {
                return;
            };
            self.apply_event(&Incoming::from(raised));
        }
    }

    /// Runs every instance that can move, in order of number, until it waits, ends or holds an
    /// intent.
    pub(in crate::kernel) fn run_ready(&mut self) {
        while let Some((at, depth)) = self.queues.ready.pop_first() {
            if self.budget.is_spent() {
                self.queues.ready.insert(at, depth);
                return;
            }
            self.set_depth(depth);
            self.run_step(at);
        }
    }

    /// Runs the other ready instances until they wait or end. Skipped instances stay ready, so the
    /// caller must advance afterwards.
    pub(crate) fn run_ready_except(&mut self, is_skipped: impl Fn(InstanceNumber) -> bool) {
        while !self.budget.is_spent() {
            let next = self
                .queues
                .ready
                .iter()
                .find(|(at, _)| !is_skipped(at.instance));
            if let Some((&at, &depth)) = next {
                self.queues.ready.remove(&at);
                self.set_depth(depth);
                self.run_step(at);
            } else if self.queues.intents.is_empty() {
                return;
            } else {
                self.reevaluate_instances();
                self.arbitrate();
            }
        }
    }

    /// Runs an instance's current step. Afterwards the instance is ready again, waiting, ended or
    /// parked, or holds an intent.
    fn run_step(&mut self, at: PositionRef) {
        let number = at.instance;
        let Some(position) = self.position(at) else {
            return;
        };
        if self.is_over_size {
            self.park(&position.instance, "customer_too_large".to_owned());
            return;
        }
        self.suspend_if_due(number, &position.instance.journey);
        if self.is_paused(&position.instance) {
            self.hold_instance(&position.instance, true);
            self.refresh_wait(number);
            return;
        }
        match self.budget.spend_step_of(number) {
            Allowance::Step => {
                let size_before = self.budget.size_bytes();
                step::run(self, position);
                self.charge(number, size_before);
            }
            Allowance::Pause => {
                self.queues.out_of_steps.insert(at, self.queues.depth);
            }
            Allowance::Park(reason) => self.park(&position.instance, reason),
        }
    }

    /// Charges the bytes recorded since `size_before` to an instance.
    pub(crate) fn charge(&mut self, number: InstanceNumber, size_before: usize) {
        let size_bytes = self.budget.size_bytes() - size_before;
        self.budget.spend_bytes_of(number, size_bytes);
    }

    /// Runs all pending work, because no instance may be mid-step when holdings are transferred.
    ///
    /// # Errors
    /// The work exceeds one turn's budget. A sweep then completes it.
    pub(crate) fn run_until_idle(&mut self) -> Result<(), Rejection> {
        self.advance_if_moving();
        if self.can_move() || !self.queues.out_of_steps.is_empty() {
            Err(Rejection::not_now(
                "pending operations must be applied to it first",
            ))
        } else {
            Ok(())
        }
    }

    /// Resumes the remaining work of a paused turn at the stamp of the pause, then applies the
    /// operations and controls issued since.
    pub(in crate::kernel) fn continue_paused_turn(&mut self) {
        if let Some(paused) = self.state.paused_turn.clone() {
            self.stamp = paused.stamp;
            self.resume(&paused);
            if self.queues.out_of_steps.is_empty() && !self.can_move() {
                // The event does not cause the entries that follow from operations and controls.
                self.journeys.arrival.old_age = None;
            }
            self.apply_operations_after_pause();
            self.apply_controls();
        }
    }

    /// Evaluates all conditions again, because a pause does not store which inputs changed.
    fn resume(&mut self, paused: &PausedTurn) {
        self.queues.round = paused.round;
        self.queues.deepest = paused.depth;
        self.journeys.arrival.old_age = paused.old_age;
        self.budget = Budget::resumed(&paused.usage);
        for raised in &paused.events {
            let is_raised = self.queues.raised.push(raised.clone());
            assert!(is_raised.is_ok(), "what waited before the pause fits after");
        }
        for &(depth, at) in &paused.positions {
            if self.state.instances.contains_key(&at.instance) {
                self.queues.ready.insert(at, depth);
            }
        }
        self.changes = Changes::everything();
        self.record(TurnFact::Resumed);
        self.advance();
    }

    /// Journals what is left when the budget is spent.
    pub(super) fn pause_if_unfinished(&mut self) {
        if self.queues.out_of_steps.is_empty() && !self.can_move() {
            return;
        }
        let mut left = std::mem::take(&mut self.queues.ready);
        for (at, depth) in std::mem::take(&mut self.queues.out_of_steps).iter() {
            left.insert(*at, *depth);
        }
        for intent in std::mem::take(&mut self.queues.intents) {
            // The step raises its intent again after the pause.
            self.budget.return_step_of(intent.instance.number);
            left.insert(intent.instance.number.into(), intent.depth);
        }
        let mut usage = std::mem::take(&mut self.budget).into_usage();
        usage.retain(|number, _| self.state.instances.contains_key(number));
        let positions = left.iter().map(|(at, depth)| (*depth, *at));
        let events = self.queues.raised.take();
        self.record(TurnFact::Paused {
            round: self.queues.round + 1,
            events,
            positions: positions.collect(),
            usage,
            depth: self.queues.deepest,
            old_age: self.journeys.arrival.age_to_store(self.context),
        });
    }

    /// Asserts invariant G9: every instance is waiting, parked, held back or in the paused turn.
    pub(super) fn assert_all_waiting(&self) {
        let paused = self.state.paused_turn.iter().flat_map(|p| &p.positions);
        let paused: Vec<InstanceNumber> = paused.map(|(_, at)| at.instance).collect();
        for instance in self.state.instances.values() {
            let is_waiting = || {
                let position = self.position(instance.number);
                position.is_none_or(|position| step::can_wake(&position))
            };
            assert!(
                instance.parked.is_some()
                    || instance.held_back.is_some()
                    || paused.contains(&instance.number)
                    || is_waiting(),
                "instance {} of {} rests at {} on nothing",
                instance.number,
                self.state.key,
                instance.step
            );
        }
    }
}
