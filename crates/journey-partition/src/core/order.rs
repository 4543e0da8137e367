//! Preserves the order of a producer's events in a partition across retryable failures (guarantee
//! G3).

use std::sync::Arc;

use journey_customer::kernel::Command;
use journey_types::{CustomerEvent, CustomerKey, EventId, SourceName, Taken};
use parking_lot::Mutex;

use crate::core::api::TicketId;

/// Identifies an event from the producer's point of view.
pub(crate) type EventKey = (CustomerKey, SourceName, EventId);

/// The order of one producer's submissions to one partition. Clones share the state.
///
/// The first retryable failure breaks the order. Later commands are rejected with `RETRY_IN_ORDER`,
/// so that they cannot overtake the failed event.
#[derive(Debug, Clone, Default)]
pub struct SubmissionOrder {
    broken_at: Arc<Mutex<Option<Break>>>,
    numbers: Option<Arc<[Taken]>>,
}

#[derive(Debug, Clone)]
struct Break {
    place: (TicketId, usize),
    event: Option<EventKey>,
}

impl SubmissionOrder {
    /// Creates the order for one submission of numbered events, with one number per event.
    #[must_use]
    pub fn numbered(numbers: Arc<[Taken]>) -> Self {
        Self {
            numbers: Some(numbers),
            ..Self::default()
        }
    }

    pub(crate) fn numbers(&self) -> Option<&[Taken]> {
        self.numbers.as_deref()
    }

    /// Whether the commands begin with the event that broke this order. If so, the producer is
    /// resending from that event and may continue with a new order.
    #[must_use]
    pub fn is_resent_by(&self, commands: &[(CustomerKey, Command)]) -> bool {
        let broken_at = self.broken_at.lock();
        let failed = broken_at.as_ref().and_then(|broken| broken.event.as_ref());
        failed.is_some() && failed == first_event(commands).as_ref()
    }

    /// Breaks the order at the first of `commands`, which were rejected before they reached the
    /// partition.
    pub fn refused_at_the_door(&self, commands: &[(CustomerKey, Command)]) {
        let event = first_event(commands);
        let mut broken_at = self.broken_at.lock();
        if broken_at.is_none() {
            // Use the highest ticket: commands in flight were submitted earlier and may continue.
            let place = (TicketId(u64::MAX), 0);
            *broken_at = Some(Break { place, event });
        }
    }

    /// Whether a command in this order failed and must be resent.
    #[must_use]
    pub fn is_broken(&self) -> bool {
        self.broken_at.lock().is_some()
    }

    /// Whether the order broke at an earlier command.
    pub(crate) fn is_broken_before(&self, ticket: TicketId, position: usize) -> bool {
        let broken_at = self.broken_at.lock();
        broken_at
            .as_ref()
            .is_some_and(|broken| broken.place < (ticket, position))
    }

    /// Breaks the order at a command. The earliest break wins.
    pub(crate) fn break_at(&self, ticket: TicketId, position: usize, event: Option<EventKey>) {
        let place = (ticket, position);
        let mut broken_at = self.broken_at.lock();
        if broken_at.as_ref().is_none_or(|broken| place < broken.place) {
            *broken_at = Some(Break { place, event });
        }
    }
}

/// The event that the first command ingests.
fn first_event(commands: &[(CustomerKey, Command)]) -> Option<EventKey> {
    let (_, command) = commands.first()?;
    let (event, _) = command.event()?;
    Some(key_of(event))
}

/// Returns the key that identifies the event to its producer.
pub(crate) fn key_of(event: &CustomerEvent) -> EventKey {
    let (source, id) = (event.source.clone(), event.id.clone());
    (event.customer.clone(), source, id)
}
