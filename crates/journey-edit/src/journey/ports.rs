//! The places where a step names another step, and the edges that result.

use super::new_step::STEP_KINDS;
use crate::Value;

/// The built-in step that completes an instance.
pub(super) const END: &str = "end";
/// The built-in step that completes a branch, in a journey that has a `parallel` step.
pub(super) const JOIN: &str = "join";
/// The default port of a step, and the key of most targets.
pub(super) const NEXT: &str = "next";
/// The port of the edge to the first step, and the key that names that step.
pub(super) const START: &str = "start";

/// A connection between two steps.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Edge {
    /// The step that the edge leaves, or `None` for the start.
    pub from: Option<String>,
    /// Identifies the edge among those of its step, such as `next`, `split.1` or `timeout`.
    pub port: String,
    /// The target, which may not exist. `None` is the end of the journey or of a parallel branch.
    pub to: Option<String>,
    /// When the edge is taken. Empty if it is always taken.
    pub label: String,
    /// Whether the edge is taken when the step did not succeed.
    pub is_fallback: bool,
}

/// A place in a step that names a target.
pub(super) struct Port {
    pub(super) name: String,
    /// The keys and list indexes that lead to the target. The last key may be absent.
    path: Vec<String>,
    label: String,
    pub(super) role: Role,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    /// An ordinary edge.
    Regular,
    /// An item in a list of distinct steps: a parallel branch, or an arm of `decide`.
    Listed,
    Fallback,
    /// A `next` that only serves as the default of the step's branches.
    Default,
}

impl Port {
    fn new(name: &str, path: &[&str], label: &str, role: Role) -> Self {
        Self {
            name: name.to_owned(),
            path: path.iter().map(|key| (*key).to_owned()).collect(),
            label: label.to_owned(),
            role,
        }
    }

    /// The target that is written at this port.
    pub(super) fn written<'v>(&self, step: &'v Value) -> Option<&'v str> {
        let child = |value: &'v Value, key: &String| match value {
            Value::List(items) => items.get(key.parse::<usize>().ok()?),
            _ => value.get(key),
        };
        self.path.iter().try_fold(step, child)?.as_text()
    }

    /// The target in effect.
    pub(super) fn target<'v>(&self, step: &'v Value) -> &'v str {
        let default = || step.get(NEXT)?.as_text();
        self.written(step).or_else(default).unwrap_or(END)
    }

    /// Writes the target, or removes it for `None`.
    pub(super) fn write(&self, step: &mut Value, target: Option<&str>) -> Option<()> {
        let (last, parents) = self.path.split_last()?;
        let parent = parents.iter().try_fold(step, |value, key| match value {
            Value::List(items) => items.get_mut(key.parse::<usize>().ok()?),
            map => map.get_mut(key),
        })?;
        match (parent, target, last.parse::<usize>()) {
            (Value::List(items), Some(target), Ok(idx)) => *items.get_mut(idx)? = target.into(),
            (Value::List(items), None, Ok(idx)) => drop(items.remove(idx)),
            (map, Some(target), _) => map.set(last, target.into()),
            (map, None, _) => drop(map.remove(last)),
        }
        Some(())
    }
}

/// The kind of a step, such as `delay`.
#[must_use]
pub fn kind_of(step: &Value) -> Option<&'static str> {
    let mut kinds = STEP_KINDS.iter().map(|(kind, ..)| *kind);
    kinds.find(|kind| step.get(kind).is_some())
}

/// All edges of a journey, including the implicit ones: first the start, then those of each step.
#[must_use]
pub fn edges(journey: &Value) -> Vec<Edge> {
    let mut edges = vec![Edge {
        from: None,
        port: START.to_owned(),
        to: start(journey).map(str::to_owned),
        label: String::new(),
        is_fallback: false,
    }];
    for (id, step) in steps(journey) {
        let ports = ports(step).into_iter();
        edges.extend(
            ports
                .filter(|it| it.role != Role::Default)
                .map(|port| Edge {
                    from: Some(id.clone()),
                    to: resolve(journey, port.target(step)).map(str::to_owned),
                    is_fallback: port.role == Role::Fallback,
                    port: port.name,
                    label: port.label,
                }),
        );
    }
    edges
}

pub(super) fn steps(journey: &Value) -> &[(String, Value)] {
    journey.get("steps").map_or(&[], Value::entries)
}

pub(super) fn start(journey: &Value) -> Option<&str> {
    let first = || steps(journey).first().map(|(id, _)| id.as_str());
    journey.get(START).and_then(Value::as_text).or_else(first)
}

/// The step that a target names, or `None` for a built-in step.
pub(super) fn resolve<'t>(journey: &Value, target: &'t str) -> Option<&'t str> {
    let is_join = target == JOIN && !steps(journey).iter().any(|(id, _)| id == JOIN);
    (target != END && !is_join).then_some(target)
}

/// The ports of a step, in the order in which the engine tries them.
pub(super) fn ports(step: &Value) -> Vec<Port> {
    let kind = kind_of(step).unwrap_or("");
    let body = step.get(kind).unwrap_or(&Value::Null);
    let mut ports = branch_ports(kind, body);
    let has_else = body.items().iter().any(|arm| arm.get("else").is_some());
    let (label, role) = match kind {
        "parallel" => ("Then", Role::Regular),
        "split" if !has_else => ("Otherwise", Role::Regular),
        _ if ports.is_empty() => ("", Role::Regular),
        _ if step.get("only_if").is_some() => ("If skipped", Role::Regular),
        _ => ("", Role::Default),
    };
    ports.push(Port::new(NEXT, &[NEXT], label, role));
    for (path, label) in [
        (&["refused"][..], "If not sent"),
        (&["on_error"], "If it fails"),
        (&["timeout", NEXT], "On timeout"),
    ] {
        if step.get(path[0]).is_some() {
            ports.push(Port::new(path[0], path, label, Role::Fallback));
        }
    }
    ports
}

fn branch_ports(kind: &str, body: &Value) -> Vec<Port> {
    let listed = |key: &str, word: &str| -> Vec<Port> {
        let port = |idx: usize| {
            let (name, label) = (format!("{kind}.{idx}"), format!("{word} {}", idx + 1));
            Port::new(&name, &[kind, key, &idx.to_string()], &label, Role::Listed)
        };
        (0..body.get(key).map_or(0, |it| it.items().len()))
            .map(port)
            .collect()
    };
    let branch = |(idx, branch): (usize, &Value)| {
        let (key, label) = match branch.get("else") {
            Some(_) => ("else", "Otherwise".to_owned()),
            None => (NEXT, format!("Branch {}", idx + 1)),
        };
        let path = [kind, &idx.to_string(), key];
        Port::new(&format!("{kind}.{idx}"), &path, &label, Role::Regular)
    };
    match kind {
        "split" | "wait_until" => body.items().iter().enumerate().map(branch).collect(),
        "experiment" => arm_ports(body),
        "parallel" => listed("branches", "Branch"),
        "decide" => {
            let mut ports = listed("arms", "Option");
            let path = [kind, "else"];
            ports.push(Port::new("decide.else", &path, "Otherwise", Role::Fallback));
            ports
        }
        _ => Vec::new(),
    }
}

fn arm_ports(experiment: &Value) -> Vec<Port> {
    let named = experiment
        .get("arms")
        .map_or(&[][..], Value::entries)
        .iter();
    let named = named.map(|(name, arm)| (vec!["arms", name.as_str()], arm));
    let control = experiment.get("control").map(|arm| (vec!["control"], arm));
    let arms: Vec<_> = named.chain(control).collect();
    let weight = |arm: &Value| arm.get("weight")?.scalar_text().parse::<f64>().ok();
    let total: f64 = arms.iter().filter_map(|(_, arm)| weight(arm)).sum();
    let port = |(keys, arm): &(Vec<&str>, &Value)| {
        let name = keys.last().copied().unwrap_or("");
        let label = match weight(arm).filter(|_| total > 0.0) {
            Some(weight) => format!("{name} {}%", (weight / total * 1_000.0).round() / 10.0),
            None => name.to_owned(),
        };
        let path = [&["experiment"], &keys[..], &[NEXT]].concat();
        Port::new(&format!("experiment.{name}"), &path, &label, Role::Regular)
    };
    arms.iter().map(port).collect()
}
