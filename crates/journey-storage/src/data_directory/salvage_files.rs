//! The files with which a single node replaces a damaged customer database by a copy of its
//! readable data. They are inside `customers/`, because that directory may be a mount point.
//!
//! ```text
//!   DAMAGE is written ─► copy/ is filled ─► the old files move to damaged/ ─► copy/ moves up
//! ```

use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::customer_files::open_database;
use super::{CUSTOMERS, DataDirectory, remove_whole};
use crate::engine::Engine;
use crate::error::StorageError;
use crate::files::{create_directory, io_error, remove_file, sync_directory};

const DAMAGE: &str = "DAMAGE";
const COPY: &str = "copy";
const DAMAGED: &str = "damaged";
/// The name of [`DAMAGED`] while it is being filled. Its creation commits the copy.
const DAMAGED_BEGUN: &str = "damaged.half";
/// The copy is written once and hardly read.
const COPY_CACHE_BYTES: u64 = 8 * 1024 * 1024;

/// The salvage files of one data directory.
#[derive(Debug, Clone)]
pub struct SalvageFiles {
    path: PathBuf,
}

impl SalvageFiles {
    /// The files of this data directory, which need not exist.
    #[must_use]
    pub fn of(data_directory: &Path) -> Self {
        let path = data_directory.join(CUSTOMERS);
        Self { path }
    }

    /// The file whose existence means that the database is damaged.
    pub(super) fn damage_marker(&self) -> PathBuf {
        self.path.join(DAMAGE)
    }

    /// Whether damage was found, and is the first since the last repair. Repeated damage indicates a
    /// failing disk.
    #[must_use]
    pub fn is_due(&self) -> bool {
        self.path.join(DAMAGE).exists() && !self.path.join(DAMAGED).exists()
    }

    /// Creates an empty database with the directory's keys, in place of any incomplete copy.
    ///
    /// # Errors
    /// An I/O error.
    pub fn create_copy(&self, directory: &DataDirectory) -> Result<Arc<dyn Engine>, StorageError> {
        let path = self.path.join(COPY);
        remove_whole(&path)?;
        let copy = open_database(path, directory.keys(), COPY_CACHE_BYTES)?;
        Ok(Arc::new(copy))
    }

    /// Commits the flushed copy. It replaces the database when the directory is next opened.
    ///
    /// # Errors
    /// An I/O error.
    pub fn commit(&self) -> Result<(), StorageError> {
        create_directory(&self.path.join(DAMAGED_BEGUN))
    }

    /// Deletes an incomplete copy, and prevents further attempts until [`Self::clear`].
    ///
    /// # Errors
    /// An I/O error.
    pub fn abandon(&self) -> Result<(), StorageError> {
        remove_whole(&self.path.join(COPY))?;
        create_directory(&self.path.join(DAMAGED))
    }

    /// Forgets the damage, and deletes the former files.
    ///
    /// # Errors
    /// An I/O error.
    pub fn clear(&self) -> Result<(), StorageError> {
        remove_file(&self.path.join(DAMAGE))?;
        remove_whole(&self.path.join(DAMAGED))
    }

    /// Replaces the closed database by a committed copy, if there is one. Safe to repeat after a
    /// crash.
    pub(super) fn install(&self) -> Result<(), StorageError> {
        let [copy, begun, damaged] = [COPY, DAMAGED_BEGUN, DAMAGED].map(|it| self.path.join(it));
        if begun.exists() {
            move_entries(&self.path, &begun)?;
            fs::rename(&begun, &damaged).map_err(io_error("renaming", &begun))?;
            sync_directory(&self.path)?;
        }
        if damaged.exists() && copy.exists() {
            move_entries(&copy, &self.path)?;
            remove_whole(&copy)?;
        }
        Ok(())
    }
}

/// Moves the files of a database to another directory.
fn move_entries(from: &Path, to: &Path) -> Result<(), StorageError> {
    let stays = [COPY, DAMAGED_BEGUN, "lost+found"].map(OsStr::new);
    for entry in fs::read_dir(from).map_err(io_error("listing", from))? {
        let name = entry.map_err(io_error("listing", from))?.file_name();
        if !stays.contains(&name.as_os_str()) {
            let path = from.join(&name);
            fs::rename(&path, to.join(&name)).map_err(io_error("moving", &path))?;
        }
    }
    sync_directory(to)?;
    sync_directory(from)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_committed_copy_is_installed_wherever_a_crash_interrupts_that() {
        let installed = ["damaged/a old", "damaged/b old", "a new", "b new"];
        let crashes: [(&[&str], &[&str]); 4] = [
            (&["a old", "copy/a new"], &["a old"]),
            (
                &["damaged.half/a old", "b old", "copy/a new", "copy/b new"],
                &installed,
            ),
            (
                &["damaged/a old", "damaged/b old", "a new", "copy/b new"],
                &installed,
            ),
            (&installed, &installed),
        ];
        for (before, after) in crashes {
            let directory = tempfile::tempdir().unwrap();
            let files = SalvageFiles::of(directory.path());
            for (name, text) in before.iter().filter_map(|it| it.split_once(' ')) {
                let path = files.path.join(name);
                fs::create_dir_all(path.parent().unwrap()).unwrap();
                fs::write(path, text).unwrap();
            }
            files.install().unwrap();
            for (name, text) in after.iter().filter_map(|it| it.split_once(' ')) {
                let found = fs::read_to_string(files.path.join(name)).unwrap();
                assert_eq!(found, text, "{before:?}");
            }
        }
    }
}
