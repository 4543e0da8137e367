//! `delay`: waits for a time.

use journey_expression::until_local;
use journey_model::Delay;

use super::{StepFailure, due};
use crate::journeys::instance::{ArmedTimer, ArmedTimers, Departure, TimerKind};
use crate::kernel::{Position, Turn};

/// Returns the timer. If it is already due, the instance continues with `AlreadyDue`.
pub(super) fn run<'a>(
    turn: &mut Turn<'a>,
    position: &Position<'a>,
    delay: &Delay,
) -> Result<Option<ArmedTimers>, StepFailure> {
    let step_time = turn.step_time(position.instance.number);
    let due_at = match delay {
        Delay::For { span, window } => due::after(turn, position, *span, window.as_ref()),
        Delay::Until { at, offset } => due::at(turn, position, at, *offset)?,
        Delay::UntilLocal { time, days, zone } => {
            until_local(step_time, *time, *days, due::zone(turn, position, zone))
        }
    };
    let due_at = due::within_limit(turn, due_at)?;
    let is_date = matches!(delay, Delay::Until { .. });
    if due_at <= if is_date { turn.stamp } else { step_time } {
        let how = Departure::AlreadyDue {
            branch_idx: None,
            due_at,
        };
        turn.go_to(position, how, position.step.next);
        return Ok(None);
    }
    let kind = TimerKind::Delay;
    Ok(Some([ArmedTimer { due_at, kind }].into()))
}
