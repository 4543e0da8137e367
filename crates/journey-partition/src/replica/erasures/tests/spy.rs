//! An engine that counts the head rows that are read, and records key renewals.

use std::ops::Bound;
use std::sync::Arc;

use journey_storage::{Engine, MemoryEngine, Put, Row, StorageError, Tree};
use parking_lot::Mutex;

#[derive(Debug, Default)]
pub(super) struct Calls {
    pub(super) n_heads_read: usize,
    /// The head keys of each key renewal; `None` for the whole partition.
    pub(super) renewals: Vec<Option<Vec<Vec<u8>>>>,
    pub(super) fails_renewal: bool,
}

/// An engine or a tree that records its calls.
#[derive(Debug)]
pub(super) struct Spy<T>(pub(super) T, pub(super) Arc<Mutex<Calls>>);

impl Engine for Spy<MemoryEngine> {
    fn renew_keys(&self, _: u32, heads: Option<&[Vec<u8>]>) -> Result<(), StorageError> {
        self.0.flush_durable()?;
        let mut calls = self.1.lock();
        if std::mem::take(&mut calls.fails_renewal) {
            let (tree, reason) = ("p0".to_owned(), "injected".to_owned());
            return Err(StorageError::Damaged { tree, reason });
        }
        calls.renewals.push(heads.map(<[_]>::to_vec));
        Ok(())
    }

    fn tree(&self, name: &str) -> Result<Arc<dyn Tree>, StorageError> {
        Ok(Arc::new(Spy(self.0.tree(name)?, Arc::clone(&self.1))))
    }

    fn tree_names(&self) -> Vec<String> {
        self.0.tree_names()
    }

    fn remove_tree(&self, name: &str) -> Result<bool, StorageError> {
        self.0.remove_tree(name)
    }

    fn flush_durable(&self) -> Result<(), StorageError> {
        self.0.flush_durable()
    }

    fn size_bytes(&self) -> Result<u64, StorageError> {
        self.0.size_bytes()
    }

    fn verify(&self) -> Result<(), StorageError> {
        self.0.verify()
    }
}

impl Tree for Spy<Arc<dyn Tree>> {
    fn name(&self) -> &str {
        self.0.name()
    }

    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        self.1.lock().n_heads_read += usize::from(key.starts_with(b"s"));
        self.0.get(key)
    }

    fn put_ordered(&self, puts: &[Put]) -> Result<(), StorageError> {
        self.0.put_ordered(puts)
    }

    fn apply_atomic(&self, puts: &[Put]) -> Result<(), StorageError> {
        self.0.apply_atomic(puts)
    }

    fn range(
        &self,
        from: Bound<&[u8]>,
        to: Bound<&[u8]>,
        rows_max: usize,
    ) -> Result<Vec<Row>, StorageError> {
        let rows = self.0.range(from, to, rows_max)?;
        let heads = rows.iter().filter(|(key, _)| key.starts_with(b"s"));
        self.1.lock().n_heads_read += heads.count();
        Ok(rows)
    }
}
