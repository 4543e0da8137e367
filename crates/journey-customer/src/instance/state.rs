//! The stored state of a journey instance.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use journey_types::{
    CustomerEvent, DefinitionVersion, InstanceNumber, JourneyId, StepId, TimeSpan, Timestamp, Value,
};

use super::{TimerKind, WaitState};
use crate::entry::EntrySource;
use crate::instance_ref::InstanceRef;
use crate::measure::{EVENT_MEMORY_SIZE_BYTES, Measure, RECORD_SIZE_BYTES};
use crate::packed_map::PackedMap;
use crate::part::MeasureInMemory;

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
    pub is_beside: bool,
    /// The number of times that all instances of the journey had been ended at entry. The instance
    /// ends when that number increases.
    pub n_endings: u32,
    /// The journey's total pause time that the instance has already compensated for.
    pub paused_total: TimeSpan,
    /// The work that a pause has deferred.
    pub held_back: Option<Arc<HeldBack>>,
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
pub struct HeldBack {
    /// The time of the next automatic check. A resume triggers a sweep that checks it sooner.
    pub look_at: Timestamp,
    /// Whether the step has yet to run, and runs on resume.
    pub runs_step: bool,
    /// The events buffered during the pause, oldest first.
    pub events: VecDeque<Arc<CustomerEvent>>,
}

impl Instance {
    /// `active`, `parked` or `held_out`.
    #[must_use]
    pub const fn state_word(&self) -> &'static str {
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
    pub(crate) fn wait_ends_at(&self) -> Option<Timestamp> {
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
        timers.chain(held_back.map(|held| held.look_at)).min()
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
