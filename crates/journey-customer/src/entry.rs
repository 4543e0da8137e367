//! Entries into journeys: by what someone enters, who waits for a place, and what is remembered of
//! a journey over all its instances and versions.

mod source;

use std::collections::{BTreeMap, VecDeque};

use journey_types::{DefinitionVersion, InstanceNumber, JourneyId, Timestamp};

pub use self::source::{EndedJourney, Enrollment, EntrySource};
use crate::counts::Count;
use crate::experiment::Participation;
use crate::measure::{Measure, RECORD_SIZE_BYTES};
use crate::packed_map::PackedMap;
use crate::part::{Empty, MeasureInMemory};
use crate::skip_reason::JourneyPlace;
use crate::state::CustomerState;
use crate::traces::Traces;

/// What is remembered of journeys.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Journeys {
    /// By journey.
    pub memories: PackedMap<JourneyId, JourneyMemory>,
    /// Goals that still count though their instance ended.
    pub watched_goals: Vec<WatchedGoal>,
}

/// What is remembered of a journey over all its instances and versions.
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
    /// Entries that wait for a place, by key (`""` without), oldest first, at most 10.
    pub queue: BTreeMap<String, VecDeque<EntrySource>>,
    /// In which experiments the customer took part, by the id of the step; the holdout by `""`.
    pub participations: BTreeMap<String, Participation>,
    /// The last instant of the journey's `schedule` by which the customer entered: nobody does so
    /// twice, though a leader may fall on its way through all of them.
    pub scheduled_at: Option<Timestamp>,
}

/// A goal that counts after its instance ended.
#[derive(Debug, Clone, PartialEq)]
pub struct WatchedGoal {
    /// Which instance.
    pub instance: InstanceNumber,
    /// Of which journey.
    pub journey: JourneyId,
    /// Of which version.
    pub version: DefinitionVersion,
    /// With which key.
    pub key: Option<String>,
    /// By what it entered.
    pub entry: EntrySource,
    /// Which goal.
    pub goal: String,
    /// Until when it counts.
    pub until: Timestamp,
}

impl Empty for Journeys {
    const EMPTY: &'static Self = &Self {
        memories: PackedMap::new(),
        watched_goals: Vec::new(),
    };
}

impl Measure for Journeys {
    fn size_bytes(&self) -> usize {
        let memories = self.memories.values().map(Measure::size_bytes);
        memories.sum::<usize>() + self.watched_goals.size_bytes()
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

/// Someone would enter a journey.
#[derive(Debug, Clone, PartialEq)]
pub enum EntryFact {
    /// An entry was refused.
    Refused {
        /// Into which journey.
        journey: JourneyId,
        /// Into which version.
        version: DefinitionVersion,
        /// Such as `reentry_never`, `min_gap`, `conflict`, `key_invalid`, `exit_rule`,
        /// `too_many_instances`.
        reason: String,
        /// Where it would have entered; `None` in facts of earlier releases.
        place: Option<JourneyPlace>,
        /// What is known beyond the reason, empty if nothing.
        detail: String,
    },
    /// An entry waits for a place (`on_conflict: queue`).
    Queued {
        /// For which journey.
        journey: JourneyId,
        /// With which key.
        key: Option<String>,
        /// By what it would enter.
        entry: EntrySource,
        /// How many older ones fell out at the front to keep the newest 10.
        n_dropped: u32,
    },
    /// The oldest waiting entry was taken from the queue: it enters next, or its condition no
    /// longer holds.
    Dequeued {
        /// Of which journey.
        journey: JourneyId,
        /// With which key.
        key: Option<String>,
    },
}

impl EntryFact {
    pub(crate) fn traces(&self) -> Traces<'_> {
        match self {
            Self::Refused {
                journey,
                version,
                reason,
                place,
                detail,
            } => {
                let place = place.as_ref();
                let count = Count::EntryRefused {
                    reason,
                    place,
                    detail,
                };
                Traces::new()
                    .told()
                    .counting(journey, *version, count)
                    .carrying(detail)
            }
            Self::Queued { entry, .. } => Traces::new().told().carrying(entry),
            Self::Dequeued { .. } => Traces::new(),
        }
    }

    pub(crate) fn apply(&self, state: &mut CustomerState) {
        match self {
            Self::Refused { .. } => {}
            Self::Queued {
                journey,
                key,
                entry,
                n_dropped,
            } => {
                let memory = state.journeys.memories.get_or_default(journey.clone());
                let key = key.clone().unwrap_or_default();
                let queue = memory.queue.entry(key).or_default();
                for _ in 0..*n_dropped {
                    queue.pop_front();
                }
                queue.push_back(entry.clone());
            }
            Self::Dequeued { journey, key } => {
                dequeue(state, journey, key.as_deref().unwrap_or_default());
            }
        }
    }
}

/// Takes the oldest entry of that key.
fn dequeue(state: &mut CustomerState, journey: &JourneyId, key: &str) {
    let Some(memory) = state.journeys.memories.get_mut(journey) else {
        return;
    };
    let Some(queue) = memory.queue.get_mut(key) else {
        return;
    };
    queue.pop_front();
    if queue.is_empty() {
        memory.queue.remove(key);
    }
}

/// Lets go of goals whose time was over before the stamp.
pub(crate) fn forget_goals(state: &mut CustomerState, stamp: Timestamp) {
    let counts = |goal: &WatchedGoal| goal.until >= stamp;
    // Looked at first: a change would copy the part.
    if !state.journeys.watched_goals.iter().all(counts) {
        state.journeys.watched_goals.retain(counts);
    }
}
