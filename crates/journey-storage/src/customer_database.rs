//! The customer database: the engine for partition trees, built on the LSM trees of `lsm-tree`,
//! the storage core of fjall.
//!
//! ```text
//!   write ─► journal ─► memtables ─► flush ─► tables, blob files ◄─► compaction
//!
//!   <path>/<position>.journal   writes that are not in tables yet
//!          synced               how far the journal was synced; its presence completes creation
//!          blocks/              blocks of head rows: keys in tables/, values in blobs/
//!          rows/                all other rows, and the names of the trees, in tables/
//! ```
//!
//! All trees share these files, so an idle tree costs one row. A stored key starts with the ID of
//! its tree.
//!
//! The journal and the threads are not fjall's. fjall 3.1 cannot open a journal whose unsynced end
//! was partly written, replays 64 MB or more at each start, and has no memory limit while its
//! worker compacts.

mod background;
mod blob_files;
mod column;
mod frame;
mod journal;
mod limits;
mod pace;
mod store;
mod tree;
mod verify;

use std::collections::BTreeMap;
use std::ops::Bound::Unbounded;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;

use self::background::Threads;
pub(crate) use self::limits::Sizes;
#[cfg(test)]
pub(crate) use self::store::BLOCK_TABLE;
use self::store::Store;
use self::tree::CustomerTree;
use crate::engine::{Engine, Put, Tree};
use crate::error::StorageError;

/// The ID of the tree that maps the names of all other trees to their IDs.
const CATALOG: u32 = 0;

/// How to open a [`CustomerDatabase`].
#[derive(Debug, Clone)]
pub struct CustomerDatabaseOptions {
    /// The directory. It is created if it does not exist.
    pub path: PathBuf,
    /// Capacity of the read cache. Memtables, filters and table indexes take additional memory.
    pub cache_bytes: u64,
}

/// The engine for partition trees. Every write is atomic, and a batch may have any size.
///
/// Clones are handles to the same database. Dropping the last handle and the last tree stops the
/// background threads and unlocks the directory.
#[derive(Debug, Clone)]
pub struct CustomerDatabase {
    database: Arc<Database>,
}

#[derive(Debug)]
struct Database {
    /// Declared first, so that the threads stop before the store unlocks the directory.
    _threads: Threads,
    store: Arc<Store>,
    trees: Mutex<BTreeMap<String, Arc<TreeEntry>>>,
}

#[derive(Debug)]
struct TreeEntry {
    name: String,
    id: u32,
    /// Set while the store's write lock is held, so that no write follows a removal.
    is_removed: AtomicBool,
}

impl TreeEntry {
    fn new(name: &str, id: u32) -> Arc<Self> {
        Arc::new(Self {
            name: name.to_owned(),
            id,
            is_removed: AtomicBool::new(false),
        })
    }
}

impl CustomerDatabase {
    /// Maximum size of a value. A write with a larger value fails with `ValueTooLarge`.
    pub const VALUE_SIZE_BYTES_MAX: usize = crate::limits::BLOCK_VALUE_SIZE_BYTES_MAX;

    /// Opens the database, or creates it.
    ///
    /// # Errors
    /// [`StorageError::InUse`], an I/O error, or an error for which [`StorageError::is_damage`]
    /// holds if a file is missing or corrupt.
    pub fn open(options: CustomerDatabaseOptions) -> Result<Self, StorageError> {
        let sizes = Sizes::for_cache(options.cache_bytes);
        Self::open_with(options, sizes)
    }

    /// Whether a database was completely created in the directory.
    #[must_use]
    pub fn exists(path: &Path) -> bool {
        journal::witness_path(path).exists()
    }

    pub(crate) fn open_with(
        options: CustomerDatabaseOptions,
        sizes: Sizes,
    ) -> Result<Self, StorageError> {
        let store = Arc::new(Store::open(options.path, options.cache_bytes, sizes)?);
        let mut trees = BTreeMap::new();
        for (name, id) in store.range(CATALOG, Unbounded, Unbounded, usize::MAX)? {
            let (Ok(name), Ok(id)) = (String::from_utf8(name), id.try_into()) else {
                return Err(StorageError::Corrupt {
                    attempt: format!("listing the trees of {}", store.path.display()),
                    reason: "an entry is malformed".to_owned(),
                });
            };
            let entry = TreeEntry::new(&name, u32::from_be_bytes(id));
            trees.insert(name, entry);
        }
        let database = Arc::new(Database {
            _threads: Threads::start(&store)?,
            store,
            trees: Mutex::new(trees),
        });
        Ok(Self { database })
    }
}

impl Engine for CustomerDatabase {
    fn tree(&self, name: &str) -> Result<Arc<dyn Tree>, StorageError> {
        let Database { store, trees, .. } = &*self.database;
        let mut trees = trees.lock();
        let entry = match trees.get(name) {
            Some(entry) => Arc::clone(entry),
            None => {
                // The ID of a removed tree can be reused, because its rows were removed first.
                let id = trees.values().map(|it| it.id).max().unwrap_or(CATALOG) + 1;
                let row = [Put::set(name, id.to_be_bytes())];
                crate::engine::check_sizes(name, &row, store.sizes.value_bytes_max)?;
                store.writer().write(CATALOG, &row)?;
                let entry = TreeEntry::new(name, id);
                trees.insert(name.to_owned(), Arc::clone(&entry));
                entry
            }
        };
        let database = Arc::clone(&self.database);
        Ok(Arc::new(CustomerTree { entry, database }))
    }

    fn location(&self) -> String {
        self.database.store.path.display().to_string()
    }

    fn tree_names(&self) -> Vec<String> {
        self.database.trees.lock().keys().cloned().collect()
    }

    fn remove_tree(&self, name: &str) -> Result<bool, StorageError> {
        let Database { store, trees, .. } = &*self.database;
        let Some(entry) = trees.lock().get(name).cloned() else {
            return Ok(false);
        };
        let writer = store.writer();
        if entry.is_removed.swap(true, Ordering::AcqRel) {
            return Ok(false);
        }
        drop(writer);
        let removed = store.remove_rows(entry.id).and_then(|()| {
            let mut trees = trees.lock();
            store.writer().write(CATALOG, &[Put::remove(name)])?;
            Ok(trees.remove(name).is_some())
        });
        // After a failure the tree still exists, and the caller may try again.
        entry.is_removed.store(removed.is_ok(), Ordering::Release);
        removed
    }

    fn flush_durable(&self) -> Result<(), StorageError> {
        self.database.store.sync()
    }

    fn size_bytes(&self) -> Result<u64, StorageError> {
        self.database.store.size_bytes()
    }

    fn verify(&self) -> Result<(), StorageError> {
        self.database.store.background.check()
    }
}

#[cfg(test)]
mod tests;
