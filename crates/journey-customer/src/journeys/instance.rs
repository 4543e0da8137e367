//! Instances: how they begin, move, wait and end. `instance/apply.rs` applies their facts.

mod apply;
pub(crate) mod branch;
pub(crate) mod customer_view;
pub(crate) mod fact;
pub(crate) mod key;
pub(crate) mod retry;
mod transitions;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use journey_types::report::{TIMEOUT_REASON, branch_reason};
use journey_types::{
    CustomerEvent, DefinitionVersion, EffectKey, InstanceNumber, JourneyId, StepId, TimeSpan,
    Timestamp, Value,
};
use smallvec::SmallVec;

use super::entry::EntrySource;
use crate::kernel::{
    EVENT_MEMORY_SIZE_BYTES, InstanceRef, Measure, MeasureInMemory, PackedMap, RECORD_SIZE_BYTES,
};

/// The size of a timer or of a condition's value.
const TIMER_SIZE_BYTES: usize = 16;

/// How an instance left a step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Departure {
    /// Done.
    Done,
    /// `only_if` was false.
    Skipped,
    /// The step's `timeout` expired.
    TimedOut,
    /// The branch or arm at this position, 0 for the first.
    Branch(u16),
    /// The wait's due time had already passed on arrival, so the instance continued immediately.
    AlreadyDue {
        /// The branch of a wait; `None` for a delay.
        branch_idx: Option<u16>,
        /// The due time.
        due_at: Timestamp,
    },
    /// The step failed, and the instance went to `on_error` (or, for a message, to `next`).
    Failed(String),
    /// The arbiter skipped the message, and the instance went to `refused`.
    Refused(String),
}

impl Departure {
    /// Names the path from a step to the end, to distinguish a drop-off from a normal completion.
    pub(crate) fn end_reason(&self) -> String {
        match self {
            Self::TimedOut => TIMEOUT_REASON.to_owned(),
            Self::Branch(branch_idx) => branch_reason(*branch_idx),
            Self::AlreadyDue { branch_idx, .. } => {
                branch_idx.map(branch_reason).unwrap_or_default()
            }
            Self::Done | Self::Skipped | Self::Failed(_) | Self::Refused(_) => String::new(),
        }
    }
}

/// How an instance ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Ending {
    /// The instance finished its last step.
    Completed,
    /// A goal with `exit: true` ended it as completed.
    Goal(String),
    /// An exit rule, or [`Ending::RESTARTED`].
    Exited(String),
}

impl Ending {
    /// The reason of an instance that a newer one replaces (`on_conflict: restart`); no exit rule
    /// may give it.
    pub(crate) const RESTARTED: &str = "restarted";

    /// The exit reason of a held-out instance whose attribution window has ended.
    pub(crate) const HELD_OUT: &str = "held_out";

    /// The exit reason of an instance that a merge made redundant.
    pub(crate) const MERGED: &str = "merged";

    /// The reason of the instances of an erased customer.
    pub(crate) const ERASED: &str = "erased";

    /// The outcome as journeys read it: `completed`, a goal id or `exited:<reason>`.
    #[must_use]
    pub fn outcome(&self) -> String {
        match self {
            Self::Completed => "completed".to_owned(),
            Self::Goal(goal) => goal.clone(),
            Self::Exited(reason) => format!("exited:{reason}"),
        }
    }

    /// The inverse of [`Self::outcome`], which is the form that the state stores.
    #[must_use]
    pub fn from_outcome(outcome: &str) -> Self {
        match outcome.strip_prefix("exited:") {
            Some(reason) => Self::Exited(reason.to_owned()),
            None if outcome == "completed" => Self::Completed,
            None => Self::Goal(outcome.to_owned()),
        }
    }
}

/// Running instances (active or parked).
pub type Instances = PackedMap<InstanceNumber, Arc<Instance>>;

/// One run of one journey.
#[derive(Debug, Clone, PartialEq)]
pub struct Instance {
    /// Its number.
    pub number: InstanceNumber,
    /// The journey.
    pub journey: JourneyId,
    /// The pinned journey version.
    pub version: DefinitionVersion,
    /// The instance key.
    pub key: Option<String>,
    /// The cause of the entry.
    pub entry: EntrySource,
    /// The stamp at which it entered.
    pub entered_at: Timestamp,
    /// The current step.
    pub step: StepId,
    /// The stamp at which the instance reached the step.
    pub step_entered_at: Timestamp,
    /// How far pauses, retries and moved waits have shifted the base time of the step's durations.
    pub delayed_by: TimeSpan,
    /// How far each operation has moved the end of the wait, by operation number.
    pub moved_by: BTreeMap<u32, TimeSpan>,
    /// How far each `reschedule` operation has shifted the instance's dates. Unlike `moved_by`, it
    /// outlasts the step. Parallel branches have the same shifts as their root.
    pub shifts: BTreeMap<u32, TimeSpan>,
    /// The current wait.
    pub wait: WaitState,
    /// Why it is parked, if it is.
    pub parked: Option<String>,
    /// Its variables.
    pub vars: BTreeMap<String, Value>,
    /// Goals not reached yet, with the instant until which each counts.
    pub open_goals: BTreeMap<String, Option<Timestamp>>,
    /// `since: entry` branches whose event came before their wait.
    pub early_matches: Vec<EarlyMatch>,
    /// Whether another instance already counts the customer as in the journey.
    pub is_secondary: bool,
    /// The number of times that all instances of the journey had been ended at entry. The instance
    /// ends when that number increases.
    pub n_endings: u32,
    /// The journey's total pause time that the instance has already compensated for.
    pub paused_total: TimeSpan,
    /// The work that a pause has deferred.
    pub held_back: Option<Arc<PauseHold>>,
    /// Whether the instance is in the holdout. It runs no steps, but exits and goals apply.
    pub held_out: bool,
    /// For a branch, the instance that waits for it at a `parallel`.
    pub parent: Option<InstanceNumber>,
}

/// A branch whose event came before its wait.
#[derive(Debug, Clone, PartialEq)]
pub struct EarlyMatch {
    /// The step of the wait.
    pub step: StepId,
    /// The branch's position in it.
    pub branch_idx: u16,
    /// The event data that the journey reads, if any.
    pub event: Option<Value>,
    /// Whether the event arrived while a message was deferred, and counts only for the next wait.
    pub is_of_deferral: bool,
}

/// The deferred work of a paused instance. Created when the pause first defers something.
#[derive(Debug, Clone, PartialEq)]
pub struct PauseHold {
    /// The time of the next automatic check. A resume triggers a sweep that checks it sooner.
    pub recheck_at: Timestamp,
    /// Whether the step has yet to run, and runs on resume.
    pub runs_step: bool,
    /// The events buffered during the pause, oldest first.
    pub events: VecDeque<Arc<CustomerEvent>>,
}

impl Instance {
    /// `active`, `parked` or `held_out`.
    #[must_use]
    pub const fn state_name(&self) -> &'static str {
        match (&self.parked, self.held_out) {
            (Some(_), _) => "parked",
            (None, true) => "held_out",
            (None, false) => "active",
        }
    }

    /// The total by which operators have rescheduled the instance.
    #[must_use]
    pub fn shift(&self) -> TimeSpan {
        TimeSpan::from_ms(self.shifts.values().map(|by| by.ms()).sum())
    }

    /// The reference to this instance for use in facts.
    pub(crate) fn to_ref(&self) -> InstanceRef {
        InstanceRef {
            number: self.number,
            journey: self.journey.clone(),
            version: self.version,
        }
    }

    /// Whether the instance is waiting for a deferred message.
    pub(crate) fn is_deferred(&self) -> bool {
        let mut timers = self.wait.timers.iter();
        timers.any(|timer| timer.kind == TimerKind::Deferral)
    }

    /// When a timed wait ends; `None` while waiting for an effect's outcome or a deferred message.
    pub(super) fn wait_ends_at(&self) -> Option<Timestamp> {
        let is_for_time = self.wait.awaited_effect.is_none() && !self.is_deferred();
        self.wait.ends_at().filter(|_| is_for_time)
    }

    /// The instance's earliest due time. During a pause, only the next pause check and the rechecks
    /// of windowed exit conditions count.
    pub(crate) fn next_due_at(&self) -> Option<Timestamp> {
        let timers = self.wait.timers.iter();
        let held_back = self.held_back.as_deref();
        let timers = timers
            .filter(|timer| held_back.is_none() || timer.kind == TimerKind::Recheck)
            .map(|timer| timer.due_at);
        timers.chain(held_back.map(|held| held.recheck_at)).min()
    }
}

impl Measure for Instance {
    fn size_bytes(&self) -> usize {
        let texts = self.journey.as_str().len() + self.step.as_str().len();
        let n_listed = self.open_goals.len() + self.early_matches.len() + self.moved_by.len();
        let lists = (n_listed + self.shifts.len()) * RECORD_SIZE_BYTES;
        let early_events = self
            .early_matches
            .iter()
            .map(|early| early.event.size_bytes());
        let kept = self.held_back.iter().map(|held| held.events.size_bytes());
        RECORD_SIZE_BYTES
            + texts
            + self.key.size_bytes()
            + self.parked.size_bytes()
            + lists
            + self.entry.size_bytes()
            + self.vars.size_bytes()
            + kept.sum::<usize>()
            + early_events.sum::<usize>()
            + self.wait.size_bytes()
    }
}

impl Measure for Instances {
    fn size_bytes(&self) -> usize {
        self.values().map(Measure::size_bytes).sum()
    }
}

impl MeasureInMemory for Instances {
    fn memory_size_bytes(&self) -> usize {
        // Each instance includes its entry event.
        self.size_bytes() + self.len() * (size_of::<Instance>() + 32 + EVENT_MEMORY_SIZE_BYTES)
    }
}

/// The timers of a wait. Most waits have one, which needs no allocation.
pub type ArmedTimers = SmallVec<ArmedTimer, 1>;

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
    pub(super) fn ends_at(&self) -> Option<Timestamp> {
        let ends = self.timers.iter().filter(|timer| timer.kind.ends_wait());
        ends.map(|timer| timer.due_at).min()
    }
}

impl Measure for WaitState {
    fn size_bytes(&self) -> usize {
        (self.timers.len() + self.when_values.len()) * TIMER_SIZE_BYTES + self.usage.size_bytes()
    }
}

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

/// The purpose of a timer.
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
    pub(super) const fn ends_wait(self) -> bool {
        matches!(self, Self::Delay | Self::Branch(_) | Self::StepTimeout)
    }
}

/// An instance's usage since its last wait, across all pauses of its turn.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Usage {
    /// Steps it took.
    pub n_steps: u32,
    /// Bytes of the facts that its steps made.
    pub size_bytes: u64,
    /// Messages it was granted, by step.
    pub messages: BTreeMap<StepId, u32>,
}

impl Measure for Usage {
    fn size_bytes(&self) -> usize {
        let messages = self.messages.keys().map(|step| step.as_str().len() + 4);
        16 + messages.sum::<usize>()
    }
}

impl Measure for BTreeMap<InstanceNumber, Usage> {
    fn size_bytes(&self) -> usize {
        self.values().map(Measure::size_bytes).sum()
    }
}
