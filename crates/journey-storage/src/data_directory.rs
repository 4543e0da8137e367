//! A node's data directory: one process at a time, one format, two databases.
//!
//! ```text
//!   <data>/LOCK     held by the process that uses the directory
//!   <data>/FORMAT   `journeyd data format 4`
//!   <data>/KEYS     the keys under which everything of a customer lies in both databases
//!   <data>/RESTORING there until a restore from backup is whole
//!   <data>/UNSEALED there while rows of earlier formats wait to be encrypted and moved
//!   <data>/log/wal/ Raft log and votes of all groups: flushed before anything is acknowledged
//!   <data>/state/   one tree per partition: written behind, flushed at each checkpoint
//!   <data>/archive/ accepted events, kept by `journey-archive`
//!   <data>/MEMBER, REBUILD, damaged/   see [`RebuildFiles`]
//! ```
//!
//! A restart needs keys and both databases as they are; never restore one without the others.
//! `FORMAT` gets its name when all are there, so a directory that names a format and lacks one of
//! them has lost it.

mod rebuild_files;
mod sled_log;

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use journey_types::ClusterKey;

pub use self::rebuild_files::RebuildFiles;
use crate::encrypted::{EncryptedEngine, EncryptionPass};
use crate::encryption_keys::EncryptionKeys;
use crate::engine::Engine;
use crate::error::StorageError;
use crate::files::{create_directory, io_error, lock_directory, remove_file, sync_directory};
use crate::limits::{
    ENCRYPTED_ROW_OVERHEAD_BYTES, STATE_SEGMENT_SIZE_BYTES, STATE_VALUE_SIZE_BYTES_MAX,
};
use crate::sled::{SledEngine, SledOptions};
use crate::wal::{WalEngine, WalOptions};

/// The format that this release writes, and the latest that it reads. In format 1 nothing was
/// encrypted, in format 2 the keys of rows named customers, up to format 3 the log lay in sled.
pub const FORMAT_VERSION: u32 = 4;
/// The first format with keys.
const ENCRYPTED_SINCE: u32 = 2;
/// The first whose rows name no customer.
const HASHED_SINCE: u32 = 3;
/// The first with a write-ahead log.
const WAL_SINCE: u32 = 4;

const FORMAT_PREFIX: &str = "journeyd data format ";
const FORMAT: &str = "FORMAT";
const FORMAT_BEGUN: &str = "FORMAT.half";
const KEYS: &str = "KEYS";
const UNSEALED: &str = "UNSEALED";
const RESTORING: &str = "RESTORING";
const LOG: &str = "log";
const WAL: &str = "log/wal";
const STATE: &str = "state";

/// How to open a data directory.
#[derive(Debug, Clone)]
pub struct DataDirectoryOptions {
    /// The directory, created when it is not there.
    pub path: PathBuf,
    /// Page cache for reading, once, the log that an earlier format kept in sled.
    pub log_cache_bytes: u64,
    /// Page cache of the state database, 64 to 128 MiB.
    pub state_cache_bytes: u64,
}

/// An open data directory. It is free again when it, its engines and their trees are gone.
#[derive(Debug)]
pub struct DataDirectory {
    path: PathBuf,
    keys: Arc<EncryptionKeys>,
    log: Arc<dyn Engine>,
    state: EncryptedEngine,
    _lock: File,
}

impl DataDirectory {
    /// Opens the directory, creating it and both databases when they are not there.
    ///
    /// # Errors
    /// [`StorageError::InUse`], [`StorageError::NewerFormat`] or
    /// [`StorageError::NotADataDirectory`], each naming the directory;
    /// [`StorageError::UnsyncedBlobs`]; or what the engine or the file system says.
    pub fn open(options: DataDirectoryOptions) -> Result<Self, StorageError> {
        if options.path.join(RESTORING).exists() {
            return Err(StorageError::HalfRestored { path: options.path });
        }
        Self::open_any(options)
    }

    fn open_any(options: DataDirectoryOptions) -> Result<Self, StorageError> {
        let path = options.path;
        create_directory(&path)?;
        let lock = lock_directory(&path)?;
        let found = check_format(&path)?;
        if found != Some(FORMAT_VERSION) {
            begin_format(&path)?;
        }
        let keys = Arc::new(open_keys(&path, found)?);
        if found.is_some_and(|found| found < WAL_SINCE) {
            sled_log::copy(&path.join(LOG), &path.join(WAL), options.log_cache_bytes)?;
        }
        let log = WalEngine::open(WalOptions::of_log(path.join(WAL)))?;
        let state = SledEngine::open(SledOptions {
            path: path.join(STATE),
            segment_size_bytes: STATE_SEGMENT_SIZE_BYTES,
            value_size_bytes_max: STATE_VALUE_SIZE_BYTES_MAX + ENCRYPTED_ROW_OVERHEAD_BYTES,
            cache_capacity_bytes: options.state_cache_bytes,
        })?;
        if found != Some(FORMAT_VERSION) {
            finish_format(&path)?;
        }
        sled_log::remove(&path.join(LOG))?;
        let state = EncryptedEngine::new(
            Arc::new(state),
            Arc::clone(&keys),
            STATE_VALUE_SIZE_BYTES_MAX,
            path.join(UNSEALED).exists(),
        );
        Ok(Self {
            path,
            keys,
            log: Arc::new(log),
            state,
            _lock: lock,
        })
    }

    /// Opens an empty directory for a restore, or one that is not there. Until
    /// [`DataDirectory::finish_restore`] nothing else opens it, so that half of a restore is never
    /// taken for a node's data.
    ///
    /// # Errors
    /// When something lies in it, or as [`DataDirectory::open`].
    pub fn open_for_restore(options: DataDirectoryOptions) -> Result<Self, StorageError> {
        create_directory(&options.path)?;
        let mark = options.path.join(RESTORING);
        check_empty(&options.path)?;
        File::create(&mark).map_err(io_error("creating", &mark))?;
        sync_directory(&options.path)?;
        Self::open_any(options)
    }

    /// Makes what was restored the data of a node. Everything must be durable before.
    ///
    /// # Errors
    /// When the mark of the restore cannot be removed.
    pub fn finish_restore(&self) -> Result<(), StorageError> {
        remove_file(&self.path.join(RESTORING))
    }

    /// The directory.
    #[must_use]
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The keys under which everything of a customer is stored here.
    #[must_use]
    pub fn keys(&self) -> Arc<EncryptionKeys> {
        Arc::clone(&self.keys)
    }

    /// What is left to encrypt and to move of what earlier formats stored; `None` when there is
    /// nothing. The cluster's key tells the slots of customers.
    #[must_use]
    pub fn encryption_pass(&self, cluster_key: ClusterKey) -> Option<EncryptionPass> {
        let mark = self.path.join(UNSEALED);
        let is_left = mark.exists();
        is_left.then(|| EncryptionPass::new(self.state.clone(), cluster_key, mark))
    }

    /// The database of the Raft log: rows of up to [`crate::limits::LOG_VALUE_SIZE_BYTES_MAX`].
    #[must_use]
    pub fn log(&self) -> Arc<dyn Engine> {
        Arc::clone(&self.log)
    }

    /// The database of the partitions: rows of up to [`STATE_VALUE_SIZE_BYTES_MAX`], those of
    /// customers encrypted.
    #[must_use]
    pub fn state(&self) -> Arc<dyn Engine> {
        Arc::new(self.state.clone())
    }

    /// Checks both databases as [`Engine::verify`] does.
    ///
    /// # Errors
    /// Of the first that fails.
    pub fn verify(&self) -> Result<(), StorageError> {
        self.log.verify()?;
        self.state.verify()
    }
}

/// The keys of a directory, which is new, or had none in format 1. What lies in a directory of an
/// earlier format is marked as such before anything is written.
fn open_keys(directory: &Path, found: Option<u32>) -> Result<EncryptionKeys, StorageError> {
    let path = directory.join(KEYS);
    if found.is_some_and(|found| found < HASHED_SINCE) {
        let mark = directory.join(UNSEALED);
        File::create(&mark).map_err(io_error("creating", &mark))?;
    }
    if found.is_some_and(|found| found >= ENCRYPTED_SINCE) {
        return EncryptionKeys::open(&path)?.ok_or_else(|| missing(directory, KEYS));
    }
    EncryptionKeys::open_or_create(&path)
}

/// Checks that nothing lies in a directory but what file systems put into their own.
fn check_empty(directory: &Path) -> Result<(), StorageError> {
    for entry in fs::read_dir(directory).map_err(io_error("listing", directory))? {
        let name = entry.map_err(io_error("listing", directory))?.file_name();
        if name != "lost+found" {
            return Err(StorageError::NotEmpty {
                path: directory.to_owned(),
                found: name.display().to_string(),
            });
        }
    }
    Ok(())
}

fn missing(directory: &Path, name: &str) -> StorageError {
    StorageError::NotADataDirectory {
        path: directory.to_owned(),
        reason: format!("its FORMAT file says that data was written, and {name} is missing"),
    }
}

/// Reads the directory's format and whether its databases are there; `None` for a directory that is
/// new, or was left while it was made.
fn check_format(directory: &Path) -> Result<Option<u32>, StorageError> {
    let path = directory.join(FORMAT);
    let not_ours = |reason: String| StorageError::NotADataDirectory {
        path: directory.to_owned(),
        reason,
    };
    let text = match fs::read(&path) {
        Ok(bytes) => String::from_utf8_lossy(&bytes).into_owned(),
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            let was_begun = directory.join(FORMAT_BEGUN).exists();
            let database = [LOG, STATE]
                .iter()
                .find(|name| directory.join(name).exists());
            return match database.filter(|_| !was_begun) {
                Some(name) => Err(not_ours(format!("it contains {name} but no FORMAT file"))),
                None => Ok(None),
            };
        }
        Err(error) => return Err(io_error("reading", &path)(error)),
    };
    let version = text.trim_end().strip_prefix(FORMAT_PREFIX);
    let found: u32 = version
        .and_then(|version| version.parse().ok())
        .ok_or_else(|| not_ours("its FORMAT file contains no version".to_owned()))?;
    if found > FORMAT_VERSION {
        return Err(StorageError::NewerFormat {
            path: directory.to_owned(),
            found,
            supported: FORMAT_VERSION,
        });
    }
    let of_log = if found < WAL_SINCE {
        "log/db"
    } else {
        "log/wal/synced"
    };
    let is_missing = |name: &&str| !directory.join(name).is_file();
    match [of_log, "state/db"].into_iter().find(is_missing) {
        None => Ok(Some(found)),
        Some(name) => Err(missing(directory, name)),
    }
}

/// Says, before the databases are made, that this directory is being made into a data directory, or
/// into one of a later format.
fn begin_format(directory: &Path) -> Result<(), StorageError> {
    let begun = directory.join(FORMAT_BEGUN);
    let mut file = File::create(&begun).map_err(io_error("creating", &begun))?;
    writeln!(file, "{FORMAT_PREFIX}{FORMAT_VERSION}")
        .and_then(|()| file.sync_all())
        .map_err(io_error("writing", &begun))?;
    sync_directory(directory)
}

/// Says that the databases are there.
fn finish_format(directory: &Path) -> Result<(), StorageError> {
    let path = directory.join(FORMAT);
    let renamed = fs::rename(directory.join(FORMAT_BEGUN), &path);
    renamed.map_err(io_error("renaming to", &path))?;
    sync_directory(directory)
}

#[cfg(test)]
mod tests;
