//! Indexes the customers of closed archive segments, so that an erasure can skip those segments.

use std::sync::Arc;
use std::time::Duration;

use journey_node::archive::blocking;
use journey_node::job::{Job, JobSpec, Next, StopStage};
use journey_node::node::Node;
use journey_node::work_budget::WorkKind;
use tokio_util::sync::CancellationToken;

/// An erasure also works without an index, so indexing is never urgent. A poll reads no file.
const POLL_INTERVAL: Duration = Duration::from_secs(60);

/// Indexes the customers of closed archive and stream segments, so that erasures can skip those
/// segments. Builds the missing indexes of all archives, one segment at a time.
#[derive(Clone)]
pub(crate) struct ArchiveIndex(pub(crate) Arc<Node>);

impl Job for ArchiveIndex {
    fn spec(&self) -> JobSpec {
        JobSpec {
            start_delay: POLL_INTERVAL,
            stop_stage: StopStage::BeforeTransfer,
            ..JobSpec::new("archive-index")
        }
    }

    async fn step(&mut self, stop: &CancellationToken) -> Next {
        for archive in self.0.archives().all().into_values() {
            while !stop.is_cancelled() && archive.has_unindexed_segments() {
                let work = self.0.work_budget().begin(WorkKind::Maintenance);
                let archive = Arc::clone(&archive);
                let indexed = blocking(move || archive.index_next_segment()).await;
                work.rest().await;
                match indexed {
                    Ok(true) => {}
                    Ok(false) => break,
                    Err(reason) => {
                        tracing::warn!(reason, "failed to index an archive segment");
                        break;
                    }
                }
            }
        }
        Next::After(POLL_INTERVAL)
    }
}
