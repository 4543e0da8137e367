//! A handle to one tree of the customer database.

use std::ops::Bound;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use super::{Database, TreeEntry};
use crate::engine::{Put, Row, Tree, ValueAddress, check_sizes};
use crate::error::StorageError;

#[derive(Debug)]
pub(super) struct CustomerTree {
    pub(super) entry: Arc<TreeEntry>,
    pub(super) database: Arc<Database>,
}

impl CustomerTree {
    fn check_exists(&self) -> Result<(), StorageError> {
        if self.entry.is_removed.load(Ordering::Acquire) {
            let attempt = format!("using tree {}", self.entry.name);
            return Err(StorageError::engine(attempt, "the tree was removed"));
        }
        Ok(())
    }
}

// Reads check for a removal afterwards, because a new tree can reuse the ID at any time.
impl Tree for CustomerTree {
    fn name(&self) -> &str {
        &self.entry.name
    }

    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        let value = self.database.store.get(self.entry.id, key)?;
        self.check_exists().map(|()| value)
    }

    fn locate(
        &self,
        from: &[u8],
        to: &[u8],
        found: &mut dyn FnMut(&[u8], ValueAddress),
    ) -> Result<(), StorageError> {
        (self.database.store).locate(self.entry.id, from..to, found)?;
        self.check_exists()
    }

    fn get_at(&self, address: ValueAddress) -> Option<Vec<u8>> {
        let value = self.database.store.get_at(address)?;
        self.check_exists().ok().map(|()| value)
    }

    fn put_ordered(&self, puts: &[Put]) -> Result<(), StorageError> {
        self.apply_atomic(puts)
    }

    fn apply_atomic(&self, puts: &[Put]) -> Result<(), StorageError> {
        let store = &self.database.store;
        check_sizes(self.name(), puts, store.sizes.value_bytes_max)?;
        let writer = store.writer();
        self.check_exists()?;
        writer.write(self.entry.id, puts)
    }

    fn range(
        &self,
        from: Bound<&[u8]>,
        to: Bound<&[u8]>,
        rows_max: usize,
    ) -> Result<Vec<Row>, StorageError> {
        let store = &self.database.store;
        let rows = store.range(self.entry.id, from, to, rows_max)?;
        self.check_exists().map(|()| rows)
    }
}
