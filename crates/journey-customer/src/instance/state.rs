//! One run of one journey, as the customer's state has it.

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
    /// Of which journey.
    pub journey: JourneyId,
    /// Of which version; pinned.
    pub version: DefinitionVersion,
    /// With which key.
    pub key: Option<String>,
    /// By what it entered.
    pub entry: EntrySource,
    /// The stamp at which it entered.
    pub entered_at: Timestamp,
    /// The step it is at.
    pub step: StepId,
    /// The stamp at which it came there.
    pub step_entered_at: Timestamp,
    /// By how much pauses of the journey, or another try, have moved what the step's spans count
    /// from.
    pub delayed_by: TimeSpan,
    /// By how much operations have moved the end of its wait, by their numbers.
    pub moved_by: BTreeMap<u32, TimeSpan>,
    /// How far each `reschedule` operation has shifted the instance's dates. Unlike `moved_by`, it
    /// outlasts the step. Parallel branches have the same shifts as their root.
    pub shifts: BTreeMap<u32, TimeSpan>,
    /// On what it waits.
    pub wait: WaitState,
    /// Why it is parked, if it is.
    pub parked: Option<String>,
    /// Its variables.
    pub vars: BTreeMap<String, Value>,
    /// Goals not reached yet, with the instant until which each counts.
    pub open_goals: BTreeMap<String, Option<Timestamp>>,
    /// `since: entry` branches whose event came before their wait.
    pub early_matches: Vec<EarlyMatch>,
    /// Whether another instance of the journey stands for the customer where people are counted.
    pub is_beside: bool,
    /// How many times those inside its journey had been ended when it entered: one more ends it.
    pub n_endings: u32,
    /// Of the time that its journey was paused, how much has been made up for.
    pub paused_total: TimeSpan,
    /// What a pause holds back of it.
    pub held_back: Option<Arc<HeldBack>>,
    /// Whether the journey does nothing for it, to see what it does for the others: only its exits and
    /// goals work.
    pub held_out: bool,
    /// Of a branch: the instance that waits for it at a `parallel`.
    pub parent: Option<InstanceNumber>,
}

/// A branch whose event came before its wait.
#[derive(Debug, Clone, PartialEq)]
pub struct EarlyMatch {
    /// The step of the wait.
    pub step: StepId,
    /// The branch's position in it.
    pub branch_idx: u16,
    /// What the journey reads of the event, if it does.
    pub event: Option<Value>,
    /// Whether it came while a message before the wait was deferred: then it counts for the next
    /// wait alone.
    pub is_of_deferral: bool,
}

/// What a pause of its journey holds back of an instance: there from the first thing on that the
/// pause held back.
#[derive(Debug, Clone, PartialEq)]
pub struct HeldBack {
    /// When it is looked at again by itself; whoever ends the pause has everybody looked at before.
    pub look_at: Timestamp,
    /// Whether the instance stands before its step, to run it then.
    pub runs_step: bool,
    /// Events that came meanwhile, oldest first.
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

    /// Names it in facts.
    pub(crate) fn to_ref(&self) -> InstanceRef {
        InstanceRef {
            number: self.number,
            journey: self.journey.clone(),
            version: self.version,
        }
    }

    /// Whether it stands at a message that waits until it may go out.
    pub(crate) fn is_deferred(&self) -> bool {
        let mut timers = self.wait.timers.iter();
        timers.any(|timer| timer.kind == TimerKind::Deferral)
    }

    /// The first end of a wait by time; `None` where it waits for an answer, or to be heard.
    pub(crate) fn wait_ends_at(&self) -> Option<Timestamp> {
        let is_for_time = self.wait.awaited_effect.is_none() && !self.is_deferred();
        self.wait.ends_at().filter(|_| is_for_time)
    }

    /// The earliest instant at which it has something to do. While a pause holds its timers back
    /// that is the next look at it; windowed conditions of exits are looked at all the same.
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
        // Each with the event by which it entered.
        self.size_bytes() + self.len() * (size_of::<Instance>() + 32 + EVENT_MEMORY_SIZE_BYTES)
    }
}
