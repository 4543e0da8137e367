//! Replicates log entries with openraft, behind a simple handle.
//!
//! There is one Raft group per partition, plus the metadata group (group 0). All groups on a node
//! store their logs and votes in one tree, so they share each fsync. A [`StateMachine`] on its own
//! thread receives committed entries in order, and only after they are durable in the local log.
//!
//! This crate never interprets a partition's entries, reads the wall clock, spawns a task per
//! proposal or acknowledges an entry that is not on disk. It is the only crate that uses openraft,
//! and its API exposes no openraft types.
//!
//! ```text
//!   GroupHandle::propose(payload, done) ──► Raft group ──► LogStorage ──► commit thread ──► fsync
//!                                               │ committed, and durable in the local log
//!                                               ▼
//!                       applier thread ──► StateMachine::apply ──► done(Applied | Superseded)
//! ```
//!
//! Replicas communicate through the `peers` module, which multiplexes the requests of all groups
//! over streams. A [`ReplicaDirectory`] provides the addresses, and [`Consensus::peer_service`]
//! serves the requests.
//!
//! Entry points: [`Consensus::start`], then [`Consensus::start_group`], which returns a
//! [`GroupHandle`]. [`MetadataHandle::start`] starts the metadata group.

pub mod limits;

mod error;
mod identifiers;
mod options;
mod state_machine;

mod raft_types;
mod record;

mod log_appends;
mod log_storage;
mod log_trial;

mod adapter;
mod applier;
mod consensus;
mod group;
mod holdings;
mod log_filter;
mod outcome;
mod peers;

mod metadata;
pub mod placement;

pub use consensus::Consensus;
pub use error::{ConsensusError, MetadataError};
pub use group::{
    GroupHandle, GroupMembership, GroupMetrics, GroupOptions, GroupStart, Leadership, PurgeOutcome,
};
pub use identifiers::{GroupId, ReplicaId};
pub use log_appends::LogAppends;
pub use log_filter::LOG_FILTER;
pub use log_storage::{LogMetrics, LogStorage};
pub use log_trial::{TrialOutcome, log_trial};
pub use metadata::{
    AuditChain, AuditDigest, AuditEntry, AuditNote, ClusterIdentity, JoinKey, KnownNode,
    MajorityLoss, MetadataHandle, MetadataState, NewDocument, NewNode, NodeIdentity,
    NodeMembership, NodePlace, NodeRecord, NodeState, PartitionPlacement, PartitionTable,
    PlacedReplica, PlacementChange, Publication, PublishOutcome, PublishedVersion, ReplicaRole,
    RestoredCluster, RetiredVersions, Setting, SettingKind, StoredDocument, read_metadata,
};
pub use options::ConsensusOptions;
pub use outcome::{
    LeadershipProof, OnLeadershipProof, OnProposeOutcome, ProposalFault, ProposalFaults,
    ProposeOutcome,
};
pub use peers::{NoPeers, PeerAddress, ReplicaDirectory};
pub use state_machine::{
    ApplyOutcome, CommittedEntry, OpenSnapshot, Payload, SnapshotPiece, SnapshotSink,
    SnapshotSource, StateMachine,
};

#[cfg(test)]
mod testing;
