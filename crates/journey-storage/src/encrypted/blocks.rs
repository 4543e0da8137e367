//! Stores the head rows of a tree in compressed blocks, so that one row of the database, one
//! encryption and one write serve many customers.
//!
//! ```text
//!   s' <slot> 0 <number>   index row: the fingerprints of the rows in the blocks from that number on
//!   s' <slot> 1 <number>   block: about 4 KiB of head rows, compressed and encrypted
//! ```
//!
//! A write appends blocks to its slots and reads nothing. The row in the later block wins. A read
//! finds its block through the slot's index, which is loaded at first use. When a slot holds too
//! many replaced rows, the next write compacts it.

mod addresses;
mod block;
mod slot;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use parking_lot::{Mutex, RwLock};

use self::block::Change;
use self::slot::{SlotIndex, SlotStore};
use super::EncryptedTree;
use crate::engine::{Put, Row};
use crate::error::StorageError;
use crate::tables::Table;

/// The indexes of one tree, which all its handles share.
#[derive(Default)]
pub(super) struct Blocks {
    /// Held while the stored blocks may differ from `indexes`.
    writer: Mutex<()>,
    /// The slots that were used since the database was opened.
    indexes: RwLock<BTreeMap<u16, Arc<SlotIndex>>>,
}

impl Blocks {
    /// Reads a head row.
    pub(super) fn get(
        &self,
        tree: &EncryptedTree,
        key: &[u8],
    ) -> Result<Option<Vec<u8>>, StorageError> {
        let Some((slot, key)) = split(key) else {
            return Ok(None);
        };
        let store = store(tree, slot);
        self.read(store, |index| index.get(store, key))
    }

    /// Reads all head rows of a slot, in key order.
    pub(super) fn rows_of(
        &self,
        tree: &EncryptedTree,
        slot: u16,
    ) -> Result<Vec<Row>, StorageError> {
        let store = store(tree, slot);
        let lead = Table::Customer.key().u16(slot).finish();
        let row = |it: &Change<'_>| {
            let value = it.value.unwrap_or_default();
            ([&lead[..], it.key].concat(), value.to_vec())
        };
        self.read(store, |index| {
            index.with_rows(store, &[], |rows| rows.iter().map(row).collect())
        })
    }

    /// See [`crate::Tree::readable_heads`].
    pub(super) fn readable_keys(&self, tree: &EncryptedTree, slot: u16) -> BTreeSet<Vec<u8>> {
        let (store, lead) = (store(tree, slot), Table::Customer.key().u16(slot).finish());
        let mut keys = BTreeSet::new();
        if let Ok(index) = SlotIndex::load(store) {
            index.visit_readable(store, |it| {
                keys.insert([&lead[..], it.key].concat());
            });
        }
        keys
    }

    /// Writes the head rows together with the `stored` changes, atomically. Afterwards `stored`
    /// also has the changes of blocks.
    pub(super) fn write(
        &self,
        tree: &EncryptedTree,
        heads: &[&Put],
        stored: &mut Vec<Put>,
    ) -> Result<(), StorageError> {
        let mut by_slot = BTreeMap::<u16, Vec<Change<'_>>>::new();
        for Put { key, value } in heads.iter().copied() {
            let (slot, key) =
                split(key).ok_or_else(|| tree.damaged("a customer row has no customer id"))?;
            let value = value.as_deref();
            by_slot.entry(slot).or_default().push(Change { key, value });
        }
        let _only = self.writer.lock();
        let may_compact = !tree.within.defers_compaction.load(Ordering::Acquire);
        let mut indexes = Vec::with_capacity(by_slot.len());
        for (slot, changes) in by_slot {
            let store = store(tree, slot);
            let index = self.load(store)?;
            let index = if may_compact && index.needs_compaction(slot) {
                index.compact(store, &changes, stored)?
            } else {
                index.append(store, &changes, stored)
            };
            indexes.push((slot, index));
        }
        self.commit(tree, stored, indexes)
    }

    /// Rewrites a slot under its current key.
    pub(super) fn compact(&self, tree: &EncryptedTree, slot: u16) -> Result<(), StorageError> {
        let (store, mut stored) = (store(tree, slot), Vec::new());
        let _only = self.writer.lock();
        let index = self.load(store)?.compact(store, &[], &mut stored)?;
        self.commit(tree, &stored, vec![(slot, index)])
    }

    /// Drops all indexes, after the tree was removed.
    pub(super) fn clear(&self) {
        let _only = self.writer.lock();
        self.indexes.write().clear();
    }

    fn read<T>(
        &self,
        store: SlotStore<'_>,
        read: impl Fn(&SlotIndex) -> Result<T, StorageError>,
    ) -> Result<T, StorageError> {
        if let Some(Ok(found)) = self.loaded(store.slot).map(|index| read(&index)) {
            return Ok(found);
        }
        // A compaction may have removed the blocks. Without a writer, only a real failure recurs.
        let _only = self.writer.lock();
        read(self.load(store)?.as_ref())
    }

    fn loaded(&self, slot: u16) -> Option<Arc<SlotIndex>> {
        self.indexes.read().get(&slot).cloned()
    }

    /// Returns a slot's index. The caller holds `writer`.
    fn load(&self, store: SlotStore<'_>) -> Result<Arc<SlotIndex>, StorageError> {
        if let Some(index) = self.loaded(store.slot) {
            return Ok(index);
        }
        let index = Arc::new(SlotIndex::load(store)?);
        self.indexes.write().insert(store.slot, Arc::clone(&index));
        Ok(index)
    }

    /// Makes the changes, and publishes the indexes that describe them. The caller holds `writer`.
    fn commit(
        &self,
        tree: &EncryptedTree,
        stored: &[Put],
        new: Vec<(u16, SlotIndex)>,
    ) -> Result<(), StorageError> {
        let written = tree.tree.apply_atomic(stored);
        let mut indexes = self.indexes.write();
        for (slot, index) in new {
            match written {
                Ok(()) => indexes.insert(slot, Arc::new(index)),
                // The database knows whether the changes were made.
                Err(_) => indexes.remove(&slot),
            };
        }
        written
    }
}

impl std::fmt::Debug for Blocks {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Blocks").finish_non_exhaustive()
    }
}

fn store(tree: &EncryptedTree, slot: u16) -> SlotStore<'_> {
    SlotStore {
        tree: tree.tree.as_ref(),
        keys: &tree.within.keys,
        partition: tree.partition,
        slot,
    }
}

/// Splits the key of a head row into its slot and the rest.
fn split(key: &[u8]) -> Option<(u16, &[u8])> {
    let (&[_, high, low], rest) = key.split_first_chunk()?;
    (!rest.is_empty()).then_some((u16::from_be_bytes([high, low]), rest))
}

#[cfg(test)]
mod tests;
