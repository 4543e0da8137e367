//! All customers in turn, with their states. To list a customer its head row is read and opened, so
//! whoever wants the state too gets it from that row, and reads nothing twice.

use std::ops::Bound;
use std::sync::Arc;

use journey_customer::CustomerState;
use journey_storage::keys::prefix_bounds;
use journey_storage::{Scan, Table};
use journey_types::CustomerKey;

use super::Replica;
use super::place::Place;
use super::reads::merged;
use super::rows::is_whole;
use crate::body::Body;
use crate::error::PartitionError;

/// A customer's place, and its head row where it has one.
type Listed = (Place, Option<Vec<u8>>);

/// All of a customer, to be decoded without the replica.
enum Found {
    Body(Body),
    Row(Vec<u8>),
}

/// A customer's state, unless its row does not decode.
pub type ScannedState = Result<Arc<CustomerState>, PartitionError>;

impl Replica {
    /// As [`Self::customers_after`], for whoever is about to load them: they stay in memory.
    ///
    /// # Errors
    /// When the replica is stopped or rows cannot be read.
    pub fn read_ahead(
        &mut self,
        after: Option<&CustomerKey>,
        n_max: usize,
    ) -> Result<Vec<CustomerKey>, PartitionError> {
        self.check_running()?;
        let after = after.map(|customer| Place::of(&self.cluster_key, customer));
        let mut customers = Vec::new();
        for (place, row) in self.heads_after(after.as_ref(), n_max)? {
            // Large ones are read when their turn comes.
            if let Some(row) = row.filter(|row| is_whole(row) && self.cache.find(&place).is_none())
            {
                let read = self.rows.decode_customer(&place, row)?;
                self.cache.keep(&place, read.state, Some(read.written));
            }
            customers.push(place.customer);
        }
        self.cache.shrink();
        Ok(customers)
    }

    /// Whether transient activations are to be packed after their turns.
    #[must_use]
    pub fn is_crowded(&self) -> bool {
        self.cache.is_crowded()
    }

    /// Packs customers who are not needed soon, or drops them where their rows have everything.
    /// Answers whether memory is nearly full of those who are not written.
    pub fn put_away(&mut self, customers: &[CustomerKey]) -> bool {
        for customer in customers {
            if let Some(idx) = self.cache.find(&Place::of(&self.cluster_key, customer)) {
                self.cache.put_away(idx);
            }
        }
        self.cache.is_nearly_full()
    }

    /// The states of [`Self::customers_after`] as they are now, without a use of them. Each is decoded
    /// when it is taken, for which the replica need not be locked.
    ///
    /// # Errors
    /// When the replica is stopped or rows cannot be read.
    pub fn states_after(
        &self,
        after: Option<&CustomerKey>,
        n_max: usize,
    ) -> Result<impl ExactSizeIterator<Item = ScannedState> + use<>, PartitionError> {
        self.check_running()?;
        let after = after.map(|customer| Place::of(&self.cluster_key, customer));
        let mut all = Vec::new();
        for (place, row) in self.heads_after(after.as_ref(), n_max)? {
            let found = match (self.cache.find(&place), row) {
                (Some(idx), _) => Found::Body(self.cache.body(idx).clone()),
                (None, Some(row)) if is_whole(&row) => Found::Row(row),
                // Its other rows may be gone later.
                (None, Some(row)) => {
                    Found::Body(Body::of(self.rows.decode_customer(&place, row)?.state))
                }
                (None, None) => unreachable!("whoever has no row is listed from memory"),
            };
            all.push((place, found));
        }
        let rows = self.rows.clone();
        Ok(all.into_iter().map(move |(place, found)| match found {
            Found::Body(body) => body.state(&place.customer),
            Found::Row(row) => Ok(rows.decode_customer(&place, row)?.state),
        }))
    }

    /// Customers behind the place in the order of head rows, those that only memory has among them.
    pub(super) fn heads_after(
        &self,
        after: Option<&Place>,
        n_max: usize,
    ) -> Result<Vec<Listed>, PartitionError> {
        let (first, end) = prefix_bounds(&Table::Customer.key().finish());
        let start = after.map_or(first, |place| Bound::Excluded(place.head_key()));
        let mut heads = Vec::new();
        for row in Scan::new(self.rows.tree(), start, end).take(n_max) {
            let (key, row) = row.map_err(self.rows.failed("scanning head rows"))?;
            heads.push((self.rows.place_of(&key)?, row));
        }
        let after = after.map_or(Bound::Unbounded, Bound::Excluded);
        let dirty = self.cache.dirty_after(after).map(|(place, _)| place);
        let places = merged(heads.iter().map(|(place, _)| Ok(place.clone())), dirty);
        let places: Vec<Place> = places.take(n_max).collect::<Result<_, _>>()?;
        let mut heads = heads.into_iter().peekable();
        let listed = places.into_iter().map(|place| {
            let head = heads.next_if(|(of, _)| *of == place);
            (place, head.map(|(_, row)| row))
        });
        Ok(listed.collect())
    }
}
