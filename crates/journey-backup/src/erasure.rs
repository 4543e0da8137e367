//! Erases customers from a backup that is written already: only its file of keys changes. It takes her
//! tombstone, and the record of whoever had been one with her as it is without her.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use journey_partition::{ErasedCustomer, SnapshotRecord};
use journey_storage::{BackupAddress, BackupKeys};
use journey_types::{ClusterKey, CustomerId, CustomerKey, PartitionId, Sequence};

use crate::file_reader::FileReader;
use crate::frames::{FrameKind, examples_address};
use crate::reader::OpenBackup;
use crate::writer::{KEYS, partition_file};
use crate::{BackupError, BackupKey, Manifest, Store};

/// Whom each customer disowns, all by their pseudonyms.
type Disowning = BTreeMap<CustomerKey, BTreeMap<CustomerId, Sequence>>;

/// Destroys the keys of those who were erased after the backup was taken. A restore gives their tombstones.
///
/// # Errors
/// When the place does not answer, or the backup has another key or is damaged, or a versioned
/// bucket keeps the old keys.
pub async fn erase_from(
    store: &Store,
    manifest: &Manifest,
    key: &BackupKey,
    cluster_key: ClusterKey,
    erased: &[ErasedCustomer],
) -> Result<(), BackupError> {
    let later: Vec<&ErasedCustomer> = erased.iter().filter(|it| is_later(it, manifest)).collect();
    if later.is_empty() {
        return Ok(());
    }
    let backup = OpenBackup::open(store, manifest.clone(), key).await?;
    let mut keys = Arc::clone(&backup.keys);
    let mut disowning: BTreeMap<PartitionId, Disowning> = BTreeMap::new();
    for erased in &later {
        let examples = examples_address(&keys, &partition_file(erased.partition));
        replace(&mut keys, &examples, Vec::new());
        let Some(him) = &erased.disowned_by else {
            continue;
        };
        // A note under an address that is nobody's, so that the partition is read once for it.
        let note = format!("{him} {} {}", erased.customer, erased.at);
        let note = keys.address("", &note);
        if replace(&mut keys, &note, Vec::new()) {
            let of_partition = disowning.entry(erased.partition).or_default();
            let disowned = of_partition.entry(erased.customer.beside(him)).or_default();
            disowned.insert(erased.customer.customer.clone(), erased.through);
        }
    }
    for (partition, disowning) in disowning {
        let file = backup.open_file(store, &partition_file(partition)).await?;
        rewrite(file, partition, cluster_key, disowning, &mut keys).await?;
    }
    for erased in later.iter().filter(|it| it.disowned_by.is_none()) {
        let address = address_of(&keys, &erased.customer);
        replace(&mut keys, &address, erased.tombstone());
    }
    if !Arc::ptr_eq(&keys, &backup.keys) {
        store
            .publish(&manifest.name, KEYS, keys.encrypt(key.secret()))
            .await?;
    }
    // An earlier attempt may have replaced the file and left its old version.
    store.delete_old_versions(&manifest.name, KEYS).await
}

/// Destroys a [deleted](Store::deleted) backup if a customer was erased after it was taken.
///
/// # Errors
/// If the bucket keeps a version of the backup's keys.
pub async fn erase_from_deleted(
    store: &Store,
    manifest: &Manifest,
    erased: &[ErasedCustomer],
) -> Result<(), BackupError> {
    if !erased.iter().any(|it| is_later(it, manifest)) {
        return Ok(());
    }
    // `keys` is deleted before `manifest.json`, so the next attempt finds a backup that keeps them.
    store.remove(&manifest.name).await?;
    store.delete_old_versions(&manifest.name, "").await
}

fn is_later(erased: &ErasedCustomer, backup: &Manifest) -> bool {
    backup.partitions.iter().any(|marked| {
        marked.partition == erased.partition.get()
            && marked.later_turns_from_ms <= erased.at.unix_ms()
    })
}

/// Replaces the records of those customers that the file has.
async fn rewrite(
    mut file: FileReader,
    partition: PartitionId,
    cluster_key: ClusterKey,
    mut disowning: Disowning,
    keys: &mut Arc<BackupKeys>,
) -> Result<(), BackupError> {
    while !disowning.is_empty()
        && let Some((kind, record)) = file.next_frame().await?
    {
        if !matches!(kind, FrameKind::Customer | FrameKind::Replaced) {
            continue;
        }
        let record = Bytes::from(record);
        let customer = SnapshotRecord::customer_of(&record).map_err(|it| file.damaged(it))?;
        let pseudonym = customer.pseudonym(&cluster_key);
        if let Some(erased) = disowning.remove(&pseudonym) {
            let record = SnapshotRecord::disowning(record.into(), partition, cluster_key, &erased);
            let address = address_of(keys, &pseudonym);
            replace(keys, &address, record.map_err(|it| file.damaged(it))?);
        }
    }
    Ok(())
}

fn address_of(keys: &BackupKeys, pseudonym: &CustomerKey) -> BackupAddress {
    keys.address(pseudonym.workspace.as_str(), pseudonym.customer.as_str())
}

/// Answers whether that changes anything.
fn replace(keys: &mut Arc<BackupKeys>, address: &BackupAddress, by: Vec<u8>) -> bool {
    let is_new = keys.tombstone(address) != Some(by.as_slice());
    if is_new {
        Arc::make_mut(keys).forget(address, by);
    }
    is_new
}
