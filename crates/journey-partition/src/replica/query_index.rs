//! The query index: the data of each person that conditions usually read, in memory and by slot.
//!
//! The index mirrors the head rows, so a dirty customer takes precedence over its entry. The
//! checkpointer updates the entries of the customers that it writes. A slot is indexed from the
//! start in a new partition, and otherwise by the first query that reads its rows. Slots that do
//! not fit in memory stay unindexed, and every query reads their rows. An erasure's checkpoint
//! removes the person's entry before the rows are removed.
//!
//! An entry is a copy of encoded fields, not a part of columns or bitmaps. Any condition then runs
//! on the evaluator of a turn, so that the two cannot disagree.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_codec::IndexEntry;
use journey_types::Slot;

use super::place::Place;
use crate::limits::INDEX_ENTRY_OVERHEAD_BYTES;

/// The entries of one slot, in key order.
pub(super) type SlotEntries = Arc<Vec<(Place, IndexEntry)>>;

/// A customer's new entry. `None` removes the entry.
pub(super) type IndexUpdate<'p> = (&'p Place, Option<IndexEntry>);

/// The query index of one replica.
#[derive(Debug)]
pub(super) struct QueryIndex {
    /// `None` marks a slot that was evicted.
    slots: BTreeMap<Slot, Option<SlotEntries>>,
    /// Whether the replica was opened without rows. An absent slot is then known to be empty.
    began_empty: bool,
    size_bytes: usize,
    size_bytes_max: usize,
}

impl QueryIndex {
    pub(super) const fn new(began_empty: bool, size_bytes_max: usize) -> Self {
        Self {
            slots: BTreeMap::new(),
            began_empty,
            size_bytes: 0,
            size_bytes_max,
        }
    }

    /// The estimated memory usage.
    pub(super) const fn size_bytes(&self) -> usize {
        self.size_bytes
    }

    /// Changes the memory limit, and evicts the highest slots until the index fits.
    pub(super) fn resize(&mut self, size_bytes_max: usize) {
        self.size_bytes_max = size_bytes_max;
        for entries in self.slots.values_mut().rev() {
            if self.size_bytes <= size_bytes_max {
                break;
            }
            self.size_bytes -= entries.take().map_or(0, |evicted| size_bytes_of(&evicted));
        }
    }

    /// The entries of a slot, or `None` if it is not indexed.
    pub(super) fn entries(&self, slot: Slot) -> Option<SlotEntries> {
        match self.slots.get(&slot) {
            Some(entries) => entries.clone(),
            None => self.began_empty.then(SlotEntries::default),
        }
    }

    /// Whether the slot with this number is indexed, and has people.
    pub(super) fn has_entries(&self, number: u16) -> bool {
        let entries = Slot::new(number).and_then(|slot| self.slots.get(&slot)?.as_ref());
        entries.is_some_and(|it| !it.is_empty())
    }

    /// Indexes a slot, if it fits. The entries must be at least as new as the slot's rows.
    pub(super) fn insert(&mut self, slot: Slot, entries: SlotEntries) {
        self.evict(slot);
        let size_bytes = self.size_bytes + size_bytes_of(&entries);
        if size_bytes <= self.size_bytes_max {
            self.size_bytes = size_bytes;
            self.slots.insert(slot, Some(entries));
        }
    }

    /// Removes the entries of a slot.
    pub(super) fn evict(&mut self, slot: Slot) {
        let evicted = self.slots.insert(slot, None).flatten();
        self.size_bytes -= evicted.map_or(0, |entries| size_bytes_of(&entries));
    }

    /// Replaces the entries of distinct customers of one slot.
    pub(super) fn update<'p>(
        &mut self,
        slot: Slot,
        changes: impl Iterator<Item = IndexUpdate<'p>>,
    ) {
        let if_absent = || self.began_empty.then(SlotEntries::default);
        let Some(entries) = self.slots.entry(slot).or_insert_with(if_absent) else {
            return;
        };
        let (entries, mut added) = (Arc::make_mut(entries), Vec::new());
        for (place, entry) in changes {
            self.size_bytes += entry.as_ref().map_or(0, entry_size_bytes);
            let position = entries.binary_search_by(|(indexed, _)| indexed.cmp(place));
            let replaced = match (position, entry) {
                (Ok(position), Some(entry)) => std::mem::replace(&mut entries[position].1, entry),
                (Ok(position), None) => entries.remove(position).1,
                (Err(_), entry) => {
                    added.extend(entry.map(|entry| (place.clone(), entry)));
                    continue;
                }
            };
            self.size_bytes -= entry_size_bytes(&replaced);
        }
        if !added.is_empty() {
            entries.reserve_exact(added.len());
            entries.append(&mut added);
            // The stable sort merges the two ascending runs.
            entries.sort_by(|(one, _), (other, _)| one.cmp(other));
        }
        if self.size_bytes > self.size_bytes_max {
            self.evict(slot);
        }
    }
}

fn entry_size_bytes(entry: &IndexEntry) -> usize {
    size_of::<(Place, IndexEntry)>() + INDEX_ENTRY_OVERHEAD_BYTES + entry.bytes().len()
}

fn size_bytes_of(entries: &SlotEntries) -> usize {
    let sizes = entries.iter().map(|(_, entry)| entry_size_bytes(entry));
    sizes.sum()
}
