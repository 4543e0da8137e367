//! Errors of backup files.

use std::io;
use std::path::PathBuf;

/// A failure to write or read a backup.
#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    /// A file system operation failed.
    #[error("{attempt} {}", path.display())]
    Io {
        /// The operation, such as `creating`.
        attempt: &'static str,
        /// The file or directory.
        path: PathBuf,
        /// The operating system's error.
        source: io::Error,
    },
    /// The S3 server rejected a request or did not respond.
    #[error("{place}: {reason}")]
    Server {
        /// The location.
        place: String,
        /// The cause.
        reason: String,
    },
    /// The location is invalid.
    #[error("`{text}` is not a backup location: {reason}")]
    Location {
        /// The location as the user wrote it.
        text: String,
        /// The cause.
        reason: String,
    },
    /// There is no such backup, or none at all.
    #[error("{place} contains no backup{}", if name.is_empty() { String::new() } else { format!(" called {name}") })]
    NotFound {
        /// The location.
        place: String,
        /// The requested backup, or empty for the newest one.
        name: String,
    },
    /// The base of an incremental backup is missing.
    #[error("backup {name} is based on backup {base}, which is not in {place}")]
    BaseMissing {
        /// The location.
        place: String,
        /// The name of the backup.
        name: String,
        /// The name of the base.
        base: String,
    },
    /// A file that another node wrote is missing or incomplete for this node.
    #[error("{place} is not shared between the nodes: {file} is missing or incomplete")]
    NotShared {
        /// The location.
        place: String,
        /// The file, with the name of its backup.
        file: String,
    },
    /// The key file is invalid.
    #[error("{} is not a backup key: {reason}", path.display())]
    KeyFile {
        /// The path of the key file.
        path: PathBuf,
        /// The cause.
        reason: String,
    },
    /// The backup was encrypted with another key.
    #[error("backup {name} was encrypted with key {wanted}, but key {given} was given")]
    OtherKey {
        /// The name of the backup.
        name: String,
        /// The key that it needs.
        wanted: String,
        /// The key that was given.
        given: String,
    },
    /// A later release wrote the backup.
    #[error(
        "backup {name} has format {found}, and this release reads up to {supported}: use the release that wrote it"
    )]
    NewerFormat {
        /// The name of the backup.
        name: String,
        /// Its format.
        found: u32,
        /// The newest format that this release reads.
        supported: u32,
    },
    /// A file would exceed the size that a restore reads. The previous version is kept.
    #[error(
        "backup {name}: {file} would exceed {size_mib_max} MiB, so it was not changed; \
         take a new full backup and delete the older backups"
    )]
    FileFull {
        /// The name of the backup.
        name: String,
        /// The name of the file.
        file: String,
        /// The limit, in MiB.
        size_mib_max: usize,
    },
    /// A file is missing or corrupt.
    #[error("backup {name} is damaged: {file} {reason}; use another backup")]
    Damaged {
        /// The name of the backup.
        name: String,
        /// The name of the file.
        file: String,
        /// A description of the damage.
        reason: String,
    },
}

impl BackupError {
    pub(crate) fn io(
        attempt: &'static str,
        path: impl Into<PathBuf>,
    ) -> impl FnOnce(io::Error) -> Self {
        let path = path.into();
        move |source| Self::Io {
            attempt,
            path,
            source,
        }
    }
}
