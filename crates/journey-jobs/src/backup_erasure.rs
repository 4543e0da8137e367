//! Removes erased customers from the backups at this node's configured destination.

use std::sync::Arc;
use std::time::Duration;

use journey_node::identity::backup_erasure::erase_from_place;
use journey_node::job::{Job, JobSpec, Next};
use journey_node::node::Node;
use tokio_util::sync::CancellationToken;

use crate::backups::Backups;
use crate::limits::{BACKUP_ERASURE_INTERVAL, BACKUP_ERASURE_STANDBY_INTERVAL};

/// Removes erased customers from backups and compacts their keys, on one node for each destination.
///
/// A round reads every partition, so only one node runs it for each destination that has backups.
#[derive(Debug, Clone)]
pub struct BackupErasure {
    /// The node that lists the erased customers.
    pub node: Arc<Node>,
    /// The node's backups.
    pub backups: Arc<Backups>,
}

impl Job for BackupErasure {
    fn spec(&self) -> JobSpec {
        JobSpec {
            start_delay: BACKUP_ERASURE_INTERVAL,
            ..JobSpec::new("backup-erasure")
        }
    }

    async fn step(&mut self, stop: &CancellationToken) -> Next {
        if Box::pin(self.backups.is_left_to_coordinator(&self.node)).await {
            return Next::After(BACKUP_ERASURE_STANDBY_INTERVAL);
        }
        if let Err(status) = erase_from_place(&self.node, None).await {
            tracing::warn!(
                reason = status.message(),
                "backups may still contain erased customers"
            );
        }
        let compaction = Box::pin(self.backups.compact_keys());
        match stop.run_until_cancelled(compaction).await {
            // A compaction may have overwritten a concurrent erasure. The next step repeats it.
            Some(Ok(true)) => return Next::After(Duration::ZERO),
            Some(Err(error)) => tracing::warn!(%error, "cannot compact the keys of backups"),
            Some(Ok(false)) | None => {}
        }
        Next::After(BACKUP_ERASURE_INTERVAL)
    }
}
