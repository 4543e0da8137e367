//! The last known peer addresses: a row for each in the state database, written when it changes.
//!
//! The metadata has the addresses too, but only as far as it is committed and applied locally.
//! Nodes that moved while all were down must find each other before they can update it.

use std::ops::Bound;
use std::sync::Arc;

use bytes::Bytes;
use journey_storage::{Engine, Put, StorageError};
use journey_types::NodeId;
use prost::Message;

use super::command::Command;
use super::node_identity::{TREE, faulty};
use crate::limits::CLUSTER_NODES_MAX;
use crate::raft_types::Entry;
use crate::{GroupHandle, MetadataState, PeerAddress, ReplicaId, record};

/// Keys: this byte, then the node's id (u64 BE).
const KNOWN: u8 = 2;

/// A node and where other nodes reach it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KnownNode {
    /// The node's ID.
    pub node: NodeId,
    /// Its replica of the metadata group.
    pub metadata_replica: ReplicaId,
    /// Its peer API address.
    pub peer_address: PeerAddress,
}

/// Fields: 1 node id, 2 replica of group 0, 3 `host:port`.
#[derive(Clone, PartialEq, Eq, Message)]
struct KnownNodeRow {
    #[prost(uint64, tag = "1")]
    node: u64,
    #[prost(uint64, tag = "2")]
    metadata_replica: u64,
    #[prost(string, tag = "3")]
    peer_address: String,
}

impl KnownNode {
    /// Reads them all, by id.
    ///
    /// # Errors
    /// An engine failure, or when a row is unreadable.
    pub fn read_all(engine: &Arc<dyn Engine>) -> Result<Vec<Self>, StorageError> {
        let tree = engine.tree(TREE)?;
        let rows = tree.range(
            Bound::Included([KNOWN].as_slice()),
            Bound::Excluded([KNOWN + 1].as_slice()),
            CLUSTER_NODES_MAX,
        )?;
        let read = rows.into_iter().map(|(_, row)| {
            let row: KnownNodeRow = record::decode(Bytes::from(row)).map_err(faulty)?;
            Ok(Self {
                node: NodeId::new(row.node),
                metadata_replica: ReplicaId::new(row.metadata_replica),
                peer_address: PeerAddress::new(row.peer_address),
            })
        });
        read.collect()
    }

    /// Durably replaces the stored nodes with `nodes`.
    ///
    /// # Errors
    /// An engine failure.
    pub fn write_all(engine: &Arc<dyn Engine>, nodes: &[Self]) -> Result<(), StorageError> {
        let gone = Self::read_all(engine)?.into_iter();
        let gone = gone.filter(|old| nodes.iter().all(|node| node.node != old.node));
        let mut puts: Vec<Put> = gone
            .map(|old| Put {
                key: key(old.node),
                value: None,
            })
            .collect();
        puts.extend(nodes.iter().map(|node| {
            let row = record::with_format(&KnownNodeRow {
                node: node.node.get(),
                metadata_replica: node.metadata_replica.get(),
                peer_address: node.peer_address.as_str().to_owned(),
            });
            Put::set(key(node.node), row)
        }));
        engine.tree(TREE)?.put_ordered(&puts)?;
        engine.flush_durable()
    }
}

fn key(node: NodeId) -> Vec<u8> {
    [[KNOWN].as_slice(), &node.get().to_be_bytes()].concat()
}

/// The nodes as if the whole local log were committed. That may never happen, but the result is
/// good enough for peer discovery.
pub(super) fn nodes_in_log(
    group: &GroupHandle,
    applied: &MetadataState,
    from: u64,
) -> std::io::Result<Vec<KnownNode>> {
    let mut state = applied.clone();
    foresee_all(&mut state, from, |next| group.read_log(next))?;
    let nodes = state.map().nodes.values().filter(|node| node.is_member());
    let reachable = nodes.filter(|node| !node.place.peer_address.is_empty());
    let known = reachable.map(|node| KnownNode {
        node: node.id,
        metadata_replica: node.metadata_replica,
        peer_address: PeerAddress::new(node.place.peer_address.as_str()),
    });
    Ok(known.collect())
}

/// Applies all entries starting at `from` to the cluster's identity and map, as if they were
/// committed.
pub(super) fn foresee_all(
    state: &mut MetadataState,
    from: u64,
    read: impl Fn(u64) -> std::io::Result<Vec<Entry>>,
) -> std::io::Result<()> {
    let mut next = from;
    loop {
        let entries = read(next)?;
        let Some(last) = entries.last() else {
            return Ok(());
        };
        next = last.log_id.index() + 1;
        for entry in &entries {
            foresee(state, entry);
        }
    }
}

fn foresee(state: &mut MetadataState, entry: &Entry) {
    let openraft::EntryPayload::Normal(proposal) = &entry.payload else {
        return;
    };
    let index = entry.log_id.index();
    let map = state.map_mut();
    match Command::of_payload(&proposal.0).as_deref() {
        Ok(Command::Bootstrap { identity, founder }) if map.nodes.is_empty() => {
            map.found(founder, identity.n_partitions, index);
            state.set_identity(*identity);
        }
        Ok(Command::Change(change)) if !map.nodes.is_empty() => {
            map.change(change, index);
        }
        // An undecodable entry stops the group with an error when it is applied.
        Ok(Command::Bootstrap { .. } | Command::Change(_))
        | Ok(
            Command::Publish { .. }
            | Command::AllocateId
            | Command::Audit(_)
            | Command::BeginIncarnation { .. },
        )
        | Err(_) => {}
    }
}

#[cfg(test)]
mod tests;
