//! Converts the messages by which nodes identify each other.

use journey_consensus::{JoinKey, KnownNode, PeerAddress, ReplicaDirectory as _, ReplicaId};
use journey_proto::internal as wire;
use journey_types::NodeId;

use crate::directory::NodeDirectory;
use crate::local_member::LocalMember;

/// What this node says of itself when it asks others who they are.
pub(crate) fn identity_of(own: &LocalMember) -> wire::IdentifyRequest {
    identity_in(&own.directory, own.join_key)
}

/// The same of the node whose directory and key these are.
pub(crate) fn identity_in(directory: &NodeDirectory, join_key: JoinKey) -> wire::IdentifyRequest {
    wire::IdentifyRequest {
        cluster: directory.cluster().unwrap_or(0),
        join_key: join_key.to_vec().into(),
        node: directory.own().map(known_to_wire),
    }
}

pub(crate) fn known_to_wire(node: &KnownNode) -> wire::KnownNode {
    wire::KnownNode {
        node: node.node.get(),
        metadata_replica: node.metadata_replica.get(),
        peer_address: node.peer_address.as_str().to_owned(),
    }
}

/// What another node says of one; nothing where it names none.
pub(crate) fn known_of(node: &wire::KnownNode) -> Option<KnownNode> {
    (node.node > 0 && !node.peer_address.is_empty()).then(|| KnownNode {
        node: NodeId::new(node.node),
        metadata_replica: ReplicaId::new(node.metadata_replica),
        peer_address: PeerAddress::new(node.peer_address.as_str()),
    })
}
