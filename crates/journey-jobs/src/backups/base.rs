//! What a backup goes on from that is to hold only what has changed.

use std::collections::BTreeMap;

use journey_backup::limits::CHAIN_BACKUPS_MAX;
use journey_backup::{BackupError, BackupName, Manifest, chain_len};
use journey_consensus::ClusterIdentity;
use journey_types::{PartitionId, Timestamp};

use super::place::BackupPlace;

/// An earlier backup.
#[derive(Debug)]
pub(super) struct Base {
    pub(super) name: BackupName,
    /// The earliest stamp of later turns in each partition: whoever had none since is as she was.
    later_turns_from: BTreeMap<PartitionId, Timestamp>,
}

impl Base {
    /// The newest backup of this incarnation of the cluster at a place, where another one may go on
    /// from it.
    pub(super) async fn find(
        place: &BackupPlace,
        cluster: &ClusterIdentity,
    ) -> Result<Option<Self>, BackupError> {
        let all = place.store.list().await?;
        let mut newest_first = all.iter().rev();
        let newest = newest_first.find(|backup| is_of(cluster, backup));
        let newest = newest.filter(|backup| {
            let len = chain_len(&all, backup);
            let has_room = len.is_some_and(|len| len < CHAIN_BACKUPS_MAX);
            has_room && backup.key == place.key.fingerprint()
        });
        Ok(newest.map(|backup| Self {
            name: backup.name.clone(),
            later_turns_from: backup
                .partitions
                .iter()
                .map(|marked| {
                    let stamp = Timestamp::from_unix_ms(marked.later_turns_from_ms);
                    (PartitionId::new(marked.partition), stamp)
                })
                .collect(),
        }))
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
