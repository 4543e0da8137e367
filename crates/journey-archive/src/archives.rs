//! The archives of one node: a directory for each partition of which it has a replica.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use journey_partition::JournalPosition;
use journey_storage::{EncryptionKey, EncryptionKeys};
use journey_types::{PartitionId, Timestamp};
use parking_lot::Mutex;

use crate::archive::{Archive, Retention, segments_in};
use crate::error::ArchiveError;
use crate::segment::shred;

/// The archives in one data directory.
#[derive(Debug)]
pub struct Archives {
    directory: PathBuf,
    key: Arc<EncryptionKey>,
    retention: Option<Retention>,
    open: Mutex<BTreeMap<PartitionId, Arc<Archive>>>,
    size_bytes: AtomicU64,
}

impl Archives {
    /// Those of a data directory; without a retention nothing is kept.
    #[must_use]
    pub fn new(data_directory: &Path, keys: &EncryptionKeys, retention: Option<Retention>) -> Self {
        let mut secret = [0; 32];
        secret[..16].copy_from_slice(&keys.secret_for("archive 1"));
        secret[16..].copy_from_slice(&keys.secret_for("archive 2"));
        Self {
            directory: data_directory.join("archive"),
            key: Arc::new(EncryptionKey::new(secret)),
            retention,
            open: Mutex::default(),
            size_bytes: AtomicU64::new(0),
        }
    }

    /// Whether this node keeps events at all.
    #[must_use]
    pub const fn are_kept(&self) -> bool {
        self.retention.is_some()
    }

    /// Opens the archive of a replica that goes on behind `checkpoint`. Where nothing is to be
    /// kept, it removes what was.
    ///
    /// # Errors
    /// A failing disk.
    pub fn open(
        &self,
        partition: PartitionId,
        checkpoint: JournalPosition,
    ) -> Result<Option<Arc<Archive>>, ArchiveError> {
        let Some(retention) = self.retention else {
            return self.remove(partition).map(|()| None);
        };
        self.abandon(partition);
        let key = Arc::clone(&self.key);
        let archive = Arc::new(Archive::open(
            self.directory_of(partition),
            key,
            retention,
            checkpoint,
        )?);
        self.open.lock().insert(partition, Arc::clone(&archive));
        Ok(Some(archive))
    }

    /// That of a partition, if it is open.
    #[must_use]
    pub fn get(&self, partition: PartitionId) -> Option<Arc<Archive>> {
        self.open.lock().get(&partition).cloned()
    }

    /// All that are open.
    #[must_use]
    pub fn all(&self) -> BTreeMap<PartitionId, Arc<Archive>> {
        self.open.lock().clone()
    }

    /// Removes from each what is too old or too much.
    ///
    /// # Errors
    /// A failing disk.
    pub fn expire(&self, now: Timestamp) -> Result<(), ArchiveError> {
        let sizes = self.all().into_values().map(|archive| archive.expire(now));
        let size_bytes = sizes.sum::<Result<u64, _>>()?;
        self.size_bytes.store(size_bytes, Ordering::Relaxed);
        Ok(())
    }

    /// What their files took after the last [`Self::expire`]. Waits for no disk.
    #[must_use]
    pub fn size_bytes(&self) -> u64 {
        self.size_bytes.load(Ordering::Relaxed)
    }

    /// Removes the archive of a replica that is gone for good.
    ///
    /// # Errors
    /// A failing disk; calling again is safe.
    pub fn remove(&self, partition: PartitionId) -> Result<(), ArchiveError> {
        self.abandon(partition);
        let segments = segments_in(&self.directory_of(partition))?;
        segments.iter().try_for_each(|segment| shred(&segment.path))
    }

    fn abandon(&self, partition: PartitionId) {
        let archive = self.open.lock().remove(&partition);
        archive.inspect(|archive| archive.abandon());
    }

    fn directory_of(&self, partition: PartitionId) -> PathBuf {
        self.directory.join(format!("p{partition}"))
    }
}
