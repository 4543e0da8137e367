//! Moves what earlier releases stored to where it lies now, while the database is used.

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

/// Encrypts the rows that earlier releases stored, and hashes the customers in their keys, step by
/// step. Begun anew after a restart, it goes on with what is left.
#[derive(Debug, Clone)]
pub struct EncryptionPass {
    engine: EncryptedEngine,
    cluster_key: ClusterKey,
    /// There until everything is encrypted.
    mark: PathBuf,
    trees: Vec<String>,
    /// The last row looked at of the last tree of the list.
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

    /// Encrypts some rows; true while there are more to look at.
    ///
    /// # Errors
    /// The engine's own failure.
    pub fn step(&mut self) -> Result<bool, StorageError> {
        let Some(name) = self.trees.last() else {
            self.engine.flush_durable()?;
            self.engine.holds_earlier.store(false, Ordering::Release);
            remove_file(&self.mark)?;
            return Ok(false);
        };
        let _alone = self.engine.writing.write();
        // Removed meanwhile: it would be made anew.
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
    /// Moves some rows behind that one, and gives the last it looked at; `None` behind the last.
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
                // Where somebody has written it since, a crash has left the earlier one.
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
