//! Chooses the base of an incremental backup.

use std::collections::BTreeMap;

use journey_backup::limits::CHAIN_BACKUPS_MAX;
use journey_backup::{BackupError, BackupName, Manifest, chain_len};
use journey_consensus::ClusterIdentity;
use journey_types::{PartitionId, SlotMap, Timestamp};

use super::place::BackupPlace;

/// An earlier backup.
#[derive(Debug)]
pub(super) struct Base {
    pub(super) name: BackupName,
    slots: SlotMap,
    /// The earliest stamp of later turns in each partition. Other customers are unchanged.
    later_turns_from: BTreeMap<PartitionId, Timestamp>,
}

/// Why a backup is a full one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(super) enum NoBase {
    #[error("no incremental backup was requested")]
    NotRequested,
    #[error("the destination has no backup of this cluster since its creation or last restore")]
    NoBackup,
    #[error("the previous backup has another key")]
    OtherKey,
    #[error("the chain of incremental backups is broken or has reached its maximum length")]
    Chain,
    #[error("a resize has moved slots since the previous backup")]
    Resized,
    #[error("customers were lost to disk damage")]
    Damaged,
}

impl Base {
    /// The newest backup of this incarnation of the cluster, if it can be a base. Backups with a
    /// future date are skipped, so that an operator can delete them.
    pub(super) async fn find(
        place: &BackupPlace,
        cluster: &ClusterIdentity,
        now: Timestamp,
    ) -> Result<Result<Self, NoBase>, BackupError> {
        let mut all = place.store.list().await?;
        all.retain(|backup| !backup.has_future_date(now));
        Ok(match all.iter().rfind(|backup| is_of(cluster, backup)) {
            None => Err(NoBase::NoBackup),
            Some(backup) if backup.key != place.key.fingerprint() => Err(NoBase::OtherKey),
            Some(backup) if chain_len(&all, backup).is_none_or(|len| len >= CHAIN_BACKUPS_MAX) => {
                Err(NoBase::Chain)
            }
            Some(backup) => Ok(Self::of(backup)),
        })
    }

    fn of(backup: &Manifest) -> Self {
        let stamps = backup.partitions.iter().map(|marked| {
            let stamp = Timestamp::from_unix_ms(marked.later_turns_from_ms);
            (PartitionId::new(marked.partition), stamp)
        });
        Self {
            name: backup.name.clone(),
            slots: backup.slot_map(),
            later_turns_from: stamps.collect(),
        }
    }

    /// A slot never returns to a partition, so an equal map means that no customer has moved.
    pub(super) fn has_slots(&self, slots: &SlotMap) -> bool {
        self.slots == *slots
    }

    pub(super) fn changed_since(&self, partition: PartitionId) -> Option<Timestamp> {
        self.later_turns_from.get(&partition).copied()
    }
}

/// Whether a backup is of this cluster, and of this incarnation of it.
pub(super) fn is_of(cluster: &ClusterIdentity, backup: &Manifest) -> bool {
    let origin = cluster.origin;
    backup.cluster == format!("{:016x}", origin.cluster_id)
        && backup.incarnation == origin.incarnation.get()
}
