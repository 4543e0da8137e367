//! Shortens and extends waits. Each operation's move is stored separately, so that operations can
//! be reverted in any order.

use journey_model::{Operation, Verb};
use journey_types::limits::DELAY_MAX;
use journey_types::{TimeSpan, Timestamp};

use crate::instance::Instance;
use crate::instance::fact::InstanceFact;
use crate::steering::InstanceChange;
use crate::step::is_date;
use crate::turn::Turn;

impl Turn<'_> {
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
        self.touch(operation, instance, InstanceChange::Rescheduled);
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
        let remaining = timers.map(|timer| match is_date(step, timer.kind) {
            true => timer.due_at.since(self.stamp),
            false => timer.due_at.since(self.now_of(instance, operation)),
        });
        remaining.min()
    }

    /// The current time on a wait's clock, which stops during a pause.
    pub(super) fn now_of(&self, instance: &Instance, operation: &Operation) -> Timestamp {
        if !self.is_paused(instance) {
            return self.stamp;
        }
        let own = self.state.steering.pauses.get(&instance.number);
        let clock = own.and_then(|pause| pause.held_since);
        let clock = clock.unwrap_or_else(|| operation.clock_of(&instance.journey));
        clock.plus(instance.paused_total)
    }

    /// Undoes a pause's shift of a wait for which an operator has set a fixed date.
    pub(in crate::turn) fn keep_date(&mut self, before: &Instance) {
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
