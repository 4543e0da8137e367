//! Migrates legacy rows to the current layout while the database is in use.

use std::ops::Bound;
use std::path::PathBuf;
use std::sync::atomic::Ordering;

use journey_types::ClusterKey;

use super::{EncryptedEngine, EncryptedTree, has_own_key, is_of_partition, table_of};
use crate::earlier_row::moved_key;
use crate::encryption_key::ENCRYPTED;
use crate::engine::{Engine as _, Put};
use crate::error::StorageError;
use crate::files::remove_file;
use crate::limits::ENCRYPTION_ROWS_PER_STEP;
use crate::tables::Table;

/// Incrementally encrypts legacy rows and hashes the addresses in their keys. After a restart, it
/// continues with the remaining rows.
#[derive(Debug, Clone)]
pub struct EncryptionPass {
    engine: EncryptedEngine,
    cluster_key: ClusterKey,
    /// The marker file, which exists until all rows are encrypted.
    mark: PathBuf,
    trees: Vec<String>,
    /// The last scanned key in the last tree of `trees`.
    last: Option<Vec<u8>>,
}

impl EncryptionPass {
    pub(crate) fn new(engine: EncryptedEngine, cluster_key: ClusterKey, mark: PathBuf) -> Self {
        let mut trees = engine.tree_names();
        trees.retain(|tree| is_of_partition(tree));
        Self {
            engine,
            cluster_key,
            mark,
            trees,
            last: None,
        }
    }

    /// Encrypts one batch of rows. Returns `true` while work remains.
    ///
    /// # Errors
    /// An engine failure.
    pub fn step(&mut self) -> Result<bool, StorageError> {
        let Some(name) = self.trees.last() else {
            self.engine.flush_durable()?;
            self.engine.holds_earlier.store(false, Ordering::Release);
            remove_file(&self.mark)?;
            return Ok(false);
        };
        let _no_removal = self.engine.removing.write();
        let _alone = self.engine.writing.write();
        // Opening a tree that was removed meanwhile would recreate it.
        let is_there = self.engine.tree_names().contains(name);
        let last = if is_there {
            let tree = self.engine.encrypted_tree(name)?;
            tree.move_rows(self.last.as_deref(), &self.cluster_key)?
        } else {
            None
        };
        if last.is_none() {
            self.trees.pop();
        }
        self.last = last;
        Ok(true)
    }
}

impl EncryptedTree {
    /// Migrates a batch of rows after `behind`. Returns the last scanned key, or `None` at the end.
    fn move_rows(
        &self,
        behind: Option<&[u8]>,
        cluster_key: &ClusterKey,
    ) -> Result<Option<Vec<u8>>, StorageError> {
        let from = behind.map_or(Bound::Unbounded, Bound::Excluded);
        let end = [Table::Timer.byte() + 1];
        let to = Bound::Excluded(&end[..]);
        let rows = self.tree.range(from, to, ENCRYPTION_ROWS_PER_STEP)?;
        let last = rows.last().map(|(key, _)| key.clone());
        let mut puts = Vec::new();
        let mut encryptor = self.encryptor();
        for (key, value) in rows {
            if let Some(table) = table_of(&key) {
                let value = self.open_earlier(table, &key, value)?;
                let moved = moved_key(table, &key, cluster_key);
                let moved = moved.map_err(|bad| bad.in_tree(self.tree.name()))?;
                let put = encryptor.customer_row(table, &moved, Some(&value))?;
                // If the new row exists, the legacy row is a stale leftover from a crash.
                if self.tree.get(&put.key)?.is_none() {
                    puts.push(put);
                }
                puts.push(Put::remove(key));
            } else if has_own_key(&key) && value.first() != Some(&ENCRYPTED) {
                puts.push(encryptor.other_row(&key, Some(&value))?);
            }
        }
        self.tree.put_ordered(&puts)?;
        Ok(last)
    }
}
