//! Erases customers from a backup that is written already: only its file of keys changes. It takes her
//! tombstone, and the record of whoever had been one with her as it is without her.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use journey_partition::{ErasedCustomer, SnapshotRecord};
use journey_storage::{BackupAddress, BackupKeys};
use journey_types::{ClusterKey, CustomerId, CustomerKey, PartitionId, Sequence, Slot, slot_of};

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
/// bucket keeps the old keys, or the backup's `keys` file is full.
pub async fn erase_from(
    store: &Store,
    manifest: &Manifest,
    key: &BackupKey,
    cluster_key: ClusterKey,
    erased: &[ErasedCustomer],
) -> Result<(), BackupError> {
    let later = erased_after(manifest, cluster_key, erased);
    if later.is_empty() {
        return Ok(());
    }
    let backup = OpenBackup::open(store, manifest.clone(), key).await?;
    let mut keys = Arc::clone(&backup.keys);
    let mut disowning: BTreeMap<PartitionId, Disowning> = BTreeMap::new();
    for (partition, erased) in &later {
        let examples = examples_address(&keys, &partition_file(*partition));
        replace(&mut keys, &examples, Vec::new());
        let Some(him) = &erased.disowned_by else {
            continue;
        };
        // The marker prevents a later pass from reading the partition's file again.
        let marker = format!("{him} {} {}", erased.customer, erased.at);
        let marker = keys.address("", &marker);
        if keys.tombstone(&marker).is_none() {
            Arc::make_mut(&mut keys).add_marker(&marker);
            let of_partition = disowning.entry(*partition).or_default();
            let disowned = of_partition.entry(erased.customer.beside(him)).or_default();
            disowned.insert(erased.customer.customer.clone(), erased.through);
        }
    }
    for (partition, mut disowning) in disowning {
        let name = partition_file(partition);
        let Some(index) = backup.slot_index(store, &name).await? else {
            let file = backup.open_file(store, &name).await?;
            rewrite(file, partition, cluster_key, &mut disowning, &mut keys).await?;
            continue;
        };
        let slots: BTreeSet<Slot> = disowning
            .keys()
            .map(|it| slot_of(&cluster_key, it))
            .collect();
        for span in &index.spans {
            if slots.contains(&span.slot) {
                let file = backup.open_span(store, &name, span).await?;
                rewrite(file, partition, cluster_key, &mut disowning, &mut keys).await?;
            }
        }
    }
    for (_, erased) in later.iter().filter(|(_, it)| it.disowned_by.is_none()) {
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
    cluster_key: ClusterKey,
    erased: &[ErasedCustomer],
) -> Result<(), BackupError> {
    if erased_after(manifest, cluster_key, erased).is_empty() {
        return Ok(());
    }
    // `keys` is deleted before `manifest.json`, so the next attempt finds a backup that keeps them.
    store.remove(&manifest.name).await?;
    store.delete_old_versions(&manifest.name, "").await
}

/// The erasures that the backup lacks, each with the partition whose file it changes. After a
/// resize, that may not be the partition that reported the erasure.
fn erased_after<'e>(
    backup: &Manifest,
    cluster_key: ClusterKey,
    erased: &'e [ErasedCustomer],
) -> Vec<(PartitionId, &'e ErasedCustomer)> {
    let slots = backup.slot_map();
    let later = erased.iter().filter_map(|erased| {
        let holder = erased.disowned_by.as_ref();
        let holder = (erased.customer).beside(holder.unwrap_or(&erased.customer.customer));
        let partition = slots.partition_of(slot_of(&cluster_key, &holder));
        let is_later = backup.later_turns_from_ms(partition) <= erased.at.unix_ms();
        is_later.then_some((partition, erased))
    });
    later.collect()
}

/// Replaces the records of those customers that the file has.
async fn rewrite(
    mut file: FileReader,
    partition: PartitionId,
    cluster_key: ClusterKey,
    disowning: &mut Disowning,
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

#[cfg(test)]
mod tests {
    use journey_types::{SlotMap, Timestamp};

    use super::*;
    use crate::manifest::tests::{manifest, resized};

    #[test]
    fn an_erasure_applies_to_the_file_that_has_the_slot_in_that_backup() {
        let cluster_key = ClusterKey::new([7; 16]);
        let in_partition = |partition| {
            let key = |n| CustomerKey {
                workspace: "shop".parse().unwrap(),
                customer: format!("c{n}").parse().unwrap(),
            };
            let mut keys = (0..1_000).map(|n| key(n).pseudonym(&cluster_key));
            let found =
                keys.find(|it| resized(1, 2).partition_of(slot_of(&cluster_key, it)) == partition);
            found.unwrap()
        };
        let [source, target] = [0, 1].map(PartitionId::new);
        let moved = ErasedCustomer {
            partition: target,
            customer: in_partition(target),
            disowned_by: None,
            through: Sequence::new(1),
            at: Timestamp::from_unix_ms(20),
        };
        let disowned = ErasedCustomer {
            disowned_by: Some(in_partition(source).customer),
            ..moved.clone()
        };
        let erased = [moved, disowned];
        let files = |backup: Manifest| -> Vec<PartitionId> {
            let later = erased_after(&backup, cluster_key, &erased).into_iter();
            later.map(|(partition, _)| partition).collect()
        };
        assert_eq!(files(manifest(&SlotMap::founded(1), 10)), [source, source]);
        assert_eq!(files(manifest(&resized(1, 2), 10)), [target, source]);
        assert_eq!(files(manifest(&resized(1, 2), 30)), []);
    }
}
