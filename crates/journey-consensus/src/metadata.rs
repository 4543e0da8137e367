//! The metadata group: cluster identity, nodes, replica placement, published documents and unique
//! IDs.
//!
//! Its state is small and changes rarely, so every node keeps a copy in memory and watches it;
//! documents are opaque here. Every change is a compare-and-set on the version of what it changes.
//!
//! ```text
//!  MetadataHandle::publish ──► group 0 ──► MetadataMachine::apply ──► watch: Arc<MetadataState>
//!                                                └─ checkpoint ──► tree `metadata` of the state database
//! ```

mod audit;
mod cluster;
mod cluster_wire;
mod command;
mod handle;
mod known_nodes;
mod large_settings;
mod machine;
mod majority_loss;
mod node_identity;
mod nodes;
mod publish;
mod restored;
mod rows;
mod settings;
mod snapshot;
mod state;
mod stored_format;
mod table;

pub use audit::{AuditChain, AuditDigest, AuditEntry, AuditNote};
pub use handle::MetadataHandle;
pub use known_nodes::KnownNode;
pub use majority_loss::{MajorityLoss, read_metadata};
pub use node_identity::{NodeIdentity, NodeMembership};
pub use nodes::{JoinKey, NewNode, NodePlace, NodeRecord, NodeState};
pub use publish::{NewDocument, Publication, PublishOutcome, PublishedVersion, RetiredVersions};
pub use restored::RestoredCluster;
pub use settings::{Setting, SettingKind};
pub use state::{ClusterIdentity, MetadataState, StoredDocument};
pub use table::{PartitionPlacement, PartitionTable, PlacedReplica, PlacementChange, ReplicaRole};

#[cfg(test)]
mod tests;
