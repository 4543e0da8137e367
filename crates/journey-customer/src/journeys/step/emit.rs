//! `emit`: raises an event of this customer in the same turn, or sends one to another.

use std::collections::BTreeMap;

use journey_model::{EmitStep, Recipient};
use journey_types::limits::EMIT_DEPTH_MAX;
use journey_types::{CustomerId, IDENTIFY};

use super::{StepFailure, value};
use crate::journeys::instance::{Departure, key};
use crate::kernel::{NewEvent, Position, Turn};

/// Queues the event and continues.
pub(super) fn run<'a>(
    turn: &mut Turn<'a>,
    position: &Position<'a>,
    emit: &'a EmitStep,
) -> Result<(), StepFailure> {
    let mut properties = BTreeMap::new();
    for (name, source) in &emit.properties {
        let subject = position.subject();
        let mut value = value::of(turn, source, subject)?;
        if emit.event.as_str() == IDENTIFY {
            value::conform_trait(turn, name, &mut value)?;
        }
        let schemas = &turn.context.catalog.schemas;
        properties.insert(name.clone(), schemas.as_property(&emit.event, name, value));
    }
    let depth = turn.depth_of_raised();
    if usize::from(depth) > EMIT_DEPTH_MAX {
        return Err(format!(
            "events raise events more than {EMIT_DEPTH_MAX} deep"
        ));
    }
    let raising = NewEvent {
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
                .evaluate(id, position.subject())
                .map_err(|error| error.reason)?;
            let to = key::of_value(value).and_then(|it| CustomerId::new(it).ok());
            turn.emit_to(
                &to.ok_or_else(|| format!("`{}` gives no id of a customer", id.source()))?,
                raising,
            )?;
        }
    }
    turn.go_to(position, Departure::Done, position.step.next);
    Ok(())
}
