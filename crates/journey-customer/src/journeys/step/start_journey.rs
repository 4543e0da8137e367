//! `start_journey`: the customer enters another journey in the same turn, under that one's rules.

use journey_model::StartStep;
use journey_types::EnrollmentId;
use journey_types::limits::EMIT_DEPTH_MAX;

use super::{StepFailure, value};
use crate::journeys::entry::Enrollment;
use crate::journeys::instance::{Departure, key};
use crate::kernel::{Position, Turn};

pub(super) fn run<'a>(
    turn: &mut Turn<'a>,
    position: &Position<'a>,
    start: &StartStep,
) -> Result<(), StepFailure> {
    let plan = turn
        .plan_to_enter(&start.journey)
        .ok_or_else(|| format!("no journey `{}` is published", start.journey))?;
    start.misfit(plan).map_or(Ok(()), Err)?;
    if usize::from(turn.depth_of_raised()) > EMIT_DEPTH_MAX {
        return Err(format!(
            "journeys start journeys more than {EMIT_DEPTH_MAX} deep"
        ));
    }
    let key = start.key.as_ref().map(|it| {
        let value = turn
            .evaluate(it, position.subject())
            .map_err(|error| error.reason)?;
        key::of_value(value).ok_or_else(|| format!("`{}` gives no key", it.source()))
    });
    let key = key.transpose()?;
    let id = EnrollmentId::new(format!("started-{}", turn.state().last_sequence))
        .expect("a word and a number");
    let enrollment = Enrollment {
        journey: start.journey.clone(),
        id,
        input: value::read_input(turn, position, &start.input)?,
    };
    enrollment.validate().map_err(|it| it.to_string())?;
    turn.resolve_owner(position.instance.number);
    // First, since the entry may restart this very journey.
    turn.go_to(position, Departure::Done, position.step.next);
    turn.enter_for(position.instance.number, |turn| turn.start(enrollment, key));
    Ok(())
}
