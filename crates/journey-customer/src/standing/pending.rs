//! Pending entries: a trigger fired while its journey was paused, and the entry waits for the
//! resume.

use std::sync::Arc;

use journey_types::{
    CustomerEvent, CustomerId, DefinitionVersion, EventName, JourneyId, Timestamp, Value,
};

use crate::counts::Count;
use crate::entry::{EntrySource, Journeys};
use crate::measure::{Measure, RECORD_SIZE_BYTES};
use crate::paused_turn::RAISED_SOURCE;
use crate::state::CustomerState;
use crate::traces::Traces;

/// The event that a customer raises on joining a segment.
pub(crate) const SEGMENT_ENTERED: &str = "segment_entered";
/// The event that a customer raises on leaving a segment.
pub(crate) const SEGMENT_LEFT: &str = "segment_left";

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

/// A change to the entries that could not start. Since stored format 4.
#[derive(Debug, Clone, PartialEq)]
pub enum PendingFact {
    /// An entry waits for the resume.
    Added {
        /// The journey.
        journey: JourneyId,
        /// The instance key.
        key: Option<String>,
        /// The trigger.
        entry: EntrySource,
        /// How many times the journey's running instances have been ended.
        n_endings: u32,
    },
    /// An entry no longer waits. The following facts record its outcome.
    Removed {
        /// Its position among the customer's pending entries.
        position: u32,
    },
    /// An event is buffered for a pending entry.
    EventKept {
        /// The position of the entry.
        position: u32,
        /// The event.
        event: Arc<CustomerEvent>,
    },
    /// An event is not buffered for a pending entry, because of a limit.
    EventNotKept {
        /// The journey.
        journey: JourneyId,
        /// The version that waits for the event.
        version: DefinitionVersion,
        /// The name of the event.
        event: EventName,
    },
    /// The `where` of a schedule could not be evaluated. Later runs do not report that again.
    FailureReported {
        /// The journey.
        journey: JourneyId,
        /// The version that has the schedule.
        version: DefinitionVersion,
    },
}

impl PendingFact {
    pub(crate) fn traces(&self) -> Traces<'_> {
        match self {
            Self::Added { entry, .. } => Traces::new().told().carrying(entry),
            Self::EventKept { event, .. } => Traces::new().carrying(event),
            Self::EventNotKept {
                journey, version, ..
            } => Traces::new()
                .told()
                .counting(journey, *version, Count::EventNotKept),
            Self::Removed { .. } | Self::FailureReported { .. } => Traces::new(),
        }
    }

    pub(crate) fn apply(&self, state: &mut CustomerState) {
        let (at, journeys) = (state.stamp, &mut *state.journeys);
        let identifier = state
            .identity
            .speaker
            .as_ref()
            .unwrap_or(&state.key.customer);
        match self {
            Self::Added {
                journey,
                key,
                entry,
                n_endings,
            } => journeys.pending.push(PendingEntry {
                journey: journey.clone(),
                key: key.clone(),
                entry: entry.clone(),
                at,
                n_endings: *n_endings,
                events: Vec::new(),
                identifier: identifier.clone(),
            }),
            Self::Removed { position } => {
                if (*position as usize) < journeys.pending.len() {
                    journeys.pending.remove(*position as usize);
                }
            }
            Self::EventKept { position, event } => {
                if let Some(pending) = journeys.pending.get_mut(*position as usize) {
                    pending.events.push(Arc::clone(event));
                }
            }
            Self::EventNotKept { .. } => {}
            Self::FailureReported { journey, version } => {
                journeys.reported_failures.insert(journey.clone(), *version);
            }
        }
    }
}

impl EntrySource {
    /// The segment of a membership event, and whether the customer joined it.
    pub(crate) fn membership(&self) -> Option<(&str, bool)> {
        let event = self
            .event()
            .filter(|it| it.source.as_str() == RAISED_SOURCE)?;
        let has_joined = match event.name.as_str() {
            SEGMENT_ENTERED => true,
            SEGMENT_LEFT => false,
            _ => return None,
        };
        let segment = event.properties.get("segment").and_then(Value::as_text)?;
        Some((segment, has_joined))
    }

    /// Whether the trigger is a condition or a schedule. These wait in every pause, and repeating
    /// one does not add an entry.
    pub(crate) fn is_recurring(&self) -> bool {
        matches!(self, Self::Qualified | Self::Scheduled(_)) || self.membership().is_some()
    }
}

impl PendingEntry {
    /// Whether this entry already stands for that trigger.
    pub(crate) fn covers(&self, journey: &JourneyId, entry: &EntrySource) -> bool {
        self.journey == *journey
            && entry.is_recurring()
            && std::mem::discriminant(&self.entry) == std::mem::discriminant(entry)
            && self.entry.membership() == entry.membership()
    }
}

impl Journeys {
    /// Adds the pending entries of a merged customer, in the order in which their triggers fired.
    pub(crate) fn unite_pending(&mut self, others: Vec<PendingEntry>) {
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
    pub(crate) fn pending_size_bytes(&self) -> usize {
        self.pending.size_bytes() + self.reported_failures.len() * RECORD_SIZE_BYTES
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
