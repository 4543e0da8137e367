//! Replica addresses. They are looked up for each request, because nodes can move.

use std::fmt;
use std::sync::Arc;

use journey_transport::Dialer;

use crate::{GroupId, ReplicaId};

/// Host and port of a node's peer API, for example `10.0.0.7:7401`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PeerAddress(Arc<str>);

impl PeerAddress {
    /// Wraps an address. The host name is resolved only when connecting.
    #[must_use]
    pub fn new(host_and_port: impl Into<Arc<str>>) -> Self {
        Self(host_and_port.into())
    }

    /// Host and port.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for PeerAddress {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

/// Locates replicas. Called on the Raft threads for every message, so it must respond immediately,
/// from memory.
pub trait ReplicaDirectory: Send + Sync + fmt::Debug + 'static {
    /// The peer address of the replica's node, if known.
    fn address_of(&self, group: GroupId, replica: ReplicaId) -> Option<PeerAddress>;

    /// The replicas of that group as far as this node knows them without the group's own log, which
    /// may be an older copy.
    fn replicas_of(&self, _group: GroupId) -> Vec<ReplicaId> {
        Vec::new()
    }

    /// The cluster's ID, once known. It detects a node of another cluster that reuses an address.
    fn cluster(&self) -> Option<u64> {
        None
    }

    /// The dialer for peer connections.
    fn dialer(&self) -> Dialer {
        Dialer::default()
    }
}

/// The directory of a node without peers.
#[derive(Debug, Clone, Copy, Default)]
pub struct NoPeers;

impl ReplicaDirectory for NoPeers {
    fn address_of(&self, _group: GroupId, _replica: ReplicaId) -> Option<PeerAddress> {
        None
    }
}
