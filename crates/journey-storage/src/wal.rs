//! The engine of the Raft log: a write-ahead log in plain files, whose rows are found by an index in
//! memory. For rows that are written once, in the order of their keys, and removed oldest first.
//!
//! ```text
//!   put_ordered ─► a frame at the end of the newest segment ─► index: key → where its value lies
//!   flush_durable ─► one fdatasync
//!   cleaner: what is still in use of the oldest segment is written again ─► its file goes
//!
//!   <folder>/0000000000000000.wal   a segment, named by the position of its first byte
//!   <folder>/synced                 up to which position everything was synced
//! ```
//!
//! Nothing is ever written over a frame, and an open cuts off whatever follows the first frame that
//! does not read: so a crash leaves a prefix of the writes. What does not read before the position
//! that was synced is damage, and refused.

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
    /// Its directory, created when it is not there.
    pub path: PathBuf,
    /// From which size on a segment is followed by the next.
    pub segment_size_bytes: u64,
    /// The longest value of a row.
    pub value_size_bytes_max: usize,
}

impl WalOptions {
    /// Those of a node's log.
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
/// The directory is free again when the last handle and the last tree are gone.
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
    /// Opens the log, creating it when it is not there. Reads and checks all of it.
    ///
    /// # Errors
    /// [`StorageError::InUse`], [`StorageError::DamagedFile`], or what the file system says.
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
