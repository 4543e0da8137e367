//! The archived events that erasures cover, in a form that can be sent to another partition.

use std::collections::BTreeMap;

use journey_customer::identity::MergePeriod;
use journey_types::{ClusterKey, CustomerId, CustomerKey, Sequence, Timestamp};

use super::hash;

/// The erased facts of one customer.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ErasedFacts {
    /// The last fact that was erased with the customer.
    pub through: Option<Sequence>,
    /// The pseudonyms of erased customers that were once merged with this one, and when they were.
    pub disowned: Vec<(CustomerId, MergePeriod)>,
}

/// The erased facts of some customers.
#[derive(Debug, Clone)]
pub struct ErasedEvents {
    /// The key of the hashes.
    pub cluster_key: ClusterKey,
    /// By [`super::Erasures::hash_of`] of the customer.
    pub by_hash: BTreeMap<u64, ErasedFacts>,
}

/// The properties of an accepted event that determine whether an erasure covers it.
#[derive(Debug, Clone, Copy)]
pub struct ErasableEvent<'a> {
    /// The customer that accepted the event.
    pub customer: &'a CustomerKey,
    /// The ID that the event was sent for, if that ID was merged into the customer.
    pub sent_for: Option<&'a CustomerId>,
    /// The sequence number of the fact that accepted the event.
    pub sequence: Sequence,
    /// The timestamp of that fact.
    pub stamp: Timestamp,
    /// Whether a journey raised the event.
    pub is_raised: bool,
}

impl ErasedEvents {
    /// Covers no event.
    #[must_use]
    pub const fn none(cluster_key: ClusterKey) -> Self {
        Self {
            cluster_key,
            by_hash: BTreeMap::new(),
        }
    }

    /// Whether an event must be removed. That is an event of an erased customer, an event that was
    /// sent for a disowned ID, or an event that a journey raised while that ID was merged.
    #[must_use]
    pub fn cover(&self, event: ErasableEvent<'_>) -> bool {
        let (key, customer) = (&self.cluster_key, event.customer);
        let Some(erased) = self.by_hash.get(&hash::of_customer(key, customer)) else {
            return false;
        };
        if Some(event.sequence) <= erased.through {
            return true;
        }
        let sent_for = event.sent_for.map(|id| customer.beside(id).pseudonym(key));
        erased.disowned.iter().any(|(pseudonym, stretch)| {
            let is_for_erased = sent_for
                .as_ref()
                .is_some_and(|it| it.customer == *pseudonym);
            (event.is_raised || is_for_erased) && stretch.holds(event.sequence, event.stamp)
        })
    }
}
