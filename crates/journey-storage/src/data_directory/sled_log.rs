//! Moves the Raft log out of the sled database in which earlier formats kept it.
//!
//! ```text
//!   copy to log/wal ─► flush ─► FORMAT names the new format ─► delete sled's files
//! ```
//!
//! Until `FORMAT` changes, a restart discards the copy and starts over, so a crash is safe at any
//! point.

use std::fs;
use std::path::Path;

use super::{copy_tree, remove_whole};
use crate::engine::Engine as _;
use crate::error::StorageError;
use crate::files::io_error;
use crate::limits::{LOG_VALUE_SIZE_BYTES_MAX, SLED_LOG_SEGMENT_SIZE_BYTES};
use crate::sled::{SledEngine, SledOptions};
use crate::wal::{WalEngine, WalOptions};

/// sled's files, except for its indexes, whose names begin with `snap.`.
const FILES: [&str; 5] = ["db", "conf", "blobs", "synced", "LOCK"];

/// Durably copies the database into a new write-ahead log.
pub(super) fn copy(database: &Path, wal: &Path, cache_bytes: u64) -> Result<(), StorageError> {
    let from = open(database, cache_bytes)?;
    remove_whole(wal)?;
    tracing::info!(log = %database.display(), "copying the log into the files of this release");
    let to = WalEngine::open(WalOptions::of_log(wal.to_owned()))?;
    for name in from.tree_names() {
        copy_tree(&name, &from, &to)?;
    }
    to.flush_durable()
}

/// Removes what is left of the database, and nothing else of its directory.
pub(super) fn remove(database: &Path) -> Result<(), StorageError> {
    for entry in fs::read_dir(database).map_err(io_error("listing", database))? {
        let entry = entry.map_err(io_error("listing", database))?;
        let name = entry.file_name();
        let name = name.to_string_lossy();
        if FILES.contains(&&*name) || name.starts_with("snap.") {
            remove_whole(&entry.path())?;
        }
    }
    Ok(())
}

pub(super) fn open(database: &Path, cache_capacity_bytes: u64) -> Result<SledEngine, StorageError> {
    SledEngine::open(SledOptions {
        path: database.to_owned(),
        segment_size_bytes: SLED_LOG_SEGMENT_SIZE_BYTES,
        value_size_bytes_max: LOG_VALUE_SIZE_BYTES_MAX,
        cache_capacity_bytes,
    })
}
