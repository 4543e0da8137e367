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

/// Finds the journey versions that no instance uses. Scans the partitions that this node leads
/// after each change of the catalog or the placement.
#[derive(Clone)]
pub(crate) struct VersionRetirement {
    node: Arc<Node>,
    changes: watch::Receiver<Arc<MetadataState>>,
    /// The metadata at the start of the last scan.
    scanned: Arc<MetadataState>,
}

impl VersionRetirement {
    pub(crate) fn new(node: Arc<Node>) -> Self {
        Self {
            changes: node.metadata().watch(),
            scanned: node.metadata().current(),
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
        self.scanned = Arc::clone(&self.changes.borrow_and_update());
        let node = Arc::clone(&self.node);
        tokio::select! {
            // A newer catalog makes the current scan obsolete.
            biased;
            () = self.changed() => Next::After(Duration::ZERO),
            () = scan(&node) => Next::OnChange,
        }
    }

    async fn changed(&mut self) {
        // Settings are ignored, because stream cursors change every second.
        let key = |it: &MetadataState| (it.revision(), it.stored_format(), it.table().version);
        while key(&self.changes.borrow_and_update()) == key(&self.scanned) {
            next_change(&mut self.changes).await;
        }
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
