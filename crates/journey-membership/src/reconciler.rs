//! Reconciles this node's replicas, and the groups that it leads, with the partition table.
//!
//! ```text
//!   table ─► locally: open placed replicas, erase removed ones
//!         └► as leader: learner ─► caught up ─► voter ─► remove old ─► table (compare-and-set)
//! ```
//!
//! No progress is saved between rounds. Each step is idempotent and follows from the table and the
//! group's membership, so a new leader can resume after a crash.

mod cache_shares;
mod step;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use journey_consensus::{
    ConsensusError, GroupStart, Leadership, MetadataError, MetadataHandle, MetadataState,
    PlacedReplica, PlacementChange, ReplicaId, ReplicaRole,
};
use journey_node::archive::is_secured;
use journey_node::clock::monotonic_now;
use journey_node::job::{Job, JobSpec, Next, StopStage, next_change};
use journey_node::layout::{Layout, is_founder};
use journey_node::local_partitions::{DamagedReplica, LocalPartition, LocalPartitions};
use journey_node::node_error::{Failed, NodeError};
use journey_transport::Dialer;
use journey_types::{NodeId, PartitionId, with_sources};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use self::cache_shares::cache_shares;
use self::step::{PROMOTE_LAG_MAX, Step, View};
use crate::damage::{have_all_quorums, reports_of};
use crate::leadership_transfer::{TRANSFER_GRACE, may_lead, transfer};
use crate::parts::MembershipParts;

/// How long the resize of a cache waits for its replica: a few batches.
const RESIZE_WAIT_MAX: Duration = Duration::from_millis(5);
/// Interval between rounds while a step is pending, such as the promotion of a lagging learner.
const ROUND_INTERVAL: Duration = Duration::from_millis(250);
/// Interval between rounds while everything matches the table. A change starts a round at once.
const SETTLED_ROUND_INTERVAL: Duration = Duration::from_secs(10);
/// Retry delay for a partition after a failed step.
const FAILED_PAUSE: Duration = Duration::from_secs(2);
/// Cooldown after a leadership transfer, whether or not it succeeded.
const TRANSFER_PAUSE: Duration = Duration::from_secs(10);
/// Timeout for confirming the table before a transfer. Without a metadata quorum, the local table
/// decides.
const CONFIRM_TIMEOUT: Duration = Duration::from_secs(1);

/// Opens, moves and removes replicas, and transfers leadership, to match the partition table.
#[derive(Clone)]
pub(crate) struct Reconciler {
    changes: watch::Receiver<Arc<MetadataState>>,
    leaders: watch::Receiver<u64>,
    cache_size: watch::Receiver<u64>,
    dialer: Dialer,
    node: NodeId,
    partitions: Arc<LocalPartitions>,
    metadata: MetadataHandle,
    failed: Failed,
    /// The time at which each paused partition is retried.
    paused: BTreeMap<PartitionId, Instant>,
    transfer_pauses: TransferPauses,
}

/// Rate-limits leadership transfers. A partition processes no commands during a transfer, so
/// transfers must be rare and wait for stable leadership.
#[derive(Debug, Clone, Default)]
struct TransferPauses {
    /// The end of each partition's cooldown.
    settled: BTreeMap<PartitionId, Instant>,
    /// The term in which this node last led each partition.
    led: BTreeMap<PartitionId, u64>,
}

impl TransferPauses {
    /// Records that this node leads a partition. A change of term starts the cooldown.
    fn lead(&mut self, partition: PartitionId, term: u64, now: Instant) {
        let before = self.led.insert(partition, term);
        if before.is_some_and(|before| before != term) {
            self.settled.insert(partition, now + TRANSFER_PAUSE);
        }
    }

    /// Allows at most one attempt per `TRANSFER_PAUSE`.
    fn may_begin(&mut self, partition: PartitionId, now: Instant) -> bool {
        self.settled.retain(|_, until| *until > now);
        let may = !self.settled.contains_key(&partition);
        if may {
            self.settled.insert(partition, now + TRANSFER_PAUSE);
        }
        may
    }
}

impl Job for Reconciler {
    fn spec(&self) -> JobSpec {
        JobSpec {
            stop_stage: StopStage::BeforeTransfer,
            stop_grace: TRANSFER_GRACE,
            ..JobSpec::new("reconciler")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let metadata = Arc::clone(&self.changes.borrow_and_update());
        self.leaders.borrow_and_update();
        self.match_replicas(&metadata).await;
        let is_shared = self.share_cache(&metadata).await;
        let is_settled = self.lead_on(&metadata).await && is_shared;
        Next::After(if is_settled && self.paused.is_empty() {
            SETTLED_ROUND_INTERVAL
        } else {
            ROUND_INTERVAL
        })
    }

    async fn changed(&mut self) {
        tokio::select! {
            () = next_change(&mut self.changes) => {}
            () = next_change(&mut self.leaders) => {}
            () = next_change(&mut self.cache_size) => {}
        }
    }
}

impl Reconciler {
    pub(crate) fn new(parts: &MembershipParts) -> Self {
        Self {
            changes: parts.metadata.watch_placement(),
            leaders: parts.partitions.watch_leaders(),
            cache_size: parts.partitions.watch_customer_cache(),
            dialer: parts.own.directory.dialer(),
            node: parts.node,
            partitions: Arc::clone(&parts.partitions),
            metadata: parts.metadata.clone(),
            failed: parts.failed.clone(),
            paused: BTreeMap::new(),
            transfer_pauses: TransferPauses::default(),
        }
    }

    /// Opens the replicas that the table places on this node, and erases the others.
    async fn match_replicas(&mut self, metadata: &MetadataState) {
        let table = metadata.table();
        for (partition, row) in table.iter() {
            if self.is_paused(partition) {
                continue;
            }
            let placed = row.on_node(self.node).map(|placed| placed.replica);
            let erased = self.erase_unplaced(partition, placed, table.version).await;
            match erased {
                // The database itself is corrupt, and all replicas of this node share it.
                Err(error) if error.is_damage() && self.is_dispensable(metadata).await => {
                    self.failed.send_replace(Some(Arc::new(error)));
                    return;
                }
                erased => self.note(partition, "erasing a replica", erased),
            }
            let runs = self.partitions.all().contains_key(&partition);
            if let Some(replica) = placed.filter(|_| !runs && !self.is_paused(partition)) {
                let opened = open_replica(&self.partitions, metadata, partition, replica).await;
                self.note(partition, "opening a replica", opened);
            }
        }
    }

    /// Divides the customer cache among the replicas that the table places here. A replica that is
    /// busy gets its share in a later round. Returns whether all have their shares.
    async fn share_cache(&self, metadata: &MetadataState) -> bool {
        let Ok(layout) = Layout::of(metadata) else {
            return true;
        };
        let mut is_shared = true;
        let placed = metadata.table().replicas_of(self.node).map(|it| it.0);
        let shares = cache_shares(self.partitions.replica_caches_size_bytes(), &layout, placed);
        for local in self.partitions.all().values() {
            let Some(&share) = shares.get(&local.id()) else {
                continue;
            };
            let stats = local.handle.replica_stats_if_free();
            if stats.is_some_and(|stats| stats.size_bytes_max == share) {
                continue;
            }
            // A smaller share evicts customers, which takes a while.
            let replica = Arc::clone(&local.replica);
            let resize = move || {
                replica
                    .try_lock_for(RESIZE_WAIT_MAX)
                    .map(|mut it| it.resize_cache(share))
            };
            is_shared &= matches!(tokio::task::spawn_blocking(resize).await, Ok(Some(())));
        }
        is_shared
    }

    /// Erases a replica that the table has removed, also one that was removed while this node was
    /// down and has not run since.
    async fn erase_unplaced(
        &self,
        partition: PartitionId,
        placed: Option<ReplicaId>,
        table_version: u64,
    ) -> Result<(), NodeError> {
        let stored = match self.partitions.all().get(&partition) {
            Some(local) => Some(local.group.replica()),
            None => {
                (self.partitions.stored_replica(partition)?).or(self.partitions.unopened(partition))
            }
        };
        // A replica that is younger than the table was opened by a later one.
        let is_removed =
            |stored: ReplicaId| Some(stored) != placed && stored.get() <= table_version;
        if stored.is_some_and(is_removed) {
            self.partitions.erase(partition).await?;
        }
        Ok(())
    }

    /// Whether the other nodes can serve everything without this one.
    async fn is_dispensable(&self, metadata: &MetadataState) -> bool {
        let (Some(identity), Ok(layout)) = (metadata.identity(), Layout::of(metadata)) else {
            return false;
        };
        let others = metadata
            .nodes()
            .filter(|it| it.is_member() && it.id != self.node);
        let peers: Vec<String> = others.map(|it| it.place.peer_address.clone()).collect();
        let reports = reports_of(&self.dialer, identity.origin.cluster_id, &peers).await;
        have_all_quorums(&reports, layout.n_partitions_in_use())
    }

    /// Takes the next step of each partition that this node leads. Returns whether all of them
    /// matched the table.
    async fn lead_on(&mut self, metadata: &MetadataState) -> bool {
        let mut is_settled = true;
        for (partition, local) in self.partitions.all().iter() {
            let leadership = local.group.leadership().borrow().clone();
            if !leadership.is_leader {
                continue;
            }
            let now = monotonic_now();
            self.transfer_pauses.lead(*partition, leadership.term, now);
            if self.is_paused(*partition) {
                continue;
            }
            let Some(step) = next_step(local, metadata) else {
                is_settled &= !is_waiting(local, metadata);
                continue;
            };
            is_settled = false;
            if matches!(step, Step::Transfer(_)) && !self.may_transfer(*partition, metadata).await {
                continue;
            }
            tracing::debug!(
                partition_id = partition.get(),
                ?step,
                "next placement step of a partition"
            );
            match self.take(local, metadata, step).await {
                // A new group or a new leader has yet to commit its membership.
                Err(NodeError::Consensus(ConsensusError::ChangeUnderWay { .. })) => {}
                taken => self.note(*partition, "taking a placement step", taken),
            }
        }
        is_settled
    }

    /// Whether a transfer can begin. Leadership can arrive before the table that prefers this node,
    /// and the outdated table would send it straight back.
    async fn may_transfer(&mut self, partition: PartitionId, known: &MetadataState) -> bool {
        if !self.transfer_pauses.may_begin(partition, monotonic_now()) {
            return false;
        }
        let latest = tokio::time::timeout(CONFIRM_TIMEOUT, self.metadata.latest()).await;
        let is_outdated =
            matches!(latest, Ok(Ok(it)) if it.placement(partition) != known.placement(partition));
        if is_outdated {
            self.transfer_pauses.settled.remove(&partition);
        }
        !is_outdated
    }

    async fn take(
        &self,
        local: &LocalPartition,
        metadata: &MetadataState,
        step: Step,
    ) -> Result<(), NodeError> {
        let (partition, leadership) = (local.id(), local.group.leadership());
        match step {
            Step::AddLearner(replica) => {
                while_leading(leadership, local.group.add_learner(replica)).await?;
            }
            Step::SetVoters(voters) => {
                while_leading(leadership, local.group.change_voters(voters)).await?;
            }
            Step::RemoveLearner(replica) => {
                while_leading(leadership, local.group.remove_learner(replica)).await?;
            }
            Step::Transfer(replica) => {
                // Skip a target that is starting or stopping. A later round retries.
                let group = local.group.group();
                for target in transfer_targets(local, metadata, replica) {
                    let eligible = may_lead(&self.dialer, metadata, group, target).await;
                    if eligible.is_ok() {
                        transfer(&self.partitions, local, target).await?;
                        break;
                    }
                }
            }
            Step::Table(change) => {
                if matches!(change, PlacementChange::Retired(_))
                    && !is_secured(self.partitions.archives(), partition).await
                {
                    return Ok(());
                }
                let Some(row) = metadata.placement(partition) else {
                    return Ok(());
                };
                let changed = self
                    .metadata
                    .change_placement(partition, row.version, change)
                    .await;
                match changed {
                    // The next round picks up a conflicting change.
                    Ok(_) | Err(MetadataError::Conflict { .. }) => {}
                    Err(error) => return Err(error.into()),
                }
            }
        }
        Ok(())
    }

    fn is_paused(&mut self, partition: PartitionId) -> bool {
        let now = monotonic_now();
        self.paused.retain(|_, until| *until > now);
        self.paused.contains_key(&partition)
    }

    fn note(&mut self, partition: PartitionId, attempt: &str, outcome: Result<(), NodeError>) {
        if let Err(error) = outcome {
            let partition_id = partition.get();
            tracing::warn!(partition_id, attempt, %error, "reconciliation failed; retrying");
            self.paused
                .insert(partition, monotonic_now() + FAILED_PAUSE);
        }
    }
}

/// Waits for a membership change only while this replica leads. The next leader finishes the change.
///
/// If that leader removes this replica, the outcome never arrives, and waiting for it would block
/// the reconciliation of all partitions on this node.
async fn while_leading(
    mut leadership: watch::Receiver<Leadership>,
    change: impl Future<Output = Result<(), ConsensusError>>,
) -> Result<(), ConsensusError> {
    tokio::select! {
        biased;
        changed = change => changed,
        _ = leadership.wait_for(|it| !it.is_leader) => Ok(()),
    }
}

/// Opens a replica that the table places on this node. Does nothing while another replica of the
/// partition is stored here: the reconciler erases that one first, or waits for a newer table.
///
/// A damaged replica stays closed until it is rebuilt, if the partition has other replicas.
///
/// # Errors
/// When the replica cannot be opened for another reason.
pub async fn open_replica(
    partitions: &LocalPartitions,
    metadata: &MetadataState,
    partition: PartitionId,
    replica: ReplicaId,
) -> Result<(), NodeError> {
    let stored = partitions.stored_replica(partition)?;
    if stored.is_some_and(|stored| stored != replica) || partitions.unopened(partition).is_some() {
        return Ok(());
    }
    let n_groups = metadata.table().partitions.len();
    partitions.set_n_groups(u32::try_from(n_groups).unwrap_or(u32::MAX));
    let start = if is_founder(metadata, partition, replica) {
        GroupStart::Found
    } else {
        GroupStart::Join
    };
    let has_peers = metadata
        .placement(partition)
        .is_some_and(|row| row.replicas.len() > 1);
    match partitions.open(partition, replica, start).await {
        Err(error) if error.is_damage() && has_peers => {
            let reason = with_sources(&error);
            tracing::error!(partition_id = partition.get(), reason, "replica is damaged");
            partitions.set_unopened(partition, DamagedReplica { replica, reason });
            Ok(())
        }
        opened => opened,
    }
}

/// The transfer targets in order of preference. A leaving leader falls back to the other voters,
/// because its move cannot finish while it leads.
fn transfer_targets(
    local: &LocalPartition,
    metadata: &MetadataState,
    first: ReplicaId,
) -> Vec<ReplicaId> {
    let mut targets = vec![first];
    if let Some(row) = metadata.placement(local.id())
        && let Some(own) = row.replica(local.group.replica())
        && own.role == ReplicaRole::Leaving
    {
        let voters = row.of_role(ReplicaRole::Voter).map(|it| it.replica);
        targets.extend(voters.filter(|voter| {
            let lag = local.group.lag_of(*voter);
            *voter != first && lag.is_some_and(|lag| lag <= PROMOTE_LAG_MAX)
        }));
    }
    targets
}

/// Whether a step can become due as another replica catches up, which sends no notification.
fn is_waiting(local: &LocalPartition, metadata: &MetadataState) -> bool {
    let membership = local.group.membership();
    !metadata.placement(local.id()).is_some_and(|row| {
        let votes = |placed: &PlacedReplica| {
            placed.role == ReplicaRole::Voter && membership.voters.contains(&placed.replica)
        };
        row.preferred == local.group.replica()
            && row.replicas.len() == membership.voters.len()
            && row.replicas.iter().all(votes)
    })
}

fn next_step(local: &LocalPartition, metadata: &MetadataState) -> Option<Step> {
    let membership = local.group.membership();
    let view = View {
        own: local.group.replica(),
        row: metadata.placement(local.id())?,
        known_through: ReplicaId::new(metadata.table().version),
        membership: &membership,
    };
    step::next(&view, |replica| local.group.lag_of(replica))
}

#[cfg(test)]
mod tests;
