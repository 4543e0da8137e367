//! One tree of a sled database.

use std::ops::Bound;
use std::sync::Arc;

use super::contained::{contained, outcome_of};
use super::database::Database;
use super::key::{decode, encode, encode_bound};
use crate::engine::{Put, Row, Tree, check_batch_size, check_sizes, is_empty_range};
use crate::error::StorageError;

/// A tree and its database. The tree is dropped first, so that the lock is released last.
pub(super) struct SledTree {
    tree: ::sled::Tree,
    name: String,
    database: Arc<Database>,
}

impl SledTree {
    pub(super) fn new(tree: ::sled::Tree, name: &str, database: Arc<Database>) -> Self {
        let name = name.to_owned();
        Self {
            tree,
            name,
            database,
        }
    }

    /// Calls sled and converts an error or panic into a storage error.
    fn call<T>(
        &self,
        verb: &str,
        call: impl FnOnce(&::sled::Tree) -> ::sled::Result<T>,
    ) -> Result<T, StorageError> {
        let path = self.database.path.display();
        let attempt = || format!("{verb} tree {} of {path}", self.name);
        outcome_of(contained(|| call(&self.tree)), attempt)
    }

    fn check_writable(&self, puts: &[Put]) -> Result<(), StorageError> {
        self.database.check_writable()?;
        check_sizes(&self.name, puts, self.database.value_size_bytes_max)
    }
}

impl Tree for SledTree {
    fn name(&self) -> &str {
        &self.name
    }

    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        let value = self.call("reading", |tree| tree.get(encode(key)))?;
        Ok(value.map(|value| value.to_vec()))
    }

    fn put_ordered(&self, puts: &[Put]) -> Result<(), StorageError> {
        self.check_writable(puts)?;
        for put in puts {
            self.database.admit(std::slice::from_ref(put))?;
            self.call("writing to", |tree| match &put.value {
                Some(value) => tree.insert(encode(&put.key), value.as_slice()),
                None => tree.remove(encode(&put.key)),
            })?;
        }
        Ok(())
    }

    fn apply_atomic(&self, puts: &[Put]) -> Result<(), StorageError> {
        self.check_writable(puts)?;
        check_batch_size(&self.name, puts)?;
        self.database.admit(puts)?;
        let mut batch = ::sled::Batch::default();
        for put in puts {
            match &put.value {
                Some(value) => batch.insert(encode(&put.key).as_ref(), value.as_slice()),
                None => batch.remove(encode(&put.key).as_ref()),
            }
        }
        self.call("writing a batch to", |tree| tree.apply_batch(batch))
    }

    fn range(
        &self,
        from: Bound<&[u8]>,
        to: Bound<&[u8]>,
        rows_max: usize,
    ) -> Result<Vec<Row>, StorageError> {
        if is_empty_range(from, to) {
            return Ok(Vec::new());
        }
        self.call("scanning", |tree| {
            tree.range((encode_bound(from), encode_bound(to)))
                .take(rows_max)
                .map(|row| row.map(|(key, value)| (decode(&key), value.to_vec())))
                .collect()
        })
    }
}

impl std::fmt::Debug for SledTree {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter
            .debug_struct("SledTree")
            .field("name", &self.name)
            .field("path", &self.database.path)
            .finish_non_exhaustive()
    }
}
