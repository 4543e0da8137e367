//! A journey's graph for diagrams: all steps and transitions, with short labels.

mod words;

use journey_types::StepId;

use crate::document::step::{falls_through, name_of};
use crate::plan::{Plan, Step, StepIdx, StepKind, Target};

/// A journey to draw.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct JourneyGraph {
    /// The labels of the triggers.
    pub entries: Vec<String>,
    /// The start step, then the other steps in listed order.
    pub steps: Vec<GraphStep>,
    /// The labels of the exit rules.
    pub exits: Vec<String>,
    /// The labels of the goals.
    pub goals: Vec<String>,
}

/// A step to draw.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GraphStep {
    /// Its id.
    pub id: StepId,
    /// The author's title for the step.
    pub title: Option<String>,
    /// The keyword of the step kind.
    pub kind: &'static str,
    /// A summary of the step's action.
    pub text: String,
    /// The outgoing transitions in evaluation order, with failure transitions last.
    pub transitions: Vec<Transition>,
}

/// An outgoing edge of a step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Transition {
    /// The target step, or `None` if the journey ends.
    pub to: Option<StepId>,
    /// The condition label; empty for an unconditional transition.
    pub when: String,
    /// Whether the transition is taken when the step does not succeed.
    pub is_fallback: bool,
}

impl JourneyGraph {
    /// The graph of one version.
    #[must_use]
    pub fn of(plan: &Plan) -> Self {
        let idxs = (0..).map(StepIdx);
        let (first, others): (Vec<_>, Vec<_>) = idxs
            .zip(&plan.steps)
            .partition(|(step_idx, _)| *step_idx == plan.start);
        let steps = first.into_iter().chain(others);
        Self {
            entries: plan.entry.iter().map(words::entry).collect(),
            steps: steps.map(|(_, step)| step_of(plan, step)).collect(),
            exits: plan.exits.iter().map(words::exit).collect(),
            goals: plan.goals.iter().map(words::goal).collect(),
        }
    }
}

fn step_of(plan: &Plan, step: &Step) -> GraphStep {
    let transition = |(target, when, is_fallback)| Transition {
        to: match target {
            Target::Step(step_idx) => Some(plan.step(step_idx).id.clone()),
            Target::End => None,
        },
        when,
        is_fallback,
    };
    let ways = transitions_of(step).into_iter();
    GraphStep {
        id: step.id.clone(),
        title: step.title.clone(),
        kind: name_of(&step.kind),
        text: words::step(step),
        transitions: ways.map(transition).collect(),
    }
}

/// The target, condition label and fallback flag of each transition.
fn transitions_of(step: &Step) -> Vec<(Target, String, bool)> {
    let mut ways: Vec<(Target, String, bool)> = Vec::new();
    let mut refused = None;
    match &step.kind {
        StepKind::WaitUntil(branches) => {
            let branches = branches.iter();
            ways.extend(branches.map(|it| (it.next, words::trigger(&it.trigger), false)));
        }
        StepKind::Split(arms) => {
            let arms = arms.iter();
            ways.extend(arms.map(|it| (it.next, words::arm(it), false)));
        }
        StepKind::Experiment(experiment) => {
            let arms = experiment.all_arms();
            ways.extend(arms.map(|it| (it.next, words::experiment_arm(it, experiment), false)));
        }
        StepKind::Parallel(it) => ways.extend(
            it.branches
                .iter()
                .map(|idx| (Target::Step(*idx), "branch".to_owned(), false)),
        ),
        StepKind::Decide(it) => {
            ways.extend(
                it.targets
                    .iter()
                    .map(|to| (*to, "if best".to_owned(), false)),
            );
            ways.push((it.otherwise, words::ELSE.to_owned(), true));
        }
        StepKind::Message(message) => refused = message.refused,
        StepKind::Call(_)
        | StepKind::Task(_)
        | StepKind::Delay(_)
        | StepKind::Update(_)
        | StepKind::StartJourney(_)
        | StepKind::Emit(_) => {}
    }
    if falls_through(&step.kind) {
        let when = if ways.is_empty() {
            ""
        } else if matches!(step.kind, StepKind::Parallel(_)) {
            "joined"
        } else {
            words::ELSE
        };
        ways.push((step.next, when.to_owned(), false));
    } else if step.only_if.is_some() {
        ways.push((step.next, "skipped".to_owned(), false));
    }
    ways.extend(refused.map(|next| (next, "refused".to_owned(), true)));
    ways.extend(step.on_error.map(|next| (next, "failed".to_owned(), true)));
    let timeout = step.timeout.as_ref();
    ways.extend(timeout.map(|it| (it.next, format!("after {}", it.after), true)));
    ways
}

#[cfg(test)]
mod tests;
