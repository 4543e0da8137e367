//! Resolves the addresses of replicas on other nodes.
//!
//! The address that a node reported itself takes precedence over the applied metadata. Until
//! metadata is available, the last known address is the fallback.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::{Arc, OnceLock};

use journey_consensus::limits::{ADDRESS_SIZE_BYTES_MAX, CLUSTER_NODES_MAX};
use journey_consensus::{
    GroupId, KnownNode, MetadataState, PeerAddress, ReplicaDirectory, ReplicaId,
};
use journey_transport::Dialer;
use journey_types::NodeId;
use parking_lot::RwLock;
use tokio::sync::watch;

/// The peer addresses of the other nodes. Lookups are in memory and never wait for the network.
#[derive(Debug, Default)]
pub struct NodeDirectory {
    dialer: Dialer,
    cluster: OnceLock<u64>,
    own: OnceLock<KnownNode>,
    others: RwLock<BTreeMap<NodeId, PeerAddresses>>,
    metadata: OnceLock<watch::Receiver<Arc<MetadataState>>>,
}

/// The known addresses of another node.
#[derive(Debug, Default)]
struct PeerAddresses {
    /// Whether the node has reported its address since this process started.
    is_identified: bool,
    /// The confirmed address, or the candidates for an unidentified node, the most likely last.
    known: Vec<KnownNode>,
}

/// Maximum number of candidate addresses for an unidentified node: one per source.
const SUPPOSED_MAX: usize = 4;

impl NodeDirectory {
    /// Creates an empty directory whose nodes are reached through `dialer`.
    pub fn new(dialer: Dialer) -> Self {
        Self {
            dialer,
            ..Self::default()
        }
    }

    /// Returns the dialer for the peer ports of other nodes.
    pub fn dialer(&self) -> Dialer {
        self.dialer.clone()
    }

    /// Sets this node's cluster ID, which never changes.
    pub(crate) fn set_cluster(&self, cluster: u64) {
        let set = self.cluster.get_or_init(|| cluster);
        assert_eq!(*set, cluster, "a node is in one cluster");
    }

    /// Sets this node's identity and current address.
    pub(crate) fn set_own(&self, own: KnownNode) {
        let set = self.own.get_or_init(|| own.clone());
        assert_eq!(*set, own, "a node is one member, at one address");
    }

    pub(crate) fn own(&self) -> Option<&KnownNode> {
        self.own.get()
    }

    /// Adds the local copy of the metadata as a source of addresses.
    pub fn follow(&self, metadata: watch::Receiver<Arc<MetadataState>>) {
        if self.metadata.set(metadata).is_err() {
            tracing::debug!("the directory follows the metadata already");
        }
    }

    /// Records unconfirmed addresses. Nodes that have identified themselves are skipped.
    pub(crate) fn suppose(&self, nodes: impl IntoIterator<Item = KnownNode>) {
        for node in nodes {
            self.take(node, false);
        }
    }

    /// Records the address that a node of this cluster reported for itself.
    pub(crate) fn identify(&self, node: KnownNode) {
        self.take(node, true);
    }

    /// Whether the node has reported its address since this process started.
    pub(crate) fn is_identified(&self, node: NodeId) -> bool {
        let others = self.others.read();
        others.get(&node).is_some_and(|other| other.is_identified)
    }

    /// Whether the local metadata has this node's current peer address.
    pub(crate) fn is_in_metadata(&self) -> bool {
        let own = self.own.get().zip(self.metadata());
        own.is_some_and(|(own, metadata)| {
            let record = metadata.node(own.node);
            record.is_some_and(|record| record.place.peer_address == own.peer_address.as_str())
        })
    }

    /// Returns all other known nodes in ID order. Evicts nodes that were removed from the cluster.
    pub(crate) fn others(&self) -> Vec<KnownNode> {
        let metadata = self.metadata();
        let mut others = self.others.write();
        let is_member = |node: NodeId| !is_removed(metadata.as_deref(), node);
        others.retain(|node, _| is_member(*node));
        let known = others.values().filter_map(|other| other.known.last());
        known.cloned().collect()
    }

    /// Returns the candidate addresses of nodes that are unidentified or have a different address
    /// in the metadata.
    pub(crate) fn unsettled(&self) -> BTreeMap<NodeId, BTreeSet<PeerAddress>> {
        let mut unsettled: BTreeMap<NodeId, BTreeSet<PeerAddress>> = BTreeMap::new();
        let known = self.others();
        for (node, other) in self.others.read().iter() {
            if !other.is_identified {
                let addresses = other.known.iter().map(|known| known.peer_address.clone());
                unsettled.insert(*node, addresses.collect());
            }
        }
        let Some(metadata) = self.metadata() else {
            return unsettled;
        };
        let own = self.own.get().map(|own| own.node);
        let placed = metadata.nodes().filter(|node| {
            node.is_member() && Some(node.id) != own && !node.place.peer_address.is_empty()
        });
        for node in placed {
            let address = PeerAddress::new(node.place.peer_address.as_str());
            let is_there =
                |known: &KnownNode| known.node == node.id && known.peer_address == address;
            if !self.is_identified(node.id) || !known.iter().any(is_there) {
                unsettled.entry(node.id).or_default().insert(address);
            }
        }
        unsettled
    }

    fn take(&self, node: KnownNode, is_identified: bool) {
        let size_bytes = node.peer_address.as_str().len();
        let is_other = self.own.get().is_none_or(|own| own.node != node.node);
        let is_removed = is_removed(self.metadata().as_deref(), node.node);
        if !(1..=ADDRESS_SIZE_BYTES_MAX).contains(&size_bytes) || !is_other || is_removed {
            return;
        }
        let mut others = self.others.write();
        if others.len() >= CLUSTER_NODES_MAX && !others.contains_key(&node.node) {
            return;
        }
        let other = others.entry(node.node).or_default();
        if is_identified {
            other.is_identified = true;
            other.known = vec![node];
        } else if !other.is_identified {
            other.known.retain(|known| *known != node);
            other.known.push(node);
            let n_over = other.known.len().saturating_sub(SUPPOSED_MAX);
            other.known.drain(..n_over);
        }
    }

    fn metadata(&self) -> Option<Arc<MetadataState>> {
        let metadata = self.metadata.get()?;
        Some(Arc::clone(&metadata.borrow()))
    }
}

fn is_removed(metadata: Option<&MetadataState>, node: NodeId) -> bool {
    let record = metadata.and_then(|metadata| metadata.node(node));
    record.is_some_and(|record| !record.is_member())
}

impl ReplicaDirectory for NodeDirectory {
    fn dialer(&self) -> Dialer {
        Self::dialer(self)
    }

    fn address_of(&self, group: GroupId, replica: ReplicaId) -> Option<PeerAddress> {
        let metadata = self.metadata();
        let record = metadata
            .as_ref()
            .and_then(|metadata| metadata.node_of_replica(group, replica));
        let others = self.others.read();
        let Some(record) = record else {
            // Without a metadata record, only replicas of the metadata group can be resolved.
            let mut known = others.values().filter_map(|other| other.known.last());
            let known = known.find(|node| node.metadata_replica == replica);
            let known = known.filter(|_| group == GroupId::METADATA);
            return known.map(|node| node.peer_address.clone());
        };
        let other = others.get(&record.id).filter(|other| other.is_identified);
        if let Some(known) = other.and_then(|other| other.known.last()) {
            return Some(known.peer_address.clone());
        }
        let address = record.place.peer_address.as_str();
        (!address.is_empty()).then(|| PeerAddress::new(address))
    }

    fn replicas_of(&self, group: GroupId) -> Vec<ReplicaId> {
        let metadata = self.metadata();
        let known = metadata.map(|metadata| metadata.replicas_of(group));
        let mut all = known.unwrap_or_default();
        if group == GroupId::METADATA {
            all.extend(self.others().iter().map(|node| node.metadata_replica));
        }
        all
    }

    fn cluster(&self) -> Option<u64> {
        self.cluster.get().copied()
    }
}

/// Lists the nodes that have not been discovered yet.
impl fmt::Display for NodeDirectory {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let unsettled = self.unsettled();
        let missing = unsettled
            .iter()
            .filter(|(node, _)| !self.is_identified(**node));
        for (at, (node, addresses)) in missing.enumerate() {
            let comma = if at == 0 { "not found yet: " } else { ", " };
            let addresses: Vec<&str> = addresses.iter().map(PeerAddress::as_str).collect();
            write!(
                formatter,
                "{comma}node {node}, last at {}",
                addresses.join(" or ")
            )?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
