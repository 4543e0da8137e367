//! `wait_until`: waits until a branch matches. On arrival, branches are checked in order for an
//! early event match, a level condition that holds, or a time that has passed. The event that ends
//! the wait is stored in `vars.<step>`.

use journey_model::{WaitBranch, WaitTrigger};
use journey_types::{StepId, TimeSpan, Timestamp, Value};

use super::{StepFailure, due};
use crate::journeys::instance::{
    ArmedTimer, ArmedTimers, Departure, EarlyMatch, Instance, TimerKind,
};
use crate::kernel::{ConditionPlace, Position, Turn};

/// Takes the first branch that already matches, or returns the timers of all branches.
pub(super) fn run<'a>(
    turn: &mut Turn<'a>,
    position: &Position<'a>,
    branches: &'a [WaitBranch],
) -> Result<Option<ArmedTimers>, StepFailure> {
    // Clear the event from an earlier visit to this step.
    keep_event(turn, position, None);
    let mut timers = ArmedTimers::new();
    for (branch_idx, branch) in (0..).zip(branches) {
        let due_at = match &branch.trigger {
            WaitTrigger::Event { .. } => {
                let step = &position.step.id;
                let Some(early) = early_event(&position.instance, step, branch_idx) else {
                    continue;
                };
                keep_event(turn, position, early.event.clone());
                turn.go_to(position, Departure::Branch(branch_idx), branch.next);
                return Ok(None);
            }
            WaitTrigger::When {
                condition,
                rising: false,
            } if turn.holds(
                condition,
                position.subject(),
                ConditionPlace::Step(&position.step.id),
            ) =>
            {
                turn.go_to(position, Departure::Branch(branch_idx), branch.next);
                return Ok(None);
            }
            WaitTrigger::When { .. } => continue,
            WaitTrigger::After { .. } | WaitTrigger::At { .. } => {
                branch_due_at(turn, position, branch)?
            }
        };
        let is_date = matches!(branch.trigger, WaitTrigger::At { .. });
        let step_time = turn.step_time(position.instance.number);
        if due_at <= if is_date { turn.stamp } else { step_time } {
            let how = Departure::AlreadyDue {
                branch_idx: Some(branch_idx),
                due_at,
            };
            turn.go_to(position, how, branch.next);
            return Ok(None);
        }
        timers.push(ArmedTimer {
            due_at,
            kind: TimerKind::Branch(branch_idx),
        });
    }
    Ok(Some(timers))
}

/// The event that matched a branch before its wait began.
pub(in crate::journeys) fn early_event<'i>(
    instance: &'i Instance,
    step: &StepId,
    branch_idx: u16,
) -> Option<&'i EarlyMatch> {
    let mut early_matches = instance.early_matches.iter();
    early_matches.find(|early| early.step == *step && early.branch_idx == branch_idx)
}

/// Stores the fields that the journey reads of the event that ended the wait. `None` clears them.
pub(in crate::journeys) fn keep_event(
    turn: &mut Turn<'_>,
    position: &Position<'_>,
    event: Option<Value>,
) {
    let step = &position.step.id;
    let number = position.instance.number;
    if !position.plan.event_reads.contains_key(step) {
        return;
    }
    let instance = turn.state().instances.get(&number);
    let held = instance.and_then(|instance| instance.vars.get(step.as_str()));
    if held != event.as_ref() {
        turn.write_variable(number, step.as_str(), event);
    }
}

fn branch_due_at(
    turn: &Turn<'_>,
    position: &Position<'_>,
    branch: &WaitBranch,
) -> Result<Timestamp, StepFailure> {
    let due_at = match &branch.trigger {
        WaitTrigger::After { span, window } => due::after(turn, position, *span, window.as_ref()),
        WaitTrigger::At { at } => due::at(turn, position, at, TimeSpan::ZERO)?,
        WaitTrigger::Event { .. } | WaitTrigger::When { .. } => turn.stamp,
    };
    due::within_limit(turn, due_at)
}
