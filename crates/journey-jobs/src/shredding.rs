//! Has the files of this node follow the erasures in its journals: rows, log, archive. Every step may be
//! done again, so a crash loses nothing, and a node that was away does them when it has caught up.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use journey_node::job::{Job, JobSpec, Next, StopStage};
use journey_node::local_partitions::{LocalPartition, LocalPartitions};
use journey_node::node_error::NodeError;
use journey_node::work_budget::WorkKind;
use journey_partition::{Erasures, Shredding};
use journey_types::PartitionId;
use tokio_util::sync::CancellationToken;

/// Interval between checks for new erasures. Followers have replicated an erasure by then, so the
/// purge of the log forces no snapshot.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// How long a check waits for a busy replica. The next check tries again.
const LOCK_WAIT_MAX: Duration = Duration::from_millis(10);

/// Removes erased customers from this node's state, log and archive.
#[derive(Clone)]
pub(crate) struct Shredder {
    partitions: Arc<LocalPartitions>,
    /// The last check of each partition that found nothing to do. An idle replica is not locked.
    checked: BTreeMap<PartitionId, Checked>,
}

#[derive(Clone, Copy)]
struct Checked {
    applied: u64,
    n_erasures: u64,
}

impl Job for Shredder {
    fn spec(&self) -> JobSpec {
        JobSpec {
            stop_stage: StopStage::BeforeTransfer,
            ..JobSpec::new("erasure")
        }
    }

    async fn step(&mut self, stop: &CancellationToken) -> Next {
        let mut work = None;
        for (partition, local) in self.partitions.all().iter() {
            let applied = local.handle.applied();
            let shredded = match self.has_work(local) {
                Ok(true) if !stop.is_cancelled() => {
                    let budget = self.partitions.work_budget();
                    work.get_or_insert_with(|| budget.begin(WorkKind::Maintenance));
                    shred(&self.partitions, local, stop).await
                }
                result => result.map(drop),
            };
            if let Err(error) = shredded
                && !local.is_retired()
                && !stop.is_cancelled()
                && !local.replica.lock().was_replaced_after(applied)
            {
                tracing::warn!(partition_id = partition.get(), %error, "files still contain erased customers; retrying");
            }
        }
        if let Some(work) = work {
            work.rest().await;
        }
        Next::After(POLL_INTERVAL)
    }
}

impl Shredder {
    pub(crate) const fn new(partitions: Arc<LocalPartitions>) -> Self {
        Self {
            partitions,
            checked: BTreeMap::new(),
        }
    }

    fn has_work(&mut self, local: &LocalPartition) -> Result<bool, NodeError> {
        let (partition, applied) = (local.id(), local.group.applied_index());
        // An archive falls behind without a new entry when it fetches a gap.
        let archives = self.partitions.archives();
        let is_archived =
            |n: u64| n == 0 || archives.n_erasures(partition).is_none_or(|it| it >= n);
        let checked = self.checked.get(&partition);
        if checked.is_some_and(|it| it.applied == applied && is_archived(it.n_erasures)) {
            return Ok(false);
        }
        let replica = local.replica.try_lock_for(LOCK_WAIT_MAX);
        let Some(replica) = replica.filter(|it| it.is_exact()) else {
            return Ok(false);
        };
        let n_erasures = replica.control().n_erasures;
        let is_shredded = n_erasures == 0 || replica.shredded()?.0 >= n_erasures;
        drop(replica);
        let is_done = is_shredded && is_archived(n_erasures);
        if is_done {
            let checked = Checked {
                applied,
                n_erasures,
            };
            self.checked.insert(partition, checked);
        }
        Ok(!is_done)
    }
}

/// One pass, which covers all erasures since the previous pass.
async fn shred(
    partitions: &LocalPartitions,
    local: &Arc<LocalPartition>,
    stopping: &CancellationToken,
) -> Result<(), NodeError> {
    let (_, n_shredded) = local.handle.n_erasures()?;
    let n_archived = partitions.archives().n_erasures(local.id());
    let replica = Arc::clone(&local.replica);
    let find = move || {
        Ok(Erasures::find_after(
            &replica,
            n_archived.unwrap_or(n_shredded),
        )?)
    };
    let erasures = Arc::new(blocking(find).await?);
    if n_shredded < erasures.n {
        let (replica, found) = (Arc::clone(&local.replica), Arc::clone(&erasures));
        let shredding = blocking(move || Ok(Shredding::begin(&replica, &found)?)).await?;
        if local.group.purge_through(erasures.applied.get()).await? {
            blocking(move || Ok(shredding.finish()?)).await?;
        }
    }
    let archives = partitions.archives().of_partition(local.id());
    for archive in archives
        .into_iter()
        .filter(|it| it.n_erasures() < erasures.n)
    {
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
