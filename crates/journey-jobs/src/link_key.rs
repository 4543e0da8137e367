//! Creates the link key if it is missing: after an interrupted `upgrade finalize`, or after a
//! recovery has removed a key that was rotated.

use std::sync::Arc;
use std::time::Duration;

use journey_consensus::MetadataState;
use journey_node::job::{Job, JobSpec, Next, Scope, StopStage, next_change};
use journey_node::link_keys::stored::create_if_missing;
use journey_node::node::Node;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

/// Delay after a failed attempt. Links that are signed in the meantime stay restricted.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// Creates a missing link key.
#[derive(Clone)]
pub(crate) struct LinkKeyCreation {
    node: Arc<Node>,
    metadata: watch::Receiver<Arc<MetadataState>>,
}

impl LinkKeyCreation {
    pub(crate) fn new(node: Arc<Node>) -> Self {
        let metadata = node.metadata().watch();
        Self { node, metadata }
    }
}

impl Job for LinkKeyCreation {
    fn spec(&self) -> JobSpec {
        JobSpec {
            scope: Scope::Cluster,
            stop_stage: StopStage::BeforeTransfer,
            ..JobSpec::new("link-key")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        self.metadata.mark_unchanged();
        if let Err(error) = create_if_missing(self.node.metadata()).await {
            tracing::info!(%error, "link key not created; retrying");
            return Next::After(RETRY_DELAY);
        }
        Next::OnChange
    }

    async fn changed(&mut self) {
        next_change(&mut self.metadata).await;
    }
}
