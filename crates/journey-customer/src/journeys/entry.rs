//! Journey entries: their causes, the entry queues, and the per-journey state that spans all
//! instances and versions. `rules` matches triggers, and `admission` applies the re-entry policy.

mod admission;
pub(super) mod dry_run;
pub(crate) mod fact;
mod late;
pub(super) mod old_events;
mod pending;
mod rules;
mod schedules;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use journey_model::RunCursor;
use journey_types::limits::{PROPERTIES_SIZE_BYTES_MAX, VALUE_DEPTH_MAX};
use journey_types::{
    CustomerEvent, CustomerId, DefinitionVersion, EnrollmentId, InstanceNumber, JourneyId, StepId,
    Timestamp, Value,
};

use super::experiment::Participation;
use crate::kernel::{Empty, Measure, MeasureInMemory, PackedMap, RECORD_SIZE_BYTES, Rejection};

/// A customer's per-journey state that outlives instances.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Journeys {
    /// By journey.
    pub memories: PackedMap<JourneyId, JourneyRecord>,
    /// Goals that still count though their instance ended.
    pub watched_goals: Vec<WatchedGoal>,
    /// Entries that wait for a resume, oldest first.
    pub pending: Vec<PendingEntry>,
    /// The last version of each journey whose schedule condition could not be evaluated.
    pub reported_failures: BTreeMap<JourneyId, DefinitionVersion>,
    /// The timers of anniversaries and of schedules in the customer's time zone.
    pub timers: PackedMap<JourneyId, ScheduleTimer>,
}

/// A customer's record of one journey, across all instances and versions.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct JourneyRecord {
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
    /// The goals that have counted a conversion of the customer. Since stored format 6.
    pub reached_goals: BTreeSet<String>,
    /// The steps at which an instance has dropped off. Since stored format 6.
    pub dropped_at: BTreeSet<StepId>,
}

impl JourneyRecord {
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
            + self.memories.len() * size_of::<(JourneyId, JourneyRecord)>()
            + self.watched_goals.len() * size_of::<WatchedGoal>()
    }
}

impl Measure for JourneyRecord {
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
            + self.reached_goals.iter().map(String::len).sum::<usize>()
            + self
                .dropped_at
                .iter()
                .map(|step| step.as_str().len())
                .sum::<usize>()
    }
}

impl Measure for WatchedGoal {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES + self.goal.len() + self.entry.size_bytes()
    }
}

/// The customer's position in the runs of one trigger.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct ScheduleTimer {
    /// Identifies the trigger and the date of the anniversary. When it changes, earlier runs of the
    /// new trigger or date do not count.
    pub key: u64,
    /// The runs that are done.
    pub cursor: RunCursor,
    /// When the timer fires. `None` if there is no further run.
    pub due_at: Option<Timestamp>,
}

impl ScheduleTimer {
    /// Combines the timers of two merged customers. A run that either of them had is done.
    pub(crate) fn merge_from(&mut self, other: Self) {
        let local_time = self.cursor.local_time.max(other.cursor.local_time);
        let year = self.cursor.year.max(other.cursor.year);
        if self.due_at.is_none() {
            *self = other;
        }
        (self.cursor.local_time, self.cursor.year) = (local_time, year);
    }
}

impl Journeys {
    /// The customer's participation in an experiment of a journey.
    pub(crate) fn participation(
        &self,
        journey: &JourneyId,
        experiment: &str,
    ) -> Option<&Participation> {
        self.memories.get(journey)?.participations.get(experiment)
    }

    /// Adds the pending entries of a merged customer, in the order in which their triggers fired.
    pub(crate) fn merge_pending(&mut self, others: Vec<PendingEntry>) {
        for other in others {
            if !self
                .pending
                .iter()
                .any(|it| it.covers(&other.journey, &other.entry))
            {
                self.pending.push(other);
            }
        }
        self.pending.sort_by_key(|it| it.at);
    }

    /// The encoded size of the pending entries and the reported failures.
    fn pending_size_bytes(&self) -> usize {
        self.pending.size_bytes() + self.reported_failures.len() * RECORD_SIZE_BYTES
    }
}

/// An entry that waits for its journey to be resumed.
#[derive(Debug, Clone, PartialEq)]
pub struct PendingEntry {
    /// The journey.
    pub journey: JourneyId,
    /// The instance key when the trigger fired.
    pub key: Option<String>,
    /// The trigger.
    pub entry: EntrySource,
    /// When the trigger fired.
    pub at: Timestamp,
    /// How many times the journey's running instances had been ended by then.
    pub n_endings: u32,
    /// Later events that the instance may wait for, oldest first.
    pub events: Vec<Arc<CustomerEvent>>,
    /// The identifier for which the trigger fired. The entry leaves with it in a split.
    pub identifier: CustomerId,
}

impl PendingEntry {
    /// Whether this entry already covers that trigger.
    fn covers(&self, journey: &JourneyId, entry: &EntrySource) -> bool {
        self.journey == *journey
            && entry.is_recurring()
            && std::mem::discriminant(&self.entry) == std::mem::discriminant(entry)
            && self.entry.membership() == entry.membership()
    }
}

impl Measure for PendingEntry {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES
            + self.journey.as_str().len()
            + self.identifier.as_str().len()
            + self.key.size_bytes()
            + self.entry.size_bytes()
            + self.events.size_bytes()
    }
}

/// The cause of an entry, which expressions read as `entry` and `input`.
#[derive(Debug, Clone, PartialEq)]
pub enum EntrySource {
    /// An event of the customer.
    Event(Arc<CustomerEvent>),
    /// An enroll call.
    Enrolled(Arc<Enrollment>),
    /// The journey's `qualify` condition became true.
    Qualified,
    /// The journey's schedule enrolled matching customers at this time.
    Scheduled(Timestamp),
    /// Another journey ended.
    AfterJourney(Arc<EndedJourney>),
}

/// A journey that ended for the customer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EndedJourney {
    /// The journey.
    pub journey: JourneyId,
    /// How: `completed`, the id of a goal, or `exited:<reason>`.
    pub outcome: String,
}

impl EntrySource {
    /// The event, if it was one.
    #[must_use]
    pub fn event(&self) -> Option<&CustomerEvent> {
        match self {
            Self::Event(event) => Some(event),
            Self::Enrolled(_) | Self::Qualified | Self::Scheduled(_) | Self::AfterJourney(_) => {
                None
            }
        }
    }

    /// The time of the event or of the scheduled run. The other causes have no time of their own.
    pub(super) fn occurred_at(&self) -> Option<Timestamp> {
        match self {
            Self::Event(event) => Some(event.occurred_at),
            Self::Scheduled(due_at) => Some(*due_at),
            Self::Enrolled(_) | Self::Qualified | Self::AfterJourney(_) => None,
        }
    }

    /// The input, if the cause was an enroll call.
    #[must_use]
    pub fn input(&self) -> Option<&BTreeMap<String, Value>> {
        match self {
            Self::Enrolled(enrollment) => Some(&enrollment.input),
            Self::Event(_) | Self::Qualified | Self::Scheduled(_) | Self::AfterJourney(_) => None,
        }
    }
}

impl Measure for EntrySource {
    fn size_bytes(&self) -> usize {
        match self {
            Self::Event(event) => event.size_bytes(),
            Self::Enrolled(enrollment) => enrollment.size_bytes(),
            Self::Qualified | Self::Scheduled(_) => 0,
            Self::AfterJourney(ended) => ended.journey.as_str().len() + ended.outcome.len(),
        }
    }
}

/// One customer's part of an enroll call.
#[derive(Debug, Clone, PartialEq)]
pub struct Enrollment {
    /// The journey.
    pub journey: JourneyId,
    /// The caller's idempotency key, valid for 7 days.
    pub id: EnrollmentId,
    /// The input of the instance.
    pub input: BTreeMap<String, Value>,
}

impl Enrollment {
    /// Checks the size and depth of the input.
    ///
    /// # Errors
    /// [`Rejection::EnrollRejected`] if the input is too large or nested too deeply.
    pub fn validate(&self) -> Result<(), Rejection> {
        // A `start_journey` step stores these texts as the reason for its failure.
        let size_bytes = self.input.size_bytes();
        if size_bytes > PROPERTIES_SIZE_BYTES_MAX {
            return Err(Rejection::EnrollRejected {
                code: "input_too_large",
                reason: format!(
                    "the input takes {size_bytes} bytes, at most {PROPERTIES_SIZE_BYTES_MAX} are allowed; send a reference instead of the thing"
                ),
            });
        }
        if !self.input.values().all(Value::depth_is_fine) {
            return Err(Rejection::EnrollRejected {
                code: "input_too_deep",
                reason: format!("the input nests deeper than {VALUE_DEPTH_MAX} levels"),
            });
        }
        Ok(())
    }
}

impl Measure for Enrollment {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES
            + self.journey.as_str().len()
            + self.id.as_str().len()
            + self.input.size_bytes()
    }
}
