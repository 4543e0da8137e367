//! How an archive fails.

use std::io;
use std::path::{Path, PathBuf};

use journey_storage::StorageError;

/// Why an archive cannot be read or written.
#[derive(Debug, thiserror::Error)]
pub enum ArchiveError {
    /// The file system refused.
    #[error(transparent)]
    Storage(#[from] StorageError),
    /// A segment does not hold what was written.
    #[error(
        "{} is damaged; delete it while the node is stopped: its events are then fetched from another replica, if there is one", path.display()
    )]
    Damaged {
        /// Its file.
        path: PathBuf,
    },
    /// A later release wrote it.
    #[error("an archived event cannot be decoded ({reason}); run the release that wrote it")]
    Undecodable {
        /// What of it.
        reason: String,
    },
}

/// The system's error with what was attempted on which path.
pub(crate) fn failed(attempt: &'static str, path: &Path) -> impl Fn(io::Error) -> ArchiveError {
    move |source| {
        ArchiveError::Storage(StorageError::Io {
            attempt,
            path: path.to_owned(),
            source,
        })
    }
}
