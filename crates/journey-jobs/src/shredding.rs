//! Has the files of this node follow the erasures in its journals: rows, log, archive. Every step may be
//! done again, so a crash loses nothing, and a node that was away does them when it has caught up.

use std::sync::Arc;
use std::time::Duration;

use journey_node::job::{Job, JobSpec, Next, StopStage};
use journey_node::local_partitions::{LocalPartition, LocalPartitions};
use journey_node::node_error::NodeError;
use journey_node::work_budget::WorkKind;
use journey_partition::Shredding;
use tokio_util::sync::CancellationToken;

/// Interval between checks for new erasures. Followers have replicated an erasure by then, so the
/// purge of the log forces no snapshot.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Removes erased customers from the files of this node's replicas.
#[derive(Clone)]
pub(crate) struct Shredder(pub(crate) Arc<LocalPartitions>);

impl Job for Shredder {
    fn spec(&self) -> JobSpec {
        JobSpec {
            stop_stage: StopStage::BeforeTransfer,
            ..JobSpec::new("erasure")
        }
    }

    async fn step(&mut self, stop: &CancellationToken) -> Next {
        // One pass reads a whole partition and its archive, and covers all erasures so far.
        let work = self.0.work_budget().begin(WorkKind::Maintenance);
        for (partition, local) in self.0.all().iter() {
            if let Err(error) = shred(&self.0, local, stop).await
                && !local.is_retired()
                && !stop.is_cancelled()
            {
                tracing::warn!(partition_id = partition.get(), %error, "files still contain erased customers; retrying");
            }
        }
        work.rest().await;
        Next::After(POLL_INTERVAL)
    }
}

async fn shred(
    partitions: &LocalPartitions,
    local: &Arc<LocalPartition>,
    stopping: &CancellationToken,
) -> Result<(), NodeError> {
    let (handle, replica) = (local.handle.clone(), Arc::clone(&local.replica));
    // One that is busy, or still replays its log, is asked the next time.
    if stopping.is_cancelled()
        || !replica
            .try_lock_for(Duration::from_millis(10))
            .is_some_and(|it| it.is_exact() && it.control().n_erasures > 0)
    {
        return Ok(());
    }
    let (n_journaled, n_shredded) = handle.n_erasures()?;
    let mut archives = partitions.archives().of_partition(handle.partition());
    archives.retain(|it| it.n_erasures() < n_journaled);
    if n_shredded >= n_journaled && archives.is_empty() {
        return Ok(());
    }
    let erasures = blocking(move || Ok(handle.erasures()?)).await?;
    if n_shredded < erasures.n {
        let found = Arc::clone(&erasures);
        let shredding = blocking(move || Ok(Shredding::begin(&replica, &found)?)).await?;
        if local.group.purge_through(erasures.applied.get()).await? {
            blocking(move || Ok(shredding.finish()?)).await?;
        }
    }
    for archive in archives {
        let (erasures, stopping) = (Arc::clone(&erasures), stopping.clone());
        blocking(move || Ok(archive.erase(&erasures, || !stopping.is_cancelled())?)).await?;
    }
    Ok(())
}

async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, NodeError> + Send + 'static,
) -> Result<T, NodeError> {
    tokio::task::spawn_blocking(work)
        .await
        .map_err(|error| NodeError::Task(error.to_string()))?
}
