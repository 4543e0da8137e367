//! The files with which a node replaces a damaged data directory by an empty one.
//!
//! ```text
//!   <data>/MEMBER     the node's cluster and peers, readable when the databases are not
//!   <data>/REBUILD    the last process found damage
//!   <data>/damaged/   the former content of the directory, until its replicas are rebuilt
//! ```

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use super::sled_state::{STATE_NEW, STATE_OLD};
use super::{CUSTOMERS, FORMAT, FORMAT_BEGUN, KEYS, LOG, STATE, UNSEALED};
use crate::error::StorageError;
use crate::files::{create_directory, io_error, lock_directory, remove_file, sync_directory};

const MEMBER: &str = "MEMBER";
const REBUILD: &str = "REBUILD";
const DAMAGED: &str = "damaged";
/// The name of [`DAMAGED`] while it is being filled.
const DAMAGED_BEGUN: &str = "damaged.half";
/// A node's own files. Anything else in the directory, such as backups, stays in place.
const MOVED: [&str; 12] = [
    LOG,
    STATE,
    STATE_NEW,
    STATE_OLD,
    CUSTOMERS,
    "archive",
    KEYS,
    UNSEALED,
    FORMAT,
    FORMAT_BEGUN,
    MEMBER,
    REBUILD,
];

/// The rebuild files of one data directory.
#[derive(Debug, Clone)]
pub struct RebuildFiles {
    path: PathBuf,
}

impl RebuildFiles {
    /// The files of this data directory, which need not exist.
    #[must_use]
    pub fn of(data_directory: &Path) -> Self {
        Self {
            path: data_directory.to_owned(),
        }
    }

    /// The text of `MEMBER`, if it can be read.
    #[must_use]
    pub fn member(&self) -> Option<String> {
        fs::read_to_string(self.path.join(MEMBER)).ok()
    }

    /// The text of `MEMBER` in the damaged data that was moved aside, if there is any.
    #[must_use]
    pub fn former_member(&self) -> Option<String> {
        fs::read_to_string(self.path.join(DAMAGED).join(MEMBER)).ok()
    }

    /// Replaces `MEMBER` atomically, or removes it.
    ///
    /// # Errors
    /// When the file cannot be written.
    pub fn set_member(&self, text: Option<&str>) -> Result<(), StorageError> {
        let path = self.path.join(MEMBER);
        let Some(text) = text else {
            return remove_file(&path);
        };
        let new = path.with_extension("new");
        let mut file = File::create(&new).map_err(io_error("creating", &new))?;
        file.write_all(text.as_bytes())
            .and_then(|()| file.sync_all())
            .map_err(io_error("writing", &new))?;
        fs::rename(&new, &path).map_err(io_error("replacing", &path))?;
        sync_directory(&self.path)
    }

    /// Whether the last process asked for a rebuild.
    #[must_use]
    pub fn is_requested(&self) -> bool {
        self.path.join(REBUILD).exists()
    }

    /// Asks the next start for a rebuild, or withdraws the request.
    ///
    /// # Errors
    /// When the file cannot be written.
    pub fn set_requested(&self, is_requested: bool) -> Result<(), StorageError> {
        let path = self.path.join(REBUILD);
        if !is_requested {
            return remove_file(&path);
        }
        File::create(&path).map_err(io_error("creating", &path))?;
        sync_directory(&self.path)
    }

    /// Whether a crash interrupted [`Self::move_aside`].
    #[must_use]
    pub fn is_half_moved(&self) -> bool {
        self.path.join(DAMAGED_BEGUN).exists()
    }

    /// Whether damaged data of an earlier rebuild is still there.
    #[must_use]
    pub fn holds_damaged(&self) -> bool {
        self.path.join(DAMAGED).exists()
    }

    /// Whether `damaged/` may contain customer data: it has an entry other than `MEMBER`, or it
    /// cannot be listed.
    #[must_use]
    pub fn holds_damaged_customers(&self) -> bool {
        match fs::read_dir(self.path.join(DAMAGED)) {
            Ok(mut entries) => !entries.all(|entry| entry.is_ok_and(|it| it.file_name() == MEMBER)),
            Err(error) => error.kind() != io::ErrorKind::NotFound,
        }
    }

    /// Moves the node's data into `damaged/`. Safe to repeat after a crash.
    ///
    /// # Errors
    /// When the directory is in use, or a file cannot be moved.
    pub fn move_aside(&self) -> Result<(), StorageError> {
        let _lock = lock_directory(&self.path)?;
        let begun = self.path.join(DAMAGED_BEGUN);
        create_directory(&begun)?;
        for name in MOVED {
            let from = self.path.join(name);
            ignore_missing(fs::rename(&from, begun.join(name)))
                .map_err(io_error("moving aside", &from))?;
        }
        sync_directory(&begun)?;
        sync_directory(&self.path)?;
        let damaged = self.path.join(DAMAGED);
        fs::rename(&begun, &damaged).map_err(io_error("renaming to", &damaged))?;
        sync_directory(&self.path)
    }

    /// Deletes `damaged/`. Its `MEMBER` goes last, so that the next start finishes the deletion.
    ///
    /// # Errors
    /// When a file cannot be deleted.
    pub fn delete_damaged(&self) -> Result<(), StorageError> {
        let damaged = self.path.join(DAMAGED);
        let moved = MOVED.into_iter().filter(|name| *name != MEMBER);
        for path in moved
            .map(|name| damaged.join(name))
            .chain([damaged.clone()])
        {
            let deleted = if path.is_dir() {
                fs::remove_dir_all(&path)
            } else {
                fs::remove_file(&path)
            };
            ignore_missing(deleted).map_err(io_error("deleting", &path))?;
        }
        sync_directory(&self.path)
    }
}

fn ignore_missing(outcome: io::Result<()>) -> io::Result<()> {
    match outcome {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        outcome => outcome,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn interrupted_move_is_finished_and_foreign_files_stay() {
        let directory = tempfile::tempdir().unwrap();
        let (path, files) = (directory.path(), RebuildFiles::of(directory.path()));
        files.set_member(Some("node = 3")).unwrap();
        files.set_requested(true).unwrap();
        for name in ["damaged.half/log", STATE, CUSTOMERS, "backups"] {
            fs::create_dir_all(path.join(name)).unwrap();
        }
        assert!(files.is_half_moved());

        files.move_aside().unwrap();
        assert!(!files.is_half_moved() && !files.is_requested());
        assert_eq!(files.member(), None);
        assert_eq!(files.former_member().as_deref(), Some("node = 3"));
        assert!(path.join("damaged/log").exists() && path.join("damaged/state").exists());
        assert!(path.join("damaged/customers").exists());
        assert!(files.holds_damaged_customers());

        files.delete_damaged().unwrap();
        assert!(!files.holds_damaged_customers());
        assert!(!files.holds_damaged() && path.join("backups").exists());
    }
}
