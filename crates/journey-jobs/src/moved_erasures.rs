//! Removes customers from the files of their former partitions when they are erased after a resize.
//!
//! The coordinator polls the erasure counts of the partitions that own moved slots. A replica calls
//! an owner only when that count has risen, and stops once its archives no longer reach back to the
//! move. A single node reads the counts directly from its replicas.

use std::sync::Arc;
use std::time::Duration;

use journey_archive::MovedSlots;
use journey_node::archive::blocking;
use journey_node::archive::moved::{erased_since, slots_of, unfinished, was_resized};
use journey_node::coordinator::SharedValue;
use journey_node::erasure_counts;
use journey_node::error::internal;
use journey_node::job::{Job, JobSpec, Next, StopStage};
use journey_node::local_partitions::{LocalPartition, LocalPartitions};
use journey_node::node::Node;
use journey_node::work_budget::WorkKind;
use journey_partition::{Checkpointer, PartitionError};
use journey_proto::internal::{ErasureCounts, Topic};
use journey_types::Lsn;
use tokio_util::sync::CancellationToken;
use tonic::Status;

use crate::parts::JobParts;

/// Interval between checks for new erasures, as for those of a replica's own customers.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// After a resize, removes erased customers from the files of their former partitions.
#[derive(Clone)]
pub(crate) struct MovedErasure {
    node: Arc<Node>,
    partitions: Arc<LocalPartitions>,
    counts: SharedValue,
    /// Whether the last step has found that no slot was ever moved.
    is_dormant: bool,
}

/// The input of one step.
struct Round {
    /// The replicas from which slots have moved away.
    sources: Vec<Arc<LocalPartition>>,
    /// The erasure counts. A partition without a count causes no work in this step.
    counts: ErasureCounts,
    next: Next,
}

impl Round {
    fn empty() -> Self {
        Self {
            sources: Vec::new(),
            counts: ErasureCounts::default(),
            next: Next::After(POLL_INTERVAL),
        }
    }
}

impl Job for MovedErasure {
    fn spec(&self) -> JobSpec {
        JobSpec {
            stop_stage: StopStage::BeforeTransfer,
            ..JobSpec::new("moved-erasure")
        }
    }

    async fn step(&mut self, stop: &CancellationToken) -> Next {
        let node = Arc::clone(&self.node);
        self.is_dormant = !was_resized(&node);
        if self.is_dormant {
            return Next::OnChange;
        }
        let round = match self.read_single_node() {
            Some(round) => round,
            None => self.poll_owners().await,
        };
        for local in round.sources.iter().take_while(|_| !stop.is_cancelled()) {
            match catch_up(&node, local, &round.counts, stop).await {
                Err(status) if status.code() == tonic::Code::Internal && !local.is_retired() => {
                    let (partition_id, reason) = (local.id().get(), status.message());
                    tracing::warn!(
                        partition_id,
                        reason,
                        "files still contain erased customers; retrying"
                    );
                }
                Err(status) => tracing::debug!(%status, "erasure of moved customers postponed"),
                Ok(()) => {}
            }
        }
        round.next
    }

    async fn changed(&mut self) {
        if !self.is_dormant {
            return self.counts.newly_requested().await;
        }
        let mut layout = self.node.watch_layout();
        while !was_resized(&self.node) {
            if layout.changed().await.is_err() {
                std::future::pending::<()>().await;
            }
        }
    }
}

impl MovedErasure {
    pub(crate) fn new(parts: &JobParts) -> Self {
        Self {
            node: Arc::clone(&parts.node),
            partitions: Arc::clone(&parts.partitions),
            counts: parts.coordinator.value(Topic::MovedErasures, POLL_INTERVAL),
            is_dormant: true,
        }
    }

    /// Reads the counts from this node's replicas. Returns `None` if the cluster has other nodes, or
    /// if a replica is busy.
    ///
    /// No leadership is confirmed, because a count only triggers [`erased_since`], which does so.
    fn read_single_node(&self) -> Option<Round> {
        if !self.node.routes().is_alone() {
            return None;
        }
        let (locals, mut round) = (self.partitions.all(), Round::empty());
        for (partition, local) in locals.iter() {
            let replica = local.replica.try_lock()?;
            let control = replica.control();
            if control.n_erasures > 0 {
                let counts = &mut round.counts.erasures;
                counts.insert(partition.get(), control.n_erasures);
            }
            if control.moves.frozen_at != Lsn::default() {
                round.sources.push(Arc::clone(local));
            }
        }
        Some(round)
    }

    /// Gets the counts from the coordinator, or from the leaders of the owners.
    async fn poll_owners(&mut self) -> Round {
        let node = &*self.node;
        let (mut owners, mut sources) = (self.counts.requested(), Vec::new());
        for local in self.partitions.all().values() {
            let moved = unfinished(node, &local.handle);
            owners.extend(moved.iter().map(|it| it.owner.to_string()));
            sources.extend((!moved.is_empty()).then(|| Arc::clone(local)));
        }
        if owners.is_empty() {
            return Round::empty();
        }
        let compute = Box::pin(async { Ok(erasure_counts::poll(node, &owners).await) });
        let (counts, next) = self.counts.next(&owners, compute).await;
        Round {
            sources,
            counts: counts.unwrap_or_default(),
            next,
        }
    }
}

/// Applies the erasures that one replica lacks.
async fn catch_up(
    node: &Node,
    local: &LocalPartition,
    counts: &ErasureCounts,
    stop: &CancellationToken,
) -> Result<(), Status> {
    let (partition, layout) = (local.id(), node.layout());
    let mut progress = node.archives().moved_erasures(partition);
    let archives = node.archives().of_partition(partition);
    // The progress may be that of a later replica. A fetched page resets it.
    if local.is_retired() || archives.iter().any(|it| it.is_fetching()) {
        return Ok(());
    }
    let moves = local.handle.moves();
    let has_expired =
        layout.resize.is_none() && archives.iter().all(|it| it.start() >= moves.frozen_at);
    let due = if has_expired {
        progress.unfinished(partition, slots_of(&moves.released), &layout.slots)
    } else {
        progress.behind(
            partition,
            slots_of(&moves.released),
            &layout.slots,
            |owner| counts.erasures.get(&owner.get()).copied(),
        )
    };
    for moved in due {
        if has_expired {
            if purge(local, moves.frozen_at).await? {
                progress.finish(&moved);
            }
        } else if let Some(step) = erase(node, local, &moved, stop).await? {
            progress.advance(&moved, step);
        }
        node.archives()
            .set_moved_erasures(partition, progress.clone());
    }
    Ok(())
}

/// Removes the newly erased customers of some slots. Returns the owner's step, or `None` if the
/// pass must be repeated.
async fn erase(
    node: &Node,
    local: &LocalPartition,
    moved: &MovedSlots,
    stop: &CancellationToken,
) -> Result<Option<u64>, Status> {
    let (erased, step) = erased_since(node, moved).await?;
    if erased.by_hash.is_empty() {
        return Ok(Some(step));
    }
    // First, so that no replay of the log writes the events into the archives again.
    if !purge(local, local.handle.moves().frozen_at).await? {
        return Ok(None);
    }
    let work = node.work_budget().begin(WorkKind::Maintenance);
    let (archives, stop) = (node.archives().of_partition(local.id()), stop.clone());
    let rewrite = move || {
        archives.iter().try_fold(true, |is_done, archive| {
            Ok(is_done && archive.erase_events(&erased, || !stop.is_cancelled())?)
        })
    };
    let is_done = blocking(rewrite).await.map_err(internal)?;
    work.rest().await;
    Ok(is_done.then_some(step))
}

/// Removes the released slots from the replica's rows and log. Returns whether they are gone.
async fn purge(local: &LocalPartition, frozen_at: Lsn) -> Result<bool, Status> {
    let replica = Arc::clone(&local.replica);
    let remove_rows = tokio::task::spawn_blocking(move || {
        let has_rows = || replica.lock().has_released_rows();
        if has_rows() {
            Checkpointer.run_to_completion(&replica)?;
        }
        Ok::<_, PartitionError>(!has_rows())
    });
    let are_rows_gone = remove_rows.await.map_err(internal)?.map_err(internal)?;
    let purged = local.group.purge_through(frozen_at.get()).await;
    Ok(purged.map_err(internal)? && are_rows_gone)
}
