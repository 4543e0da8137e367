//! Scans for journey versions that no instance uses, so that the next publish can retire them.

use std::sync::Arc;
use std::time::Duration;

use journey_consensus::MetadataState;
use journey_node::job::{Job, JobSpec, Next, Scope, next_change};
use journey_node::node::Node;
use journey_node::retirement::look_on;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

/// Interval between checks for the compiled catalog, which usually takes milliseconds.
const CATALOG_POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Scans the partitions that this node leads after each change of the metadata.
#[derive(Clone)]
pub(crate) struct VersionRetirement {
    node: Arc<Node>,
    changes: watch::Receiver<Arc<MetadataState>>,
}

impl VersionRetirement {
    pub(crate) fn new(node: Arc<Node>) -> Self {
        Self {
            changes: node.metadata().watch(),
            node,
        }
    }
}

impl Job for VersionRetirement {
    fn spec(&self) -> JobSpec {
        JobSpec {
            scope: Scope::Leader,
            ..JobSpec::new("version-retirement")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        self.changes.mark_unchanged();
        tokio::select! {
            // A newer catalog makes the current scan obsolete.
            biased;
            () = next_change(&mut self.changes) => Next::After(Duration::ZERO),
            () = scan(&self.node) => Next::OnChange,
        }
    }

    async fn changed(&mut self) {
        next_change(&mut self.changes).await;
    }
}

async fn scan(node: &Node) {
    let revision = node.metadata().current().revision();
    // The catalog job compiles the revision.
    while node.catalog().revision.get() < revision {
        tokio::time::sleep(CATALOG_POLL_INTERVAL).await;
    }
    look_on(node).await;
}
