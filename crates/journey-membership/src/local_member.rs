//! What this node knows about itself as a member of the cluster.

use std::sync::atomic::AtomicBool;
use std::sync::{Arc, OnceLock, Weak};
use std::time::Instant;

use journey_consensus::{Consensus, JoinKey, MetadataHandle};
use journey_node::backup_source::BackupSource;
use journey_node::coordinator::board::Board;
use journey_node::health::Health;
use journey_node::local_partitions::LocalPartitions;
use journey_proto::v1::BackupProgress;
use journey_types::{NodeId, StoredFormat};
use tokio::sync::watch;

use crate::cluster_clock::ClusterClock;
use crate::directory::NodeDirectory;

/// The state of this node as a member. The `OnceLock` fields are set while the node starts.
#[derive(Debug)]
pub struct LocalMember {
    /// The random key that identifies the data directory.
    pub join_key: JoinKey,
    /// Whether this node is in no cluster yet and is waiting to join one.
    pub waits_to_join: AtomicBool,
    /// The health of this node.
    pub health: Arc<Health>,
    /// The peer addresses of the other nodes.
    pub directory: Arc<NodeDirectory>,
    /// The runtime of all Raft groups on this node.
    pub consensus: Arc<Consensus>,
    /// The metadata group, once it has started.
    pub metadata: OnceLock<MetadataHandle>,
    /// The id of this node, once it is a member.
    pub node: OnceLock<NodeId>,
    /// The partitions of this node, once they can be opened.
    pub partitions: OnceLock<Weak<LocalPartitions>>,
    /// The progress of the backup that this node is taking.
    pub backup: OnceLock<watch::Receiver<Option<BackupProgress>>>,
    /// Writes this node's share of a backup that another node coordinates.
    pub backup_source: OnceLock<Arc<dyn BackupSource>>,
    /// The clock that timestamps journal entries.
    pub clock: Arc<ClusterClock>,
    /// The cluster-wide values that this node offers to other nodes.
    pub board: Arc<Board>,
    /// The newest stored format that this release reads.
    pub newest_format: StoredFormat,
    /// Whether rows are left that an earlier release did not encrypt.
    pub holds_unencrypted: Arc<AtomicBool>,
    /// Whether this node is excluded from leadership: see `leadership_drain.rs`.
    pub drains_leaders: watch::Sender<bool>,
    /// When this process started.
    pub started: Instant,
}
