//! Keeps the event archive in sync with the replica: at each entry, after a snapshot is installed,
//! and before a checkpoint.

use std::sync::Arc;

use journey_codec::JournalEntry;

use super::{Replica, SharedReplica};
use crate::archive_sink::{ArchiveSink, JournalPosition};
use crate::error::PartitionError;

impl Replica {
    /// The journal position of the last entry applied.
    #[must_use]
    pub const fn position(&self) -> JournalPosition {
        JournalPosition {
            lsn: self.applied,
            stamp: self.control.stamp,
        }
    }

    /// Passes all further entries to an archive that was opened at [`Self::position`].
    pub fn archive_to(&mut self, archive: Arc<dyn ArchiveSink>) {
        self.archive = Some(archive);
    }

    /// Archives the last entry applied. `entry` is `None` if it was superseded or had no content.
    pub(super) fn archive_applied(
        &self,
        entry: Option<&JournalEntry>,
    ) -> Result<(), PartitionError> {
        let batch = match entry {
            Some(JournalEntry::Batch(batch)) => Some(batch),
            Some(JournalEntry::SessionOpened(_)) | None => None,
        };
        let taken = self
            .archive
            .iter()
            .try_for_each(|it| it.take(self.position(), batch));
        taken.map_err(|reason| self.not_archived(reason))
    }

    /// Takes over the archive of the replica that an installed snapshot replaces.
    pub(super) fn inherit_archive(&mut self, replaced: &Self) -> Result<(), PartitionError> {
        self.archive.clone_from(&replaced.archive);
        let skipped = self
            .archive
            .iter()
            .try_for_each(|it| it.skip_to(self.position()));
        skipped.map_err(|reason| self.not_archived(reason))
    }

    const fn not_archived(&self, reason: String) -> PartitionError {
        let partition = self.partition;
        PartitionError::NotArchived { partition, reason }
    }
}

/// Makes the archive durable, without the replica's lock. Entries up to a checkpoint index are
/// never applied again, so this comes before the checkpoint index is written.
pub(super) fn sync_archive(replica: &SharedReplica) -> Result<(), PartitionError> {
    let archive = replica.lock().archive.clone();
    let synced = archive.iter().try_for_each(|it| it.make_durable());
    synced.map_err(|reason| replica.lock().not_archived(reason))
}
