//! The record of a recovery from permanent quorum loss, which the recovered node must report to the
//! cluster when it starts.

use std::sync::Arc;

use bytes::Bytes;
use journey_storage::{Engine, Put, StorageError};
use journey_types::{NodeId, PartitionId};
use prost::Message;

use super::known_nodes::foresee_all;
use super::node_identity::{TREE, faulty};
use super::rows::Rows;
use super::state::MetadataState;
use crate::{ConsensusError, GroupId, LogStorage, ReplicaId, record};

/// Sorts after the rows of known nodes.
const KEY: &[u8] = &[3];

/// A recovery that is not yet reported to the cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MajorityLoss {
    /// The nodes that were lost.
    pub lost: Vec<NodeId>,
    /// The partitions that have no replica there any more.
    pub partitions: Vec<PartitionId>,
    /// A description of the groups recovered from this node's data, for the audit log.
    pub recovered: String,
    /// Whether all groups are recovered. Until then, no node may start on the directory.
    pub is_done: bool,
    /// The newest timestamp in the checkpoints of this node's partitions, in Unix milliseconds.
    pub data_up_to_ms: i64,
    /// Whether the cluster sends again as soon as the restore log is applied.
    pub skips_review: bool,
}

/// The stored form of [`MajorityLoss`].
#[derive(Clone, PartialEq, Eq, Message)]
struct MajorityLossRow {
    #[prost(uint64, repeated, tag = "1")]
    lost: Vec<u64>,
    #[prost(string, tag = "2")]
    recovered: String,
    #[prost(uint32, repeated, tag = "3")]
    partitions: Vec<u32>,
    #[prost(bool, tag = "4")]
    is_done: bool,
    #[prost(int64, tag = "5")]
    data_up_to_ms: i64,
    #[prost(bool, tag = "6")]
    skips_review: bool,
}

impl MajorityLoss {
    /// Reads the record, or returns `None` if there is nothing to report.
    ///
    /// # Errors
    /// An engine failure, or when the row is unreadable.
    pub fn read(engine: &Arc<dyn Engine>) -> Result<Option<Self>, StorageError> {
        let Some(row) = engine.tree(TREE)?.get(KEY)? else {
            return Ok(None);
        };
        let row: MajorityLossRow = record::decode(Bytes::from(row)).map_err(faulty)?;
        Ok(Some(Self {
            lost: row.lost.into_iter().map(NodeId::new).collect(),
            partitions: row.partitions.into_iter().map(PartitionId::new).collect(),
            recovered: row.recovered,
            is_done: row.is_done,
            data_up_to_ms: row.data_up_to_ms,
            skips_review: row.skips_review,
        }))
    }

    /// Writes the record durably.
    ///
    /// # Errors
    /// An engine failure.
    pub fn write(&self, engine: &Arc<dyn Engine>) -> Result<(), StorageError> {
        let row = record::with_format(&MajorityLossRow {
            lost: self.lost.iter().map(|node| node.get()).collect(),
            recovered: self.recovered.clone(),
            partitions: self.partitions.iter().map(|it| it.get()).collect(),
            is_done: self.is_done,
            data_up_to_ms: self.data_up_to_ms,
            skips_review: self.skips_review,
        });
        engine.tree(TREE)?.put_ordered(&[Put::set(KEY, row)])?;
        engine.flush_durable()
    }

    /// Deletes the record after it was reported.
    ///
    /// # Errors
    /// An engine failure.
    pub fn clear(engine: &Arc<dyn Engine>) -> Result<(), StorageError> {
        engine.tree(TREE)?.put_ordered(&[Put::remove(KEY)])?;
        engine.flush_durable()
    }
}

/// Reads a stopped node's metadata and Raft position. Nodes and replicas reflect the whole log.
///
/// # Errors
/// An engine failure, or damage.
///
/// # Cancel safety
/// Safe.
pub async fn read_metadata(
    log: &LogStorage,
    state: Arc<dyn Engine>,
    replica: ReplicaId,
) -> Result<(MetadataState, Option<Bytes>), ConsensusError> {
    let read = Rows::open(state).map_err(|source| ConsensusError::Storage {
        attempt: "reading the metadata".to_owned(),
        source,
    });
    let (_, mut checkpoint) = read?;
    let (state, from) = (&mut checkpoint.state, checkpoint.index + 1);
    log.with_entries(GroupId::METADATA, replica, |read| {
        foresee_all(state, from, read)
    })
    .await?;
    Ok((checkpoint.state, checkpoint.consensus))
}
