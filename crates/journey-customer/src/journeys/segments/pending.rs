//! Pending entries: a trigger fired while its journey was paused, and the entry waits for the
//! resume.

use std::sync::Arc;

use journey_types::{CustomerEvent, DefinitionVersion, EventName, JourneyId, Value};

use crate::journeys::entry::{EntrySource, PendingEntry};
use crate::kernel::{Count, CustomerState, FactMeta, RAISED_SOURCE};

/// The event that a customer raises on joining a segment.
pub(super) const SEGMENT_ENTERED: &str = "segment_entered";
/// The event that a customer raises on leaving a segment.
pub(super) const SEGMENT_LEFT: &str = "segment_left";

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
    EventBuffered {
        /// The position of the entry.
        position: u32,
        /// The event.
        event: Arc<CustomerEvent>,
    },
    /// An event is not buffered for a pending entry, because of a limit.
    EventDropped {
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
    pub(super) fn meta(&self) -> FactMeta<'_> {
        match self {
            Self::Added { entry, .. } => FactMeta::new().shown().payload(entry),
            Self::EventBuffered { event, .. } => FactMeta::new().payload(event),
            Self::EventDropped {
                journey, version, ..
            } => FactMeta::new()
                .shown()
                .counting(journey, *version, Count::EventDropped),
            Self::Removed { .. } | Self::FailureReported { .. } => FactMeta::new(),
        }
    }

    pub(super) fn apply(&self, state: &mut CustomerState) {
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
            Self::EventBuffered { position, event } => {
                if let Some(pending) = journeys.pending.get_mut(*position as usize) {
                    pending.events.push(Arc::clone(event));
                }
            }
            Self::EventDropped { .. } => {}
            Self::FailureReported { journey, version } => {
                journeys.reported_failures.insert(journey.clone(), *version);
            }
        }
    }
}

impl EntrySource {
    /// The segment of a membership event, and whether the customer joined it.
    pub(in crate::journeys) fn membership(&self) -> Option<(&str, bool)> {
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
    pub(in crate::journeys) fn is_recurring(&self) -> bool {
        matches!(self, Self::Qualified | Self::Scheduled(_)) || self.membership().is_some()
    }
}
