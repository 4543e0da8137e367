//! The order of a turn: events, entries, steps, conditions, the arbiter, again until nothing moves.

use std::sync::Arc;

use journey_types::InstanceNumber;

use super::budget::Allowance;
use super::{Changes, Incoming, Turn};
use crate::history::IngestMode;
use crate::history::fact::HistoryFact;
use crate::instance::PositionRef;
use crate::step;

impl Turn<'_> {
    /// Runs until no work is left or the budget is spent.
    pub(crate) fn advance(&mut self) {
        loop {
            self.take_in_raised();
            self.admit_queued();
            self.follow_suspensions();
            self.speak_again();
            self.resume_digests();
            self.run_ready();
            self.review_conditions();
            self.arbitrate();
            if !self.can_move() || self.budget.is_spent() {
                break;
            }
        }
    }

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

    pub(super) fn can_move(&self) -> bool {
        !self.raised.is_empty()
            || !self.ready.is_empty()
            || !self.intents.is_empty()
            || !self.changes.is_empty()
    }

    /// Applies an event: to the profile and history, then to running instances, then to entries.
    pub(crate) fn take_in(&mut self, incoming: &Incoming) {
        self.budget.spend_step();
        self.follow(incoming.depth);
        self.forget_aggregates();
        let feeds = self.feeds(&incoming.event);
        let size_before = self.budget.size_bytes();
        self.record(HistoryFact::EventAccepted {
            fingerprint: incoming.fingerprint,
            event: Arc::clone(&incoming.event),
            raised_by: incoming.raised_by.clone(),
            mode: incoming.mode,
            feeds,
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
        self.merge_identified(&incoming.event);
        self.record_contact(&incoming.event, incoming.mode);
        self.take_care(incoming);
        self.learn_from(incoming);
        match incoming.mode {
            // Imported events trigger nothing, so their changes are discarded from the review.
            IngestMode::History => {
                self.note_standing();
                self.changes = Changes::default();
            }
            IngestMode::Live => {
                self.keep_for_merge(&incoming.event);
                self.count_holdout_conversion(&incoming.event);
                self.listen(&incoming.event);
                let enter = |turn: &mut Self| turn.enter_by(&incoming.event);
                match &incoming.raised_by {
                    Some(instance) => self.enter_for(instance.number, enter),
                    None => enter(self),
                }
            }
        }
    }

    /// Resets the depth for an external cause, as opposed to an event raised in the turn.
    pub(crate) const fn start_from_outside(&mut self) {
        self.depth = 0;
        self.deepest = 0;
    }

    /// Sets the depth of the event that causes the next actions.
    fn follow(&mut self, depth: u8) {
        self.depth = depth;
        self.deepest = self.deepest.max(depth);
    }

    fn take_in_raised(&mut self) {
        while !self.budget.is_spent() {
            let Some(raised) = self.raised.pop() else {
                return;
            };
            self.take_in(&Incoming::from(raised));
        }
    }

    /// Runs every instance that can move, in order of number, until it waits, ends or holds an
    /// intent.
    fn run_ready(&mut self) {
        while let Some((at, depth)) = self.ready.pop_first() {
            if self.budget.is_spent() {
                self.ready.insert(at, depth);
                return;
            }
            self.follow(depth);
            self.run_step(at);
        }
    }

    /// Runs the other ready instances until they wait or end. Skipped instances stay ready, so the
    /// caller must advance afterwards.
    pub(super) fn run_ready_except(&mut self, is_skipped: impl Fn(InstanceNumber) -> bool) {
        while !self.budget.is_spent() {
            let next = self.ready.iter().find(|(at, _)| !is_skipped(at.instance));
            if let Some((&at, &depth)) = next {
                self.ready.remove(&at);
                self.follow(depth);
                self.run_step(at);
            } else if self.intents.is_empty() {
                return;
            } else {
                self.review_conditions();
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
            self.hold_back(&position.instance, true);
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
                self.out_of_steps.insert(at, self.depth);
            }
            Allowance::Park(reason) => self.park(&position.instance, reason),
        }
    }

    /// Charges the bytes recorded since `size_before` to an instance.
    pub(super) fn charge(&mut self, number: InstanceNumber, size_before: usize) {
        let size_bytes = self.budget.size_bytes() - size_before;
        self.budget.spend_bytes_of(number, size_bytes);
    }
}
