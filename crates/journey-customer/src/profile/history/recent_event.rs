//! An event that is kept for a later merge, and for a trigger that arrives late.

use std::sync::Arc;

use journey_types::{CustomerEvent, CustomerId, JourneyId, Timestamp};

use crate::kernel::limits::{ARRIVAL_ORDER_TOLERANCE, RECENT_EVENTS_KEPT_FOR};
use crate::kernel::{Measure, RAISED_SOURCE, RECORD_SIZE_BYTES};

/// A live event that an exit, a goal or a wait of some journey listens to.
#[derive(Debug, Clone, PartialEq)]
pub struct RecentEvent {
    /// The event.
    pub event: Arc<CustomerEvent>,
    /// The stamp of the turn that accepted it.
    pub received_at: Timestamp,
    /// The member that takes the event along in a split; `None` for the person's own events.
    pub member: Option<CustomerId>,
    /// The goals that have counted the event. Since stored format 6.
    pub goals: Vec<CountedGoal>,
}

/// A goal that has counted an event.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CountedGoal {
    /// The journey.
    pub journey: JourneyId,
    /// The goal id.
    pub goal: String,
    /// The value of the conversion, in millionths.
    pub value_micros: i64,
}

impl RecentEvent {
    /// Whether the event came after an instance entered, at that stamp and by that event.
    pub(crate) fn follows_entry(
        &self,
        entered_at: Timestamp,
        entry: Option<&CustomerEvent>,
    ) -> bool {
        let is_close =
            self.received_at.since(entered_at).ms().abs() <= ARRIVAL_ORDER_TOLERANCE.ms();
        match entry {
            Some(entry) if self.is_copy_of(entry) => false,
            Some(entry) if is_close && entry.occurred_at != self.event.occurred_at => {
                entry.occurred_at < self.event.occurred_at
            }
            Some(_) | None => entered_at <= self.received_at,
        }
    }

    pub(crate) fn is_expired(&self, now: Timestamp) -> bool {
        self.received_at.plus(RECENT_EVENTS_KEPT_FOR) < now
    }

    /// Whether a producer sent the same event under another identifier. The id alone is not enough,
    /// because events raised in a turn are numbered per customer.
    pub(crate) fn is_copy_of(&self, other: &CustomerEvent) -> bool {
        let own = &self.event;
        own.id == other.id
            && own.source == other.source
            && (own.source.as_str() != RAISED_SOURCE || own.occurred_at == other.occurred_at)
    }
}

impl Measure for RecentEvent {
    fn size_bytes(&self) -> usize {
        let member = self.member.as_ref().map_or(0, |it| it.as_str().len());
        RECORD_SIZE_BYTES + member + self.event.size_bytes()
    }
}
