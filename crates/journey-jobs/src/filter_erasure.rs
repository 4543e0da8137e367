//! Removes erased customers from the filters of bulk operations.

use std::sync::Arc;
use std::time::Duration;

use journey_node::job::{Job, JobSpec, Next, Scope, StopStage};
use journey_node::node::Node;
use journey_node::operations::erasure::remove_erased;
use tokio_util::sync::CancellationToken;

/// Interval between checks. The erasure status runs the same check at once.
const CHECK_INTERVAL: Duration = Duration::from_secs(60);

/// Interval after a failure, such as right after a restore, when partitions have no leader yet.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// Removes the ids and addresses of erased customers from the filters of bulk operations.
#[derive(Clone)]
pub(crate) struct FilterErasure(pub(crate) Arc<Node>);

impl Job for FilterErasure {
    fn spec(&self) -> JobSpec {
        JobSpec {
            scope: Scope::Cluster,
            stop_stage: StopStage::BeforeTransfer,
            ..JobSpec::new("filter-erasure")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        match Box::pin(remove_erased(&self.0)).await {
            Ok(()) => Next::After(CHECK_INTERVAL),
            Err(status) => {
                tracing::debug!(%status, "erasure check of operation filters postponed");
                Next::After(RETRY_INTERVAL)
            }
        }
    }
}
