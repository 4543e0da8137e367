//! `split`: takes the first arm whose condition holds.

use journey_model::SplitArm;

use super::StepFailure;
use crate::journeys::instance::Departure;
use crate::kernel::{ConditionPlace, Position, SkipReason, Turn};

/// Takes the first arm that holds; where none does and there is no `else`, goes to `next`.
///
/// An arm whose condition cannot be evaluated is skipped, unless the step has `on_error`. If no arm
/// is then taken, the step fails: a wrong path would be worse than a visible failure.
pub(super) fn run<'a>(
    turn: &mut Turn<'a>,
    position: &Position<'a>,
    arms: &[SplitArm],
) -> Result<(), StepFailure> {
    let subject = position.subject();
    let mut failures = Vec::new();
    for (arm_idx, arm) in (0..).zip(arms) {
        let holds = match &arm.condition {
            None => Ok(true),
            Some(condition) => turn.read(subject, |scope| condition.holds(scope)).0,
        };
        match holds {
            Ok(true) => {
                for failure in failures {
                    let place = ConditionPlace::Step(&position.step.id);
                    turn.report_skip(subject, place, SkipReason::NotEvaluated(failure));
                }
                turn.go_to(position, Departure::Branch(arm_idx), arm.next);
                return Ok(());
            }
            Ok(false) => {}
            Err(error) if position.step.on_error.is_some() => return Err(error.reason),
            Err(error) => failures.push(error.reason),
        }
    }
    if let Some(failure) = failures.into_iter().next() {
        return Err(failure);
    }
    turn.go_to(position, Departure::Done, position.step.next);
    Ok(())
}
