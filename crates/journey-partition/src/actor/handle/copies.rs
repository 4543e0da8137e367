//! Decisions on copies of the customers: previews and forks.

use std::sync::Arc;

use journey_model::Catalog;
use tokio::sync::oneshot;

use super::{Closed, PartitionHandle};
use crate::actor::message::PartitionMessage;
use crate::core::OperationPreview;
use crate::solo::PartitionFork;

impl PartitionHandle {
    /// Starts a preview of the newest operation in `catalog`, which need not be published.
    ///
    /// # Errors
    /// [`Closed`] when the actor is not running.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn preview(&self, catalog: Arc<Catalog>) -> Result<OperationPreview, Closed> {
        let (preview, receiver) = oneshot::channel();
        self.shared
            .send(PartitionMessage::Preview(catalog, preview))?;
        receiver.await.map_err(|_| Closed)
    }

    /// Captures the partition, so that copies of its customers can run in virtual time.
    ///
    /// # Errors
    /// [`Closed`] when the actor is not running.
    pub async fn fork(&self, catalog: Arc<Catalog>) -> Result<PartitionFork, Closed> {
        let leader = self.preview(catalog).await?;
        Ok(PartitionFork::new(leader, &self.shared.options.replica))
    }
}
