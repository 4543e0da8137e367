//! Holds the replicas of a partition against each other: the same entries must have made the same
//! state everywhere.
//!
//! ```text
//!   leader ─► followers: wait for mark m ─► journals m ─► each reads its state as of m ─► hashes ─► who differs?
//! ```
//!
//! Nothing waits for it: customers that change meanwhile are kept as they were until they are read.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures::future::join_all;
use journey_codec::HASH_VERSION;
use journey_consensus::{MetadataHandle, ReplicaRole};
use journey_node::job::{Job, JobSpec, Next, StopStage};
use journey_node::local_partitions::{LocalPartition, LocalPartitions};
use journey_node::member_calls;
use journey_node::state_hashes::hash_of;
use journey_node::work_budget::WorkKind;
use journey_proto::internal as wire;
use journey_transport::Dialer;
use journey_types::{BackupMark, NodeId, PartitionId, Timestamp};
use parking_lot::Mutex;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use crate::parts::JobParts;

/// The first comparison after a start, where they are further apart: a node that is started every
/// day compares too.
const FIRST_AFTER_MAX: Duration = Duration::from_secs(3_600);
/// How long the others may read: a million customers take seconds.
const HASH_WAIT_MAX: Duration = Duration::from_secs(600);

/// The comparison results for the partitions that this node leads.
#[derive(Debug, Default)]
pub struct Comparisons {
    /// The nodes whose replicas had another state than the leader's.
    differing: Mutex<BTreeMap<PartitionId, BTreeSet<NodeId>>>,
    n_compared: AtomicU64,
}

impl Comparisons {
    /// Replicas with another state than their leader, as of the last comparison of each partition.
    pub fn n_differing(&self) -> u64 {
        let differing = self.differing.lock();
        differing.values().map(|nodes| nodes.len() as u64).sum()
    }

    /// Takes in whether each of the other replicas differs. One that did not answer is what it was,
    /// and one that is gone is forgotten.
    fn note(&self, partition: PartitionId, found: &[(NodeId, Option<bool>)]) {
        let mut differing = self.differing.lock();
        let before = differing.remove(&partition).unwrap_or_default();
        let differs = |(node, differs): &&(NodeId, Option<bool>)| {
            differs.unwrap_or_else(|| before.contains(node))
        };
        let now = found.iter().filter(differs).map(|(node, _)| *node);
        differing.insert(partition, now.collect());
        self.n_compared.fetch_add(1, Ordering::Relaxed);
    }

    /// Comparisons since the node started.
    pub fn n_compared(&self) -> u64 {
        self.n_compared.load(Ordering::Relaxed)
    }
}

/// Checks that the replicas of each partition that this node leads have the same state, one
/// partition at a time.
#[derive(Clone)]
pub(crate) struct ReplicaComparison {
    every: Duration,
    dialer: Dialer,
    own: NodeId,
    metadata: MetadataHandle,
    partitions: Arc<LocalPartitions>,
    found: Arc<Comparisons>,
}

impl Job for ReplicaComparison {
    fn spec(&self) -> JobSpec {
        JobSpec {
            stop_stage: StopStage::BeforeTransfer,
            start_delay: self.every.min(FIRST_AFTER_MAX),
            ..JobSpec::new("replica-comparison")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        self.compare_all().await;
        Next::After(self.every)
    }
}

impl ReplicaComparison {
    pub(crate) fn new(parts: &JobParts, found: Arc<Comparisons>) -> Self {
        Self {
            every: parts.compare_every,
            dialer: parts.dialer.clone(),
            own: parts.own,
            metadata: parts.node.metadata().clone(),
            partitions: Arc::clone(&parts.partitions),
            found,
        }
    }

    async fn compare_all(&self) {
        let all = self.partitions.all();
        self.found
            .differing
            .lock()
            .retain(|partition, _| all.get(partition).is_some_and(|it| it.handle.leads()));
        for local in all.values().filter(|local| local.handle.leads()) {
            let partition_id = local.id().get();
            match self.compare(local).await {
                Ok(found) => {
                    for (node, _) in found.iter().filter(|(_, differs)| *differs == Some(true)) {
                        tracing::error!(
                            partition_id,
                            node_id = node.get(),
                            "replica state differs from the leader's"
                        );
                    }
                    self.found.note(local.id(), &found);
                }
                Err(reason) => {
                    tracing::debug!(partition_id, reason, "replica consistency check skipped");
                }
            }
        }
    }

    /// Whether the replica of each other node has another state than the one here; `None` where it
    /// does not say.
    async fn compare(&self, local: &LocalPartition) -> Result<Vec<(NodeId, Option<bool>)>, String> {
        let known = self.metadata.current();
        let row = known.placement(local.id()).ok_or("it is not placed")?;
        let others = row.of_role(ReplicaRole::Voter).map(|placed| placed.node);
        let others: Vec<NodeId> = others.filter(|node| *node != self.own).collect();
        if others.is_empty() {
            return Err("there is no other replica".to_owned());
        }
        let mark = self.metadata.allocate_id().await;
        let mark = mark.map_err(|error| error.to_string())?;
        let request = wire::HashAtMarkRequest {
            cluster: known.identity().map_or(0, |it| it.origin.cluster_id),
            partition: local.id().get(),
            mark,
        };
        let awaiting = others.iter().filter_map(|node| {
            let address = known.node(*node)?.place.peer_address.clone();
            Some(async move {
                let asked = member_calls::hash_at_mark(&self.dialer, &address, request).await;
                (*node, asked)
            })
        });
        // One that does not answer is told of elsewhere.
        let awaiting = join_all(awaiting).await.into_iter();
        let awaiting: Vec<_> = awaiting
            .filter_map(|(node, asked)| Some((node, asked.ok()?)))
            .collect();
        let only_hashed = Some(Timestamp::MAX);
        let own = local
            .handle
            .snapshot_at_mark(BackupMark::new(mark), only_hashed);
        let snapshot = own.await?;
        // The followers read at the same time, so this rest paces them too.
        let work = self.partitions.work_budget().begin(WorkKind::Maintenance);
        let own = hash_of(snapshot).await?;
        work.rest().await;
        let answers = awaiting.into_iter().map(|(node, mut hashes)| async move {
            let hash = timeout(HASH_WAIT_MAX, hashes.message()).await;
            (node, hash)
        });
        let found = join_all(answers).await.into_iter();
        let found = found.filter_map(|(node, hash)| {
            let hash = hash.ok()?.ok()??;
            // Another release may hash in another way.
            let differs = hash.hash != own.to_be_bytes().as_slice();
            (hash.version == HASH_VERSION).then_some((node, differs))
        });
        let found: BTreeMap<NodeId, bool> = found.collect();
        let said = |node: NodeId| (node, found.get(&node).copied());
        Ok(others.into_iter().map(said).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_difference_stays_told_until_it_is_gone() {
        let (found, partition) = (Comparisons::default(), PartitionId::new(3));
        let (one, other, new) = (NodeId::new(1), NodeId::new(2), NodeId::new(9));
        found.note(partition, &[(one, Some(false)), (other, Some(true))]);
        assert_eq!(found.n_differing(), 1);
        found.note(partition, &[(one, Some(false)), (other, None)]);
        assert_eq!(found.n_differing(), 1, "it is silent");
        found.note(partition, &[(one, Some(false)), (new, None)]);
        assert_eq!(found.n_differing(), 0, "another node has its place");
    }
}
