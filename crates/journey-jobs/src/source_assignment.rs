//! Finds the node that should read each source: of the nodes on which the source is configured and
//! healthy, the first by a hash of the source and the node.

use std::collections::BTreeSet;
use std::sync::Arc;

use journey_node::coordinator::SharedValue;
use journey_node::job::{Job, JobSpec, Next, StopStage};
use journey_node::node::Node;
use journey_node::sources::report;
use journey_proto::internal::{SourceReaders, Topic};
use journey_proto::v1::SourceState;
use sha2::{Digest as _, Sha256};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tonic::Status;

use crate::limits::SOURCE_POLL_INTERVAL;
use crate::parts::JobParts;

/// The latest assignment, or `None` before the first.
pub(crate) type Readers = watch::Receiver<Option<SourceReaders>>;

/// Selects the node that reads each event source. Runs on every node, because the coordinator may
/// have no source itself.
#[derive(Clone)]
pub(crate) struct SourceAssignment {
    node: Arc<Node>,
    shared: SharedValue,
    readers: watch::Sender<Option<SourceReaders>>,
}

impl Job for SourceAssignment {
    fn spec(&self) -> JobSpec {
        JobSpec {
            stop_stage: StopStage::BeforeTransfer,
            ..JobSpec::new("source-assignment")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let options = self.node.sources().all().iter().map(|it| &it.options);
        let options = options.filter(|it| !it.kind.is_local());
        let own: BTreeSet<String> = options.map(|it| it.name.to_string()).collect();
        if own.is_empty() && self.shared.requested().is_empty() {
            return Next::OnChange;
        }
        let (readers, next) = self.shared.next(&own, Box::pin(assign(&self.node))).await;
        self.readers.send_replace(readers.ok());
        next
    }

    async fn changed(&mut self) {
        self.shared.newly_requested().await;
    }
}

impl SourceAssignment {
    pub(crate) fn new(parts: &JobParts) -> Self {
        let coordinator = &parts.coordinator;
        Self {
            node: Arc::clone(&parts.node),
            shared: coordinator.value(Topic::SourceReaders, SOURCE_POLL_INTERVAL),
            readers: watch::Sender::new(None),
        }
    }

    pub(crate) fn watch(&self) -> Readers {
        self.readers.subscribe()
    }
}

/// Whether a healthy node ranks before node `own`. A node whose source fails keeps trying.
pub(crate) fn is_left_to_others(readers: &SourceReaders, name: &str, own: u64) -> bool {
    let first = readers.nodes.get(name);
    first.is_some_and(|first| rank(name, *first) < rank(name, own))
}

fn rank(name: &str, node: u64) -> [u8; 32] {
    Sha256::digest(format!("{name} {node}")).into()
}

/// Polls all nodes. A node that does not respond is not assigned a source.
async fn assign(node: &Node) -> Result<SourceReaders, Status> {
    let (others, _) = report::of_others(node, "").await;
    let mut readers = SourceReaders::default();
    for source in report::own(node, "").sources.into_iter().chain(others) {
        for on in &source.nodes {
            let is_healthy = !matches!(on.state(), SourceState::Failing | SourceState::Waiting);
            if is_healthy && !is_left_to_others(&readers, &source.name, on.node) {
                readers.nodes.insert(source.name.clone(), on.node);
            }
        }
    }
    Ok(readers)
}
