//! The waits behind a step: what an instance comes to without time passing in between.

use std::collections::BTreeSet;

use super::{Plan, Step, StepIdx, StepKind, Target};
use crate::step::{Way, ways_out_of};

impl Plan {
    /// The waits that an instance may come to from a step without resting before.
    #[must_use]
    pub fn waits_behind(&self, step: &Step) -> Vec<StepIdx> {
        let mut waits = Vec::new();
        let mut seen = BTreeSet::new();
        let mut ahead = next_of(step);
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

fn next_of(step: &Step) -> Vec<StepIdx> {
    let ways = ways_out_of(step).into_iter();
    let done = ways.filter(|(_, way)| *way == Way::Done);
    done.filter_map(|(target, _)| match target {
        Target::Step(step_idx) => Some(step_idx),
        Target::End => None,
    })
    .collect()
}
