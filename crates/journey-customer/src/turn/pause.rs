//! What a turn leaves over when its budget is spent, how it goes on, and what must hold when it is
//! closed.

use journey_types::InstanceNumber;

use super::{Budget, Changes, Turn};
use crate::paused_turn::PausedTurn;
use crate::paused_turn::fact::TurnFact;
use crate::step;

impl Turn<'_> {
    /// Goes on with what a paused turn left over, at the stamp of the pause, before it follows what
    /// operators said since.
    pub(crate) fn go_on_after_pause(&mut self) {
        if let Some(paused) = self.state.paused_turn.clone() {
            self.stamp = paused.stamp;
            self.resume(&paused);
            self.follow_operations_after_pause();
            self.follow_controls();
        }
    }

    /// Conditions are all looked at again, for what changed is not kept.
    fn resume(&mut self, paused: &PausedTurn) {
        self.round = paused.round;
        self.deepest = paused.depth;
        self.budget = Budget::resumed(&paused.usage);
        for raised in &paused.events {
            let is_raised = self.raised.push(raised.clone());
            assert!(is_raised.is_ok(), "what waited before the pause fits after");
        }
        for &(depth, at) in &paused.positions {
            if self.state.instances.contains_key(&at.instance) {
                self.ready.insert(at, depth);
            }
        }
        self.changes = Changes::everything();
        self.record(TurnFact::Resumed);
        self.advance();
    }

    /// Journals what is left when the budget is spent.
    pub(super) fn pause_if_unfinished(&mut self) {
        if self.out_of_steps.is_empty() && !self.can_move() {
            return;
        }
        let mut left = std::mem::take(&mut self.ready);
        for (at, depth) in std::mem::take(&mut self.out_of_steps).iter() {
            left.insert(*at, *depth);
        }
        for intent in std::mem::take(&mut self.intents) {
            // It asks again after the pause.
            self.budget.return_step_of(intent.instance.number);
            left.insert(intent.instance.number.into(), intent.depth);
        }
        let mut usage = std::mem::take(&mut self.budget).into_usage();
        usage.retain(|number, _| self.state.instances.contains_key(number));
        let positions = left.iter().map(|(at, depth)| (*depth, *at));
        let events = self.raised.take();
        self.record(TurnFact::Paused {
            round: self.round + 1,
            events,
            positions: positions.collect(),
            usage,
            depth: self.deepest,
        });
    }

    /// The invariant a turn leaves behind (G9): whoever is not named by a pause waits on something.
    pub(super) fn assert_everyone_waits(&self) {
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
