//! The engine of the Raft log: a write-ahead log in plain files, whose rows are found by an index
//! in memory. For rows that are written once, in the order of their keys, and removed oldest first.
//!
//! ```text
//!   put_ordered ─► a frame at the end of the newest segment ─► index: key → value location
//!   flush_durable ─► one fdatasync
//!   cleaner: rewrite the live rows of the oldest segment ─► delete its file
//!
//!   <folder>/0000000000000000.wal   a segment, named by the position of its first byte
//!   <folder>/synced                 up to which position everything was synced
//! ```
//!
//! Frames are never overwritten, and opening truncates the log at the first invalid frame, so a
//! crash preserves a prefix of the writes. An invalid frame before the synced position is
//! corruption, and the open fails.

mod cleaner;
mod contents;
mod frame;
mod index;
mod open;
mod segment;
mod store;
mod writer;

use std::ops::Bound;
use std::path::PathBuf;
use std::sync::Arc;

use self::cleaner::Cleaner;
use self::contents::TreeId;
use self::store::Store;
use crate::engine::{Engine, Put, Row, Tree, check_batch_size, check_sizes};
use crate::error::StorageError;
use crate::limits::{LOG_VALUE_SIZE_BYTES_MAX, WAL_SEGMENT_SIZE_BYTES};

/// How to open a write-ahead log.
#[derive(Debug, Clone)]
pub struct WalOptions {
    /// Its directory, created if it does not exist.
    pub path: PathBuf,
    /// The size at which a new segment is started.
    pub segment_size_bytes: u64,
    /// The longest value of a row.
    pub value_size_bytes_max: usize,
}

impl WalOptions {
    /// The options for a node's Raft log.
    #[must_use]
    pub const fn of_log(path: PathBuf) -> Self {
        Self {
            path,
            segment_size_bytes: WAL_SEGMENT_SIZE_BYTES,
            value_size_bytes_max: LOG_VALUE_SIZE_BYTES_MAX,
        }
    }
}

/// The engine; clones are handles to the same log.
///
/// The directory is unlocked when the last handle and the last tree are dropped.
#[derive(Debug, Clone)]
pub struct WalEngine {
    store: Arc<Store>,
    cleaner: Arc<Cleaner>,
}

#[derive(Debug)]
struct WalTree {
    engine: WalEngine,
    id: TreeId,
}

impl WalEngine {
    /// Opens the log, creating it if it does not exist. Reads and checks all of it.
    ///
    /// # Errors
    /// [`StorageError::InUse`], [`StorageError::DamagedFile`], or an I/O error.
    pub fn open(options: WalOptions) -> Result<Self, StorageError> {
        let store = Arc::new(open::open(options)?);
        let cleaner = Arc::new(Cleaner::spawn(Arc::clone(&store))?);
        Ok(Self { store, cleaner })
    }

    fn clean_if_due(&self) {
        if self.store.segment_to_clean().is_some() {
            self.cleaner.wake();
        }
    }
}

impl Engine for WalEngine {
    fn tree(&self, name: &str) -> Result<Arc<dyn Tree>, StorageError> {
        let (engine, id) = (self.clone(), self.store.open_tree(name)?);
        Ok(Arc::new(WalTree { engine, id }))
    }

    fn location(&self) -> String {
        self.store.options.path.display().to_string()
    }

    fn tree_names(&self) -> Vec<String> {
        self.store.tree_names()
    }

    fn remove_tree(&self, name: &str) -> Result<bool, StorageError> {
        let was_there = self.store.remove_tree(name)?;
        self.clean_if_due();
        Ok(was_there)
    }

    fn flush_durable(&self) -> Result<(), StorageError> {
        self.store.flush()
    }

    fn size_bytes(&self) -> Result<u64, StorageError> {
        Ok(self.store.size_bytes())
    }

    /// There are no side files, and all frames were checked when it was opened.
    fn verify(&self) -> Result<(), StorageError> {
        Ok(())
    }
}

impl Tree for WalTree {
    fn name(&self) -> &str {
        &self.id.name
    }

    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        let mut rows = self.range(Bound::Included(key), Bound::Included(key), 1)?;
        Ok(rows.pop().map(|(_, value)| value))
    }

    fn put_ordered(&self, puts: &[Put]) -> Result<(), StorageError> {
        let store = &self.engine.store;
        check_sizes(self.name(), puts, store.options.value_size_bytes_max)?;
        frame::portions(puts).try_for_each(|puts| store.put(&self.id, puts))?;
        self.engine.clean_if_due();
        Ok(())
    }

    fn apply_atomic(&self, puts: &[Put]) -> Result<(), StorageError> {
        let store = &self.engine.store;
        check_sizes(self.name(), puts, store.options.value_size_bytes_max)?;
        check_batch_size(self.name(), puts)?;
        store.put(&self.id, puts)?;
        self.engine.clean_if_due();
        Ok(())
    }

    fn range(
        &self,
        from: Bound<&[u8]>,
        to: Bound<&[u8]>,
        rows_max: usize,
    ) -> Result<Vec<Row>, StorageError> {
        self.engine.store.range(&self.id, (from, to), rows_max)
    }
}

#[cfg(test)]
mod tests;
