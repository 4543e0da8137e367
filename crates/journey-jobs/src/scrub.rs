//! Reads all stored rows of this node's replicas, to find damage before a request does.

use std::sync::Arc;
use std::time::Duration;

use journey_node::job::{Job, JobSpec, Next, StopStage};
use journey_node::local_partitions::{LocalPartition, LocalPartitions};
use journey_node::node_error::NodeError;
use journey_node::work_budget::WorkKind;
use journey_partition::Scrub;
use journey_types::with_sources;
use tokio_util::sync::CancellationToken;

use crate::parts::JobParts;

/// The longest delay of the first scrub, so that a node that restarts daily is scrubbed too.
const FIRST_AFTER_MAX: Duration = Duration::from_secs(3_600);

/// Reads all stored rows to find damage, one replica at a time. The membership controller replaces
/// a damaged one.
#[derive(Clone)]
pub(crate) struct Scrubber {
    every: Duration,
    partitions: Arc<LocalPartitions>,
}

impl Job for Scrubber {
    fn spec(&self) -> JobSpec {
        JobSpec {
            stop_stage: StopStage::BeforeTransfer,
            start_delay: self.every.min(FIRST_AFTER_MAX),
            ..JobSpec::new("scrub")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let all: Vec<_> = self.partitions.all().keys().copied().collect();
        for partition in all {
            // Looked up now, because a pass is long and must not keep removed replicas in memory.
            let Some(local) = self.partitions.all().get(&partition).cloned() else {
                continue;
            };
            if let Err(error) = self.scrub(&local).await
                && !local.is_retired()
            {
                let error = with_sources(&error);
                tracing::error!(partition_id = partition.get(), error, "scrub failed");
            }
        }
        Next::After(self.every)
    }
}

impl Scrubber {
    pub(crate) fn new(parts: &JobParts) -> Self {
        Self {
            every: parts.scrub_every,
            partitions: Arc::clone(&parts.partitions),
        }
    }

    async fn scrub(&self, local: &LocalPartition) -> Result<(), NodeError> {
        let mut next = Some(Scrub::of(&local.replica));
        while let Some(scrub) = next.filter(|_| !local.is_retired()) {
            let work = self.partitions.work_budget().begin(WorkKind::Recount);
            let read = tokio::task::spawn_blocking(move || scrub.step()).await;
            next = read.map_err(|error| NodeError::Task(error.to_string()))??;
            work.rest().await;
        }
        Ok(())
    }
}
