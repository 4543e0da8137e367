//! The archives of one node: a directory for each kind of archive and each replica.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use journey_partition::JournalPosition;
use journey_storage::{EncryptionKey, EncryptionKeys};
use journey_types::{ClusterKey, PartitionId, Timestamp};
use parking_lot::Mutex;

use crate::archive::{Archive, ArchiveKind, Retention, segments_in};
use crate::error::ArchiveError;
use crate::segment::{ArchiveKeys, Segment};

const KINDS: [ArchiveKind; 2] = [ArchiveKind::Events, ArchiveKind::Stream];

/// The archives in one data directory.
#[derive(Debug)]
pub struct Archives {
    directory: PathBuf,
    key: Arc<EncryptionKey>,
    /// By kind. A kind without a retention is disabled.
    retentions: [Option<Retention>; KINDS.len()],
    open: Mutex<BTreeMap<(ArchiveKind, PartitionId), Arc<Archive>>>,
    /// By kind.
    sizes_bytes: [AtomicU64; KINDS.len()],
}

impl Archives {
    /// The archives of a data directory. Without a retention, no events are stored.
    #[must_use]
    pub fn new(data_directory: &Path, keys: &EncryptionKeys, retention: Option<Retention>) -> Self {
        let mut secret = [0; 32];
        secret[..16].copy_from_slice(&keys.secret_for("archive 1"));
        secret[16..].copy_from_slice(&keys.secret_for("archive 2"));
        Self {
            directory: data_directory.join("archive"),
            key: Arc::new(EncryptionKey::new(secret)),
            retentions: [retention, None],
            open: Mutex::default(),
            sizes_bytes: Default::default(),
        }
    }

    /// Sets the retention of the outbound stream, which is disabled by default.
    #[must_use]
    pub const fn with_stream(mut self, retention: Option<Retention>) -> Self {
        self.retentions[ArchiveKind::Stream as usize] = retention;
        self
    }

    /// The retention of a kind of archive, or `None` if it is disabled.
    #[must_use]
    pub const fn retention(&self, kind: ArchiveKind) -> Option<Retention> {
        self.retentions[kind as usize]
    }

    /// Whether this node keeps events at all.
    #[must_use]
    pub const fn are_kept(&self) -> bool {
        self.retention(ArchiveKind::Events).is_some()
    }

    /// Opens the archives of a replica that continues after `checkpoint`, and deletes the files of
    /// disabled kinds.
    ///
    /// # Errors
    /// A failing disk.
    pub fn open(
        &self,
        partition: PartitionId,
        checkpoint: JournalPosition,
        cluster_key: ClusterKey,
    ) -> Result<Vec<Arc<Archive>>, ArchiveError> {
        for kind in KINDS {
            let Some(retention) = self.retention(kind) else {
                self.remove_kind(kind, partition)?;
                continue;
            };
            self.abandon(kind, partition);
            let directory = self.directory_of(kind, partition);
            let key = ArchiveKeys {
                node: Arc::clone(&self.key),
                cluster: cluster_key,
            };
            let archive = Archive::open(kind, directory, key, retention, checkpoint)?;
            self.open
                .lock()
                .insert((kind, partition), Arc::new(archive));
        }
        Ok(self.of_partition(partition))
    }

    /// The event archive of a partition, if it is open.
    #[must_use]
    pub fn get(&self, partition: PartitionId) -> Option<Arc<Archive>> {
        self.of_kind(ArchiveKind::Events, partition)
    }

    /// One archive of a partition, if it is open.
    #[must_use]
    pub fn of_kind(&self, kind: ArchiveKind, partition: PartitionId) -> Option<Arc<Archive>> {
        self.open.lock().get(&(kind, partition)).cloned()
    }

    /// The open archives of a partition.
    #[must_use]
    pub fn of_partition(&self, partition: PartitionId) -> Vec<Arc<Archive>> {
        let open = KINDS.map(|kind| self.of_kind(kind, partition));
        open.into_iter().flatten().collect()
    }

    /// The number of erasures that all open archives of a partition have carried out.
    #[must_use]
    pub fn n_erasures(&self, partition: PartitionId) -> Option<u64> {
        let archives = self.of_partition(partition);
        archives.iter().map(|it| it.n_erasures()).min()
    }

    /// All open archives.
    #[must_use]
    pub fn all(&self) -> BTreeMap<(ArchiveKind, PartitionId), Arc<Archive>> {
        self.open.lock().clone()
    }

    /// Enforces the retention of every archive.
    ///
    /// # Errors
    /// A failing disk.
    pub fn expire(&self, now: Timestamp) -> Result<(), ArchiveError> {
        let mut sizes_bytes = [0; KINDS.len()];
        for ((kind, _), archive) in self.all() {
            sizes_bytes[kind as usize] += archive.expire(now)?;
        }
        for (stored, size_bytes) in self.sizes_bytes.iter().zip(sizes_bytes) {
            stored.store(size_bytes, Ordering::Relaxed);
        }
        Ok(())
    }

    /// The size of a kind's files after the last [`Self::expire`]. Never waits for the disk.
    #[must_use]
    pub fn size_bytes(&self, kind: ArchiveKind) -> u64 {
        self.sizes_bytes[kind as usize].load(Ordering::Relaxed)
    }

    /// Deletes the archives of a replica that was removed.
    ///
    /// # Errors
    /// A failing disk; calling again is safe.
    pub fn remove(&self, partition: PartitionId) -> Result<(), ArchiveError> {
        let mut kinds = KINDS.into_iter();
        kinds.try_for_each(|kind| self.remove_kind(kind, partition))
    }

    fn remove_kind(&self, kind: ArchiveKind, partition: PartitionId) -> Result<(), ArchiveError> {
        self.abandon(kind, partition);
        let segments = segments_in(&self.directory_of(kind, partition))?;
        segments.iter().try_for_each(Segment::shred)
    }

    fn abandon(&self, kind: ArchiveKind, partition: PartitionId) {
        let archive = self.open.lock().remove(&(kind, partition));
        archive.inspect(|archive| archive.abandon());
    }

    fn directory_of(&self, kind: ArchiveKind, partition: PartitionId) -> PathBuf {
        self.directory.join(match kind {
            ArchiveKind::Events => format!("p{partition}"),
            ArchiveKind::Stream => format!("stream-p{partition}"),
        })
    }
}
