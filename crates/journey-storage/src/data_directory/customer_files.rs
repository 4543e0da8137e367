//! The files and keys of the customer database, `<data>/customers/`.
//!
//! ```text
//!   FORMAT.half names format 5 ─► customers/ is filled ─► FORMAT.half is renamed to FORMAT
//! ```
//!
//! `FORMAT.half` marks the directory as an incomplete copy. Without it, nothing is deleted, so a
//! user's own directory of the same name is safe.

use std::fs;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use super::{
    CUSTOMERS, CUSTOMERS_SINCE, FORMAT_BEGUN, SalvageFiles, UNSEALED, begin_format, check_empty,
    finish_format, remove_whole,
};
use crate::encrypted::EncryptedEngine;
use crate::encryption_keys::EncryptionKeys;
use crate::engine::Engine;
use crate::error::StorageError;
use crate::files::{io_error, remove_file, sync_directory};
use crate::limits::STATE_VALUE_SIZE_BYTES_MAX;
use crate::routing::Destination;
use crate::{CustomerDatabase, CustomerDatabaseOptions};

#[derive(Debug)]
pub(super) struct CustomerFiles {
    /// The data directory.
    pub(super) directory: PathBuf,
    pub(super) keys: Arc<EncryptionKeys>,
    pub(super) cache_bytes: u64,
}

/// Opens or creates an encrypted customer database.
pub(super) fn open_database(
    path: PathBuf,
    keys: Arc<EncryptionKeys>,
    cache_bytes: u64,
) -> Result<EncryptedEngine, StorageError> {
    let database = CustomerDatabase::open(CustomerDatabaseOptions { path, cache_bytes })?;
    Ok(EncryptedEngine::with_blocks(
        Arc::new(database),
        keys,
        STATE_VALUE_SIZE_BYTES_MAX,
    ))
}

impl CustomerFiles {
    /// Opens or creates the database.
    pub(super) fn open(&self) -> Result<Arc<dyn Engine>, StorageError> {
        let (path, keys) = (self.directory.join(CUSTOMERS), Arc::clone(&self.keys));
        let database = open_database(path, keys, self.cache_bytes)?;
        Ok(Arc::new(database.reporting_damage_to(
            SalvageFiles::of(&self.directory).damage_marker(),
        )))
    }

    fn has_copy(&self) -> bool {
        self.directory.join(FORMAT_BEGUN).exists()
    }

    /// Deletes the files one by one, because the directory may be a mount point or a link.
    fn delete_files(&self) -> Result<(), StorageError> {
        let path = self.directory.join(CUSTOMERS);
        let entries = match fs::read_dir(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
            entries => entries.map_err(io_error("listing", &path))?,
        };
        for entry in entries {
            let entry = entry.map_err(io_error("listing", &path))?;
            if entry.file_name() != "lost+found" {
                remove_whole(&entry.path())?;
            }
        }
        sync_directory(&path)
    }
}

impl Destination for CustomerFiles {
    fn is_ready(&self) -> bool {
        !self.directory.join(UNSEALED).exists()
    }

    fn create(&self) -> Result<Arc<dyn Engine>, StorageError> {
        let path = self.directory.join(CUSTOMERS);
        let is_empty = path.exists().then(|| check_empty(&path)).transpose();
        if let Err(StorageError::NotEmpty { found, .. }) = &is_empty {
            let reason = format!("it already contains {found}; move its files elsewhere");
            return Err(StorageError::engine(
                format!("creating {}", path.display()),
                reason,
            ));
        }
        is_empty?;
        begin_format(&self.directory, CUSTOMERS_SINCE)?;
        self.open()
    }

    fn destroy_copy_keys(&self) -> Result<(), StorageError> {
        if self.has_copy() {
            self.keys.destroy_block_keys()
        } else {
            Ok(())
        }
    }

    fn discard(&self) -> Result<(), StorageError> {
        if !self.has_copy() {
            return Ok(());
        }
        // The files go first, because a full disk has no room for a new `KEYS`.
        self.delete_files()?;
        self.keys.destroy_block_keys()?;
        remove_file(&self.directory.join(FORMAT_BEGUN))
    }

    fn commit(&self) -> Result<(), StorageError> {
        finish_format(&self.directory)
    }

    fn destroy_sled_keys(&self) -> Result<(), StorageError> {
        self.keys.destroy_row_keys()
    }
}
