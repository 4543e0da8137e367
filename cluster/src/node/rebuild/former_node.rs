//! Finishes a rebuild: removes the node ID that this node had before, and deletes its data.

use std::time::Duration;

use journey_consensus::{MetadataHandle, NodeState};
use journey_node::job::{Job, JobSpec, Next};
use journey_node::member_calls;
use journey_node::node_error::NodeError;
use journey_storage::RebuildFiles;
use journey_transport::Dialer;
use tokio_util::sync::CancellationToken;

use super::member_file::Member;

/// Interval between checks of the former node's replicas, as often as placement is planned.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Finishes the rebuild of a damaged node. Runs until the former node is removed.
#[derive(Clone)]
pub(super) struct FormerNode {
    pub(super) former: Member,
    pub(super) files: RebuildFiles,
    pub(super) metadata: MetadataHandle,
    pub(super) dialer: Dialer,
}

impl Job for FormerNode {
    fn spec(&self) -> JobSpec {
        JobSpec::new("node-rebuild")
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        self.advance().await.unwrap_or_else(|error| {
            tracing::warn!(%error, "failed to remove the former node; retrying");
            Next::After(POLL_INTERVAL)
        })
    }
}

impl FormerNode {
    async fn advance(&self) -> Result<Next, NodeError> {
        let (id, current) = (self.former.node, self.metadata.current());
        let Some(record) = current.node(id).filter(|record| record.is_member()) else {
            let files = self.files.clone();
            let deleted = tokio::task::spawn_blocking(move || files.delete_damaged()).await;
            deleted.map_err(|error| NodeError::Task(error.to_string()))??;
            tracing::info!(
                former_node_id = id.get(),
                "node rebuilt; damaged data deleted"
            );
            return Ok(Next::Done);
        };
        // The damaged directory may have been a copy, whose original still runs.
        let report = member_calls::report(&self.dialer, &record.place.peer_address, false).await;
        let runs = report.is_ok_and(|report| report.node == id.get());
        let next = match current.table().replicas_of(id).count() {
            0 => NodeState::Removed,
            _ => NodeState::Down,
        };
        if !runs && record.state != next {
            match self.metadata.set_node_state(id, record.version, next).await {
                Err(error) if !error.is_retryable() => return Err(error.into()),
                Ok(_) | Err(_) => {}
            }
        }
        Ok(Next::After(POLL_INTERVAL))
    }
}
