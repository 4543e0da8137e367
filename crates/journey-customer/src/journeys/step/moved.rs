//! Recomputes a step's timers after a migration or a pause. After a pause, they are set as if the
//! customer had reached the step later by the length of the pause.

use journey_expression::{Window, until_local};
use journey_model::{Delay, StepKind, WaitTrigger};
use journey_types::{TimeSpan, Timestamp};

use super::{StepFailure, due};
use crate::journeys::instance::{ArmedTimer, ArmedTimers, Instance, TimerKind};
use crate::kernel::{Position, Turn};

/// The instance's timers, shifted. Durations end later by `by`. Windows and local times apply to
/// the shifted time and never fall inside the pause. Dates do not move; a past date is due at once.
pub(in crate::journeys) fn moved_timers(
    turn: &Turn<'_>,
    position: &Position<'_>,
    by: TimeSpan,
    resumed_at: Option<Timestamp>,
) -> ArmedTimers {
    let timers = &position.instance.wait.timers;
    if by == TimeSpan::ZERO {
        return timers.clone();
    }
    Moved::new(turn, position, by, resumed_at.unwrap_or(Timestamp::EPOCH)).all(timers)
}

/// The timers that the step would have armed when the wait began, shifted by later pauses and
/// operations.
pub(in crate::journeys) fn timers_since_arrival(
    turn: &Turn<'_>,
    position: &Position<'_>,
) -> Result<ArmedTimers, StepFailure> {
    let moved = Moved::new(turn, position, TimeSpan::ZERO, Timestamp::EPOCH);
    // A reschedule during this wait counts in both `shifts` and `moved_by`.
    let Instance {
        shifts, moved_by, ..
    } = &*position.instance;
    let in_both = shifts
        .iter()
        .filter(|(number, _)| moved_by.contains_key(number));
    let in_both = TimeSpan::from_ms(in_both.map(|(_, by)| by.ms()).sum());
    let date = |at, offset| {
        let due_at = due::at(turn, position, at, offset)?.plus(moved.by_operations);
        let repeated = if due::follows_shift(at) {
            in_both
        } else {
            TimeSpan::ZERO
        };
        due::within_limit(turn, due_at.minus(repeated))
    };
    // A placeholder: durations and local times are recomputed regardless of the timer's value.
    let open = Timestamp::EPOCH;
    let mut timers = Vec::new();
    let mut arm = |kind, due_at| timers.push(ArmedTimer { due_at, kind });
    if let Some(due_at) = position.times_out_at() {
        arm(TimerKind::StepTimeout, due_at);
    }
    if let StepKind::Delay(delay) = &position.step.kind {
        match delay {
            Delay::Until { at, offset } => arm(TimerKind::Delay, date(at, *offset)?),
            Delay::For { .. } | Delay::UntilLocal { .. } => arm(TimerKind::Delay, open),
        }
    } else if let StepKind::WaitUntil(branches) = &position.step.kind {
        for (idx, branch) in (0..).zip(branches) {
            match &branch.trigger {
                WaitTrigger::After { .. } => arm(TimerKind::Branch(idx), open),
                WaitTrigger::At { at } => arm(TimerKind::Branch(idx), date(at, TimeSpan::ZERO)?),
                WaitTrigger::Event { .. } | WaitTrigger::When { .. } => {}
            }
        }
    }
    Ok(moved.all(&timers))
}

/// How timers are moved.
struct Moved<'m, 'a> {
    turn: &'m Turn<'a>,
    position: &'m Position<'a>,
    by: TimeSpan,
    /// The shift by operations, added after windows and local times are resolved.
    by_operations: TimeSpan,
    /// The earliest result of a window or a local time, before `by_operations` is added.
    not_before: Timestamp,
}

impl<'m, 'a> Moved<'m, 'a> {
    fn new(
        turn: &'m Turn<'a>,
        position: &'m Position<'a>,
        by: TimeSpan,
        not_before: Timestamp,
    ) -> Self {
        let by_operations = position.instance.moved_by.values().map(|by| by.ms()).sum();
        let by_operations = TimeSpan::from_ms(by_operations);
        Self {
            turn,
            position,
            by,
            by_operations,
            // Only the postponed time must be after the pause. The original time may have passed.
            not_before: not_before.minus(by_operations.max(TimeSpan::ZERO)),
        }
    }

    fn all(&self, timers: &[ArmedTimer]) -> ArmedTimers {
        let moved = timers.iter().map(|timer| ArmedTimer {
            due_at: self.due_at(timer),
            kind: timer.kind,
        });
        let mut moved: ArmedTimers = moved.collect();
        moved.sort_unstable();
        moved
    }

    fn due_at(&self, timer: &ArmedTimer) -> Timestamp {
        let later = timer.due_at.plus(self.by);
        match (timer.kind, &self.position.step.kind) {
            (TimerKind::Recheck | TimerKind::Deferral, _) => timer.due_at,
            (TimerKind::Delay, StepKind::Delay(delay)) => match delay {
                Delay::For { span, window } => self.after(*span, window.as_ref()),
                Delay::Until { .. } => timer.due_at,
                Delay::UntilLocal { time, days, zone } => {
                    let zone = due::zone(self.turn, self.position, zone);
                    let due_at = until_local(self.since().max(self.not_before), *time, *days, zone);
                    due_at.plus(self.by_operations)
                }
            },
            (TimerKind::Branch(branch_idx), StepKind::WaitUntil(branches)) => {
                let branch = branches.get(usize::from(branch_idx));
                match branch.map(|branch| &branch.trigger) {
                    Some(WaitTrigger::After { span, window }) => self.after(*span, window.as_ref()),
                    Some(WaitTrigger::At { .. }) => timer.due_at,
                    Some(WaitTrigger::Event { .. } | WaitTrigger::When { .. }) | None => later,
                }
            }
            _ => later,
        }
    }

    /// The new start time of the step's durations.
    fn since(&self) -> Timestamp {
        let by_operations = TimeSpan::from_ms(-self.by_operations.ms());
        let since = self.position.counts_from().plus(self.by);
        since.plus(by_operations)
    }

    fn after(&self, span: TimeSpan, window: Option<&Window>) -> Timestamp {
        let due_at = self.since().plus(span);
        let due_at = match window {
            None => due_at,
            Some(window) => {
                let zone = due::zone(self.turn, self.position, &window.zone);
                window.first_instant_at_or_after(due_at.max(self.not_before), zone)
            }
        };
        due_at.plus(self.by_operations)
    }
}
