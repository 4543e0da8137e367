//! `emit`: raises an event of this customer in the same turn, or sends one to another.

use std::collections::BTreeMap;

use journey_model::{EmitStep, Recipient};
use journey_types::limits::EMIT_DEPTH_MAX;
use journey_types::{CustomerId, IDENTIFY};

use super::{StepFailure, value};
use crate::instance::Departure;
use crate::turn::{EvaluationSubject, Position, Raising, Turn};

/// Queues the event and continues.
pub(super) fn run<'a>(
    turn: &mut Turn<'a>,
    position: &Position<'a>,
    emit: &'a EmitStep,
) -> Result<(), StepFailure> {
    let mut properties = BTreeMap::new();
    for (name, source) in &emit.properties {
        let subject = EvaluationSubject::of(&position.instance, position.plan);
        let mut value = value::of(turn, source, subject)?;
        if emit.event.as_str() == IDENTIFY {
            value::conform_trait(turn, name, &mut value)?;
        }
        properties.insert(name.clone(), value);
    }
    let depth = turn.depth_of_raised();
    if usize::from(depth) > EMIT_DEPTH_MAX {
        return Err(format!(
            "events raise events more than {EMIT_DEPTH_MAX} deep"
        ));
    }
    let raising = Raising {
        depth,
        raised_by: Some(position.instance_ref()),
        name: emit.event.clone(),
        about: "",
        properties,
    };
    match &emit.to {
        Recipient::Own => turn.raise(raising)?,
        Recipient::Journey(journey) => turn.signal(journey, raising)?,
        Recipient::Customer(id) => {
            let value = turn
                .evaluate(id, EvaluationSubject::of(&position.instance, position.plan))
                .map_err(|error| error.reason)?;
            let to = crate::key::of_value(value).and_then(|it| CustomerId::new(it).ok());
            turn.emit_to(
                &to.ok_or_else(|| format!("`{}` gives no id of a customer", id.source()))?,
                raising,
            )?;
        }
    }
    turn.go(position, Departure::Done, position.step.next);
    Ok(())
}
