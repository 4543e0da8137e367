//! `reschedule`: moves the current wait, and shifts every date that the instance waits for later.
//!
//! An instance and its parallel branches share one shift. Their armed date timers always include all of
//! it, so a revert can subtract an operation's part at any later step.
//!
//! Shortens and extends waits. Each operation's move is stored separately, so that operations can
//! be reverted in any order.

use std::collections::BTreeMap;

use journey_model::{Directive, Operation};
use journey_types::limits::DELAY_MAX;
use journey_types::{InstanceNumber, TimeSpan, Timestamp, Verb};

use super::InstanceChange;
use super::fact::OverrideFact;
use crate::journeys::instance::Instance;
use crate::journeys::instance::fact::InstanceFact;
use crate::journeys::step::{date_timers, is_date};
use crate::kernel::{Position, Turn};

impl<'a> Turn<'a> {
    pub(super) fn reschedule(&mut self, operation: &Operation, directive: &Directive) {
        let mut by_root: BTreeMap<InstanceNumber, Vec<Position<'a>>> = BTreeMap::new();
        for at in self.targets_of(directive) {
            let root = self.root_of(at.instance.number);
            by_root.entry(root).or_default().push(at);
        }
        for (root, mut meant) in by_root {
            // With a target date, each branch moves by its own span. The wait that ends first counts.
            meant.sort_by_key(|at| at.instance.wait_ends_at());
            let moved = meant.iter().filter_map(|at| {
                let by = self.move_wait(operation, &directive.verb, &at.instance)?;
                Some((at.instance.number, by))
            });
            let moved: Vec<_> = moved.collect();
            let by = match (moved.first(), &directive.verb) {
                (Some((_, by)), _) => *by,
                (None, Verb::WaitLonger(by)) if has_only_later_dates(&meant) => {
                    self.count_affected(operation, &meant[0].instance, InstanceChange::Rescheduled);
                    *by
                }
                (None, _) => continue,
            };
            for number in [root].into_iter().chain(self.all_branches_of(root)) {
                let has_moved = moved.iter().any(|(it, _)| *it == number);
                self.shift_dates(number, operation.number, by, has_moved);
            }
        }
    }

    /// Undoes the move and the shift that operation `of` gave an instance.
    pub(super) fn undo_move(&mut self, instance: &Instance, of: u32) {
        let back = |by: &TimeSpan| TimeSpan::from_ms(-by.ms());
        let (moved, shifted) = (instance.moved_by.get(&of), instance.shifts.get(&of));
        if let Some(by) = moved {
            self.shift_wait(instance, of, back(by));
        }
        if let Some(by) = shifted {
            self.shift_dates(instance.number, of, back(by), moved.is_some());
        }
    }

    /// Adds to the shift of an instance. Unless its wait `has_moved` already, also moves the date
    /// timers of that wait.
    pub(super) fn shift_dates(
        &mut self,
        instance: InstanceNumber,
        operation: u32,
        by: TimeSpan,
        has_moved: bool,
    ) {
        let Some(at) = self.position(instance).filter(|_| by != TimeSpan::ZERO) else {
            return;
        };
        self.record(OverrideFact::Shifted {
            instance,
            operation,
            by,
        });
        if has_moved {
            return;
        }
        let (dates, mut wait) = (date_timers(at.step), at.instance.wait.clone());
        for timer in wait.timers.iter_mut().filter(|it| dates.contains(&it.kind)) {
            timer.due_at = timer.due_at.plus(by);
        }
        wait.timers.sort_unstable();
        if wait != at.instance.wait {
            let position = instance.into();
            self.record(InstanceFact::Waiting { position, wait });
        }
    }

    /// Moves the end of a wait and returns by how much, unless it has no end or would end too late.
    pub(super) fn move_wait(
        &mut self,
        operation: &Operation,
        verb: &Verb,
        instance: &Instance,
    ) -> Option<TimeSpan> {
        let due_at = instance.wait_ends_at()?;
        let remaining = self.remaining_wait(instance, operation)?;
        let by = verb.moves(due_at, due_at.minus(remaining));
        if by == TimeSpan::ZERO || due_at.plus(by) > self.stamp.plus(DELAY_MAX) {
            return None;
        }
        self.count_affected(operation, instance, InstanceChange::Rescheduled);
        self.shift_wait(instance, operation.number, by);
        Some(by)
    }

    pub(super) fn shift_wait(&mut self, instance: &Instance, operation: u32, by: TimeSpan) {
        if by != TimeSpan::ZERO {
            let instance = instance.to_ref();
            self.record(InstanceFact::WaitMoved {
                instance,
                operation,
                by,
            });
        }
    }

    /// The time until the first timer ends the wait. A pause stops durations, but not dates.
    fn remaining_wait(&self, instance: &Instance, operation: &Operation) -> Option<TimeSpan> {
        let step = self.position(instance.number)?.step;
        let timers = instance.wait.timers.iter().filter(|it| it.kind.ends_wait());
        let remaining = timers.map(|timer| {
            if is_date(step, timer.kind) {
                timer.due_at.since(self.stamp)
            } else {
                timer.due_at.since(self.now_of(instance, operation))
            }
        });
        remaining.min()
    }

    /// The current time on a wait's clock, which stops during a pause.
    pub(super) fn now_of(&self, instance: &Instance, operation: &Operation) -> Timestamp {
        if !self.is_paused(instance) {
            return self.stamp;
        }
        let own = self.state.overrides.pauses.get(&instance.number);
        let clock = own.and_then(|pause| pause.held_since);
        let clock = clock.unwrap_or_else(|| operation.clock_of(&instance.journey));
        clock.plus(instance.paused_total)
    }

    /// Undoes a pause's shift of a wait for which an operator has set a fixed date.
    pub(super) fn keep_date(&mut self, before: &Instance) {
        let last = before.moved_by.keys().next_back();
        let last = last.and_then(|number| self.context.catalog.operations.get(number));
        let now = self.state.instances.get(&before.number);
        if let Some(operation) = last
            && let Some(date) = before.wait_ends_at()
            && operation
                .verbs_of(&before.journey)
                .any(|it| *it == Verb::WaitUntil(date))
            && let Some(moved) = now.and_then(|it| it.wait_ends_at())
        {
            self.shift_wait(before, operation.number, date.since(moved));
        }
    }
}

/// Whether the instance has no timed wait now, as at a task, but its journey waits for dates.
fn has_only_later_dates(meant: &[Position<'_>]) -> bool {
    meant.iter().all(|at| {
        let mut steps = at.plan.steps.iter();
        at.instance.wait_ends_at().is_none() && steps.any(|step| !date_timers(step).is_empty())
    })
}
