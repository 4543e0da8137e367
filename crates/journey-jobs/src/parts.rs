//! The parts of a node that jobs use.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use journey_node::coordinator::Coordinator;
use journey_node::health::Health;
use journey_node::local_partitions::LocalPartitions;
use journey_node::node::Node;
use journey_node::node_error::Failed;
use journey_storage::EncryptionKeys;
use journey_transport::Dialer;
use journey_types::NodeId;

/// The inputs of [`crate::spawn_all`].
#[derive(Debug)]
pub struct JobParts {
    /// The routing, catalog and metadata that jobs share with the API.
    pub node: Arc<Node>,
    /// The id of this node.
    pub own: NodeId,
    /// The partitions of this node.
    pub partitions: Arc<LocalPartitions>,
    /// Opens connections to the peer ports of other nodes.
    pub dialer: Dialer,
    /// Provides cluster-wide values.
    pub coordinator: Coordinator,
    /// The health of this node.
    pub health: Arc<Health>,
    /// Receives an error that stops the node.
    pub failed: Failed,
    /// The size at which the log of a group is purged.
    pub log_bytes_max: u64,
    /// The interval between comparisons of replicas.
    pub compare_every: Duration,
    /// The interval between scrubs of the stored rows.
    pub scrub_every: Duration,
    /// The interval of change detection. Zero turns it off.
    pub watch_every: Duration,
    /// The path of the data directory.
    pub data_directory: PathBuf,
    /// The keys of the data directory.
    pub keys: Arc<EncryptionKeys>,
}
