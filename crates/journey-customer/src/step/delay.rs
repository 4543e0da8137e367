//! `delay`: waits for a time.

use journey_model::{Delay, until_local};

use super::{StepFailure, due};
use crate::instance::{ArmedTimer, ArmedTimers, Departure, TimerKind};
use crate::turn::{Position, Turn};

/// Returns the timer. If it is already due, the instance continues with `AlreadyDue`.
pub(super) fn run<'a>(
    turn: &mut Turn<'a>,
    position: &Position<'a>,
    delay: &Delay,
) -> Result<Option<ArmedTimers>, StepFailure> {
    let due_at = match delay {
        Delay::For { span, window } => due::after(turn, position, *span, window.as_ref()),
        Delay::Until { at, offset } => due::at(turn, position, at, *offset)?,
        Delay::UntilLocal { time, days, zone } => {
            until_local(turn.stamp, *time, *days, due::zone(turn, position, zone))
        }
    };
    let due_at = due::within_limit(turn, due_at)?;
    if due_at <= turn.stamp {
        let how = Departure::AlreadyDue {
            branch_idx: None,
            due_at,
        };
        turn.go(position, how, position.step.next);
        return Ok(None);
    }
    let kind = TimerKind::Delay;
    Ok(Some([ArmedTimer { due_at, kind }].into()))
}
