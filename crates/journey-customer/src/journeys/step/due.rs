//! Computes due times: windows, time zones and the maximum delay.

use journey_expression::{Expression, Window, ZoneChoice};
use journey_model::{Delay, Step, StepKind, WaitTrigger};
use journey_types::limits::DELAY_MAX;
use journey_types::{TimeSpan, Timestamp};

use super::StepFailure;
use crate::journeys::instance::TimerKind;
use crate::kernel::{ConditionPlace, EvaluationSubject, Position, Turn};

/// A span from the time of the step, then moved into the window.
pub(super) fn after(
    turn: &Turn<'_>,
    position: &Position<'_>,
    span: TimeSpan,
    window: Option<&Window>,
) -> Timestamp {
    let due_at = turn.step_time(position.instance.number).plus(span);
    match window {
        Some(window) => {
            window.first_instant_at_or_after(due_at, zone(turn, position, &window.zone))
        }
        None => due_at,
    }
}

/// The instant that an expression gives, plus its offset and the shift of a rescheduled instance.
pub(super) fn at(
    turn: &Turn<'_>,
    position: &Position<'_>,
    at: &Expression,
    offset: TimeSpan,
) -> Result<Timestamp, StepFailure> {
    let subject = position.subject();
    let (instant, _) = turn.read(subject, |scope| at.instant(scope, offset));
    let instant = instant.map_err(|error| error.reason)?;
    // An expression that reads the shift has applied it already.
    Ok(if follows_shift(at) && !at.dependencies().shift {
        instant.plus(position.instance.shift())
    } else {
        instant
    })
}

/// Whether rescheduling moves the result. A time that is relative to `now` is not a fixed date.
pub(super) fn follows_shift(at: &Expression) -> bool {
    !at.dependencies().time
}

/// The timers of a step that end at a date which rescheduling moves.
pub(in crate::journeys) fn date_timers(step: &Step) -> Vec<TimerKind> {
    let mut timers = Vec::new();
    if let StepKind::Delay(Delay::Until { at, .. }) = &step.kind {
        timers.extend(follows_shift(at).then_some(TimerKind::Delay));
    } else if let StepKind::WaitUntil(branches) = &step.kind {
        for (idx, branch) in (0..).zip(branches) {
            if matches!(&branch.trigger, WaitTrigger::At { at } if follows_shift(at)) {
                timers.push(TimerKind::Branch(idx));
            }
        }
    }
    timers
}

/// Whether the timer is that of an `until` or an `at`, which a pause does not move.
pub(in crate::journeys) fn is_date(step: &Step, timer: TimerKind) -> bool {
    match (timer, &step.kind) {
        (TimerKind::Delay, StepKind::Delay(Delay::Until { .. })) => true,
        (TimerKind::Branch(idx), StepKind::WaitUntil(branches)) => branches
            .get(usize::from(idx))
            .is_some_and(|it| matches!(it.trigger, WaitTrigger::At { .. })),
        _ => false,
    }
}

/// Rejects a due time more than ten years ahead.
pub(super) fn within_limit(turn: &Turn<'_>, due_at: Timestamp) -> Result<Timestamp, StepFailure> {
    if due_at <= turn.stamp.plus(DELAY_MAX) {
        Ok(due_at)
    } else {
        Err(format!(
            "due at {due_at}, which is more than 10 years ahead"
        ))
    }
}

/// The zone a step names, fixed when its timer is armed.
pub(super) fn zone<'s>(
    turn: &'s Turn<'_>,
    position: &Position<'s>,
    choice: &'s ZoneChoice,
) -> &'s str {
    match choice {
        ZoneChoice::Named(zone) => zone,
        ZoneChoice::Customer => {
            let subject = EvaluationSubject::outside(position.plan);
            turn.report_unknown_zone(subject, ConditionPlace::Step(&position.step.id));
            turn.zone(position.plan.zone.as_deref())
        }
    }
}
