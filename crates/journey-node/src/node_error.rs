//! Errors that prevent a node from starting or force it to stop.

use std::error::Error;
use std::path::PathBuf;
use std::sync::Arc;

use journey_archive::ArchiveError;
use journey_consensus::{ConsensusError, MetadataError};
use journey_partition::PartitionError;
use journey_storage::StorageError;
use journey_transport::TlsError;
use journey_types::{Lsn, PartitionId, StoredFormat};
use tokio::sync::watch;

use crate::error::ServerError;

/// Reports the node's fatal error, once.
pub type Failed = watch::Sender<Option<Arc<NodeError>>>;

/// A fatal node error.
#[derive(Debug, thiserror::Error)]
pub enum NodeError {
    /// The data directory.
    #[error(transparent)]
    Storage(#[from] StorageError),
    /// The event archive.
    #[error(transparent)]
    Archive(#[from] ArchiveError),
    /// The node's identity could not be read from or written to the data directory.
    #[error(
        "the identity of this node in {} cannot be loaded: {fault}; restore the whole data \
         directory from a copy, or start with an empty directory, as a new node", directory.display()
    )]
    Identity {
        /// The state database.
        directory: PathBuf,
        /// The cause.
        fault: StorageError,
    },
    /// A file that the configuration names.
    #[error(transparent)]
    Config(Box<dyn Error + Send + Sync>),
    /// The certificates.
    #[error(transparent)]
    Tls(#[from] TlsError),
    /// The log or a group.
    #[error(transparent)]
    Consensus(#[from] ConsensusError),
    /// The metadata group.
    #[error("the metadata group: {0}")]
    Metadata(#[from] MetadataError),
    /// A partition.
    #[error(transparent)]
    Partition(#[from] PartitionError),
    /// The published documents.
    #[error(transparent)]
    Catalog(#[from] ServerError),
    /// The API.
    #[error(transparent)]
    Serve(Box<dyn Error + Send + Sync>),
    /// The bound address could not be determined.
    #[error("cannot determine the bound address: {0}")]
    LocalAddress(#[source] std::io::Error),
    /// A part of the node failed while others were starting.
    #[error(transparent)]
    Part(Arc<Self>),
    /// A Raft group on this node stopped permanently.
    #[error("{group} stopped: {reason}")]
    GroupStopped {
        /// `partition 3`, `the metadata group`.
        group: String,
        /// The partition, or `None` for the metadata group.
        partition: Option<PartitionId>,
        /// The cause.
        reason: String,
    },
    /// The state is ahead of the log: durable entries were lost.
    #[error(
        "the state of partition {partition} reflects journal entry {rows_through}, but its log ends at {applied}: durable entries are lost; restore the data directory as a whole"
    )]
    StateAheadOfLog {
        /// The affected partition.
        partition: PartitionId,
        /// The last entry that rows may reflect.
        rows_through: Lsn,
        /// The last entry of the log.
        applied: Lsn,
    },
    /// Sources of the configuration cannot be used.
    #[error("{0}")]
    Sources(String),
    /// A connector of the configuration cannot be used.
    #[error("connector {name}: {reason}")]
    Connector {
        /// Its name.
        name: String,
        /// The cause.
        reason: String,
    },
    /// The data directory belongs to a node that the cluster does not know.
    #[error(
        "this data directory has the metadata of cluster {cluster_id:016x} but is not a member of \
         it; restore the whole data directory, or start with an empty directory"
    )]
    NotAMember {
        /// The cluster ID.
        cluster_id: u64,
    },
    /// The configuration names another cluster than the one this node is in.
    #[error(
        "this is cluster {found:016x}, and cluster.id names cluster {wanted:016x}; a node cannot change its cluster, so use another data directory or another seed"
    )]
    OtherCluster {
        /// The cluster that the node belongs to or reached through a seed.
        found: u64,
        /// The configured cluster.
        wanted: u64,
    },
    /// A node of `--join` belongs to another cluster than the data directory.
    #[error(
        "{seed} of --join belongs to cluster {theirs:016x}, and this data directory to cluster {own:016x}: to join {seed}, start with an empty data directory; to stay, remove {seed} from --join"
    )]
    SeedOfOtherCluster {
        /// The seed's address.
        seed: String,
        /// The seed's cluster.
        theirs: u64,
        /// The data directory's cluster.
        own: u64,
    },
    /// A node of `--join` has the same cluster id, but is not in this node's cluster.
    #[error(
        "{seed} of --join runs a separate copy of cluster {cluster_id:016x}, and both copies would deliver messages; restore a backup on one node only: to join {seed}, start this node with an empty data directory; to keep this copy, stop {seed} and empty its data directory"
    )]
    DuplicateCluster {
        /// The peer address of the other node.
        seed: String,
        /// The id that both clusters have.
        cluster_id: u64,
    },
    /// The cluster rejected the join request.
    #[error("{seed} rejected this node's join request: {reason}")]
    JoinRefused {
        /// The seed's address.
        seed: String,
        /// The cause.
        reason: String,
    },
    /// A member runs 0.4.0, but the cluster has not finalized its format.
    #[error(
        "the node at {address} runs 0.4.0, but the cluster has not finalized stored format 5; nothing was migrated: start this node with 0.4.0 again, run `journeyctl upgrade finalize`, and then upgrade"
    )]
    NotFinalized {
        /// The member's address.
        address: String,
    },
    /// A member runs a release before 0.4.0.
    #[error(
        "the node at {address} runs an older release, and a rolling upgrade must start from a finalized 0.4.0; nothing was migrated, so this node can start with its old release again; either upgrade to 0.4.0 first, or stop all nodes, copy their data directories and start them with this release (docs/operations/upgrade.md#older-releases)"
    )]
    NoRollingUpgrade {
        /// The member's address.
        address: String,
    },
    /// The cluster's storage format requires a later release.
    #[error(
        "the cluster stores format {active_format}, and this release reads up to {newest}; start the node with the release of the others"
    )]
    ActiveFormatTooNew {
        /// The cluster's storage format.
        active_format: StoredFormat,
        /// The newest format that this release reads.
        newest: StoredFormat,
    },
    /// A recovery of the data directory was interrupted.
    #[error(
        "a recovery of this data directory was interrupted: run `journeyd recover` with the same nodes again, then start the node"
    )]
    HalfRecovered,
    /// The nodes of a new cluster could not serve its partitions.
    #[error("the cluster was not created: {0}")]
    TooManyPartitions(String),
    /// This node was removed from the cluster.
    #[error(
        "node {node} was removed from cluster {cluster_id:016x}; start it with an empty data directory to join as a new node"
    )]
    Removed {
        /// The node ID.
        node: journey_types::NodeId,
        /// The cluster ID.
        cluster_id: u64,
    },
    /// The peer address is in use or does not belong to this machine.
    #[error(
        "cannot listen on {address} for other nodes: {reason}; choose another address with --peer-listen"
    )]
    BindPeers {
        /// The address.
        address: std::net::SocketAddr,
        /// The cause. It is not the error's source, which would be printed a second time.
        reason: std::io::Error,
    },
    /// The HTTP address is in use or does not belong to this machine.
    #[error(
        "cannot listen on {address} for health and metrics: {reason}; choose another address with --http-listen, or none with --http-listen ''"
    )]
    BindHttp {
        /// The address.
        address: std::net::SocketAddr,
        /// The cause. It is not the error's source, which would be printed a second time.
        reason: std::io::Error,
    },
    /// The public address is in use or does not belong to this machine.
    #[error(
        "cannot listen on {address} for the tracking API: {reason}; choose another address with --public-listen"
    )]
    BindPublic {
        /// The address.
        address: std::net::SocketAddr,
        /// The cause. It is not the error's source, which would be printed a second time.
        reason: std::io::Error,
    },
    /// A task of the node panicked.
    #[error("a task of the node failed: {0}")]
    Task(String),
}

impl NodeError {
    /// Whether stored data is corrupt or lost, so that only other nodes can repair it.
    #[must_use]
    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "only storage can be damaged"
    )]
    pub fn is_damage(&self) -> bool {
        match self {
            Self::Storage(error) | Self::Identity { fault: error, .. } => error.is_damage(),
            Self::Consensus(error) => error.is_damage(),
            Self::Partition(error) => error.is_damage(),
            Self::Part(error) => error.is_damage(),
            _ => false,
        }
    }

    /// The partition that has stopped, if that is the error.
    pub(crate) fn stopped_partition(&self) -> Option<PartitionId> {
        if let Self::GroupStopped { partition, .. } = self {
            *partition
        } else if let Self::Partition(PartitionError::Stopped { partition, .. }) = self {
            Some(*partition)
        } else {
            None
        }
    }
}

/// Waits for a fatal error.
pub async fn failure_of(failure: &watch::Receiver<Option<Arc<NodeError>>>) -> Arc<NodeError> {
    let mut failure = failure.clone();
    let failed = failure.wait_for(Option::is_some).await;
    match failed.ok().and_then(|failed| failed.clone()) {
        Some(failed) => failed,
        None => std::future::pending().await,
    }
}
