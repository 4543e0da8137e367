//! What this node knows about itself as a member of the cluster.

use std::sync::atomic::AtomicBool;
use std::sync::{Arc, OnceLock, Weak};
use std::time::Instant;

use journey_consensus::{Consensus, JoinKey, MetadataHandle};
use journey_node::health::Health;
use journey_node::local_partitions::LocalPartitions;
use journey_types::{NodeId, StoredFormat};
use tokio::sync::watch;

use crate::cluster_clock::ClusterClock;
use crate::directory::NodeDirectory;

/// What this node knows of itself, as soon as it knows it.
#[derive(Debug)]
pub struct LocalMember {
    /// Drawn for its data directory.
    pub join_key: JoinKey,
    /// Whether it is in no cluster, founds none, and asks to be let into one.
    pub waits_to_join: AtomicBool,
    pub health: Arc<Health>,
    pub directory: Arc<NodeDirectory>,
    pub consensus: Arc<Consensus>,
    pub metadata: OnceLock<MetadataHandle>,
    pub node: OnceLock<NodeId>,
    pub partitions: OnceLock<Weak<LocalPartitions>>,
    pub clock: Arc<ClusterClock>,
    /// The newest stored format that this release reads.
    pub newest_format: StoredFormat,
    /// Whether rows are left that an earlier release did not encrypt.
    pub holds_unencrypted: Arc<AtomicBool>,
    /// Whether it was told to lead nothing: see `leadership_drain.rs`.
    pub drains_leaders: watch::Sender<bool>,
    /// When this process began.
    pub started: Instant,
}
