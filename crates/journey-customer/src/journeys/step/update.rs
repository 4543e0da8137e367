//! `update`: writes traits, variables, interests and the lifecycle stage.

use std::collections::BTreeMap;

use journey_model::{Assignment, Place};
use journey_types::Value;
use journey_types::limits::VARS_SIZE_BYTES_MAX;

use super::{StepFailure, own_variables, value};
use crate::journeys::instance::Departure;
use crate::kernel::limits::{INTEREST_WEIGHT_MAX, INTERESTS_MAX};
use crate::kernel::{Measure as _, Position, Turn};
use crate::profile::{Interest, ProfileFact};

/// Applies all assignments, or none if one fails. Values are computed from the state before the
/// step.
pub(super) fn run<'a>(
    turn: &mut Turn<'a>,
    position: &Position<'a>,
    assignments: &'a [Assignment],
) -> Result<(), StepFailure> {
    let mut values = Vec::with_capacity(assignments.len());
    for assignment in assignments {
        let subject = position.subject();
        let mut value = value::of(turn, &assignment.value, subject)?;
        if let Place::Trait(name) = &assignment.place {
            value::conform_trait(turn, name, &mut value)?;
        }
        if assignment.place == Place::Lifecycle && !matches!(value, Value::Text(_) | Value::Null) {
            return Err(format!("lifecycle is a text or null, not {}", value.kind()));
        }
        if let Place::Interest(name) = &assignment.place {
            check_weight(name, &value)?;
        }
        values.push((&assignment.place, value));
    }
    check_vars_size(position, &values)?;
    make_room_for_interests(turn, &values)?;
    for (place, value) in values {
        write(turn, position, place, value);
    }
    turn.go_to(position, Departure::Done, position.step.next);
    Ok(())
}

fn check_weight(name: &str, value: &Value) -> Result<(), StepFailure> {
    let is_weight = |weight: f64| (0.0..=INTEREST_WEIGHT_MAX).contains(&weight);
    if *value == Value::Null || weight_of(value).is_some_and(is_weight) {
        return Ok(());
    }
    Err(format!(
        "the interest `{name}` is a number from 0 to {INTEREST_WEIGHT_MAX} or null, not {value}"
    ))
}

/// Evicts fully decayed interests at the limit. Fails if there are still too many.
fn make_room_for_interests(
    turn: &mut Turn<'_>,
    values: &[(&Place, Value)],
) -> Result<(), StepFailure> {
    let told = values.iter().filter_map(|(place, value)| match place {
        Place::Interest(name) => Some((name, weight_of(value).is_some_and(|it| it > 0.0))),
        Place::Trait(_) | Place::Var(_) | Place::Lifecycle => None,
    });
    let told: BTreeMap<&String, bool> = told.collect();
    let known = &turn.state().profile.interests;
    if told.is_empty() || known.len() + told.len() <= INTERESTS_MAX {
        return Ok(());
    }
    let is_alive = |interest: &Interest| interest.at(turn.stamp).is_some();
    let n_alive = known.values().filter(|it| is_alive(it)).count();
    let untold = known.iter().filter(|(name, _)| !told.contains_key(name));
    let (alive, faded): (Vec<_>, Vec<_>) = untold.partition(|(_, it)| is_alive(it));
    let n_told = told.values().filter(|is_kept| **is_kept).count();
    // A customer who is already over the limit can still update existing interests.
    if alive.len() + n_told > INTERESTS_MAX.max(n_alive) {
        return Err(format!("a customer has at most {INTERESTS_MAX} interests"));
    }
    let faded: Vec<String> = faded.into_iter().map(|(name, _)| name.clone()).collect();
    for name in faded {
        turn.record(ProfileFact::InterestUpdated { name, weight: None });
    }
    Ok(())
}

fn weight_of(value: &Value) -> Option<f64> {
    match value {
        Value::Int(number) => Some(*number as f64),
        Value::Double(number) => Some(*number),
        Value::Null
        | Value::Bool(_)
        | Value::Text(_)
        | Value::Time(_)
        | Value::List(_)
        | Value::Map(_) => None,
    }
}

fn check_vars_size(position: &Position<'_>, values: &[(&Place, Value)]) -> Result<(), StepFailure> {
    let mut vars = own_variables(position);
    for (place, value) in values {
        if let Place::Var(name) = place {
            vars.insert(name.clone(), value.clone());
        }
    }
    let size_bytes = vars.size_bytes();
    if size_bytes <= VARS_SIZE_BYTES_MAX {
        return Ok(());
    }
    Err(format!(
        "vars would take {size_bytes} bytes, at most {VARS_SIZE_BYTES_MAX} are allowed"
    ))
}

/// Writes one assignment. A write that changes nothing records no fact.
fn write(turn: &mut Turn<'_>, position: &Position<'_>, place: &Place, value: Value) {
    match place {
        Place::Trait(name) => turn.trait_handler().write_trait(name, &value),
        Place::Var(name) => {
            let value = Some(value).filter(|value| *value != Value::Null);
            if position.instance.vars.get(name) != value.as_ref() {
                turn.write_variable(position.instance.number, name, value);
            }
        }
        Place::Interest(name) => {
            let weight = weight_of(&value).filter(|weight| *weight > 0.0);
            if weight.is_some() || turn.state().profile.interests.contains_key(name) {
                turn.record(ProfileFact::InterestUpdated {
                    name: name.clone(),
                    weight,
                });
            }
        }
        Place::Lifecycle => {
            let stage = value.as_text().map(str::to_owned);
            if turn.state().profile.lifecycle != stage {
                turn.record(ProfileFact::LifecycleChanged { stage });
            }
        }
    }
}
