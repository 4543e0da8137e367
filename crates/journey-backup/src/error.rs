//! What can go wrong with files of backups.

use std::io;
use std::path::PathBuf;

/// Why a backup is not written, or does not read.
#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    /// The file system's own failure.
    #[error("{attempt} {}", path.display())]
    Io {
        /// What was attempted.
        attempt: &'static str,
        /// On what.
        path: PathBuf,
        /// The system's words.
        source: io::Error,
    },
    /// The server of a bucket refuses, or does not answer.
    #[error("{place}: {reason}")]
    Server {
        /// Which server.
        place: String,
        /// What it says.
        reason: String,
    },
    /// The place is no place for backups.
    #[error("`{text}` is not a backup location: {reason}")]
    Location {
        /// As it was given.
        text: String,
        /// Why.
        reason: String,
    },
    /// There is no such backup, or none at all.
    #[error("{place} contains no backup{}", if name.is_empty() { String::new() } else { format!(" called {name}") })]
    NotFound {
        /// Where it was looked for.
        place: String,
        /// Which; empty for any.
        name: String,
    },
    /// It holds only what has changed, and what it goes on from is gone.
    #[error("backup {name} is based on backup {base}, which is not in {place}")]
    BaseMissing {
        /// Where it was looked for.
        place: String,
        /// Which backup.
        name: String,
        /// The one that it needs.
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
    /// The file of the key is no such file.
    #[error("{} is not a backup key: {reason}", path.display())]
    KeyFile {
        /// Which file.
        path: PathBuf,
        /// Why.
        reason: String,
    },
    /// Another key is needed.
    #[error("backup {name} was encrypted with key {wanted}, but key {given} was given")]
    OtherKey {
        /// Which backup.
        name: String,
        /// The key that it needs.
        wanted: String,
        /// The key that was given.
        given: String,
    },
    /// A later release wrote it.
    #[error(
        "backup {name} has format {found}, and this release reads up to {supported}: use the release that wrote it"
    )]
    NewerFormat {
        /// Which backup.
        name: String,
        /// Its format.
        found: u32,
        /// What this release reads.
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
    /// It is not what was written.
    #[error("backup {name} is damaged: {file} {reason}; use another backup")]
    Damaged {
        /// Which backup.
        name: String,
        /// Which file.
        file: String,
        /// What does not fit.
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
