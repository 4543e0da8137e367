//! Journey entries: their causes, the entry queues, and the per-journey state that spans all
//! instances and versions.

pub(crate) mod fact;
mod schedule_timer;
mod source;

use std::collections::{BTreeMap, VecDeque};

use journey_types::{DefinitionVersion, InstanceNumber, JourneyId, Timestamp};

pub use self::schedule_timer::ScheduleTimer;
pub use self::source::{EndedJourney, Enrollment, EntrySource};
use crate::experiment::Participation;
use crate::measure::{Measure, RECORD_SIZE_BYTES};
use crate::packed_map::PackedMap;
use crate::part::{Empty, MeasureInMemory};

/// A customer's per-journey state that outlives instances.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Journeys {
    /// By journey.
    pub memories: PackedMap<JourneyId, JourneyMemory>,
    /// Goals that still count though their instance ended.
    pub watched_goals: Vec<WatchedGoal>,
    /// Entries that wait for a resume, oldest first.
    pub pending: Vec<crate::PendingEntry>,
    /// The last version of each journey whose schedule condition could not be evaluated.
    pub reported_failures: BTreeMap<JourneyId, DefinitionVersion>,
    /// The timers of anniversaries and of schedules in the customer's time zone.
    pub timers: PackedMap<JourneyId, ScheduleTimer>,
}

/// A customer's record of one journey, across all instances and versions.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct JourneyMemory {
    /// The newest instance's state: `active`, `parked`, `completed`, `exited`, `held_out`; with its
    /// number.
    pub newest: Option<(InstanceNumber, &'static str)>,
    /// The newest instance's outcome, empty while it runs.
    pub outcome: String,
    /// Entries remembered for `never` and `min_gap`: by key (`""` without), (last entered at,
    /// remembered until).
    pub entries: BTreeMap<String, (Timestamp, Timestamp)>,
    /// Queued entries by key (`""` without a key), oldest first, at most 10.
    pub queue: BTreeMap<String, VecDeque<EntrySource>>,
    /// In which experiments the customer took part, by the id of the step; the holdout by `""`.
    pub participations: BTreeMap<String, Participation>,
    /// The last run of the journey's `schedule` in which the customer entered. It prevents a second
    /// entry if the leader fails during the wave.
    pub scheduled_at: Option<Timestamp>,
}

impl JourneyMemory {
    /// Whether the customer has entered or is queued for a scheduled run at or after this time.
    pub(crate) fn has_run_since(&self, since: Timestamp) -> bool {
        let mut queued = self.queue.values().flatten();
        self.scheduled_at >= Some(since)
            || queued.any(|it| matches!(it, EntrySource::Scheduled(at) if *at >= since))
    }
}

/// A goal that counts after its instance ended.
#[derive(Debug, Clone, PartialEq)]
pub struct WatchedGoal {
    /// The instance.
    pub instance: InstanceNumber,
    /// The journey.
    pub journey: JourneyId,
    /// The journey version.
    pub version: DefinitionVersion,
    /// The instance key.
    pub key: Option<String>,
    /// The cause of the entry.
    pub entry: EntrySource,
    /// The goal id.
    pub goal: String,
    /// The end of the attribution window.
    pub until: Timestamp,
}

impl Empty for Journeys {
    const EMPTY: &'static Self = &Self {
        memories: PackedMap::new(),
        watched_goals: Vec::new(),
        pending: Vec::new(),
        reported_failures: BTreeMap::new(),
        timers: PackedMap::new(),
    };
}

impl Measure for Journeys {
    fn size_bytes(&self) -> usize {
        let memories = self.memories.values().map(Measure::size_bytes);
        let timers = self.timers.keys();
        let timers = timers.map(|it| it.as_str().len() + size_of::<ScheduleTimer>());
        memories.chain(timers).sum::<usize>()
            + self.watched_goals.size_bytes()
            + self.pending_size_bytes()
    }
}

impl MeasureInMemory for Journeys {
    fn memory_size_bytes(&self) -> usize {
        self.size_bytes()
            + self.memories.len() * size_of::<(JourneyId, JourneyMemory)>()
            + self.watched_goals.len() * size_of::<WatchedGoal>()
    }
}

impl Measure for JourneyMemory {
    fn size_bytes(&self) -> usize {
        let entries = self.entries.keys().map(|key| key.len() + 24);
        let queued = self.queue.values().map(Measure::size_bytes);
        let participations = self.participations.iter();
        let participations =
            participations.map(|(experiment, part)| experiment.len() + part.size_bytes());
        RECORD_SIZE_BYTES
            + self.outcome.len()
            + entries.sum::<usize>()
            + queued.sum::<usize>()
            + participations.sum::<usize>()
    }
}

impl Measure for WatchedGoal {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES + self.goal.len() + self.entry.size_bytes()
    }
}
