//! Index queries. They merge index rows with the dirty customers, which take precedence over their
//! rows.
//!
//! The index row of a clean customer is checked against its head row. The checkpointer's write
//! order leaves no stale index rows. If one exists anyway, reads skip it and the checkpointer
//! removes it, so that a deleted timer cannot wake its customer repeatedly.

use std::iter::Peekable;
use std::ops::Bound;
use std::sync::Arc;

use journey_customer::kernel::CustomerState;
use journey_storage::keys::prefix_bounds;
use journey_storage::tables::{incident_key, outbox_key};
use journey_storage::{IndexPlace, Scan, StorageError, Table};
use journey_types::{CustomerKey, Timestamp};

use super::Replica;
use super::place::Place;
use super::rows::HeadIndex;
use crate::error::PartitionError;
use crate::limits::STALE_ROWS_MAX;

impl Replica {
    /// Returns up to `n_max` customers with open effects, in order, starting after `after`.
    ///
    /// # Errors
    /// When the replica is stopped or rows cannot be read.
    pub fn open_effects(
        &self,
        after: Option<&IndexPlace>,
        n_max: usize,
    ) -> Result<Vec<IndexPlace>, PartitionError> {
        self.check_running()?;
        let start = match after {
            Some(place) => Bound::Excluded(outbox_key(place)),
            None => Bound::Included(Table::Outbox.key().finish()),
        };
        let (_, end) = prefix_bounds(&Table::Outbox.key().finish());
        let tree = self.rows.tree();
        let rows = Scan::new(tree, start, end).map(|row| {
            let (key, _) = row?;
            let mut reader = Table::Outbox
                .read(&key)
                .map_err(|bad| bad.in_tree(tree.name()))?;
            let place = reader.index_place();
            Ok((key, place.map_err(|bad| bad.in_tree(tree.name()))?))
        });
        let rows = self.settled_rows(
            rows,
            |place| &place.customer,
            |place, index| index.has_open_effects.then_some(place),
        );
        let dirty = self.cache.open_after(after).cloned();
        let is_listed = |place: &IndexPlace| self.lists(&place.customer);
        let listed = merged(rows, dirty).filter(|it| it.as_ref().map_or(true, is_listed));
        listed.take(n_max).collect()
    }

    /// Returns up to `n_max` customers with an incident, dead letters or quarantined commands,
    /// starting after `after`. The order is (time of the oldest incident, customer).
    ///
    /// # Errors
    /// When the replica is stopped or rows cannot be read.
    pub fn incident_customers(
        &self,
        after: Option<&(Timestamp, CustomerKey)>,
        n_max: usize,
    ) -> Result<Vec<(Timestamp, CustomerKey)>, PartitionError> {
        self.check_running()?;
        let start = match after {
            Some((since, customer)) => Bound::Excluded(incident_key(*since, customer)),
            None => Bound::Included(Table::Incident.key().finish()),
        };
        let (_, end) = prefix_bounds(&Table::Incident.key().finish());
        let tree = self.rows.tree();
        let rows = Scan::new(tree, start, end).map(|row| {
            let (key, _) = row?;
            let mut reader = Table::Incident
                .read(&key)
                .map_err(|bad| bad.in_tree(tree.name()))?;
            let parts = reader
                .timestamp()
                .and_then(|since| Ok((since, reader.address()?)));
            let found = parts.map_err(|bad| bad.in_tree(tree.name()))?;
            Ok((key, found))
        });
        let rows = self.settled_rows(
            rows,
            |(_, customer)| customer,
            |found, index| (index.incident_since == Some(found.0)).then_some(found),
        );
        let dirty = self.cache.incidents_after(after).cloned();
        let is_listed = |(_, customer): &(_, CustomerKey)| self.lists(customer);
        let listed = merged(rows, dirty).filter(|it| it.as_ref().map_or(true, is_listed));
        listed.take(n_max).collect()
    }

    /// Reads a customer without caching it or updating the LRU order, so that a scan does not evict
    /// active customers.
    pub(super) fn state_as_it_lies(
        &self,
        place: &Place,
    ) -> Result<Option<Arc<CustomerState>>, PartitionError> {
        match self.cache.find(place) {
            Some(idx) => self.cache.body(idx).state(&place.customer).map(Some),
            None => Ok(self.rows.read_customer(place)?.map(|read| read.state)),
        }
    }

    /// The index rows of customers that are not dirty, checked against their heads.
    pub(super) fn settled_rows<'a, T: 'a, U: 'a>(
        &'a self,
        rows: impl Iterator<Item = Result<(Vec<u8>, T), StorageError>> + 'a,
        customer: impl Fn(&T) -> &CustomerKey + 'a,
        current: impl Fn(T, &HeadIndex) -> Option<U> + 'a,
    ) -> impl Iterator<Item = Result<U, PartitionError>> + 'a {
        rows.filter_map(move |row| {
            let (key, found) = match row {
                Ok(row) => row,
                Err(error) => return Some(Err(self.rows.failed("scanning index rows")(error))),
            };
            let place = Place::of(&self.cluster_key, customer(&found));
            if self.cache.is_dirty(&place) {
                return None;
            }
            let cached = self.cache.written(&place).map(|it| Ok(Some(it.index)));
            match cached.unwrap_or_else(|| self.rows.head_index(&place)) {
                Ok(index) => {
                    let current = index.and_then(|index| current(found, &index));
                    if let Some(current) = current {
                        return Some(Ok(current));
                    }
                    let mut stale = self.stale_rows.lock();
                    if stale.len() < STALE_ROWS_MAX {
                        stale.insert(key);
                    }
                    None
                }
                Err(error) => Some(Err(error)),
            }
        })
    }
}

/// Whether the customer has at least one fact.
pub(super) fn was_created(state: &CustomerState) -> bool {
    state.last_sequence.get() > 0
}

/// Whether the customer is part of the replicated state. After pseudonymization, only its tombstone
/// is, because each replica removes the rows of the original ID at a different time.
pub(super) fn is_in_state(state: &CustomerState) -> bool {
    was_created(state) && !state.identity.is_pseudonymized
}

/// Merges two ascending sequences. An item that is in both is returned once.
pub(super) fn merged<T: Ord>(
    rows: impl Iterator<Item = Result<T, PartitionError>>,
    dirty: impl Iterator<Item = T>,
) -> impl Iterator<Item = Result<T, PartitionError>> {
    Merged {
        rows: rows.peekable(),
        dirty: dirty.peekable(),
    }
}

struct Merged<R: Iterator, D: Iterator> {
    rows: Peekable<R>,
    dirty: Peekable<D>,
}

impl<T, R, D> Iterator for Merged<R, D>
where
    T: Ord,
    R: Iterator<Item = Result<T, PartitionError>>,
    D: Iterator<Item = T>,
{
    type Item = Result<T, PartitionError>;

    fn next(&mut self) -> Option<Self::Item> {
        let dirty_is_next = match (self.rows.peek(), self.dirty.peek()) {
            (Some(Ok(row)), Some(dirty)) if row == dirty => {
                self.rows.next();
                true
            }
            (Some(Ok(row)), Some(dirty)) => dirty < row,
            (Some(Err(_)), _) | (Some(Ok(_)), None) => false,
            (None, _) => true,
        };
        if dirty_is_next {
            self.dirty.next().map(Ok)
        } else {
            self.rows.next()
        }
    }
}
