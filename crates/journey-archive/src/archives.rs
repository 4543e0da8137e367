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
use crate::moved::{FilesVersion, MovedErasures};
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
    moved: Mutex<BTreeMap<PartitionId, MovedErasures>>,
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
            moved: Mutex::default(),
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
        let mut moved = self.moved.lock();
        let progress = moved.entry(partition).or_default();
        *progress = MovedErasures::none(FilesVersion {
            n_opened: progress.version.n_opened + 1,
            n_inserted: 0,
        });
        drop(moved);
        Ok(self.of_partition(partition))
    }

    /// How far a replica has applied the erasures of customers that have moved away. The progress
    /// starts over when the replica is opened, and when an archive has fetched pages.
    #[must_use]
    pub fn moved_erasures(&self, partition: PartitionId) -> MovedErasures {
        let archives = self.of_partition(partition);
        let n_inserted = archives.iter().map(|it| it.n_inserted()).sum();
        let stored = self.moved.lock().get(&partition).cloned();
        let stored = stored.unwrap_or_default();
        let version = FilesVersion {
            n_inserted,
            ..stored.version
        };
        if stored.version == version {
            stored
        } else {
            MovedErasures::none(version)
        }
    }

    /// Stores progress that was made from a result of [`Self::moved_erasures`].
    pub fn set_moved_erasures(&self, partition: PartitionId, progress: MovedErasures) {
        let mut moved = self.moved.lock();
        let stored = moved.entry(partition).or_default();
        if stored.version.n_opened == progress.version.n_opened {
            *stored = progress;
        }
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

    /// Enforces the retention of every archive. Above the size limit, the largest archives shrink.
    ///
    /// # Errors
    /// A failing disk.
    pub fn expire(&self, now: Timestamp) -> Result<(), ArchiveError> {
        let all = self.all();
        for kind in KINDS {
            let Some(retention) = self.retention(kind) else {
                continue;
            };
            let of_kind = || all.iter().filter(|it| it.0.0 == kind).map(|it| it.1);
            let sizes_bytes: Vec<u64> = of_kind().map(|it| it.files_size_bytes()).collect();
            let share_bytes = retention.size_bytes_max / sizes_bytes.len().max(1) as u64;
            let size_bytes_max = limit_of_each(retention.size_bytes_max, sizes_bytes);
            let left = of_kind().map(|it| it.expire_above(now, size_bytes_max, share_bytes));
            let left_bytes = left.sum::<Result<u64, ArchiveError>>()?;
            self.sizes_bytes[kind as usize].store(left_bytes, Ordering::Relaxed);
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

/// The size to which the largest archives must shrink so that all of them fit into `total_bytes`.
///
/// An equal division would discard most of the history when a resize adds empty partitions.
fn limit_of_each(total_bytes: u64, mut sizes_bytes: Vec<u64>) -> u64 {
    sizes_bytes.sort_unstable();
    let mut left_bytes = total_bytes;
    for (n_left, size_bytes) in (1..=sizes_bytes.len() as u64).rev().zip(sizes_bytes) {
        if size_bytes > left_bytes / n_left {
            return left_bytes / n_left;
        }
        left_bytes -= size_bytes;
    }
    total_bytes
}

#[cfg(test)]
mod tests {
    use super::limit_of_each;

    #[test]
    fn large_archives_share_what_the_small_ones_leave() {
        assert_eq!(limit_of_each(100, vec![50, 50, 0, 0]), 100);
        assert_eq!(limit_of_each(100, vec![50, 10, 50, 10]), 40);
        assert_eq!(limit_of_each(100, vec![30; 4]), 25);
        assert_eq!(limit_of_each(100, Vec::new()), 100);
    }
}
