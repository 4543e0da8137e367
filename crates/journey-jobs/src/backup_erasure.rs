//! Removes erased customers from the backups at this node's configured destination.

use std::sync::Arc;

use journey_node::identity::backup_erasure::erase_from_place;
use journey_node::job::{Job, JobSpec, Next};
use journey_node::node::Node;
use tokio_util::sync::CancellationToken;

use crate::limits::BACKUP_ERASURE_INTERVAL;

/// Applies recent erasures to the stored backups at a fixed interval.
#[derive(Clone)]
pub(crate) struct BackupErasure(pub(crate) Arc<Node>);

impl Job for BackupErasure {
    fn spec(&self) -> JobSpec {
        JobSpec {
            start_delay: BACKUP_ERASURE_INTERVAL,
            ..JobSpec::new("backup-erasure")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        if let Err(status) = erase_from_place(&self.0, None).await {
            tracing::warn!(
                reason = status.message(),
                "backups may still contain erased customers"
            );
        }
        Next::After(BACKUP_ERASURE_INTERVAL)
    }
}
