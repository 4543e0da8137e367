//! Compiles each new revision of the published documents and offers it to the partitions.

use std::sync::Arc;

use journey_consensus::MetadataState;
use journey_node::catalogs::offer;
use journey_node::job::{Job, JobSpec, Next, RESTART_QUICKLY, next_change};
use journey_node::node::Node;
use journey_types::CatalogRevision;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

/// Compiles the latest published documents and offers them to the partitions.
#[derive(Clone)]
pub(crate) struct CatalogUpdates {
    node: Arc<Node>,
    changes: watch::Receiver<Arc<MetadataState>>,
}

impl CatalogUpdates {
    pub(crate) fn new(node: Arc<Node>) -> Self {
        Self {
            changes: node.metadata().watch(),
            node,
        }
    }
}

impl Job for CatalogUpdates {
    fn spec(&self) -> JobSpec {
        JobSpec {
            restart: RESTART_QUICKLY,
            ..JobSpec::new("catalog")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let state = Arc::clone(&self.changes.borrow_and_update());
        let age = (
            CatalogRevision::new(state.revision()),
            state.stored_format(),
        );
        if age > self.node.catalog().age()
            && let Err(error) = offer(&self.node, state).await
        {
            tracing::error!(%error, "the published documents do not compile on this node");
        }
        Next::OnChange
    }

    async fn changed(&mut self) {
        next_change(&mut self.changes).await;
    }
}
