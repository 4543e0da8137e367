//! A journey's steps and edges in plain words. It is read from the YAML without compiling it, so
//! that an incomplete draft can be drawn too.

use std::collections::{BTreeMap, BTreeSet};

use journey_edit::Value;
use journey_edit::journey::{Edge, edges};

use super::subjects::Subjects;
use super::words::{self, field, text};

/// A journey to draw.
#[derive(Debug, Clone)]
pub(crate) struct Diagram {
    pub(crate) triggers: Vec<String>,
    /// In file order.
    pub(crate) steps: Vec<Step>,
    pub(crate) edges: Vec<Edge>,
    pub(crate) exits: Vec<String>,
    pub(crate) goals: Vec<String>,
    /// The ids of the goals that end the journey.
    pub(crate) ending_goals: Vec<String>,
    /// The steps that run in a branch of a `parallel`. After them, only the branch ends.
    in_branches: BTreeSet<String>,
}

/// A step to draw.
#[derive(Debug, Clone)]
pub(crate) struct Step {
    pub(crate) id: String,
    /// The key of its type. Empty if it has no known type.
    pub(crate) kind: &'static str,
    /// Its type in words, such as `Email`.
    pub(crate) kind_label: String,
    /// Such as `Wait 2 days`.
    pub(crate) title: String,
    /// The title, numbered if an earlier step has the same one.
    pub(crate) name: String,
    pub(crate) detail: String,
    /// The id of the content that it sends.
    pub(crate) content: Option<String>,
}

impl Diagram {
    pub(crate) fn of(journey: &Value, subjects: &Subjects) -> Self {
        let steps = field(journey, "steps");
        let mut edges = edges(journey);
        for edge in &mut edges {
            let step = edge.from.as_deref().map(|id| field(steps, id));
            if let Some(label) = step.and_then(|step| words::branch(step, &edge.port, subjects)) {
                edge.label = label;
            } else if edge.port.starts_with("experiment.") {
                edge.label = edge.label.replace('_', " ");
            }
        }
        let described = |key, describe: fn(&Value, &Subjects) -> String| -> Vec<String> {
            let rules = field(journey, key).items().iter();
            rules.map(|it| describe(it, subjects)).collect()
        };
        let goals = field(journey, "goals").items().iter();
        let ending_goals = goals.filter(|goal| *field(goal, "exit") == Value::Bool(true));
        let branches = steps.entries().iter();
        let branches = branches.map(|(_, step)| field(field(step, "parallel"), "branches"));
        let branches = branches.flat_map(Value::items).map(Value::scalar_text);
        Self {
            triggers: described("entry", words::trigger),
            steps: steps_of(steps, subjects),
            exits: described("exit", words::exit),
            goals: described("goals", words::goal),
            ending_goals: ending_goals.map(|goal| text(goal, "id")).collect(),
            in_branches: reachable(&edges, branches.collect()),
            edges,
        }
    }

    pub(crate) fn step(&self, id: &str) -> Option<&Step> {
        self.steps.iter().find(|step| step.id == id)
    }

    /// The name of a step, or its id if the journey has no such step.
    pub(crate) fn name_of(&self, id: &str) -> String {
        self.step(id).map_or(id, |step| &step.name).to_owned()
    }

    /// The edges that leave a step, or the trigger for `None`, with their indexes.
    pub(crate) fn edges_from<'d>(
        &'d self,
        step: Option<&'d str>,
    ) -> impl Iterator<Item = (usize, &'d Edge)> {
        let edges = self.edges.iter().enumerate();
        edges.filter(move |(_, edge)| edge.from.as_deref() == step)
    }

    /// The ids of the steps that a customer can reach from the trigger.
    pub(crate) fn reachable(&self) -> BTreeSet<String> {
        let first = self.edges_from(None).filter_map(|(_, it)| it.to.clone());
        reachable(&self.edges, first.collect())
    }

    /// Where an edge begins, such as `Wait for paid: After 2 days`.
    pub(crate) fn origin_of(&self, edge: &Edge) -> String {
        match (&edge.from, edge.label.as_str()) {
            (None, _) => "the trigger".to_owned(),
            (Some(step), "") => self.name_of(step),
            (Some(step), label) => format!("{}: {label}", self.name_of(step)),
        }
    }

    /// Where an edge leads.
    pub(crate) fn target_of(&self, edge: &Edge) -> String {
        match &edge.to {
            None => self.end_after(edge).to_owned(),
            Some(id) if self.step(id).is_none() => format!("Missing step “{id}”"),
            Some(_) if edge.to == edge.from => "Repeat this step".to_owned(),
            Some(id) => self.name_of(id),
        }
    }

    /// The name of the end to which an edge could lead.
    pub(crate) fn end_after(&self, edge: &Edge) -> &'static str {
        match &edge.from {
            Some(step) if self.in_branches.contains(step) => "End of branch",
            Some(_) | None => "End",
        }
    }

    /// Whether an edge leads to a step that does not exist.
    pub(crate) fn is_dangling(&self, edge: &Edge) -> bool {
        edge.to.as_ref().is_some_and(|id| self.step(id).is_none())
    }
}

fn steps_of(steps: &Value, subjects: &Subjects) -> Vec<Step> {
    let mut n_by_title: BTreeMap<String, u32> = BTreeMap::new();
    let step_of = |(id, step): &(String, Value)| {
        let words = words::step(step, subjects);
        let n = n_by_title.entry(words.title.clone()).or_default();
        *n += 1;
        Step {
            id: id.clone(),
            kind: words.kind,
            kind_label: words.kind_label,
            name: match *n {
                1 => words.title.clone(),
                n => format!("{} ({n})", words.title),
            },
            title: words.title,
            detail: words.detail,
            content: Subjects::content_of(step).map(str::to_owned),
        }
    };
    steps.entries().iter().map(step_of).collect()
}

fn reachable(edges: &[Edge], mut pending: Vec<String>) -> BTreeSet<String> {
    let mut reached = BTreeSet::new();
    while let Some(step) = pending.pop() {
        if reached.insert(step.clone()) {
            let leaving = edges.iter().filter(|it| it.from.as_ref() == Some(&step));
            pending.extend(leaving.filter_map(|it| it.to.clone()));
        }
    }
    reached
}
