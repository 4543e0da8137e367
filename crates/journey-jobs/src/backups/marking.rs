//! One moment that all partitions pass: each journals the same mark and opens its snapshot there.

use std::sync::Arc;
use std::time::Duration;

use futures::future::try_join_all;
use journey_consensus::{MetadataError, MetadataState};
use journey_node::clock::monotonic_now;
use journey_node::error::ServerError;
use journey_node::marked_partition::Chunks;
use journey_node::{marked_partition, member_calls};
use journey_proto::internal as wire;
use journey_types::{BackupMark, NodeId, PartitionId, Timestamp};
use tokio::sync::mpsc;

use super::base::Base;
use super::{Backups, partition_ids};

/// How long it is tried to mark all partitions: an election or two.
const MARKING_MAX: Duration = Duration::from_secs(30);
/// Pause before another mark is tried.
const MARKING_PAUSE: Duration = Duration::from_millis(200);

/// All partitions at a mark.
pub(super) struct Marked {
    pub(super) mark: BackupMark,
    /// What every partition at its mark is right with.
    pub(super) metadata: Arc<MetadataState>,
    pub(super) partitions: Vec<(PartitionId, Chunks)>,
}

impl Backups {
    /// Marks all partitions. Where one has no leader just now, or something was published
    /// meanwhile, another mark is tried. With a base, only what has changed since is read.
    pub(super) async fn mark(&self, base: Option<&Base>) -> Result<Marked, ServerError> {
        let began = monotonic_now();
        loop {
            let reason = match self.try_mark(base).await {
                Ok(marked) => return Ok(marked),
                Err(reason) => reason,
            };
            if monotonic_now() - began > MARKING_MAX {
                return Err(ServerError::Unavailable {
                    reason: format!("no backup was created: {reason}"),
                });
            }
            tracing::debug!(reason, "retrying with a new backup marker");
            tokio::time::sleep(MARKING_PAUSE).await;
        }
    }

    async fn try_mark(&self, base: Option<&Base>) -> Result<Marked, String> {
        let text = |error: MetadataError| error.to_string();
        let before = self.metadata.latest().await.map_err(text)?;
        let identity = before.identity().ok_or("there is no cluster yet")?;
        let mark = BackupMark::new(self.metadata.allocate_id().await.map_err(text)?);
        let marked = partition_ids(identity.n_partitions).map(|partition| async move {
            let changed_since = base.and_then(|base| base.changed_since(partition));
            let chunks = self.mark_partition(partition, mark, changed_since).await?;
            Ok::<_, String>((partition, chunks))
        });
        let partitions = try_join_all(marked).await?;
        let metadata = self.metadata.latest().await.map_err(text)?;
        // A partition may have adopted what came between, or needed what went with it.
        if metadata.revision() != before.revision() {
            return Err("a publish happened during the backup".to_owned());
        }
        Ok(Marked {
            mark,
            metadata,
            partitions,
        })
    }

    /// Marks one partition at whichever node leads it.
    async fn mark_partition(
        &self,
        partition: PartitionId,
        mark: BackupMark,
        changed_since: Option<Timestamp>,
    ) -> Result<Chunks, String> {
        let partitions = self.partitions.upgrade();
        let partitions = partitions.ok_or("this node is stopping")?;
        let routes = Arc::clone(&self.routes.borrow());
        let leader = routes.leaders.get(&partition).copied();
        if leader.is_some() && leader == routes.own {
            return marked_partition::open(&partitions, partition, mark, changed_since).await;
        }
        let witnesses = routes.witnesses.get(&partition);
        let others = leader.iter().chain(witnesses.into_iter().flatten());
        let mut refused = format!("partition {partition} has no leader");
        for node in others {
            match self
                .mark_elsewhere(*node, partition, mark, changed_since)
                .await
            {
                Ok(chunks) => return Ok(chunks),
                Err(reason) => refused = format!("node {node}: {reason}"),
            }
        }
        Err(refused)
    }

    async fn mark_elsewhere(
        &self,
        node: NodeId,
        partition: PartitionId,
        mark: BackupMark,
        changed_since: Option<Timestamp>,
    ) -> Result<Chunks, String> {
        let known = self.metadata.current();
        let address = known.node(node).map(|node| node.place.peer_address.clone());
        let address = address.ok_or("it is no longer a member")?;
        let cluster = known.identity().map(|it| it.origin.cluster_id);
        let request = wire::BackUpPartitionRequest {
            cluster: cluster.unwrap_or(0),
            partition: partition.get(),
            mark: mark.get(),
            changed_since_ms: changed_since.map_or(0, Timestamp::unix_ms),
        };
        let parts = member_calls::back_up_partition(&self.dialer, &address, request).await;
        let mut parts = parts.map_err(|status| status.message().to_owned())?;
        let (chunks, receiver) = mpsc::channel(1);
        tokio::spawn(async move {
            loop {
                let chunk = match parts.message().await {
                    Ok(Some(part)) => Ok(part.bytes),
                    Ok(None) => return,
                    Err(status) => Err(status.message().to_owned()),
                };
                let has_failed = chunk.is_err();
                if chunks.send(chunk).await.is_err() || has_failed {
                    return;
                }
            }
        });
        Ok(receiver)
    }
}
