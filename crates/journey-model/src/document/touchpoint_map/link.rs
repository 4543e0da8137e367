//! The link from a touchpoint to journey steps, and which of their counts measure the touchpoint.

use std::ops::Range;

use journey_types::{JourneyId, StepId};

use crate::plan::{Plan, StepIdx};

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

    /// The journey version.
    #[must_use]
    pub const fn plan(&self) -> &'p Plan {
        self.plan
    }
}
