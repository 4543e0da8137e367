//! The wait state and timers of an instance.

use std::collections::BTreeMap;

use journey_types::{EffectKey, Timestamp};
use smallvec::SmallVec;

use super::Usage;
use crate::measure::Measure;

/// The timers of a wait. Most waits have one, which needs no allocation.
pub type ArmedTimers = SmallVec<[ArmedTimer; 1]>;

/// The conditions that wake an instance: its named wake reason (G9).
#[derive(Debug, Clone, PartialEq, Default)]
pub struct WaitState {
    /// Timers armed for it.
    pub timers: ArmedTimers,
    /// Last values of the `when` branches of a wait, by position.
    pub when_values: BTreeMap<u16, bool>,
    /// The effect whose outcome it awaits.
    pub awaited_effect: Option<EffectKey>,
    /// The usage before this wait, kept if a loop back to the step waits only for workers. An
    /// immediate response does not count as a wait in loop detection.
    pub usage: Option<Box<Usage>>,
    /// The number of raised events that led to the awaited effect. An immediate response continues
    /// that chain.
    pub depth: u8,
}

impl WaitState {
    /// The earliest timer that ends the wait.
    pub(crate) fn ends_at(&self) -> Option<Timestamp> {
        let ends = self.timers.iter().filter(|timer| timer.kind.ends_wait());
        ends.map(|timer| timer.due_at).min()
    }
}

impl Measure for WaitState {
    fn size_bytes(&self) -> usize {
        (self.timers.len() + self.when_values.len()) * TIMER_SIZE_BYTES + self.usage.size_bytes()
    }
}

/// The size of a timer or of a condition's value.
const TIMER_SIZE_BYTES: usize = 16;

/// A timer that wakes an instance. It fires in a turn stamped later than `due_at`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct ArmedTimer {
    /// The due time.
    pub due_at: Timestamp,
    /// The timer's purpose.
    pub kind: TimerKind,
}

impl Measure for ArmedTimer {
    fn size_bytes(&self) -> usize {
        TIMER_SIZE_BYTES
    }
}

/// What a timer is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum TimerKind {
    /// The end of a `delay`.
    Delay,
    /// The `after` or `at` branch at this position of a wait.
    Branch(u16),
    /// The `timeout` of the step.
    StepTimeout,
    /// The next instant at which a windowed condition can change.
    Recheck,
    /// The `sla` of a task.
    Sla,
    /// The next evaluation of a deferred message.
    Deferral,
}

impl TimerKind {
    /// Whether the timer makes the instance leave its step.
    pub(crate) const fn ends_wait(self) -> bool {
        matches!(self, Self::Delay | Self::Branch(_) | Self::StepTimeout)
    }
}
