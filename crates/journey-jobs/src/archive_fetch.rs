//! Fills the gaps of this node's archives from the other replicas of their partitions, one stream at
//! a time.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use journey_archive::{Archive, ArchiveKind, Gap};
use journey_consensus::{NodeState, ReplicaRole};
use journey_node::archive::blocking;
use journey_node::archive::pages::page_from_wire;
use journey_node::clock::monotonic_now;
use journey_node::job::{Job, JobSpec, Next, StopStage};
use journey_node::member_calls;
use journey_node::node::Node;
use journey_proto::internal as wire;
use journey_transport::Dialer;
use journey_types::{NodeId, PartitionId};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;
use tonic::{Code, Status};

use crate::parts::JobParts;

/// Interval between checks for gaps.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// The same interval on a single node, which has nowhere to fetch from.
const SINGLE_NODE_POLL_INTERVAL: Duration = Duration::from_secs(2);
/// How long readers of an archive wait for a replica that does not answer.
const PATIENCE: Duration = Duration::from_secs(3);
/// The same for one that leaves a node which is not down: it may have the only copy, and is erased
/// when the wait ends.
const PATIENCE_WITH_LEAVING: Duration = Duration::from_secs(600);
/// How often a replica is asked for which nobody waits any more.
const RETRY_INTERVAL: Duration = Duration::from_secs(60);
/// A page is read in milliseconds.
const PAGE_WAIT_MAX: Duration = Duration::from_secs(10);

/// Identifies an archive of this node.
type ArchiveId = (ArchiveKind, PartitionId);

/// Fills the gaps in this node's event archive and outbound stream from other replicas.
#[derive(Clone)]
pub(crate) struct Fetcher {
    node: Arc<Node>,
    own: NodeId,
    cluster: u64,
    dialer: Dialer,
    /// Archives for which some replica has not answered, and since when.
    unanswered: BTreeMap<ArchiveId, Instant>,
    /// Nodes that were not reached in this round: each costs one wait, not one a partition.
    silent: BTreeSet<NodeId>,
}

impl Job for Fetcher {
    fn spec(&self) -> JobSpec {
        JobSpec {
            stop_stage: StopStage::BeforeTransfer,
            ..JobSpec::new("archive-fetch")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        self.silent.clear();
        for (id, archive) in self.node.archives().all() {
            let since = self.unanswered.get(&id);
            let is_due = since.is_some_and(|since| monotonic_now() - *since > RETRY_INTERVAL);
            if is_due || archive.is_fetching() {
                self.fill_gaps(id, &archive).await;
            }
        }
        Next::After(if self.node.routes().is_alone() {
            SINGLE_NODE_POLL_INTERVAL
        } else {
            POLL_INTERVAL
        })
    }
}

impl Fetcher {
    pub(crate) fn new(parts: &JobParts) -> Self {
        Self {
            node: Arc::clone(&parts.node),
            own: parts.own,
            cluster: parts.node.origin().cluster_id,
            dialer: parts.dialer.clone(),
            unanswered: BTreeMap::new(),
            silent: BTreeSet::new(),
        }
    }

    async fn fill_gaps(&mut self, id: ArchiveId, archive: &Arc<Archive>) {
        let through = archive.end();
        let (kind, partition) = id;
        let patience = self.ask_replicas(kind, partition, archive).await;
        let now = monotonic_now();
        if let Some(patience) = patience.filter(|_| !archive.wanted().is_empty()) {
            let since = self.unanswered.entry(id).or_insert(now);
            if archive.is_fetching() && now - *since < patience {
                return;
            }
            *since = now;
        } else {
            self.unanswered.remove(&id);
        }
        archive.note_asked(through);
    }

    /// Asks each for what is still missing; where some fail, says how long they are waited for.
    async fn ask_replicas(
        &mut self,
        kind: ArchiveKind,
        partition: PartitionId,
        archive: &Arc<Archive>,
    ) -> Option<Duration> {
        let metadata = self.node.metadata().current();
        let mut patience = None;
        for placed in &metadata.placement(partition)?.replicas {
            let Some(peer) = metadata.node(placed.node).filter(|it| it.id != self.own) else {
                continue;
            };
            if !self.silent.contains(&peer.id) {
                match self
                    .ask(&peer.place.peer_address, kind, partition, archive)
                    .await
                {
                    Ok(()) => continue,
                    Err(status) => {
                        tracing::debug!(partition_id = partition.get(), %status, "archive not fetched");
                        self.silent
                            .extend((status.code() == Code::Unavailable).then_some(peer.id));
                    }
                }
            }
            let is_up = peer.is_member() && peer.state != NodeState::Down;
            patience = patience.max(Some(if is_up && placed.role == ReplicaRole::Leaving {
                PATIENCE_WITH_LEAVING
            } else {
                PATIENCE
            }));
        }
        patience
    }

    async fn ask(
        &self,
        address: &str,
        kind: ArchiveKind,
        partition: PartitionId,
        archive: &Arc<Archive>,
    ) -> Result<(), Status> {
        for Gap { from, to } in archive.wanted() {
            let request = wire::FetchArchiveRequest {
                cluster: self.cluster,
                partition: partition.get(),
                after_index: from.lsn.get(),
                last_index: to.lsn.get(),
                since_ms: archive.kept_since(self.node.now()).unix_ms(),
            };
            let mut pages =
                member_calls::fetch_archive(&self.dialer, address, kind, request).await?;
            let stalled = |_| Status::unavailable("the stream of pages ended early");
            let mut size_bytes = 0;
            while let Some(page) = timeout(PAGE_WAIT_MAX, pages.message())
                .await
                .map_err(stalled)??
            {
                size_bytes += page.records.len();
                let archive = Arc::clone(archive);
                let inserted = blocking(move || archive.insert(page_from_wire(page))).await;
                inserted.map_err(Status::internal)?;
            }
            if size_bytes > 0 {
                let partition_id = partition.get();
                tracing::info!(
                    partition_id,
                    from = address,
                    size_bytes,
                    "archived events fetched"
                );
            }
        }
        Ok(())
    }
}
