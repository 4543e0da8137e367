//! Addresses survive a power failure, and removed nodes are forgotten. Nodes can also be discovered
//! from a log without a commit marker.

use std::sync::Arc;

use journey_storage::limits::STATE_VALUE_SIZE_BYTES_MAX;
use journey_storage::{CrashPoint, Engine, MemoryEngine};
use journey_types::{ClusterKey, EffectOrigin, Incarnation, NodeId};

use openraft::EntryPayload;

use super::{Command, KnownNode, MetadataState, foresee};
use crate::metadata::cluster::ClusterChange;
use crate::metadata::{ClusterIdentity, NewNode, NodePlace};
use crate::raft_types::{Entry, LeaderId, LogId, Proposal};
use crate::{PeerAddress, ReplicaId};

fn known(node: u64, address: &str) -> KnownNode {
    KnownNode {
        node: NodeId::new(node),
        metadata_replica: ReplicaId::new(node),
        peer_address: PeerAddress::new(address),
    }
}

#[test]
fn addresses_survive_a_power_cut_and_those_who_have_gone_are_forgotten() {
    let memory = MemoryEngine::new(STATE_VALUE_SIZE_BYTES_MAX);
    let engine: Arc<dyn Engine> = Arc::new(memory.clone());
    assert_eq!(KnownNode::read_all(&engine).unwrap(), []);
    let first = [known(1, "a:7703"), known(2, "b:7703"), known(300, "c:7703")];
    KnownNode::write_all(&engine, &first).unwrap();
    let later = [known(1, "a:7703"), known(300, "moved:7703")];
    KnownNode::write_all(&engine, &later).unwrap();
    let survivor: Arc<dyn Engine> = Arc::new(memory.survivor(CrashPoint::Writes(0)));
    assert_eq!(KnownNode::read_all(&survivor).unwrap(), later);
}

fn new_node(key: u8) -> NewNode {
    NewNode {
        join_key: [key; 16],
        place: NodePlace {
            api_address: format!("node-{key}:7701"),
            peer_address: format!("node-{key}:7703"),
            zone: String::new(),
            weight: 100,
        },
    }
}

#[test]
fn entries_that_may_not_be_committed_tell_where_everybody_may_be() {
    let identity = ClusterIdentity {
        origin: EffectOrigin {
            cluster_id: 9,
            incarnation: Incarnation::new(1),
        },
        key: ClusterKey::new([7; 16]),
        n_partitions: 4,
        founded_at_ms: 1_000,
    };
    let founder = new_node(1);
    let moved = ClusterChange::NodePlace {
        node: NodeId::new(1),
        expected_version: 2,
        place: NodePlace {
            peer_address: "moved:7703".to_owned(),
            ..founder.place.clone()
        },
    };
    let commands = [
        Command::Change(ClusterChange::Join(new_node(9))),
        Command::Bootstrap { identity, founder },
        Command::Change(ClusterChange::Join(new_node(2))),
        Command::AllocateId,
        Command::Change(moved),
    ];
    let mut state = MetadataState::default();
    for (index, command) in (1..).zip(commands) {
        let leader = LeaderId {
            term: 1,
            node_id: 1,
        };
        let entry = Entry {
            log_id: LogId::new(leader, index),
            payload: EntryPayload::Normal(Proposal(command.into_payload())),
        };
        foresee(&mut state, &entry);
    }
    assert_eq!(state.identity(), Some(&identity));
    let found = state
        .map()
        .nodes
        .values()
        .map(|node| node.place.peer_address.as_str());
    assert!(found.eq(["moved:7703", "node-2:7703"]));
}
