//! The blocks of one slot: the index in memory, and the reads and writes that use it.

use std::ops::Bound;
use std::sync::Arc;

use super::addresses::BlockAddresses;
use super::block::{self, Change};
use crate::customer_row::HASHED;
use crate::encryption_key::{ENCRYPTION_OVERHEAD_BYTES, EncryptionKey};
use crate::encryption_keys::{Bucket, EncryptionKeys};
use crate::engine::{Put, Row, Tree};
use crate::error::StorageError;
use crate::limits::{
    APPEND_COST_ROWS, INDEX_ROW_SIZE_BYTES_TARGET, SLOT_GARBAGE_PERCENT, SLOT_GARBAGE_ROWS_MIN,
};
use crate::tables::Table;

/// The byte after the slot in the key of an index row.
const INDEX: u8 = 0;
/// The byte after the slot in the key of a block.
pub(super) const BLOCK: u8 = 1;

/// Where one slot is stored.
#[derive(Clone, Copy)]
pub(super) struct SlotStore<'a> {
    pub(super) tree: &'a dyn Tree,
    pub(super) keys: &'a EncryptionKeys,
    pub(super) partition: u32,
    pub(super) slot: u16,
}

/// Finds the blocks that may hold a key. A write creates a new index, so readers need no lock.
///
/// # Invariants
/// The slot's blocks have consecutive numbers from `first`. All its blocks and index rows are
/// encrypted with `key`.
#[derive(Debug, Clone, Default)]
pub(super) struct SlotIndex {
    /// `None` while the slot has no block.
    key: Option<Arc<EncryptionKey>>,
    first: u64,
    n_blocks: u32,
    /// The number of the first block that each index row describes.
    index_rows: Vec<u64>,
    /// Sorted. For each stored change: the key's fingerprint, and the block's offset from `first`.
    /// Replaced rows stay, because two keys can have the same fingerprint.
    entries: Vec<(u32, u32)>,
    /// The number of distinct fingerprints in `entries`.
    n_live: usize,
    addresses: Arc<BlockAddresses>,
}

impl SlotStore<'_> {
    pub(super) fn stored_key(&self, kind: u8, number: u64) -> [u8; 12] {
        let mut key = [Table::Customer.byte() | HASHED; 12];
        key[1..3].copy_from_slice(&self.slot.to_be_bytes());
        key[3] = kind;
        key[4..].copy_from_slice(&number.to_be_bytes());
        key
    }

    fn rows(&self, kind: u8, from: u64, to: u64) -> Result<Vec<Row>, StorageError> {
        let (from, to) = (self.stored_key(kind, from), self.stored_key(kind, to));
        let (from, to) = (Bound::Included(&from[..]), Bound::Excluded(&to[..]));
        self.tree.range(from, to, usize::MAX)
    }

    fn bucket(&self) -> Bucket {
        Bucket::of_slot(self.partition, Some(self.slot))
    }

    fn damaged(&self, reason: &str) -> StorageError {
        StorageError::Damaged {
            tree: self.tree.name().to_owned(),
            reason: format!("in slot {}, {reason}", self.slot),
        }
    }
}

impl SlotIndex {
    /// Reads the slot's index rows.
    pub(super) fn load(store: SlotStore<'_>) -> Result<Self, StorageError> {
        let rows = store.rows(INDEX, 0, u64::MAX)?;
        let Some((first_key, first_row)) = rows.first() else {
            return Ok(Self::default());
        };
        // During a renewal, the slot has its old key until it is rewritten.
        let key = (store.keys.retiring_block(store.bucket()))
            .filter(|key| key.decrypt(first_key, first_row.clone()).is_some())
            .unwrap_or_else(|| store.keys.block(store.bucket()));
        let first = first_key.last_chunk().copied().unwrap_or_default();
        let size_bytes: usize = rows.iter().map(|(_, row)| row.len()).sum();
        let size_bytes = size_bytes.saturating_sub(rows.len() * ENCRYPTION_OVERHEAD_BYTES);
        let mut index = Self {
            key: Some(Arc::new(key)),
            entries: Vec::with_capacity(size_bytes / size_of::<u32>()),
            first: u64::from_be_bytes(first),
            ..Self::default()
        };
        for (stored_key, row) in rows {
            if stored_key != store.stored_key(INDEX, index.next()) {
                return Err(store.damaged("an index row is missing"));
            }
            let row = index.decrypt(store, &stored_key, row)?;
            index.index_rows.push(index.next());
            let mut rest = row.as_slice();
            while !rest.is_empty() {
                let fingerprints = block::take_fingerprints(&mut rest);
                index.push(fingerprints.ok_or_else(|| store.damaged("an index row is cut"))?);
            }
        }
        // A restart sorts the entries of all customers, and a radix sort is three times as fast. It
        // is stable, so the offsets of a fingerprint stay in order.
        radsort::sort_by_key(&mut index.entries, |it| it.0);
        index.entries.shrink_to_fit();
        index.n_live = index.entries.chunk_by(|a, b| a.0 == b.0).count();
        Ok(index)
    }

    /// Reads one row.
    pub(super) fn get(
        &self,
        store: SlotStore<'_>,
        key: &[u8],
    ) -> Result<Option<Vec<u8>>, StorageError> {
        for offset in self.blocks_with(store.keys.fingerprint(key)) {
            let plain = self.read_block(store, offset)?;
            let mut found = None;
            let read = block::read(&plain, |it| found = (it.key == key).then_some(it).or(found));
            read.ok_or_else(|| store.damaged("a block is malformed"))?;
            if let Some(change) = found {
                return Ok(change.value.map(<[u8]>::to_vec));
            }
        }
        Ok(None)
    }

    /// Calls `visit` with the changes in the blocks that are intact.
    pub(super) fn visit_readable(&self, store: SlotStore<'_>, mut visit: impl FnMut(Change<'_>)) {
        for plain in (0..self.n_blocks).flat_map(|offset| self.read_block(store, offset)) {
            block::read(&plain, &mut visit);
        }
    }

    fn read_block(&self, store: SlotStore<'_>, offset: u32) -> Result<Vec<u8>, StorageError> {
        let stored_key = store.stored_key(BLOCK, self.first + u64::from(offset));
        let stored = (self.addresses).read(store, self.first, self.n_blocks, offset)?;
        let stored = stored.ok_or_else(|| store.damaged("a block is missing"))?;
        self.open_block(store, &stored_key, stored)
    }

    /// The offsets of the blocks that have a row with this fingerprint, newest first.
    fn blocks_with(&self, fingerprint: u32) -> impl Iterator<Item = u32> {
        let newest_first = self.entries[..self.end_of(fingerprint)].iter().rev();
        newest_first.map_while(move |it| (it.0 == fingerprint).then_some(it.1))
    }

    /// Calls `take` with the slot's rows in key order, as they are after the `newer` changes.
    pub(super) fn with_rows<T>(
        &self,
        store: SlotStore<'_>,
        newer: &[Change<'_>],
        take: impl FnOnce(&[Change<'_>]) -> T,
    ) -> Result<T, StorageError> {
        let stored = store.rows(BLOCK, self.first, self.next())?;
        if stored.len() != self.n_blocks as usize {
            return Err(store.damaged("a block is missing"));
        }
        let blocks = stored.into_iter();
        let blocks = blocks.map(|(key, stored)| self.open_block(store, &key, stored));
        let blocks = blocks.collect::<Result<Vec<_>, _>>()?;
        let mut rows = Vec::with_capacity(self.entries.len() + newer.len());
        for plain in &blocks {
            let read = block::read(plain, |change| rows.push(change));
            read.ok_or_else(|| store.damaged("a block is malformed"))?;
        }
        rows.extend_from_slice(newer);
        // The sort is stable, so the last change of a key is the newest.
        rows.sort_by_key(|it| it.key);
        rows.dedup_by(|newer, kept| {
            let is_same = newer.key == kept.key;
            if is_same {
                *kept = *newer;
            }
            is_same
        });
        rows.retain(|it| it.value.is_some());
        Ok(take(&rows))
    }

    /// Whether replaced rows and small appends waste so much space that a rewrite pays.
    pub(super) fn needs_compaction(&self, slot: u16) -> bool {
        let n_wasted = self.entries.len() - self.n_live + APPEND_COST_ROWS * self.index_rows.len();
        // All slots fill at the same rate. Different thresholds spread their compactions out.
        let (least, most) = SLOT_GARBAGE_PERCENT;
        let percent = least + usize::from(slot) % (most - least + 1);
        n_wasted > SLOT_GARBAGE_ROWS_MIN + self.n_live * percent / 100
    }

    /// Adds the writes that append the changes, and returns the index after them.
    pub(super) fn append(
        &self,
        store: SlotStore<'_>,
        mut changes: &[Change<'_>],
        puts: &mut Vec<Put>,
    ) -> Self {
        let mut index = Self {
            key: self.key.clone(),
            index_rows: self.index_rows.clone(),
            entries: Vec::with_capacity(changes.len()),
            addresses: Arc::clone(&self.addresses),
            ..*self
        };
        let mut index_row = Vec::new();
        let mut described_from = index.next();
        while !changes.is_empty() {
            let new_key = || Arc::new(store.keys.block(store.bucket()));
            let key = Arc::clone(index.key.get_or_insert_with(new_key));
            let mut put = |kind, number, plain: &[u8]| {
                let stored_key = store.stored_key(kind, number);
                puts.push(Put::set(stored_key, key.encrypt(&stored_key, plain)));
            };
            let (compressed, n_changes) = block::compress(changes);
            put(BLOCK, index.next(), &compressed);
            let (taken, rest) = changes.split_at(n_changes);
            changes = rest;
            let fingerprints = taken.iter().map(|it| store.keys.fingerprint(it.key));
            let fingerprints: Vec<_> = fingerprints.collect();
            block::push_fingerprints(&mut index_row, &fingerprints);
            index.push(fingerprints.into_iter());
            if changes.is_empty() || index_row.len() >= INDEX_ROW_SIZE_BYTES_TARGET {
                put(INDEX, described_from, &index_row);
                index.index_rows.push(described_from);
                index_row.clear();
                described_from = index.next();
            }
        }
        index.merge_entries_of(self);
        index
    }

    /// Adds the writes that replace all blocks by the live rows after the changes, under the
    /// slot's current key. Returns the index after them.
    pub(super) fn compact(
        &self,
        store: SlotStore<'_>,
        changes: &[Change<'_>],
        puts: &mut Vec<Put>,
    ) -> Result<Self, StorageError> {
        let empty = Self {
            first: self.next(),
            ..Self::default()
        };
        let index = self.with_rows(store, changes, |rows| empty.append(store, rows, puts))?;
        let index_rows = self.index_rows.iter().map(|number| (INDEX, *number));
        let old = index_rows.chain((self.first..self.next()).map(|number| (BLOCK, number)));
        puts.extend(old.map(|(kind, number)| Put::remove(store.stored_key(kind, number))));
        Ok(index)
    }

    /// The position after the last entry with this or a lower fingerprint. Fingerprints are spread
    /// evenly, so a walk from the expected position has fewer cache misses than a binary search.
    fn end_of(&self, fingerprint: u32) -> usize {
        let expected = (u64::from(fingerprint) * self.entries.len() as u64) >> u32::BITS;
        let expected = usize::try_from(expected).expect("at most the number of entries");
        let (before, after) = self.entries.split_at(expected);
        let n_higher = before.iter().rev().take_while(|it| it.0 > fingerprint);
        let n_lower = after.iter().take_while(|it| it.0 <= fingerprint);
        expected - n_higher.count() + n_lower.count()
    }

    /// Sorts the few entries of new blocks into the many of the `previous` index.
    fn merge_entries_of(&mut self, previous: &Self) {
        self.entries.sort_unstable();
        let mut merged = Vec::with_capacity(previous.entries.len() + self.entries.len());
        let mut n_copied = 0;
        for entry in &self.entries {
            let end = previous.end_of(entry.0);
            merged.extend_from_slice(&previous.entries[n_copied..end]);
            n_copied = end;
            self.n_live += usize::from(merged.last().is_none_or(|last| last.0 != entry.0));
            merged.push(*entry);
        }
        merged.extend_from_slice(&previous.entries[n_copied..]);
        self.entries = merged;
    }

    /// The number of the next block.
    fn next(&self) -> u64 {
        self.first + u64::from(self.n_blocks)
    }

    /// Adds a block, and leaves the entries unsorted.
    fn push(&mut self, fingerprints: impl Iterator<Item = u32>) {
        let offset = self.n_blocks;
        self.entries.extend(fingerprints.map(|it| (it, offset)));
        self.n_blocks += 1;
    }

    fn decrypt(
        &self,
        store: SlotStore<'_>,
        stored_key: &[u8],
        stored: Vec<u8>,
    ) -> Result<Vec<u8>, StorageError> {
        let plain = (self.key.as_ref()).and_then(|key| key.decrypt(stored_key, stored));
        plain.ok_or_else(|| store.damaged("a row cannot be decrypted with its key"))
    }

    fn open_block(
        &self,
        store: SlotStore<'_>,
        stored_key: &[u8],
        stored: Vec<u8>,
    ) -> Result<Vec<u8>, StorageError> {
        let plain = block::decompress(&self.decrypt(store, stored_key, stored)?);
        plain.ok_or_else(|| store.damaged("a block cannot be decompressed"))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn merged_entries_are_sorted_and_their_fingerprints_are_counted(
            blocks in prop::collection::vec(prop::collection::vec(0..16_u32, 0..8), 0..8),
        ) {
            let (mut index, mut expected) = (SlotIndex::default(), Vec::new());
            for block in blocks {
                let mut next = index.clone();
                next.entries.clear();
                next.push(block.iter().map(|it| it * (u32::MAX / 15)));
                expected.extend_from_slice(&next.entries);
                next.merge_entries_of(&index);
                index = next;
            }
            expected.sort_unstable();
            prop_assert_eq!(index.n_live, expected.chunk_by(|a, b| a.0 == b.0).count());
            prop_assert_eq!(index.entries, expected);
        }
    }
}
