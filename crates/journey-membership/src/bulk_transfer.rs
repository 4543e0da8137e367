//! Transfers this node's leaderships to serving nodes, and waits until those nodes know the new
//! leaders, so that their clients are not affected.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt as _;
use futures::future::join_all;
use journey_consensus::{GroupHandle, MetadataHandle, MetadataState, NodeRecord, ReplicaId};
use journey_node::local_partitions::{LocalPartition, LocalPartitions};
use journey_node::member_calls;
use journey_types::NodeId;
use tokio::time::{sleep, timeout};

use crate::leadership_transfer::transfer;
use crate::local_member::LocalMember;
use crate::report::has_disk_fault;

/// Maximum number of concurrent transfers. A partition's commands wait during its transfer.
const AT_ONCE_MAX: usize = 2;
/// Interval between checks of whether the other nodes know the new leaders.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// How long to wait for other nodes to learn the new leaders. After that, they rely on redirects.
const KNOWN_MAX: Duration = Duration::from_secs(3);

/// The nodes that are eligible as transfer targets.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TransferTargets {
    /// Nodes that may lead.
    Willing,
    /// Nodes that may lead, then excluded nodes as a last resort.
    Anybody,
}

/// One transfer of everything that a node leads.
pub(crate) struct BulkTransfer<'a> {
    own: &'a LocalMember,
    partitions: &'a LocalPartitions,
    metadata: &'a MetadataHandle,
    node: NodeId,
    known: Arc<MetadataState>,
}

impl<'a> BulkTransfer<'a> {
    /// Returns `None` unless this node is in a cluster with other members.
    pub(crate) fn of(own: &'a LocalMember, partitions: &'a LocalPartitions) -> Option<Self> {
        let (metadata, node) = own.metadata.get().zip(own.node.get())?;
        let bulk_transfer = Self {
            own,
            partitions,
            metadata,
            node: *node,
            known: metadata.current(),
        };
        let has_others = bulk_transfer.others().next().is_some();
        has_others.then_some(bulk_transfer)
    }

    /// Transfers all leaderships and returns the number of successful transfers.
    pub(crate) async fn run(&self, targets: TransferTargets) -> usize {
        let staying = self.staying(targets).await;
        if staying.is_empty() {
            return 0;
        }
        let all = self.partitions.all();
        let led = all
            .values()
            .filter(|local| local.group.leadership().borrow().is_leader);
        let led: Vec<Arc<LocalPartition>> = led.cloned().collect();
        let staying_nodes = &staying;
        let transferred = futures::stream::iter(led)
            .map(|local| async move { self.transfer(&local, staying_nodes).await })
            .buffer_unordered(AT_ONCE_MAX)
            .filter(|is_transferred| std::future::ready(*is_transferred));
        let mut n_transferred = transferred.count().await;
        let metadata = self.metadata.group();
        if metadata.leadership().borrow().is_leader {
            for target in self.transfer_targets(metadata, &staying) {
                if metadata.transfer_leadership(target).await.is_ok() {
                    n_transferred += 1;
                    break;
                }
            }
        }
        if n_transferred > 0 && timeout(KNOWN_MAX, self.known_to(&staying)).await.is_err() {
            tracing::debug!("not all nodes know the new leader yet");
        }
        n_transferred
    }

    /// Transfers only these partitions, and returns how many have another leader now.
    pub(crate) async fn run_for(&self, partitions: &[Arc<LocalPartition>]) -> usize {
        let staying = self.staying(TransferTargets::Willing).await;
        let mut n_transferred = 0;
        for local in partitions {
            n_transferred += usize::from(self.transfer(local, &staying).await);
        }
        n_transferred
    }

    fn others(&self) -> impl Iterator<Item = &NodeRecord> {
        self.known
            .nodes()
            .filter(|node| node.is_member() && node.id != self.node)
    }

    /// The eligible serving nodes (not down or stopping), each with whether it is excluded from
    /// leadership.
    async fn staying(&self, targets: TransferTargets) -> BTreeMap<NodeId, bool> {
        let dialer = &self.own.directory.dialer();
        let asked = self.others().map(|node| async move {
            let report = member_calls::report(dialer, &node.place.peer_address, false).await;
            let report = report.ok().filter(|report| report.serving)?;
            let is_excluded = report.drains_leaders || has_disk_fault(&report);
            let may_take = targets == TransferTargets::Anybody || !is_excluded;
            may_take.then_some((node.id, is_excluded))
        });
        join_all(asked).await.into_iter().flatten().collect()
    }

    /// The group's voters on `staying` nodes, rotated by group ID, with excluded nodes last.
    fn transfer_targets(
        &self,
        group: &GroupHandle,
        staying: &BTreeMap<NodeId, bool>,
    ) -> Vec<ReplicaId> {
        let drains_leaders = |voter: &ReplicaId| {
            let node = self.known.node_of_replica(group.group(), *voter);
            node.and_then(|node| staying.get(&node.id)).copied()
        };
        let voters = group.membership().voters.into_iter();
        let mut targets: Vec<ReplicaId> = voters
            .filter(|voter| drains_leaders(voter).is_some())
            .collect();
        let n_targets = targets.len().max(1);
        let number = usize::try_from(group.group().get()).unwrap_or(0);
        targets.rotate_left(number % n_targets);
        targets.sort_by_key(drains_leaders);
        targets
    }

    async fn transfer(&self, local: &LocalPartition, staying: &BTreeMap<NodeId, bool>) -> bool {
        for target in self.transfer_targets(&local.group, staying) {
            match transfer(self.partitions, local, target).await {
                Ok(()) => return true,
                Err(error) => {
                    let partition_id = local.id().get();
                    tracing::debug!(partition_id, heir = %target, %error, "leadership not transferred");
                }
            }
        }
        false
    }

    /// Waits until no `staying` node reports this node as the leader of a group it no longer leads.
    async fn known_to(&self, staying: &BTreeMap<NodeId, bool>) {
        let groups = self.own.consensus.groups();
        let own: BTreeSet<(u32, u64)> = groups
            .iter()
            .filter(|group| !group.leadership().borrow().is_leader)
            .map(|group| (group.group().get(), group.replica().get()))
            .collect();
        let asked = self.others().filter(|node| staying.contains_key(&node.id));
        let (own, dialer) = (&own, &self.own.directory.dialer());
        let known = asked.map(|node| async move {
            loop {
                let report = member_calls::report(dialer, &node.place.peer_address, true).await;
                // An unresponsive node no longer serves clients.
                let Ok(report) = report else { return };
                let mut replicas = report.replicas.iter();
                if !replicas.any(|replica| own.contains(&(replica.group, replica.leader))) {
                    return;
                }
                sleep(POLL_INTERVAL).await;
            }
        });
        join_all(known).await;
    }
}
