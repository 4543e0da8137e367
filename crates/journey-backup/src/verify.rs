//! Checks that a backup can be restored, by reading it as a restore does.

use journey_partition::{SnapshotCheck, SnapshotRecord};
use journey_types::{ClusterKey, PartitionId, SlotMap, slot_of};

use crate::manifest::MANIFEST;
use crate::{BackupError, BackupKey, BackupName, BackupReader, Manifest, Store};

/// A backup that passed verification.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Verified {
    /// The backup's manifest.
    pub manifest: Manifest,
    /// The number of document versions.
    pub n_documents: usize,
}

/// Verifies a backup, by default the newest: every checksum, every record, the partition of every
/// customer and the state hash of every partition. It needs no running node.
///
/// # Errors
/// The first read error or damage that is found.
///
/// # Cancel safety
/// Safe: it only reads.
pub async fn verify(
    store: Store,
    name: Option<&BackupName>,
    key: &BackupKey,
) -> Result<Verified, BackupError> {
    let backup = BackupReader::open(store, name, key).await?;
    let records = backup.cluster().await?;
    let cluster = &records.state;
    let manifest = backup.manifest();
    let n_partitions = manifest.partitions.len();
    let slots = manifest.slots.as_ref();
    let n_expected = slots.map_or(cluster.n_partitions, SlotMap::n_partitions);
    if n_partitions != n_expected as usize {
        return Err(BackupError::Damaged {
            name: manifest.name.to_string(),
            file: MANIFEST.to_owned(),
            reason: format!("names {n_partitions} partitions, and the cluster has {n_expected}"),
        });
    }
    let slots = manifest.slot_map();
    for marked in &manifest.partitions {
        let partition = PartitionId::new(marked.partition);
        let cluster_key = ClusterKey::new(cluster.key);
        let mut customers = backup.partition(partition, cluster_key).await?;
        let mut check = SnapshotCheck::new(cluster_key);
        let mut state_hash = None;
        while let Some(record) = customers.next_record().await? {
            if let SnapshotRecord::End(end) = &record {
                state_hash = Some(format!("{:032x}", end.state_hash));
            }
            if let SnapshotRecord::Customer(bytes) = &record
                && let Ok(customer) = SnapshotRecord::customer_of(bytes)
                && slots.partition_of(slot_of(&cluster_key, &customer)) != partition
            {
                return Err(customers.damaged("has a customer of another partition".to_owned()));
            }
            let taken = check.take(record);
            taken.map_err(|reason| customers.damaged(format!("cannot be parsed: {reason}")))?;
        }
        if state_hash.as_ref() != Some(&marked.state_hash) {
            return Err(
                customers.damaged("has a state that does not match the manifest".to_owned())
            );
        }
    }
    Ok(Verified {
        manifest: manifest.clone(),
        n_documents: records.documents.len(),
    })
}
