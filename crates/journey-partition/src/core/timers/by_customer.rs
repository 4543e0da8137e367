//! Armed timers, indexed by customer.

use hashbrown::HashTable;
use journey_types::{ClusterKey, CustomerKey, Timestamp, customer_hash};

use super::Armed;
use crate::own_hash::spread;
use crate::prefetch::{Upcoming, fetch, upcoming};

/// A hash index. It is never iterated, because its order is arbitrary.
#[derive(Debug)]
pub(super) struct ByCustomer {
    /// Salts the hashes, so that clients cannot force collisions.
    cluster_key: ClusterKey,
    timers: HashTable<Armed>,
}

impl ByCustomer {
    pub(super) const fn new(cluster_key: ClusterKey) -> Self {
        let timers = HashTable::new();
        Self {
            cluster_key,
            timers,
        }
    }

    pub(super) fn len(&self) -> usize {
        self.timers.len()
    }

    pub(super) fn clear(&mut self) {
        self.timers.clear();
    }

    pub(super) fn due_at(&self, customer: &CustomerKey) -> Option<Timestamp> {
        let found = self.timers.find(self.hash(customer)?, is_of(customer));
        found.map(|(due_at, _)| *due_at)
    }

    /// Inserts a timer and returns the customer's previous one.
    pub(super) fn insert(&mut self, timer: Armed) -> Option<Armed> {
        let hash_of =
            |(_, place): &Armed| spread(customer_hash(&self.cluster_key, &place.customer));
        let hash = hash_of(&timer);
        if let Some(held) = self.timers.find_mut(hash, is_of(&timer.1.customer)) {
            return Some(std::mem::replace(held, timer));
        }
        self.timers.insert_unique(hash, timer, hash_of);
        None
    }

    pub(super) fn remove(&mut self, customer: &CustomerKey) -> Option<Armed> {
        let found = self
            .timers
            .find_entry(self.hash(customer)?, is_of(customer));
        found.ok().map(|found| found.remove().0)
    }

    /// Prefetches the first group of `timers`, and returns their customers.
    pub(super) fn prefetch<'a>(&self, timers: impl Iterator<Item = &'a Armed>) -> Upcoming<'a> {
        let customers = timers.map(|(_, place)| &place.customer);
        let next = upcoming(customers.map(|it| (customer_hash(&self.cluster_key, it), it)));
        let found = next.map(|it| self.timers.iter_hash(spread(it?.0)).next());
        found.into_iter().flatten().for_each(fetch);
        next
    }

    /// The customer's hash, or `None` if the table is empty.
    fn hash(&self, customer: &CustomerKey) -> Option<u64> {
        (!self.timers.is_empty()).then(|| spread(customer_hash(&self.cluster_key, customer)))
    }
}

fn is_of(customer: &CustomerKey) -> impl Fn(&Armed) -> bool {
    move |(_, place)| place.customer == *customer
}
