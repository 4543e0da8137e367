//! Erases customers from a backup that is written already: only its file of keys changes.

use std::sync::Arc;

use journey_partition::ErasedCustomer;

use crate::reader::OpenBackup;
use crate::writer::KEYS;
use crate::{BackupError, BackupKey, Manifest, Store};

/// Destroys the keys of those who were erased after the backup was taken. A restore gives their tombstones.
///
/// # Errors
/// When the place does not answer, or the backup has another key.
pub async fn erase_from(
    store: &Store,
    manifest: &Manifest,
    key: &BackupKey,
    erased: &[ErasedCustomer],
) -> Result<(), BackupError> {
    let is_later = |it: &&ErasedCustomer| {
        let mut partitions = manifest.partitions.iter();
        partitions.any(|marked| {
            marked.partition == it.partition.get() && marked.later_turns_from_ms <= it.at.unix_ms()
        })
    };
    let later: Vec<&ErasedCustomer> = erased.iter().filter(is_later).collect();
    if later.is_empty() {
        return Ok(());
    }
    let known = OpenBackup::open(store, manifest.clone(), key).await?.keys;
    let mut keys = Arc::clone(&known);
    for erased in later {
        let address = keys.address(
            erased.customer.workspace.as_str(),
            erased.customer.customer.as_str(),
        );
        if keys.tombstone(&address).is_none() {
            Arc::make_mut(&mut keys).forget(&address, erased.tombstone());
        }
    }
    if !Arc::ptr_eq(&keys, &known) {
        store
            .publish(&manifest.name, KEYS, keys.seal(key.secret()))
            .await?;
    }
    Ok(())
}
