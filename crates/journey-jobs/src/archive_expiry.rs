//! Removes old events from the event archives.

use std::sync::Arc;
use std::time::Duration;

use journey_node::archive::blocking;
use journey_node::job::{Job, JobSpec, Next, StopStage};
use journey_node::node::Node;
use tokio_util::sync::CancellationToken;

/// An archive exceeds its size limit by at most the events that arrive in this interval.
const EXPIRY_INTERVAL: Duration = Duration::from_secs(1);

/// Deletes old events from the event archive, and old records from the outbound stream.
#[derive(Clone)]
pub(crate) struct ArchiveExpiry(pub(crate) Arc<Node>);

impl Job for ArchiveExpiry {
    fn spec(&self) -> JobSpec {
        JobSpec {
            stop_stage: StopStage::BeforeTransfer,
            ..JobSpec::new("archive-expiry")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let node = Arc::clone(&self.0);
        if let Err(reason) = blocking(move || node.archives().expire(node.now())).await {
            tracing::warn!(reason, "failed to remove old events from the archive");
        }
        Next::After(EXPIRY_INTERVAL)
    }
}
