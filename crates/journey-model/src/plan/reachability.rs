//! Finds the steps and waits that an instance can reach from a step.

use std::collections::BTreeSet;

use super::{Plan, Step, StepIdx, StepKind, Target};
use crate::document::step::{TransitionCause, transitions_of};

impl Plan {
    /// The waits at which a new instance can arrive without waiting before.
    #[must_use]
    pub fn first_waits(&self) -> Vec<StepIdx> {
        self.waits_among(vec![self.start])
    }

    /// The waits that an instance can reach from a step without waiting in between.
    #[must_use]
    pub fn waits_behind(&self, step: &Step) -> Vec<StepIdx> {
        self.waits_among(next_of(step))
    }

    fn waits_among(&self, mut ahead: Vec<StepIdx>) -> Vec<StepIdx> {
        let mut waits = Vec::new();
        let mut seen = BTreeSet::new();
        while let Some(step_idx) = ahead.pop() {
            if !seen.insert(step_idx) {
                continue;
            }
            let step = self.step(step_idx);
            match &step.kind {
                StepKind::WaitUntil(_) => waits.push(step_idx),
                StepKind::Parallel(parallel) => ahead.extend(&parallel.branches),
                StepKind::Call(_) | StepKind::Task(_) | StepKind::Delay(_) => {}
                StepKind::Message(_)
                | StepKind::Split(_)
                | StepKind::Experiment(_)
                | StepKind::Update(_)
                | StepKind::Decide(_)
                | StepKind::StartJourney(_)
                | StepKind::Emit(_) => ahead.extend(next_of(step)),
            }
        }
        waits
    }
}

impl StepIdx {
    /// Whether this step is one of `starts`, or is reachable from them.
    #[must_use]
    pub fn is_reached_from(self, starts: &[Self], steps: &[Step]) -> bool {
        let (mut seen, mut ahead) = (BTreeSet::new(), starts.to_vec());
        while let Some(idx) = ahead.pop() {
            if seen.insert(idx) {
                let ways = transitions_of(&steps[usize::from(idx.0)]).into_iter();
                ahead.extend(ways.filter_map(|(to, _)| {
                    if let Target::Step(to) = to {
                        Some(to)
                    } else {
                        None
                    }
                }));
            }
        }
        seen.contains(&self)
    }
}

fn next_of(step: &Step) -> Vec<StepIdx> {
    let ways = transitions_of(step).into_iter();
    let done = ways.filter(|(_, way)| *way == TransitionCause::Done);
    done.filter_map(|(target, _)| match target {
        Target::Step(step_idx) => Some(step_idx),
        Target::End => None,
    })
    .collect()
}
