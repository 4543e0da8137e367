//! Erases people from the backups at a place. Nodes that share one all do the same, again and again, so one
//! that writes over another's work is mended by the next look.

use std::sync::Arc;

use journey_backup::{
    BackupError, Manifest, RestoreLog, Store, compact_keys, erase_from, erase_from_deleted,
};
use journey_node::error::ServerError;
use journey_partition::ErasedCustomer;
use journey_types::{Timestamp, with_sources};

use super::Backups;
use super::place::{BackupPlace, refused, store_of};

impl Backups {
    pub(super) async fn oldest(
        self: Arc<Self>,
        place: Option<String>,
    ) -> Result<Option<Timestamp>, ServerError> {
        if place.is_none() && self.config.to.is_none() {
            return Ok(None);
        }
        let store = store_of(&self.config, place)?;
        Ok(earliest(&self.of_cluster(&store).await?))
    }

    /// Like [`Self::oldest`], but includes the deleted backups of a versioned bucket.
    pub(super) async fn oldest_to_erase(
        self: Arc<Self>,
        place: Option<String>,
    ) -> Result<Option<Timestamp>, ServerError> {
        if place.is_none() && self.config.to.is_none() {
            return Ok(None);
        }
        let store = store_of(&self.config, place)?;
        let mut backups = self.of_cluster(&store).await?;
        // Unknown backups can have any age. `erase` reports the failure if it has work to do.
        let Ok(deleted) = store.deleted(&backups).await else {
            return Ok(Some(Timestamp::EPOCH));
        };
        backups.extend(self.own(deleted));
        Ok(earliest(&backups))
    }

    pub(super) async fn erase(
        self: Arc<Self>,
        place: Option<String>,
        erased: Vec<ErasedCustomer>,
    ) -> Result<(), ServerError> {
        if erased.is_empty() {
            return Ok(());
        }
        self.check_released("erase customers from backups")?;
        let BackupPlace { store, key } = BackupPlace::of(&self.config, place)?;
        let metadata = self.metadata.current();
        let cluster = metadata.identity().map(|it| (it.origin.cluster_id, it.key));
        let Some((cluster_id, cluster_key)) = cluster else {
            return Ok(());
        };
        // A backup that fails, for example because it has another key, does not block the others.
        let mut outcome = Ok(());
        let live = self.of_cluster(&store).await?;
        for manifest in &live {
            outcome = outcome.and(erase_from(&store, manifest, &key, cluster_key, &erased).await);
        }
        for manifest in self.own(store.deleted(&live).await.map_err(failed)?) {
            let destroyed = erase_from_deleted(&store, &manifest, cluster_key, &erased);
            outcome = outcome.and(destroyed.await);
        }
        let log = RestoreLog::new(store, key, cluster_id);
        outcome.and(log.delete_old_versions().await).map_err(failed)
    }

    /// Compacts the `keys` files at the configured destination. Returns whether any file changed.
    pub(crate) async fn compact_keys(&self) -> Result<bool, ServerError> {
        let is_configured = self.config.to.is_some() && self.config.key_file.is_some();
        if !is_configured || self.check_released("compact backups").is_err() {
            return Ok(false);
        }
        let BackupPlace { store, key } = BackupPlace::of(&self.config, None)?;
        let mut backups = self.of_cluster(&store).await?;
        backups.retain(|it| it.key == key.fingerprint());
        let mut has_changed = false;
        for manifest in &backups {
            match compact_keys(&store, manifest, &key).await {
                Ok(is_compacted) => has_changed |= is_compacted,
                Err(error) => {
                    let reason = with_sources(&error);
                    tracing::warn!(backup = %manifest.name, %reason, "cannot compact the keys of a backup");
                }
            }
        }
        Ok(has_changed)
    }

    async fn of_cluster(&self, store: &Store) -> Result<Vec<Manifest>, ServerError> {
        Ok(self.own(store.list().await.map_err(failed)?))
    }

    /// Keeps the backups of this cluster.
    fn own(&self, mut backups: Vec<Manifest>) -> Vec<Manifest> {
        let own = self
            .metadata
            .current()
            .identity()
            .map(|it| format!("{:016x}", it.origin.cluster_id));
        backups.retain(|it| Some(&it.cluster) == own.as_ref());
        backups
    }
}

fn earliest(backups: &[Manifest]) -> Option<Timestamp> {
    let marked = backups.iter().flat_map(|it| &it.partitions);
    marked
        .map(|it| Timestamp::from_unix_ms(it.later_turns_from_ms))
        .min()
}

fn failed(error: BackupError) -> ServerError {
    refused(with_sources(&error))
}
