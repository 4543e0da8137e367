//! A summary of all events, which an analysis needs before it can process any customer.

use journey_types::{CustomerEvent, Timestamp};
use serde::{Deserialize, Serialize};

use crate::encoding::millis;
use crate::id_order::IdOrder;

/// A summary of events. Summaries of different partitions add up.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Survey {
    /// The number of events.
    pub n_events: u64,
    #[serde(with = "millis")]
    first: Option<Timestamp>,
    #[serde(with = "millis")]
    last: Option<Timestamp>,
    pub(crate) id_order: IdOrder,
}

impl Survey {
    /// Adds the next event in input order.
    pub fn observe(&mut self, event: &CustomerEvent) {
        self.n_events += 1;
        self.widen(Some(event.occurred_at), Some(event.occurred_at));
        self.id_order.observe(event);
    }

    /// Adds the summary of other events.
    pub fn add(&mut self, other: &Self) {
        self.n_events += other.n_events;
        self.widen(other.first, other.last);
        self.id_order.add(&other.id_order);
    }

    /// The time of the earliest event.
    #[must_use]
    pub fn first(&self) -> Timestamp {
        self.first.unwrap_or(Timestamp::EPOCH)
    }

    /// The time of the latest event.
    #[must_use]
    pub fn last(&self) -> Timestamp {
        self.last.unwrap_or(Timestamp::EPOCH)
    }

    fn widen(&mut self, first: Option<Timestamp>, last: Option<Timestamp>) {
        self.first = self.first.into_iter().chain(first).min();
        self.last = self.last.max(last);
    }
}
