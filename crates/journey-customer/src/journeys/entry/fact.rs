//! The facts about journey entries, and how they change the state.

use journey_types::{DefinitionVersion, JourneyId, StepId, Timestamp};

use super::{EntrySource, ScheduleTimer, WatchedGoal};
use crate::kernel::{Count, CustomerState, FactMeta, JourneyPlace};

/// A fact about an attempted or scheduled journey entry.
#[derive(Debug, Clone, PartialEq)]
pub enum EntryFact {
    /// An entry was rejected.
    Refused {
        /// The journey.
        journey: JourneyId,
        /// The journey version.
        version: DefinitionVersion,
        /// Such as `reentry_never`, `min_gap`, `conflict`, `key_invalid`, `exit_rule`,
        /// `too_many_instances`.
        reason: String,
        /// The entry point; `None` in facts of earlier releases.
        place: Option<JourneyPlace>,
        /// Details of the reason; may be empty.
        detail: String,
    },
    /// An entry was queued (`on_conflict: queue`).
    Queued {
        /// The journey.
        journey: JourneyId,
        /// The instance key.
        key: Option<String>,
        /// The cause of the entry.
        entry: EntrySource,
        /// The number of older entries dropped to keep the newest 10.
        n_dropped: u32,
    },
    /// An entry was taken from the queue: it enters next, or its condition no longer holds.
    Dequeued {
        /// The journey.
        journey: JourneyId,
        /// The instance key.
        key: Option<String>,
        /// The position in the queue, behind any paused entries. Always 0 before stored format 4.
        index: u32,
    },
    /// The timer of an anniversary, or of a schedule in the customer's time zone, has changed.
    /// Since stored format 4.
    TimerSet {
        /// The journey of the trigger.
        journey: JourneyId,
        /// `None` removes the timer.
        timer: Option<ScheduleTimer>,
    },
    /// An instance dropped off at a step, as the customer's first to do so. Since stored format 6.
    DroppedOff {
        /// The journey.
        journey: JourneyId,
        /// The step.
        step: StepId,
    },
}

impl EntryFact {
    pub(crate) fn meta(&self) -> FactMeta<'_> {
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
                FactMeta::new()
                    .shown()
                    .counting(journey, *version, count)
                    .payload(detail)
            }
            Self::Queued { entry, .. } => FactMeta::new().shown().payload(entry),
            Self::Dequeued { .. } | Self::TimerSet { .. } | Self::DroppedOff { .. } => {
                FactMeta::new()
            }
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
            Self::DroppedOff { journey, step } => {
                let record = state.journeys.memories.get_or_default(journey.clone());
                record.dropped_at.insert(step.clone());
            }
            Self::TimerSet { journey, timer } => {
                let timers = &mut state.journeys.timers;
                match timer {
                    Some(timer) => timers.insert(journey.clone(), *timer),
                    None => timers.remove(journey),
                };
            }
            Self::Dequeued {
                journey,
                key,
                index,
            } => dequeue(state, journey, key.as_deref().unwrap_or_default(), *index),
        }
    }
}

/// Removes an entry from the queue of that key.
fn dequeue(state: &mut CustomerState, journey: &JourneyId, key: &str, index: u32) {
    let Some(memory) = state.journeys.memories.get_mut(journey) else {
        return;
    };
    let Some(queue) = memory.queue.get_mut(key) else {
        return;
    };
    queue.remove(index as usize);
    if queue.is_empty() {
        memory.queue.remove(key);
    }
}

/// Removes the goals whose attribution window ended before the stamp.
pub(crate) fn forget_goals(state: &mut CustomerState, stamp: Timestamp) {
    let counts = |goal: &WatchedGoal| goal.until >= stamp;
    // Check first, because mutable access copies a shared part.
    if !state.journeys.watched_goals.iter().all(counts) {
        state.journeys.watched_goals.retain(counts);
    }
}
