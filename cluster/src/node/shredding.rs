//! Has the files of this node follow the erasures in its journals: rows, log, archive. Every step may be
//! done again, so a crash loses nothing, and a node that was away does them when it has caught up.

use std::sync::Arc;
use std::time::Duration;

use journey_partition::Shredding;
use tokio_util::task::TaskTracker;

use super::error::NodeError;
use super::local_partitions::{LocalPartition, LocalPartitions};
use crate::clock::monotonic_now;

/// How often replicas are asked; followers have an erasure by then, and need no snapshot for its purge.
const LOOK_INTERVAL: Duration = Duration::from_secs(1);

/// It rests so many times as long as it works. A pass reads a whole partition with its archive, and takes all
/// erasures that came meanwhile.
const REST_PER_WORK: u32 = 4;

/// Runs until the node stops.
pub(crate) fn spawn(tasks: &TaskTracker, partitions: &Arc<LocalPartitions>) {
    let (stopping, partitions) = (tasks.clone(), Arc::downgrade(partitions));
    tasks.spawn(async move {
        let mut rests_until = monotonic_now();
        while !stopping.is_closed() {
            let began = monotonic_now();
            if let Some(partitions) = partitions.upgrade().filter(|_| began >= rests_until) {
                for (partition, local) in partitions.all().iter() {
                    let shredded = shred(&partitions, local, &stopping).await;
                    if let Err(error) = shredded && !local.is_retired() && !stopping.is_closed() {
                        tracing::warn!(partition_id = partition.get(), %error, "files still contain erased customers; retrying");
                    }
                }
                rests_until = monotonic_now() + (monotonic_now() - began) * REST_PER_WORK;
            }
            tokio::time::sleep(LOOK_INTERVAL).await;
        }
    });
}

async fn shred(
    partitions: &LocalPartitions,
    local: &Arc<LocalPartition>,
    stopping: &TaskTracker,
) -> Result<(), NodeError> {
    let (handle, replica) = (local.handle.clone(), Arc::clone(&local.replica));
    // One that is busy, or still replays its log, is asked the next time.
    if stopping.is_closed()
        || !replica
            .try_lock_for(Duration::from_millis(10))
            .is_some_and(|it| it.is_exact() && it.control().n_erasures > 0)
    {
        return Ok(());
    }
    let (n_journaled, n_shredded) = handle.n_erasures()?;
    let archive = partitions
        .archives()
        .get(handle.partition())
        .filter(|it| it.n_erasures() < n_journaled);
    if n_shredded >= n_journaled && archive.is_none() {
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
    let (Some(archive), stopping) = (archive, stopping.clone()) else {
        return Ok(());
    };
    blocking(move || Ok(archive.erase(&erasures, || !stopping.is_closed())?)).await
}

async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, NodeError> + Send + 'static,
) -> Result<T, NodeError> {
    tokio::task::spawn_blocking(work)
        .await
        .map_err(|error| NodeError::Task(error.to_string()))?
}
