//! The part of a snapshot's side table that exceeds its memory limit, in a temporary tree.
//!
//! ```text
//!   tree `p3.spill.<entry>.<stream>`:   m <slot> <row number> <is last>  ─►  a piece of a customer
//! ```
//!
//! Values are encrypted with a key that exists only in this process, and row keys do not identify
//! customers. The node's files therefore never reveal a spilled customer, even together with
//! `KEYS`, and an erasure has nothing to remove here. After a crash, [`super::partition_tree`]
//! deletes the tree.

use std::mem;
use std::ops::Bound;
use std::sync::Arc;

use journey_storage::{
    ENCRYPTION_OVERHEAD_BYTES, EncryptionKey, Engine, KeyWriter, Put, Scan, StorageError, Table,
    Tree,
};
use journey_types::Lsn;

use super::{StreamId, generation};
use crate::replica::ReplicaOptions;

/// Encoded customers by slot. A clone reads only the customers that were added before it was made,
/// so it can read without the replica's lock.
#[derive(Debug, Clone)]
pub(super) struct Spill {
    engine: Arc<dyn Engine>,
    tree: Arc<dyn Tree>,
    key: Arc<EncryptionKey>,
    piece_size_bytes: usize,
    pub(super) n_rows: u64,
}

impl Spill {
    pub(super) fn create(
        options: ReplicaOptions,
        at: Lsn,
        stream: StreamId,
    ) -> Result<Self, StorageError> {
        let partition = generation::tree_name(options.partition, 0);
        let name = format!("{partition}.spill.{at}.{stream}");
        Ok(Self {
            tree: options.engine.tree(&name)?,
            engine: options.engine,
            key: Arc::new(EncryptionKey::ephemeral()),
            piece_size_bytes: options.row_size_bytes_max - ENCRYPTION_OVERHEAD_BYTES,
            n_rows: 0,
        })
    }

    pub(super) fn add(&mut self, slot: u16, customer: &[u8]) -> Result<(), StorageError> {
        let mut puts = Vec::new();
        let mut pieces = customer.chunks(self.piece_size_bytes);
        while let Some(piece) = pieces.next() {
            let is_last = pieces.len() == 0;
            let key = row_key(slot, self.n_rows).u8(is_last.into()).finish();
            let value = self.key.encrypt(&key, piece);
            puts.push(Put::set(key, value));
            self.n_rows += 1;
        }
        self.tree.put_ordered(&puts)
    }

    /// Removes and returns the customers up to and including a slot, with the number of their rows.
    pub(super) fn take_through(&self, slot: u16) -> Result<(Vec<Vec<u8>>, u64), StorageError> {
        let start = Bound::Included(Table::Control.key().finish());
        let end = Bound::Excluded(row_key(slot, self.n_rows).finish());
        let (mut customers, mut customer, mut removals) = (Vec::new(), Vec::new(), Vec::new());
        for row in Scan::new(self.tree.as_ref(), start, end) {
            let (key, value) = row?;
            let piece = self.key.decrypt(&key, value);
            customer.extend(piece.ok_or_else(|| StorageError::Damaged {
                tree: self.tree.name().to_owned(),
                reason: "a spilled row cannot be decrypted".to_owned(),
            })?);
            if key.last() == Some(&1) {
                customers.push(mem::take(&mut customer));
            }
            removals.push(Put::remove(key));
        }
        self.tree.put_ordered(&removals)?;
        Ok((customers, removals.len() as u64))
    }

    /// Deletes the tree. If that fails, it is deleted when the partition is next opened.
    pub(super) fn delete(self) {
        if let Err(error) = self.engine.remove_tree(self.tree.name()) {
            let tree = self.tree.name();
            tracing::warn!(tree, %error, "cannot delete the temporary rows of a snapshot");
        }
    }
}

fn row_key(slot: u16, number: u64) -> KeyWriter {
    // The storage layer passes the rows of this table through unchanged.
    Table::Control.key().u16(slot).u64(number)
}
