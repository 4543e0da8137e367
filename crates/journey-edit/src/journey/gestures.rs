//! What each gesture changes in the value of a journey.

use super::new_step::{Names, new_steps};
use super::ports::{END, JOIN, NEXT, Port, Role, START, kind_of, ports, resolve, start, steps};
use crate::{EditError, Value};

/// Identifies an edge by its origin.
#[derive(Clone, Copy)]
pub(super) struct EdgeId<'a> {
    /// The step that the edge leaves, or `None` for the start.
    pub(super) from: Option<&'a str>,
    pub(super) port: &'a str,
}

/// Inserts a step on an edge and returns its id.
pub(super) fn add(
    journey: &mut Value,
    edge: EdgeId<'_>,
    kind: &str,
    names: &mut Names,
) -> Result<String, EditError> {
    let mut all = steps(journey).to_vec();
    let position = |id: &str| all.iter().position(|(known, _)| known == id);
    let (target, idx) = match edge.from {
        Some(from) => {
            let step = step(journey, from)?;
            (
                port(step, edge.port)?.target(step),
                position(from).map(|idx| idx + 1),
            )
        }
        None => (
            start(journey).unwrap_or(END),
            start(journey).and_then(position),
        ),
    };
    let new = new_steps(kind, target, journey, names)?;
    let (id, idx) = (new[0].0.clone(), idx.unwrap_or(0));
    all.splice(idx..idx, new);
    journey.set_before("steps", Value::Map(all), &["tests"]);
    reconnect(journey, edge, Some(&id))?;
    Ok(id)
}

/// Changes the target of one edge, and of no other.
pub(super) fn reconnect(
    journey: &mut Value,
    edge: EdgeId<'_>,
    to: Option<&str>,
) -> Result<(), EditError> {
    to.map(|to| step(journey, to)).transpose()?;
    let Some(from) = edge.from else {
        let to = to.ok_or_else(|| invalid("A journey must start at a step. Choose a step."))?;
        set_start(journey, to);
        return Ok(());
    };
    let mut changed = step(journey, from)?.clone();
    let port = port(&changed, edge.port)?;
    let old = port.target(&changed).to_owned();
    if resolve(journey, &old) == to {
        return Ok(());
    }
    let target = to.unwrap_or(END);
    if port.role == Role::Listed && !can_list(&changed, target) {
        return Err(invalid(
            "Each branch of this step must lead to a different step.",
        ));
    }
    if port.name == NEXT {
        // Branches without their own `next` must not move along.
        for other in ports(&changed) {
            if other.name != NEXT && other.written(&changed).is_none() {
                other.write(&mut changed, Some(&old));
            }
        }
    }
    retarget(&mut changed, &port, Some(target));
    set_step(journey, from, changed);
    Ok(())
}

/// Deletes a step, and points all references to its continuation.
pub(super) fn delete(journey: &mut Value, id: &str) -> Result<(), EditError> {
    let continuation = continuation(journey, id, step(journey, id)?).to_owned();
    let next_step = resolve(journey, &continuation);
    let was_start = start(journey) == Some(id);
    if let Some(steps) = journey.get_mut("steps") {
        steps.remove(id);
    }
    let has_join = steps(journey)
        .iter()
        .any(|(id, step)| id == JOIN || kind_of(step) == Some("parallel"));
    for (other, mut step) in steps(journey).to_vec() {
        // In reverse, because removing a list item changes the ports after it.
        for port in ports(&step).iter().rev() {
            if port.written(&step) == Some(id) {
                let is_dropped = port.role == Role::Listed && !can_list(&step, &continuation);
                if is_dropped && listed(&step).len() == 1 {
                    let advice =
                        format!("This is the only branch of `{other}`. Delete that step first.");
                    return Err(invalid(&advice));
                }
                retarget(&mut step, port, (!is_dropped).then_some(&continuation));
            }
            if port.written(&step) == Some(JOIN) && !has_join {
                retarget(&mut step, port, Some(END));
            }
        }
        set_step(journey, &other, step);
    }
    if let Some(Value::Map(map)) = journey.get_mut("migrate").and_then(|it| it.get_mut("map")) {
        for (_, target) in map.iter_mut().filter(|(_, it)| it.as_text() == Some(id)) {
            *target = next_step.unwrap_or("exit").into();
        }
    }
    match next_step {
        Some(next_step) if was_start => set_start(journey, next_step),
        None if was_start => drop(journey.remove(START)),
        _ => {}
    }
    Ok(())
}

/// The first other step that a step leads to when it succeeds. A `parallel` continues at `next`.
fn continuation<'v>(journey: &Value, id: &str, step: &'v Value) -> &'v str {
    let is_decision = kind_of(step) == Some("decide");
    let is_success =
        |it: &Port| it.role == Role::Regular || (it.role == Role::Listed && is_decision);
    let ports = ports(step).into_iter().filter(is_success);
    let targets: Vec<&str> = ports
        .map(|it| it.target(step))
        .filter(|it| *it != id)
        .collect();
    let first_step = targets.iter().find(|it| resolve(journey, it).is_some());
    first_step.or(targets.first()).copied().unwrap_or(END)
}

/// Writes a target. The score and the condition of a `decide` arm are keyed by its target.
fn retarget(step: &mut Value, port: &Port, target: Option<&str>) {
    let old = port.target(step).to_owned();
    port.write(step, target);
    for key in ["score", "when"]
        .into_iter()
        .filter(|_| port.role == Role::Listed)
    {
        if let Some(Value::Map(by_arm)) = step.get_mut("decide").and_then(|it| it.get_mut(key))
            && let Some(idx) = by_arm.iter().position(|(arm, _)| *arm == old)
        {
            match target {
                Some(target) => target.clone_into(&mut by_arm[idx].0),
                None => drop(by_arm.remove(idx)),
            }
        }
    }
}

fn listed(step: &Value) -> Vec<&str> {
    let ports = ports(step).into_iter().filter(|it| it.role == Role::Listed);
    ports.map(|it| it.target(step)).collect()
}

/// Whether a target can be another parallel branch or `decide` arm.
fn can_list(step: &Value, target: &str) -> bool {
    let is_empty_branch = [END, JOIN].contains(&target) && kind_of(step) == Some("parallel");
    !is_empty_branch && !listed(step).contains(&target)
}

/// Writes `start` only if the first listed step is not the right one.
fn set_start(journey: &mut Value, id: &str) {
    if start(journey) != Some(id) {
        journey.set_before(START, id.into(), &["steps"]);
    }
}

fn step<'v>(journey: &'v Value, id: &str) -> Result<&'v Value, EditError> {
    let step = journey.get("steps").and_then(|steps| steps.get(id));
    step.ok_or_else(|| EditError::not_found("step", id))
}

fn set_step(journey: &mut Value, id: &str, step: Value) {
    if let Some(steps) = journey.get_mut("steps") {
        steps.set(id, step);
    }
}

fn port(step: &Value, name: &str) -> Result<Port, EditError> {
    let mut edges = ports(step)
        .into_iter()
        .filter(|it| it.role != Role::Default);
    let port = edges.find(|it| it.name == name);
    port.ok_or_else(|| EditError::not_found("connection", name))
}

fn invalid(message: &str) -> EditError {
    EditError::Invalid(message.to_owned())
}
