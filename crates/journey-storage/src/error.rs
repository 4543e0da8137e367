//! Storage errors.

use std::path::PathBuf;

/// A failure of the storage layer: the machine or the disk, never a domain rejection.
#[derive(Debug, thiserror::Error)]
pub enum StorageError {
    /// The engine itself failed.
    #[error("storage engine failed while {attempt}: {reason}")]
    Engine {
        /// The failed operation, for example `inserting into tree p7`.
        attempt: String,
        /// The engine's error message.
        reason: String,
    },
    /// The engine detected corruption in its files.
    #[error("storage engine failed while {attempt}: {reason}")]
    Corrupt {
        /// The failed operation.
        attempt: String,
        /// The engine's error message.
        reason: String,
    },
    /// The file system failed.
    #[error("failed {attempt} {}", path.display())]
    Io {
        /// The failed operation, for example `creating the directory`.
        attempt: &'static str,
        /// The file or directory.
        path: PathBuf,
        /// The system's own error.
        source: std::io::Error,
    },
    /// An earlier flush failed. The disk's state is unknown, so durability cannot be guaranteed.
    #[error(
        "{database} rejects writes because a flush to disk failed; check the disk, then restart \
         the node"
    )]
    FlushFailed {
        /// The directory of the database, or `memory`.
        database: String,
    },
    /// An earlier write or flush failed, with the same consequence.
    #[error(
        "{} rejects writes after a failure: {reason}; check the disk, then restart the node",
        path.display()
    )]
    WritesEnded {
        /// The directory of the database.
        path: PathBuf,
        /// The first failure.
        reason: String,
    },
    /// A key exceeds the size limit.
    #[error(
        "key of {size_bytes} bytes in tree {tree} is above the limit of {size_bytes_max} bytes"
    )]
    KeyTooLarge {
        /// The tree.
        tree: String,
        /// Size of the key.
        size_bytes: usize,
        /// The limit of every database.
        size_bytes_max: usize,
    },
    /// A value is larger than this database may hold in one row.
    #[error(
        "value of {size_bytes} bytes under a key of tree {tree} is above the limit of {size_bytes_max} bytes; split it into chunks"
    )]
    ValueTooLarge {
        /// The tree.
        tree: String,
        /// Size of the value.
        size_bytes: usize,
        /// The limit of this database.
        size_bytes_max: usize,
    },
    /// An atomic batch is larger than may be written without an fsync in between.
    #[error(
        "atomic batch of {size_bytes} bytes in tree {tree} is above the limit of {size_bytes_max} \
         bytes; write the rows in order, with the row that commits them last"
    )]
    BatchTooLarge {
        /// The tree.
        tree: String,
        /// Size of all keys and values.
        size_bytes: usize,
        /// The limit of every database.
        size_bytes_max: usize,
    },
    /// A chunked value exceeds the size limit.
    #[error(
        "value of {size_bytes} bytes is above the limit of {size_bytes_max} bytes for a value in chunks"
    )]
    ChunkedValueTooLarge {
        /// Size of the value.
        size_bytes: usize,
        /// The limit.
        size_bytes_max: usize,
    },
    /// Synced data in a database file is corrupt or missing.
    #[error(
        "{} is damaged at byte {offset}: {reason}; this node has lost acknowledged data, so \
         start it with an empty directory if other nodes have the data, or restore a backup",
        path.display()
    )]
    DamagedFile {
        /// The file.
        path: PathBuf,
        /// The byte offset.
        offset: u64,
        /// The inconsistency.
        reason: String,
    },
    /// A database lacks a file that was written and synced.
    #[error(
        "{} is missing; this node has lost acknowledged data, so start it with an empty directory \
         if other nodes have the data, or restore a backup",
        path.display()
    )]
    MissingFile {
        /// The file.
        path: PathBuf,
    },
    /// The encryption key file is corrupt.
    #[error(
        "{} is damaged, and without it no other data of this node can be read; restore the \
         whole data directory, or start with an empty directory if other nodes have the data",
        path.display()
    )]
    DamagedKeys {
        /// The file.
        path: PathBuf,
    },
    /// The log index that sled wrote at its last open is corrupt.
    #[error(
        "{} cannot be read: it is an index that sled builds from its log; move the file away and \
         restart the node, and sled rebuilds it",
        path.display()
    )]
    DamagedIndex {
        /// The file.
        path: PathBuf,
    },
    /// sled moved values to side files, which it never syncs.
    #[error(
        "{} contains {n_files} side files that are never synced, so a power cut could lose \
         acknowledged data; restore this node's data from another replica or a backup, and report \
         it",
        path.display()
    )]
    UnsyncedBlobs {
        /// The `blobs` directory.
        path: PathBuf,
        /// The number of files in it.
        n_files: usize,
    },
    /// The directory is in use by another process.
    #[error(
        "{} is in use by another process{}; stop that process or use another data directory",
        path.display(),
        process_id.map(|id| format!(" (process id {id})")).unwrap_or_default()
    )]
    InUse {
        /// The directory.
        path: PathBuf,
        /// The ID of that process, if recorded.
        process_id: Option<u32>,
    },
    /// The data directory was written by a later release.
    #[error(
        "{} has data format {found}, and this release reads up to {supported}; start the release that wrote it, or a later one",
        path.display()
    )]
    NewerFormat {
        /// The data directory.
        path: PathBuf,
        /// The version that it names.
        found: u32,
        /// The latest version that this release reads.
        supported: u32,
    },
    /// The directory is not a node's data directory, or its format file is unreadable.
    #[error("{} is not a data directory: {reason}; use an empty directory, or restore this one", path.display())]
    NotADataDirectory {
        /// The directory.
        path: PathBuf,
        /// The cause.
        reason: String,
    },
    /// A restore needs an empty directory.
    #[error("{} already contains {found}: restore into an empty directory", path.display())]
    NotEmpty {
        /// The directory.
        path: PathBuf,
        /// One of its entries.
        found: String,
    },
    /// The directory holds an incomplete restore.
    #[error("a restore into {} was interrupted: empty the directory and restore again", path.display())]
    HalfRestored {
        /// The directory.
        path: PathBuf,
    },
    /// The settings would make the engine unsafe.
    #[error(
        "values of {value_size_bytes_max} bytes do not fit segments of {segment_size_bytes} bytes; raise the segment size or lower the value size"
    )]
    UnsafeSizes {
        /// Size of a segment.
        segment_size_bytes: usize,
        /// The longest value.
        value_size_bytes_max: usize,
    },
    /// A row was written by a later release.
    #[error(
        "a row of tree {tree} has format {found}, and this release reads format {supported}; start the release that wrote it, or a later one"
    )]
    NewerRow {
        /// The tree.
        tree: String,
        /// The format that the row names.
        found: u8,
        /// The format that this release reads.
        supported: u8,
    },
    /// A stored value cannot be decoded.
    #[error("stored value in tree {tree} is damaged: {reason}")]
    Damaged {
        /// The tree.
        tree: String,
        /// The inconsistency.
        reason: String,
    },
}

impl StorageError {
    /// Whether the same call may succeed later in this process: never once the disk has failed.
    #[must_use]
    pub const fn is_retryable(&self) -> bool {
        matches!(self, Self::InUse { .. })
    }

    /// Whether stored data is corrupt or lost, so that only another copy can repair it. A failed
    /// write and data of a later release are not damage.
    #[must_use]
    pub const fn is_damage(&self) -> bool {
        matches!(
            self,
            Self::Corrupt { .. }
                | Self::DamagedFile { .. }
                | Self::MissingFile { .. }
                | Self::DamagedKeys { .. }
                | Self::DamagedIndex { .. }
                | Self::Damaged { .. }
        )
    }

    /// Wraps an engine's error message.
    pub(crate) fn engine(attempt: impl Into<String>, reason: impl std::fmt::Display) -> Self {
        Self::Engine {
            attempt: attempt.into(),
            reason: reason.to_string(),
        }
    }
}
