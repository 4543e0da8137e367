//! The graph of a journey in wire form.

use journey_model::{GraphStep, JourneyGraph, Transition};
use journey_proto::v1 as wire;

/// Converts the graph of a journey.
pub fn graph_to_wire(graph: &JourneyGraph) -> wire::JourneyGraph {
    wire::JourneyGraph {
        entries: graph.entries.clone(),
        steps: graph.steps.iter().map(step_to_wire).collect(),
        exits: graph.exits.clone(),
        goals: graph.goals.clone(),
    }
}

pub(crate) fn step_to_wire(step: &GraphStep) -> wire::JourneyStep {
    wire::JourneyStep {
        id: step.id.to_string(),
        kind: step.kind.to_owned(),
        text: step.text.clone(),
        transitions: step.transitions.iter().map(transition_to_wire).collect(),
        title: step.title.clone().unwrap_or_default(),
    }
}

fn transition_to_wire(transition: &Transition) -> wire::JourneyTransition {
    let to = transition.to.as_ref();
    wire::JourneyTransition {
        to: to.map_or_else(String::new, ToString::to_string),
        when: transition.when.clone(),
        is_fallback: transition.is_fallback,
        outcome: to.map_or_else(|| COMPLETED.to_owned(), |_| String::new()),
    }
}

/// The outcome for a customer who reaches the end of the steps.
const COMPLETED: &str = "completed";
