//! Removes expired API tokens and publish approvals.

use std::sync::Arc;
use std::time::Duration;

use journey_node::access::expiry::remove_expired;
use journey_node::job::{Job, JobSpec, Next, Scope, StopStage};
use journey_node::node::Node;
use tokio_util::sync::CancellationToken;

/// Interval between scans of the settings, which are few and in memory.
const SCAN_INTERVAL: Duration = Duration::from_secs(1);

/// Removes expired API tokens and publish approvals.
#[derive(Clone)]
pub(crate) struct AccessExpiry(pub(crate) Arc<Node>);

impl Job for AccessExpiry {
    fn spec(&self) -> JobSpec {
        JobSpec {
            scope: Scope::Cluster,
            stop_stage: StopStage::BeforeTransfer,
            ..JobSpec::new("access-expiry")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        if let Err(error) = remove_expired(self.0.metadata(), self.0.now()).await {
            tracing::info!(%error, "expired tokens and approvals not removed; retrying");
        }
        Next::After(SCAN_INTERVAL)
    }
}
