//! The replica's customer cache: all dirty customers, and a bounded number of clean ones.
//!
//! ```text
//!            load                    change                       rows written
//!   rows ──────────► clean (LRU) ──────────► dirty, by slot ─────────────────────► clean
//!                        │                        │
//!                        ▼ byte budget            ▼ seven eighths of it
//!                  packed, evicted             packed
//! ```
//!
//! Reads use a dirty customer instead of its rows until the checkpointer has written them. When the
//! cache holds many customers, transient activations are packed right after their turns, and other
//! small customers when they are written. When it is almost full,
//! the least recently used customers are packed too. A read leaves a packed customer
//! packed.

mod cached_customer;
mod dirty;
mod indexes;
mod shelves;
mod table;

use journey_codec::Outline;
use journey_storage::IndexPlace;
use journey_types::{CustomerKey, Lsn, Slot, Timestamp};

use self::cached_customer::{CachedCustomer, Unwritten};
use self::dirty::DirtySlots;
pub(super) use self::dirty::Sweep;
use self::indexes::DirtyIndexes;
pub(super) use self::table::CacheIdx;
use self::table::{Table, UseList};
use super::place::Place;
use super::rows::{HeadIndex, Taken, Written};
use crate::body::Body;
use crate::limits::{
    CLEAN_PART_OF_MEMORY, CROWDED_ABOVE_CUSTOMERS, CROWDED_ABOVE_LIVE_BYTES,
    CROWDED_BELOW_BYTES_EACH, LIVE_PART_OF_MEMORY,
};

/// The limits of one call of [`ReplicaCache::take_dirty`]. The last customer may exceed the size.
#[derive(Debug, Clone, Copy)]
pub(super) struct TakeLimit {
    pub(super) n_customers: usize,
    pub(super) size_bytes: usize,
}

impl TakeLimit {
    /// Up to twice the number of customers are taken if that completes a slot. Each write to a slot
    /// costs an index row and a partial block, and a restart reads all index rows.
    fn has_room(self, n_taken: usize, size_bytes: usize, sweep: &Sweep) -> bool {
        let can_complete_slot = (1..=self.n_customers).contains(&sweep.n_left());
        size_bytes < self.size_bytes && (n_taken < self.n_customers || can_complete_slot)
    }
}

/// # Invariants
/// Unpacked customers are in the `Live` list, clean packed ones in the `PackedClean` list, and
/// dirty packed ones in no list. The sizes are the sums of the customers' measured sizes.
#[derive(Debug)]
pub(super) struct ReplicaCache {
    table: Table,
    dirty: DirtySlots,
    indexes: DirtyIndexes,
    /// The total size of dirty and clean customers.
    size_bytes: usize,
    dirty_size_bytes: usize,
    size_bytes_max: usize,
}

/// The share of the cache that dirty customers use. They cannot be evicted until they are written.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum MemoryPressure {
    /// Up to seven eighths. Writes are paced, so that frequent changes are coalesced.
    Low,
    /// More than seven eighths. The checkpointer should write continuously.
    High,
    /// Almost the whole cache. Some customers must be written before more entries are applied.
    Full,
}

impl ReplicaCache {
    /// The memory limit of the cache.
    pub(super) const fn size_bytes_max(&self) -> usize {
        self.size_bytes_max
    }

    pub(super) fn new(size_bytes_max: usize) -> Self {
        Self {
            table: Table::default(),
            dirty: DirtySlots::default(),
            indexes: DirtyIndexes::default(),
            size_bytes: 0,
            dirty_size_bytes: 0,
            size_bytes_max,
        }
    }

    pub(super) fn resize(&mut self, size_bytes_max: usize) {
        self.size_bytes_max = size_bytes_max;
        self.shrink();
    }

    pub(super) fn find(&self, place: &Place) -> Option<CacheIdx> {
        self.table.find(place)
    }

    /// Prefetches the customers with these hashes. Keys are not compared, so a returned body may
    /// belong to another customer.
    pub(super) fn prefetch<const N: usize>(&self, hashes: [Option<u64>; N]) -> [Option<&Body>; N] {
        self.table
            .prefetch(hashes)
            .map(|cached| Some(&cached?.body))
    }

    /// Returns a customer's body without unpacking it or updating the LRU order.
    pub(super) fn body(&self, idx: CacheIdx) -> &Body {
        &self.table.get(idx).body
    }

    /// The last entry that a customer's rows reflect; 0 without rows.
    pub(super) fn mark(&self, idx: CacheIdx) -> Lsn {
        self.table.get(idx).mark()
    }

    /// The last entry that changed a customer; 0 if there is none.
    pub(super) fn changed_at(&self, idx: CacheIdx) -> Lsn {
        let cached = self.table.get(idx);
        cached.unwritten.map_or(cached.mark(), |it| it.last)
    }

    /// Marks a customer as most recently used.
    pub(super) fn touch(&mut self, idx: CacheIdx) {
        let cached = self.table.get(idx);
        match (&cached.body, &cached.unwritten) {
            (Body::Live { .. }, _) => self.table.list(idx, UseList::Live),
            (Body::Packed(_), None) => self.table.list(idx, UseList::PackedClean),
            (Body::Packed(_), Some(_)) => self.table.unlist(idx),
        }
    }

    /// Inserts a customer that was just read from its rows, or a new one that is about to change.
    pub(super) fn keep(
        &mut self,
        place: &Place,
        body: impl Into<Body>,
        written: Option<Written>,
    ) -> CacheIdx {
        debug_assert!(self.find(place).is_none(), "memory is newer than rows");
        let cached = CachedCustomer::new(place.hash, body.into(), written);
        self.size_bytes += cached.memory_size_bytes();
        let idx = self.table.insert(cached);
        self.touch(idx);
        idx
    }

    /// The metadata of a cached customer's rows.
    pub(super) fn written(&self, place: &Place) -> Option<Written> {
        self.table.get(self.find(place)?).written
    }

    pub(super) fn is_dirty(&self, place: &Place) -> bool {
        let found = self.find(place);
        found.is_some_and(|idx| self.table.get(idx).unwritten.is_some())
    }

    /// Marks a customer dirty, calls `change` with its body and previous outline, and updates the
    /// indexes and sizes. A timer that is indexed after `far` keeps its index time when it is
    /// postponed.
    pub(super) fn change<T>(
        &mut self,
        idx: CacheIdx,
        lsn: Lsn,
        far: Timestamp,
        change: impl FnOnce(&mut Body, &Outline) -> T,
    ) -> T {
        let was_dirty = self.mark_dirty(idx, lsn);
        let cached = self.table.get_mut(idx);
        let (before, was_live) = (cached.body.outline(), cached.is_live());
        let changed = change(&mut cached.body, &before);
        let after = cached.body.outline();
        let indexed = if was_dirty {
            before
        } else {
            Outline::default()
        };
        self.indexes.follow(cached, &indexed, &after);
        let stays = cached.unwritten.and_then(|unwritten| unwritten.filed_at);
        let stays = stays.filter(|at| *at > far && Some(*at) <= after.wake_at);
        self.indexes.file(idx, cached, stays.or(after.wake_at));
        let n_facts = (after.last_sequence.get()).saturating_sub(before.last_sequence.get());
        if !(was_live && cached.is_live()) || cached.is_to_be_measured(n_facts) {
            self.measure(idx);
        }
        self.touch(idx);
        changed
    }

    /// Records that a customer's rows lack the entry. Returns whether it was already dirty.
    fn mark_dirty(&mut self, idx: CacheIdx, lsn: Lsn) -> bool {
        let cached = self.table.get_mut(idx);
        if let Some(unwritten) = &mut cached.unwritten {
            unwritten.last = unwritten.last.max(lsn);
            if std::mem::take(&mut unwritten.is_taken) {
                unwritten.first = lsn;
            }
            return true;
        }
        cached.unwritten = Some(Unwritten {
            first: lsn,
            last: cached.mark().max(lsn),
            filed_at: None,
            position: self.dirty.insert(cached.slot(), idx),
            is_taken: false,
        });
        self.dirty_size_bytes += cached.memory_size_bytes();
        false
    }

    /// Measures a customer again and updates the total sizes.
    fn measure(&mut self, idx: CacheIdx) {
        let (before, now) = self.table.measure(idx);
        self.size_bytes = self.size_bytes - before + now;
        if self.table.get(idx).unwritten.is_some() {
            self.dirty_size_bytes = self.dirty_size_bytes - before + now;
        }
    }

    /// Packs and evicts customers to enforce the memory limit.
    ///
    /// A customer that was loaded for a command should still be cached when the resulting entry is
    /// applied. Unpacked and clean customers therefore each keep a minimum share of the cache.
    pub(super) fn shrink(&mut self) {
        let live_kept = self.size_bytes_max / LIVE_PART_OF_MEMORY;
        while self.room_size_bytes() == 0
            && self.table.live_size_bytes() > live_kept
            && self.pack_oldest()
        {}
        let left = self.size_bytes_max.saturating_sub(self.dirty_size_bytes);
        let clean_max = left.max(self.size_bytes_max / CLEAN_PART_OF_MEMORY);
        while self.clean_size_bytes() > clean_max {
            match self.table.oldest(UseList::PackedClean) {
                Some(idx) => self.drop_clean(idx),
                None if self.pack_oldest() => {}
                None => break,
            }
        }
    }

    /// The bytes left before the least recently used customers are packed.
    pub(super) const fn room_size_bytes(&self) -> usize {
        self.calm_size_bytes_max().saturating_sub(self.size_bytes)
    }

    /// The size up to which there is no memory pressure.
    const fn calm_size_bytes_max(&self) -> usize {
        self.size_bytes_max / 8 * 7
    }

    /// Whether there are so many customers that transient activations are to be packed after their
    /// turns.
    pub(super) fn is_crowded(&self) -> bool {
        let n_fitting = self.size_bytes_max / CROWDED_BELOW_BYTES_EACH;
        self.table.len() > n_fitting.min(CROWDED_ABOVE_CUSTOMERS)
            || self.table.live_size_bytes() > CROWDED_ABOVE_LIVE_BYTES
    }

    /// Packs the least recently used unpacked customer. Returns `false` if there is none.
    fn pack_oldest(&mut self) -> bool {
        let oldest = self.table.oldest(UseList::Live);
        oldest.inspect(|idx| self.pack(*idx)).is_some()
    }

    /// Evicts a clean customer, or packs a dirty one.
    pub(super) fn put_away(&mut self, idx: CacheIdx) {
        let cached = self.table.get(idx);
        if cached.unwritten.is_none() {
            self.drop_clean(idx);
        } else if cached.is_live() {
            self.pack(idx);
        }
    }

    fn pack(&mut self, idx: CacheIdx) {
        self.table.get_mut(idx).body.pack();
        self.touch(idx);
        self.measure(idx);
    }

    fn drop_clean(&mut self, idx: CacheIdx) {
        let dropped = self.table.remove(idx);
        self.size_bytes -= dropped.memory_size_bytes();
    }

    /// Whether the cache is past halfway from [`MemoryPressure::High`] to [`MemoryPressure::Full`].
    pub(super) const fn is_nearly_full(&self) -> bool {
        let half_way = self
            .calm_size_bytes_max()
            .midpoint(self.dirty_size_bytes_max());
        self.dirty_size_bytes > half_way
    }

    const fn dirty_size_bytes_max(&self) -> usize {
        self.size_bytes_max - self.size_bytes_max / CLEAN_PART_OF_MEMORY
    }

    pub(super) const fn pressure(&self) -> MemoryPressure {
        if self.dirty_size_bytes > self.dirty_size_bytes_max() {
            MemoryPressure::Full
        } else if self.dirty_size_bytes > self.calm_size_bytes_max() {
            MemoryPressure::High
        } else {
            MemoryPressure::Low
        }
    }

    /// Takes the next customers of a sweep whose rows lack an entry up to `through`, in the order
    /// of head rows.
    pub(super) fn take_dirty(
        &mut self,
        sweep: &mut Sweep,
        through: Lsn,
        far: Timestamp,
        limit: TakeLimit,
    ) -> Vec<Taken> {
        let mut taken = Vec::new();
        let mut size_bytes = 0;
        while limit.has_room(taken.len(), size_bytes, sweep) {
            let Some(idx) = sweep.next(&self.dirty, &self.table) else {
                break;
            };
            let cached = self.table.get_mut(idx);
            let Some(unwritten) = cached.unwritten.as_mut().filter(|it| it.first <= through) else {
                continue;
            };
            unwritten.is_taken = true;
            let Unwritten { first, last, .. } = *unwritten;
            size_bytes += cached.memory_size_bytes();
            taken.push(Taken {
                place: cached.place(),
                body: cached.body.clone(),
                through: last,
                first,
                written: cached.written,
                timers_far_from: far,
            });
        }
        taken
    }

    /// Records that the checkpointer has written a taken customer's rows.
    pub(super) fn settle(&mut self, taken: &Taken, written: Written) {
        taken.body.mark_written();
        let Some(idx) = self.find(&taken.place) else {
            return;
        };
        let cached = self.table.get_mut(idx);
        cached.written = Some(written);
        // A customer that has changed since it was taken stays dirty.
        let Some(unwritten) = cached.unwritten.filter(|it| it.is_taken) else {
            return;
        };
        self.indexes.file(idx, cached, None);
        let indexed = cached.body.outline();
        self.indexes.follow(cached, &indexed, &Outline::default());
        self.dirty_size_bytes -= cached.memory_size_bytes();
        cached.unwritten = None;
        if taken.body.live().is_none() {
            cached.body = taken.body.clone();
        }
        // A write does not count as a use, so an unpacked customer keeps its LRU position.
        if let Body::Packed(packed) = &mut cached.body {
            packed.let_go_of_written();
            self.measure(idx);
            self.touch(idx);
        }
        if let Some(moved) = self.dirty.remove(taken.place.slot, unwritten.position) {
            let moved = self.table.get_mut(moved).unwritten.as_mut();
            moved.expect("it stands among the dirty ones").position = unwritten.position;
        }
        // In a cache with room, only a sweep or a settled message packs a customer. Neither
        // suggests another turn.
        let has_room = !self.is_crowded() && self.size_bytes < self.size_bytes_max / 2;
        let is_file_chunk = taken.place.customer.is_file_chunk();
        if is_file_chunk || (has_room && !self.table.get(idx).is_live()) {
            self.drop_clean(idx);
        }
    }

    /// The lowest slot number, starting at `from`, that has a dirty customer.
    pub(super) fn first_dirty_slot(&self, from: u16) -> Option<u16> {
        self.dirty.first_slot_from(Slot::new(from)?).map(Slot::get)
    }

    /// The dirty customers of a slot that have at least one fact, in no particular order.
    pub(super) fn dirty_in(&self, slot: u16) -> impl Iterator<Item = (Place, Body)> {
        let dirty = Slot::new(slot).map_or(&[][..], |slot| self.dirty.in_slot(slot));
        let dirty = dirty.iter().map(|idx| self.table.get(*idx));
        dirty
            .filter(|cached| cached.body.outline().last_sequence.get() > 0)
            .map(|cached| (cached.place(), cached.body.clone()))
    }

    /// The dirty customers after the given position in the timer index, each with its due time.
    pub(super) fn due_after<'a>(
        &'a self,
        after: Option<&'a (Timestamp, IndexPlace)>,
    ) -> impl Iterator<Item = ((Timestamp, IndexPlace), Timestamp)> {
        self.indexes.due_after(after, &self.table)
    }

    /// Reindexes a dirty customer's timer at its due time. Returns `false` if the customer is not
    /// dirty, in which case the caller must update its rows.
    pub(super) fn file_dirty(&mut self, place: &Place) -> bool {
        let Some(idx) = self.find(place) else {
            return false;
        };
        let cached = self.table.get_mut(idx);
        let due_at = cached.body.outline().wake_at;
        self.indexes.file(idx, cached, due_at);
        cached.unwritten.is_some()
    }

    /// Records that a customer's timer row was moved.
    pub(super) fn filed(&mut self, place: &Place, index: HeadIndex) {
        if let Some(idx) = self.find(place)
            && let Some(written) = &mut self.table.get_mut(idx).written
        {
            written.index = index;
        }
    }

    /// The dirty customers with an incident, starting after `after`, oldest first.
    pub(super) fn incidents_after(
        &self,
        after: Option<&(Timestamp, CustomerKey)>,
    ) -> impl Iterator<Item = &(Timestamp, CustomerKey)> {
        self.indexes.incidents_after(after)
    }

    /// The dirty customers with open effects, starting after `after`.
    pub(super) fn open_after(
        &self,
        after: Option<&IndexPlace>,
    ) -> impl Iterator<Item = &IndexPlace> {
        self.indexes.open_after(after)
    }

    pub(super) const fn n_dirty(&self) -> usize {
        self.dirty.len()
    }

    pub(super) const fn dirty_size_bytes(&self) -> usize {
        self.dirty_size_bytes
    }

    pub(super) fn n_clean(&self) -> usize {
        self.table.len() - self.dirty.len()
    }

    pub(super) const fn clean_size_bytes(&self) -> usize {
        self.size_bytes - self.dirty_size_bytes
    }
}

#[cfg(test)]
mod tests;
