//! A goal and its conversion window.

use journey_types::{TimeSpan, Timestamp};

use super::{Delay, EventMatch, Plan, Step, StepIdx, StepKind, Target, ValueSource, WaitTrigger};
use crate::document::step::transitions_of;

/// A `goals` item.
#[derive(Debug, Clone)]
pub struct Goal {
    /// Its id, unique in the journey.
    pub id: String,
    /// The conversion event.
    pub reached_by: EventMatch,
    /// The conversion window, which can outlast the instance. `None` means until the instance ends.
    pub within: Option<TimeSpan>,
    /// Whether the window starts at the instance's first message, and not at its entry.
    pub starts_at_message: bool,
    /// Ends the instance as completed.
    pub exit: bool,
    /// The revenue of a conversion: a number, or an expression on the goal's event.
    pub value: Option<ValueSource>,
}

impl Goal {
    /// The deadline of a window that waits for the first message. No event is early enough for it.
    pub const NOT_STARTED: Timestamp = Timestamp::EPOCH;

    /// The deadline for an instance that enters at this time.
    #[must_use]
    pub fn deadline(&self, entered_at: Timestamp) -> Option<Timestamp> {
        if self.starts_at_message {
            return Some(Self::NOT_STARTED);
        }
        self.within.map(|within| entered_at.plus(within))
    }
}

impl Plan {
    /// The longest fixed time that can pass before an instance's first message. It ignores loops,
    /// and waits for a date.
    pub(crate) fn longest_wait_for_message(&self) -> Option<TimeSpan> {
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
