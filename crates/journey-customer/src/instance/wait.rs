//! On what an instance waits.

use std::collections::BTreeMap;

use journey_types::{EffectKey, Timestamp};
use smallvec::SmallVec;

use super::Usage;
use crate::measure::Measure;

/// The timers of a wait. Most waits have one, which needs no allocation.
pub type ArmedTimers = SmallVec<[ArmedTimer; 1]>;

/// On what an instance waits: its named wake reason (G9).
#[derive(Debug, Clone, PartialEq, Default)]
pub struct WaitState {
    /// Timers armed for it.
    pub timers: ArmedTimers,
    /// Last values of the `when` branches of a wait, by position.
    pub when_values: BTreeMap<u16, bool>,
    /// The effect whose outcome it awaits.
    pub awaited_effect: Option<EffectKey>,
    /// What it did before it came to wait, where only answers of workers part it from coming here
    /// again: an answer that comes at once is no wait.
    pub usage: Option<Box<Usage>>,
    /// How many raised events led to the effect it awaits: what follows from an answer that comes
    /// at once is deeper still.
    pub depth: u8,
}

impl WaitState {
    /// When time alone ends it.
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

/// What a timer, or the value of a condition, takes.
const TIMER_SIZE_BYTES: usize = 16;

/// A timer that wakes an instance. It fires in a turn stamped later than `due_at`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct ArmedTimer {
    /// When.
    pub due_at: Timestamp,
    /// What for.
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
    /// A message that waits is ruled on anew.
    Deferral,
}

impl TimerKind {
    /// Whether the instance leaves its step by it.
    pub(crate) const fn ends_wait(self) -> bool {
        matches!(self, Self::Delay | Self::Branch(_) | Self::StepTimeout)
    }
}
