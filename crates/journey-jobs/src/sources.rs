//! Reads one source while it is assigned to this node. A directory is read by the node that holds
//! its lock.
//!
//! The nodes need no agreement: two nodes that read at once only send the same positions twice.

use std::sync::Arc;
use std::time::Duration;

use journey_node::job::{Job, JobSpec, Next, StopStage, next_change};
use journey_node::node::Node;
use journey_node::restore_hold::RestoreHold;
use journey_node::sources::hosted::HostedSource;
use journey_node::sources::report::own_id;
use journey_node::sources::sink::ClusterSink;
use journey_sources::{State, run};
use tokio_util::sync::CancellationToken;

use crate::limits::SOURCE_POLL_INTERVAL;
use crate::source_assignment::{Readers, is_left_to_others};

/// How long a shutdown waits for a source to store its position. Without it, records are read
/// again and deduplicated.
const STOP_GRACE: Duration = Duration::from_secs(10);

/// Reads one event source.
#[derive(Clone)]
pub(crate) struct SourceReader {
    node: Arc<Node>,
    source_idx: usize,
    readers: Readers,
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
        self.readers.mark_unchanged();
        if self.is_assigned() {
            self.read(stop).await;
        }
        self.source().progress.lock().stand_by();
        Next::After(SOURCE_POLL_INTERVAL)
    }

    /// Completes when the source is newly assigned to this node.
    async fn changed(&mut self) {
        if self.is_assigned() {
            return std::future::pending().await;
        }
        while !self.is_assigned() {
            next_change(&mut self.readers).await;
        }
    }
}

impl SourceReader {
    /// Returns a job for each configured source.
    pub(crate) fn all(node: &Arc<Node>, readers: &Readers) -> impl Iterator<Item = Self> {
        (0..node.sources().all().len()).map(|source_idx| Self {
            node: Arc::clone(node),
            source_idx,
            readers: readers.clone(),
        })
    }

    fn source(&self) -> &HostedSource {
        &self.node.sources().all()[self.source_idx]
    }

    fn is_assigned(&self) -> bool {
        let hold = RestoreHold::of(&self.node.metadata().current());
        if hold.is_some_and(|hold| !hold.reads_sources) {
            return false;
        }
        let options = &self.source().options;
        if options.kind.is_local() {
            return true;
        }
        let name = options.name.as_str();
        let readers = self.readers.borrow();
        let readers = readers.as_ref();
        readers.is_some_and(|it| !is_left_to_others(it, name, own_id(&self.node)))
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
                if !self.is_assigned() {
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
