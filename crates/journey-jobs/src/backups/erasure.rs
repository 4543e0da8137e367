//! Erases people from the backups at a place. Nodes that share one all do the same, again and again, so one
//! that writes over another's work is mended by the next look.

use std::sync::Arc;

use journey_backup::{Manifest, erase_from};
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
        let marked = self
            .of_cluster(place)
            .await?
            .into_iter()
            .flat_map(|it| it.partitions);
        Ok(marked
            .map(|it| Timestamp::from_unix_ms(it.later_turns_from_ms))
            .min())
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
        let BackupPlace { store, key } = BackupPlace::of(&self.config, place.clone())?;
        let Some(cluster_key) = self.metadata.current().identity().map(|it| it.key) else {
            return Ok(());
        };
        // One that has another key does not keep the others from it.
        let mut outcome = Ok(());
        for manifest in self.of_cluster(place).await? {
            outcome = outcome.and(erase_from(&store, &manifest, &key, cluster_key, &erased).await);
        }
        outcome.map_err(|error| refused(with_sources(&error)))
    }

    async fn of_cluster(&self, place: Option<String>) -> Result<Vec<Manifest>, ServerError> {
        let own = self
            .metadata
            .current()
            .identity()
            .map(|it| format!("{:016x}", it.origin.cluster_id));
        let mut backups = store_of(&self.config, place)?
            .list()
            .await
            .map_err(|error| refused(with_sources(&error)))?;
        backups.retain(|it| Some(&it.cluster) == own.as_ref());
        Ok(backups)
    }
}
