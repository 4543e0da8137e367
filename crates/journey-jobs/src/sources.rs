//! Reads one source. Of the nodes that have a source configured and healthy, the first by a hash of
//! the source and the node reads it. A directory is read by the node that holds its lock.
//!
//! The nodes need no agreement: two nodes that read at once only send the same positions twice.

use std::sync::Arc;
use std::time::Duration;

use journey_node::job::{Job, JobSpec, Next, StopStage};
use journey_node::node::Node;
use journey_node::restore_hold::RestoreHold;
use journey_node::sources::hosted::HostedSource;
use journey_node::sources::report;
use journey_node::sources::report::own_id;
use journey_node::sources::sink::ClusterSink;
use journey_proto::v1 as wire;
use journey_proto::v1::SourceState;
use journey_sources::{State, run};
use sha2::{Digest as _, Sha256};
use tokio_util::sync::CancellationToken;

use crate::limits::SOURCE_POLL_INTERVAL;

/// How long a shutdown waits for a source to store its position. Without it, records are read
/// again and deduplicated.
const STOP_GRACE: Duration = Duration::from_secs(10);

/// The job of one source.
#[derive(Clone)]
pub(crate) struct SourceReader {
    node: Arc<Node>,
    source_idx: usize,
}

impl Job for SourceReader {
    fn spec(&self) -> JobSpec {
        JobSpec {
            stop_stage: StopStage::BeforeTransfer,
            stop_grace: STOP_GRACE,
            ..JobSpec::new(format!("source:{}", self.source().options.name))
        }
    }

    async fn step(&mut self, stop: &CancellationToken) -> Next {
        let Some(is_assigned) = stop.run_until_cancelled(self.is_assigned()).await else {
            return Next::Done;
        };
        if is_assigned {
            self.read(stop).await;
        }
        self.source().progress.lock().stand_by();
        Next::After(SOURCE_POLL_INTERVAL)
    }
}

impl SourceReader {
    /// Returns a job for each configured source.
    pub(crate) fn all(node: &Arc<Node>) -> impl Iterator<Item = Self> {
        (0..node.sources().all().len()).map(|source_idx| Self {
            node: Arc::clone(node),
            source_idx,
        })
    }

    fn source(&self) -> &HostedSource {
        &self.node.sources().all()[self.source_idx]
    }

    async fn is_assigned(&self) -> bool {
        let hold = RestoreHold::of(&self.node.metadata().current());
        if hold.is_some_and(|hold| !hold.reads_sources) {
            return false;
        }
        let options = &self.source().options;
        if options.kind.is_local() {
            return true;
        }
        let name = options.name.as_str();
        let (others, _) = report::of_others(&self.node, name).await;
        !is_left_to_others(name, own_id(&self.node), &others)
    }

    /// Reads until the node stops or another node takes over.
    async fn read(&self, stop: &CancellationToken) {
        let HostedSource {
            options, progress, ..
        } = self.source();
        progress.lock().state = State::Starting;
        let (sink, until) = (ClusterSink::new(&self.node, options), stop.child_token());
        let reading = async {
            run(options, &sink, progress, &until).await;
            until.cancel();
        };
        let releasing = until.run_until_cancelled(async {
            loop {
                tokio::time::sleep(SOURCE_POLL_INTERVAL).await;
                if !self.is_assigned().await {
                    break;
                }
            }
            tracing::info!(
                source = options.name.as_str(),
                "source released to another node"
            );
            until.cancel();
        });
        futures::future::join(reading, releasing).await;
    }
}

fn is_left_to_others(name: &str, own: u64, others: &[wire::Source]) -> bool {
    let rank = |node: u64| Sha256::digest(format!("{name} {node}"));
    let others = others.iter().filter(|other| other.name == name);
    others.flat_map(|other| &other.nodes).any(|on| {
        let is_in_trouble = matches!(on.state(), SourceState::Failing | SourceState::Waiting);
        !is_in_trouble && rank(on.node) < rank(own)
    })
}
