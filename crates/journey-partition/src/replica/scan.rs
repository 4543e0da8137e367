//! The scan of all customers of a partition, in the order of (slot, workspace, customer ID).
//!
//! ```text
//!   locked     find the next slot, and clone the handles of its dirty customers
//!   unlocked   read, decrypt and sort the slot's head rows
//!   locked     check that no snapshot was installed, and look up cached customers
//!   unlocked   decode a customer when the caller asks for its state
//! ```
//!
//! Within a slot, rows are stored in the order of a hash that differs between nodes. Snapshots and
//! page tokens need the same order on every node. The scan therefore reads a whole slot and holds
//! it in memory, so that each head row is decrypted once.
//!
//! A scan for a query reads the [query index](super::query_index) instead of the rows.

mod indexed;

use std::sync::Arc;
use std::vec;

use journey_codec::{IndexEntry, Moves};
use journey_customer::kernel::CustomerState;
use journey_types::{CustomerKey, N_SLOTS, Slot, SlotRange};

use super::place::Place;
use super::reads::was_created;
use super::rows::{Rows, is_whole};
use super::{Replica, SharedReplica};
use crate::body::Body;
use crate::error::PartitionError;
use crate::reader::CustomerPages;

/// Iterates over the customers of a partition without evicting any from the cache. The caller must
/// not hold the replica's lock.
///
/// A customer that exists throughout the scan is returned exactly once, in a state no older than
/// the start of the scan. A customer that is created or removed during the scan may be missing.
/// After an error, the next call retries the same slot. Slots that have left the partition, or that
/// it has not activated, are skipped.
#[derive(Debug)]
pub struct CustomerScan {
    replica: SharedReplica,
    /// The lowest slot that has not been read.
    next_slot: u16,
    /// Customers up to and including this one are skipped.
    after: Option<Place>,
    uses_clean_cache: bool,
    includes_file_chunks: bool,
    uses_index: bool,
    skips: Skips,
    /// The rest of the last slot that was read.
    unread: vec::IntoIter<ScannedCustomer>,
}

/// The slots that a scan skips.
#[derive(Debug)]
enum Skips {
    ReleasedAndArriving,
    Released,
    Exactly(Vec<SlotRange>),
}

impl Skips {
    fn ranges(&self, moves: &Moves) -> Vec<SlotRange> {
        let released = moves.released.iter().copied();
        match self {
            Self::ReleasedAndArriving => released.chain(moves.awaited()).collect(),
            Self::Released => released.collect(),
            Self::Exactly(ranges) => ranges.clone(),
        }
    }
}

/// A customer that a scan has found, not decoded yet.
#[derive(Debug)]
pub struct ScannedCustomer {
    pub(super) place: Place,
    found: Found,
    origin: Arc<Origin>,
}

/// The origin of one slot's customers.
#[derive(Debug)]
struct Origin {
    replica: SharedReplica,
    rows: Rows,
    /// [`Rows::n_head_writes`] before the slot was read.
    n_head_writes: u32,
}

/// The data that a scan has read about a customer.
#[derive(Debug)]
enum Found {
    Whole(Source),
    Indexed(IndexEntry),
}

/// A customer's cached state or head row.
#[derive(Debug)]
pub(super) enum Source {
    Cached(Body),
    Row(Vec<u8>),
}

/// The part of a slot that is read under the replica's lock.
pub(super) struct OpenSlot {
    pub(super) number: u16,
    dirty: Vec<(Place, Body)>,
}

impl CustomerScan {
    /// Starts at the first customer, or resumes after the given one, which need not exist.
    #[must_use]
    pub fn after(replica: &SharedReplica, after: Option<&CustomerKey>) -> Self {
        let after = after.map(|customer| Place::of(&replica.lock().cluster_key, customer));
        let slot = after.as_ref().map_or(0, |place| place.slot.get());
        Self {
            after,
            ..Self::from_slot(replica, slot)
        }
    }

    pub(crate) fn from_slot(replica: &SharedReplica, next_slot: u16) -> Self {
        Self {
            replica: Arc::clone(replica),
            next_slot,
            after: None,
            uses_clean_cache: true,
            includes_file_chunks: true,
            uses_index: false,
            skips: Skips::ReleasedAndArriving,
            unread: vec::IntoIter::default(),
        }
    }

    /// Returns the keys of one slot's customers, without decoding their state.
    pub(crate) fn keys_in(
        replica: &SharedReplica,
        slot: Slot,
    ) -> Result<Vec<CustomerKey>, PartitionError> {
        let (customers, _) = Self::from_slot(replica, slot.get()).read_slots(1)?;
        let places = customers.into_iter().map(|customer| customer.place);
        Ok(places
            .filter(|it| it.slot == slot)
            .map(|it| it.customer)
            .collect())
    }

    /// Scans the slots that the partition had at a snapshot's entry. Clean customers are decoded
    /// from their rows even if they are cached, so that the state hash covers the data on disk.
    pub(super) fn for_snapshot(replica: &SharedReplica, moves: &Moves) -> Self {
        Self {
            uses_clean_cache: false,
            skips: Skips::Exactly(moves.released.clone()),
            ..Self::from_slot(replica, 0)
        }
    }

    /// Scans only these slots.
    pub(super) fn of_slots(replica: &SharedReplica, slots: SlotRange) -> Self {
        let later = SlotRange::new(slots.end(), N_SLOTS);
        Self {
            skips: Skips::Exactly(later.into_iter().collect()),
            ..Self::from_slot(replica, slots.first())
        }
    }

    /// Skips the records of file chunks, without reading their bytes.
    pub(crate) fn without_file_chunks(mut self) -> Self {
        self.includes_file_chunks = false;
        self
    }

    /// Includes the records of file chunks.
    #[must_use]
    pub fn with_file_chunks(mut self) -> Self {
        self.includes_file_chunks = true;
        self
    }

    /// Returns only people, and reads them from the query index. That makes
    /// [`ScannedCustomer::projected`] fast, and [`ScannedCustomer::state`] slower.
    #[must_use]
    pub const fn indexed(mut self) -> Self {
        self.uses_index = true;
        self
    }

    /// Includes the slots that are being imported.
    pub(super) fn with_arriving(self) -> Self {
        let skips = Skips::Released;
        Self { skips, ..self }
    }

    /// Reads whole slots until it has at least `n_min` customers. Also returns the slot at which to
    /// resume, which is [`N_SLOTS`] at the end.
    pub(super) fn read_slots(
        mut self,
        n_min: usize,
    ) -> Result<(Vec<ScannedCustomer>, u16), PartitionError> {
        let mut customers = Vec::new();
        while customers.len() < n_min && self.next_slot < N_SLOTS {
            customers.extend(self.read_slot()?);
        }
        Ok((customers, self.next_slot))
    }

    /// Reads the next slot that has customers. An empty result does not imply the end of the scan.
    fn read_slot(&mut self) -> Result<Vec<ScannedCustomer>, PartitionError> {
        let locked = self.replica.lock();
        let skipped = self.skips.ranges(&locked.control.moves);
        let Some(slot) = locked.open_slot(self.next_slot, &skipped)? else {
            self.next_slot = N_SLOTS;
            return Ok(Vec::new());
        };
        let number = slot.number;
        let origin = Arc::new(Origin {
            replica: Arc::clone(&self.replica),
            rows: locked.rows.clone(),
            n_head_writes: locked.rows.n_head_writes(number),
        });
        let entries = Slot::new(number).filter(|_| self.uses_index);
        let entries = entries.and_then(|slot| locked.index.entries(slot));
        drop(locked);
        let sources = match entries {
            Some(entries) => Some(slot.merge_with(&entries)?),
            None if self.uses_index => origin.index_slot(slot)?,
            None => self.read_rows(slot, &origin)?,
        };
        // Installing a snapshot deletes the old tree, so rows may be missing. Read them again.
        let Some(sources) = sources else {
            return Ok(Vec::new());
        };
        self.next_slot = number + 1;
        let after = self.after.take();
        let n_skipped = sources.partition_point(|(place, _)| Some(place) <= after.as_ref());
        let sources = sources.into_iter().skip(n_skipped);
        let customers = sources.map(|(place, found)| ScannedCustomer {
            place,
            found,
            origin: Arc::clone(&origin),
        });
        Ok(customers.collect())
    }

    /// Reads the customers of a slot from its rows and from the cache. Returns `None` if a snapshot
    /// has replaced the rows.
    fn read_rows(
        &self,
        slot: OpenSlot,
        origin: &Origin,
    ) -> Result<Option<Vec<(Place, Found)>>, PartitionError> {
        let sources = slot.read(&origin.rows);
        let locked = self.replica.lock();
        locked.check_running()?;
        if !locked.rows.is_same_tree(&origin.rows) {
            return Ok(None);
        }
        let mut sources = sources?;
        if !self.includes_file_chunks {
            sources.retain(|entry| !entry.0.customer.is_file_chunk());
        }
        if self.uses_clean_cache {
            for (place, source) in &mut sources {
                if let Some(idx) = locked.cache.find(place) {
                    *source = Source::Cached(locked.cache.body(idx).clone());
                }
            }
        }
        let whole = |(place, source)| (place, Found::Whole(source));
        Ok(Some(sources.into_iter().map(whole).collect()))
    }
}

impl Iterator for CustomerScan {
    type Item = Result<ScannedCustomer, PartitionError>;

    fn next(&mut self) -> Option<Self::Item> {
        while self.unread.len() == 0 && self.next_slot < N_SLOTS {
            match self.read_slot() {
                Ok(customers) => self.unread = customers.into_iter(),
                Err(error) => return Some(Err(error)),
            }
        }
        self.unread.next().map(Ok)
    }
}

impl CustomerPages for CustomerScan {
    /// Also caches the page's customers, so that loading them does not read their rows again.
    fn next_page(&mut self, n_max: usize) -> Result<Vec<CustomerKey>, PartitionError> {
        let page: Vec<_> = self.take(n_max).collect::<Result<_, _>>()?;
        let (mut keys, mut decoded) = (Vec::with_capacity(page.len()), Vec::new());
        for customer in page {
            keys.push(customer.key().clone());
            // A customer with several rows is large, and is loaded only when it is needed. Sweeps
            // skip the records of addresses.
            if !customer.key().is_address_record()
                && let Found::Whole(Source::Row(row)) = customer.found
                && is_whole(&row)
            {
                let read = customer.origin.rows.decode_customer(&customer.place, row)?;
                decoded.push((customer.place, customer.origin, read));
            }
        }
        let mut replica = self.replica.lock();
        for (place, origin, read) in decoded {
            // After a write to the slot, the row may be stale and must not enter the cache.
            let is_current = replica.rows.is_same_tree(&origin.rows)
                && replica.rows.n_head_writes(place.slot.get()) == origin.n_head_writes;
            if is_current && replica.cache.find(&place).is_none() {
                replica.cache.keep(&place, read.state, Some(read.written));
            }
        }
        replica.cache.shrink();
        Ok(keys)
    }
}

impl ScannedCustomer {
    /// The customer's workspace and ID.
    #[must_use]
    pub const fn key(&self) -> &CustomerKey {
        &self.place.customer
    }

    /// The customer's slot.
    #[must_use]
    pub const fn slot(&self) -> Slot {
        self.place.slot
    }

    /// Decodes the customer. Returns `None` if an erasure has removed its rows in the meantime.
    ///
    /// # Errors
    /// When its rows cannot be read or decoded.
    pub fn state(&self) -> Result<Option<Arc<CustomerState>>, PartitionError> {
        let source = match &self.found {
            Found::Whole(source) => Some(source),
            Found::Indexed(_) => None,
        };
        self.origin.state(&self.place, source)
    }
}

impl Origin {
    fn state(
        &self,
        place: &Place,
        source: Option<&Source>,
    ) -> Result<Option<Arc<CustomerState>>, PartitionError> {
        let state = match source {
            Some(source) => source.decode(&self.rows, place).ok(),
            None => self.load(place),
        };
        let state = match state {
            Some(state) => Some(state),
            // A checkpoint may have replaced the rows that the head refers to. Under the lock, the
            // rows are consistent, so only a real failure occurs again.
            None => {
                let replica = self.replica.lock();
                replica.check_running()?;
                replica.state_as_it_lies(place)?
            }
        };
        Ok(state.filter(|state| was_created(state)))
    }

    /// Tries to read a customer without holding the replica's lock for the decoding.
    fn load(&self, place: &Place) -> Option<Arc<CustomerState>> {
        let replica = self.replica.lock();
        let cached = replica.cache.find(place);
        let cached = cached.map(|idx| replica.cache.body(idx).clone());
        drop(replica);
        match cached {
            Some(body) => body.state(&place.customer).ok(),
            None => Some(self.rows.read_customer(place).ok()??.state),
        }
    }
}

impl Source {
    pub(super) fn decode(
        &self,
        rows: &Rows,
        place: &Place,
    ) -> Result<Arc<CustomerState>, PartitionError> {
        match self {
            Self::Cached(body) => body.state(&place.customer),
            Self::Row(row) => Ok(rows.decode_customer(place, row.clone())?.state),
        }
    }
}

impl Replica {
    /// Finds the lowest slot, starting at `from`, that has customers in rows or in memory and is
    /// not skipped.
    pub(super) fn open_slot(
        &self,
        mut from: u16,
        skipped: &[SlotRange],
    ) -> Result<Option<OpenSlot>, PartitionError> {
        self.check_running()?;
        while from < N_SLOTS {
            // A search in the storage costs more than a query of a small indexed slot.
            let stored = if self.index.has_entries(from) {
                Some(from)
            } else {
                let stored = self.rows.tree().first_slot_from(from);
                stored.map_err(self.rows.failed("scanning head rows"))?
            };
            let first = stored.into_iter().chain(self.cache.first_dirty_slot(from));
            let Some(number) = first.min() else { break };
            let contains = |it: &&SlotRange| (it.first()..it.end()).contains(&number);
            let Some(range) = skipped.iter().find(contains) else {
                let dirty = self.cache.dirty_in(number).collect();
                return Ok(Some(OpenSlot { number, dirty }));
            };
            from = range.end();
        }
        Ok(None)
    }
}

impl OpenSlot {
    /// Reads the slot's head rows, which does not need the lock. A customer that was clean when the
    /// slot was opened has a row that is at least as new. For a dirty customer, the row is ignored.
    pub(super) fn read(self, rows: &Rows) -> Result<Vec<(Place, Source)>, PartitionError> {
        let heads = rows.heads_in(self.number)?;
        let mut sources = Vec::with_capacity(self.dirty.len() + heads.len());
        let dirty = self.dirty.into_iter();
        sources.extend(dirty.map(|(place, body)| (place, Source::Cached(body))));
        for (key, row) in heads {
            sources.push((rows.place_of(&key)?, Source::Row(row)));
        }
        // The sort is stable, so a dirty customer precedes its row, and the row is removed.
        sources.sort_by(|(one, _), (other, _)| one.cmp(other));
        sources.dedup_by(|(later, _), (earlier, _)| later == earlier);
        Ok(sources)
    }
}
