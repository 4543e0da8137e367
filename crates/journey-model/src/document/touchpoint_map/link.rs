//! The link from a touchpoint to journey steps, and which of their counts measure the touchpoint.

use std::ops::Range;

use journey_types::report::{TIMEOUT_REASON, branch_reason};
use journey_types::{JourneyId, StepId};

use crate::plan::{Plan, StepIdx, StepKind, WaitBranch, WaitTrigger};

/// The steps of one journey that implement a touchpoint.
#[derive(Debug, Clone)]
pub struct TouchpointLink {
    /// The journey.
    pub journey: JourneyId,
    /// The steps, without duplicates.
    pub steps: Vec<StepId>,
    /// The position of each step's id in the source.
    pub(crate) spans: Vec<Range<usize>>,
}

/// A link whose steps all exist in a journey version.
#[derive(Debug)]
pub struct LinkedSteps<'p> {
    plan: &'p Plan,
    idxs: Vec<StepIdx>,
}

impl TouchpointLink {
    /// Finds the steps in a version of the journey.
    ///
    /// # Errors
    /// The first step that the version does not have.
    pub fn resolve<'p>(&self, plan: &'p Plan) -> Result<LinkedSteps<'p>, &StepId> {
        let idxs = self.steps.iter().map(|id| plan.step_idx(id).ok_or(id));
        let idxs = idxs.collect::<Result<_, _>>()?;
        Ok(LinkedSteps { plan, idxs })
    }
}

impl<'p> LinkedSteps<'p> {
    /// The steps whose arrivals add up to the reach: those that follow no other linked step. Of the
    /// steps of a loop, the first listed one counts.
    #[must_use]
    pub fn first_steps(&self) -> Vec<&'p StepId> {
        let leads_to = |from: StepIdx, to: StepIdx| to.is_reached_from(&[from], &self.plan.steps);
        let listed = self.idxs.iter().copied().enumerate();
        let first = listed.clone().filter(|&(at, step)| {
            let precedes = |(other_at, other): (usize, StepIdx)| {
                leads_to(other, step) && (other_at < at || !leads_to(step, other))
            };
            !listed.clone().any(precedes)
        });
        first.map(|(_, idx)| &self.plan.step(idx).id).collect()
    }

    /// The report labels, step and reason, of the moves to the end that are drop-offs: a `timeout`,
    /// or the timer of a wait for something else. A parallel branch that ends is no drop-off,
    /// because its instance continues.
    #[must_use]
    pub fn timeouts(&self) -> Vec<(&'p StepId, String)> {
        let steps = &self.plan.steps;
        let branches = steps.iter().flat_map(|step| match &step.kind {
            StepKind::Parallel(parallel) => parallel.branches.clone(),
            _ => Vec::new(),
        });
        let branches: Vec<StepIdx> = branches.collect();
        let mut labels = Vec::new();
        for idx in &self.idxs {
            if idx.is_reached_from(&branches, steps) {
                continue;
            }
            let step = self.plan.step(*idx);
            labels.push((&step.id, TIMEOUT_REASON.to_owned()));
            if let StepKind::WaitUntil(wait) = &step.kind
                && !wait.iter().all(is_timer)
            {
                let timers = (0..).zip(wait).filter(|(_, branch)| is_timer(branch));
                labels.extend(timers.map(|(at, _)| (&step.id, branch_reason(at))));
            }
        }
        labels
    }
}

const fn is_timer(branch: &WaitBranch) -> bool {
    !matches!(
        branch.trigger,
        WaitTrigger::Event { .. } | WaitTrigger::When { .. }
    )
}
