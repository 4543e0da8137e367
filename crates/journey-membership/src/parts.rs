//! The parts of a node that the membership jobs use.

use std::sync::Arc;
use std::time::Duration;

use journey_consensus::MetadataHandle;
use journey_node::local_partitions::LocalPartitions;
use journey_node::node_error::Failed;
use journey_types::NodeId;

use crate::local_member::LocalMember;

/// The inputs of [`crate::spawn_all`].
#[derive(Debug)]
pub struct MembershipParts {
    /// The id of this node.
    pub node: NodeId,
    /// This node as a member.
    pub own: Arc<LocalMember>,
    /// The metadata group.
    pub metadata: MetadataHandle,
    /// The partitions of this node.
    pub partitions: Arc<LocalPartitions>,
    /// How long a node may be silent before it counts as down.
    pub down_after: Duration,
    /// Receives an error that stops the node.
    pub failed: Failed,
}
