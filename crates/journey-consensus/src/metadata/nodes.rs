//! The nodes of the cluster as the metadata group knows them.

use journey_types::NodeId;

use crate::limits::{ADDRESS_SIZE_BYTES_MAX, NODE_WEIGHT_MAX, ZONE_SIZE_BYTES_MAX};
use crate::{MetadataError, ReplicaId};

/// A random key generated once per data directory. It makes joining idempotent, and makes a wiped
/// disk a new node.
pub type JoinKey = [u8; 16];

/// A node's registration when it creates or joins a cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewNode {
    /// Identifies the node's data directory.
    pub join_key: JoinKey,
    /// Its addresses, zone and weight.
    pub place: NodePlace,
}

/// A node's addresses, zone and weight.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodePlace {
    /// `host:port` of its public API.
    pub api_address: String,
    /// `host:port` where other nodes reach it; empty on a node that stays alone.
    pub peer_address: String,
    /// Its failure domain, such as a rack, room or data center. Nodes with an empty zone share one.
    pub zone: String,
    /// Its relative share of replicas, 1 to [`NODE_WEIGHT_MAX`].
    pub weight: u32,
}

/// A node's lifecycle state. `Removed` is final.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum NodeState {
    /// It is known and gets its copy of the metadata; no replicas are placed on it yet.
    Joining,
    /// It takes replicas.
    Active,
    /// Its replicas are moved to other nodes, and it gets no new ones.
    Draining,
    /// It has not answered for long: its replicas are rebuilt elsewhere.
    Down,
    /// It is no longer a member, and its ID is never reused.
    Removed,
}

impl NodeState {
    /// The display name.
    #[must_use]
    pub const fn word(self) -> &'static str {
        match self {
            Self::Joining => "joining",
            Self::Active => "active",
            Self::Draining => "draining",
            Self::Down => "down",
            Self::Removed => "removed",
        }
    }

    /// Whether a node may go from this state to that one.
    #[must_use]
    pub const fn may_become(self, next: Self) -> bool {
        match (self, next) {
            (Self::Removed, _) | (_, Self::Joining) => false,
            (Self::Joining | Self::Draining | Self::Down, Self::Active)
            | (Self::Active | Self::Down, Self::Draining)
            | (Self::Joining | Self::Active | Self::Draining, Self::Down)
            | (_, Self::Removed) => true,
            (_, Self::Active | Self::Draining | Self::Down) => false,
        }
    }
}

/// One node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeRecord {
    /// Its id.
    pub id: NodeId,
    /// The version for compare-and-set. Every change of this record increases it.
    pub version: u64,
    /// Identifies its data directory.
    pub join_key: JoinKey,
    /// Its addresses, zone and weight.
    pub place: NodePlace,
    /// Its lifecycle state.
    pub state: NodeState,
    /// Whether a drain was requested. Stays set while the node is down.
    pub drains: bool,
    /// Its replica of the metadata group.
    pub metadata_replica: ReplicaId,
}

impl NodeRecord {
    /// Whether the node has not been removed. Joining and down nodes are members.
    #[must_use]
    pub fn is_member(&self) -> bool {
        self.state != NodeState::Removed
    }
}

/// Validates a node's addresses, zone and weight.
pub(super) fn check_place(place: &NodePlace) -> Result<(), MetadataError> {
    let fault = |field, reason: String| Err(MetadataError::NodePlace { field, reason });
    let addresses = [
        ("api address", &place.api_address),
        ("peer address", &place.peer_address),
    ];
    for (field, address) in addresses {
        if address.len() > ADDRESS_SIZE_BYTES_MAX {
            let size_bytes = address.len();
            return fault(
                field,
                format!("it has {size_bytes} bytes, at most {ADDRESS_SIZE_BYTES_MAX} are allowed"),
            );
        }
    }
    if place.api_address.is_empty() {
        return fault("api address", "it is empty".to_owned());
    }
    if place.zone.len() > ZONE_SIZE_BYTES_MAX {
        let size_bytes = place.zone.len();
        return fault(
            "zone",
            format!("it has {size_bytes} bytes, at most {ZONE_SIZE_BYTES_MAX} are allowed"),
        );
    }
    if !(1..=NODE_WEIGHT_MAX).contains(&place.weight) {
        let weight = place.weight;
        return fault(
            "weight",
            format!("it is {weight}, it must be 1 to {NODE_WEIGHT_MAX}"),
        );
    }
    Ok(())
}
