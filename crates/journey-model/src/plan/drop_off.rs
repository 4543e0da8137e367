//! Which ends of an instance are drop-offs. Funnels, touchpoint maps and customer lists all ask here.

use journey_types::report::{Dimension, Funnel, Metric, Report, TIMEOUT_REASON, branch_reason};

use super::{ExitTrigger, Plan, StepIdx, StepKind, WaitBranch, WaitTrigger};

/// The exits after which the customer is still in the journey, with another instance.
const REPLACED: [&str; 2] = ["restarted", "merged"];

impl Plan {
    /// Lists the steps of the journey with their totals in a report for [`Funnel::query`].
    #[must_use]
    pub fn funnel(&self, report: &Report) -> Funnel {
        let steps = self.steps.iter().map(|step| step.id.as_str());
        Funnel::of(report, steps, &|key| {
            let (step, reason) = (key.label(Dimension::Step), key.label(Dimension::Reason));
            (key.metric == Metric::Exited && self.is_drop_off_exit(reason))
                || (key.metric == Metric::StepCompleted && self.is_drop_off_move(step, reason))
        })
    }

    /// Whether an exit with this reason is a drop-off. An exit by the event of a goal is a success.
    #[must_use]
    pub fn is_drop_off_exit(&self, reason: &str) -> bool {
        let mut rules = self.exits.iter().filter(|rule| rule.reason == reason);
        let is_success = rules.any(|rule| {
            let ExitTrigger::Event(matching) = &rule.trigger else {
                return false;
            };
            let mut goals = self.goals.iter();
            goals.any(|goal| goal.reached_by.event == matching.event && !goal.is_loss())
        });
        !is_success && !REPLACED.contains(&reason)
    }

    /// Whether a move from this step to the end is a drop-off: a `timeout`, or the timer of a wait
    /// for something else. `reason` is the move's label in reports. A parallel branch that ends is no
    /// drop-off, because its instance continues.
    #[must_use]
    pub fn is_drop_off_move(&self, step: &str, reason: &str) -> bool {
        let idx = step.parse().ok().and_then(|id| self.step_idx(&id));
        let Some(idx) = idx.filter(|idx| !reason.is_empty() && !self.is_in_branch(*idx)) else {
            return false;
        };
        let StepKind::WaitUntil(wait) = &self.step(idx).kind else {
            return reason == TIMEOUT_REASON;
        };
        let mut timers = (0..).zip(wait).filter(|(_, branch)| is_timer(branch));
        reason == TIMEOUT_REASON
            || (!wait.iter().all(is_timer) && timers.any(|(at, _)| branch_reason(at) == reason))
    }

    fn is_in_branch(&self, idx: StepIdx) -> bool {
        self.steps.iter().any(|step| {
            matches!(&step.kind, StepKind::Parallel(parallel) if idx.is_reached_from(&parallel.branches, &self.steps))
        })
    }
}

const fn is_timer(branch: &WaitBranch) -> bool {
    !matches!(
        branch.trigger,
        WaitTrigger::Event { .. } | WaitTrigger::When { .. }
    )
}
