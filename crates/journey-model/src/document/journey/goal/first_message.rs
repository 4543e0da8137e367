//! How long an instance can wait for its first message, to compare with a goal's window.

use journey_types::TimeSpan;

use crate::document::step::transitions_of;
use crate::plan::{Delay, Plan, Step, StepIdx, StepKind, Target, WaitTrigger};

impl Plan {
    /// The longest fixed time that can pass before an instance's first message. It ignores loops,
    /// and waits for a date.
    pub(super) fn longest_wait_for_message(&self) -> Option<TimeSpan> {
        self.wait_from(self.start, &mut vec![None; self.steps.len()])
    }

    /// `known` has the result of each visited step; `None` inside it means that no message follows.
    fn wait_from(&self, idx: StepIdx, known: &mut [Option<Option<TimeSpan>>]) -> Option<TimeSpan> {
        let step = self.step(idx);
        if matches!(step.kind, StepKind::Message(_)) {
            return Some(TimeSpan::ZERO);
        }
        if let Some(result) = known[usize::from(idx.0)] {
            return result;
        }
        known[usize::from(idx.0)] = Some(None);
        let mut longest = None;
        for (target, _) in transitions_of(step) {
            if let Target::Step(next) = target {
                longest = longest.max(self.wait_from(next, known));
            }
        }
        let total = longest.map(|rest| TimeSpan::from_ms(rest.ms() + fixed_wait(step).ms()));
        known[usize::from(idx.0)] = Some(total);
        total
    }
}

/// The time after which an instance leaves the step at the latest; zero if the step names none.
fn fixed_wait(step: &Step) -> TimeSpan {
    let mut spans = Vec::from_iter(step.timeout.map(|timeout| timeout.after));
    if let StepKind::Delay(Delay::For { span, .. }) = &step.kind {
        spans.push(*span);
    } else if let StepKind::WaitUntil(branches) = &step.kind {
        for branch in branches {
            if let WaitTrigger::After { span, .. } = branch.trigger {
                spans.push(span);
            }
        }
    }
    spans.into_iter().min().unwrap_or_default()
}
