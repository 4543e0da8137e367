//! Recent behaviour as future events: a past period, repeated again and again.
//!
//! A customer who was created in the period cannot sign up again. In each repetition, a new
//! customer takes that customer's place.

use std::collections::BTreeMap;

use journey_customer::kernel::CustomerState;
use journey_types::{CustomerEvent, CustomerId, EventId, Sequence, TimeSpan, Timestamp};

/// The start of the ids of invented customers.
const NEW_CUSTOMER: &str = "forecast-new:";

/// A customer's first event follows its creation and the few facts that open every turn.
const FIRST_EVENT_SEQUENCE_MAX: u64 = 8;

/// A live event of the past period.
#[derive(Debug, Clone)]
pub struct PastEvent {
    /// When it was accepted.
    pub received_at: Timestamp,
    /// The event.
    pub event: CustomerEvent,
    /// Whether it created its customer.
    pub creates_customer: bool,
}

impl PastEvent {
    /// An event that the customer has accepted with this fact.
    #[must_use]
    pub fn of(
        customer: &CustomerState,
        sequence: Sequence,
        received_at: Timestamp,
        event: CustomerEvent,
    ) -> Self {
        // A customer's creation time is not stored, so the timeline's first stamp is used.
        let has_no_past = customer
            .timeline
            .first_stamp()
            .is_none_or(|it| it >= received_at);
        Self {
            received_at,
            event,
            creates_customer: has_no_past && sequence.get() <= FIRST_EVENT_SEQUENCE_MAX,
        }
    }
}

/// The events of a period. The default has none.
#[derive(Debug, Default)]
pub struct Repetition {
    period: TimeSpan,
    events: Vec<PastEvent>,
    /// A number for each customer who was created in the period.
    created: BTreeMap<CustomerId, usize>,
}

impl Repetition {
    /// The events of a period that ends now, in the order of their acceptance.
    #[must_use]
    pub fn new(period: TimeSpan, events: Vec<PastEvent>) -> Self {
        let creations = events.iter().filter(|it| it.creates_customer);
        let created = creations.map(|it| it.event.customer.customer.clone());
        Self {
            period,
            created: created.zip(0..).collect(),
            events,
        }
    }

    /// The future events in order, each with its time and, for an invented customer, the original.
    /// The iterator is empty or endless.
    pub(super) fn events(
        &self,
    ) -> impl Iterator<Item = (Timestamp, CustomerEvent, Option<&CustomerId>)> {
        let rounds = (1_i64..).take_while(|_| !self.events.is_empty());
        rounds.flat_map(move |round| {
            let shift = TimeSpan::from_ms(self.period.ms() * round);
            self.events.iter().enumerate().map(move |(idx, past)| {
                let mut event = past.event.clone();
                event.id = EventId::new(format!("forecast:{round}:{idx}")).expect("a valid id");
                event.occurred_at = event.occurred_at.plus(shift);
                let created = self.created.get_key_value(&event.customer.customer);
                if let Some((_, number)) = created {
                    let id = CustomerId::new(format!("{NEW_CUSTOMER}{round}:{number}"));
                    event.customer.customer = id.expect("a valid id");
                }
                (past.received_at.plus(shift), event, created.map(|it| it.0))
            })
        })
    }
}
