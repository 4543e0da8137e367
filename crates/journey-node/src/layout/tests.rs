//! The stored form of the layout, and the choice of founders.

use journey_consensus::limits::LAYOUT_SIZE_BYTES_MAX;
use journey_consensus::{
    NodePlace, NodeRecord, NodeState, PartitionPlacement, PartitionTable, PlacedReplica, ReplicaId,
    ReplicaRole,
};
use journey_types::{N_SLOTS, NodeId, PartitionId, SlotMap, SlotRange, Timestamp};

use super::founding::founders;
use super::*;

fn resizing(slots: SlotMap, n_partitions: u32) -> Layout {
    Layout {
        slots,
        n_moves: u64::MAX,
        resize: Some(Resize {
            n_partitions,
            started_at: Timestamp::from_unix_ms(1_800_000_000_000),
            n_slots: 4_000,
            n_customers_moved: u64::MAX,
            current: None,
            waits_for: Some(ResizeWait::Sweep(PartitionId::new(7))),
            held_until: Some(Timestamp::from_unix_ms(1_800_000_060_000)),
        }),
    }
}

#[test]
fn the_most_fragmented_layout_fits_into_its_setting_and_is_decoded_unchanged() {
    let runs = (0..N_SLOTS).map(|slot| {
        // Each partition has a slot, and all other slots alternate between the longest IDs.
        let owner = if slot < 1_024 { slot } else { 1_022 + slot % 2 };
        let range = SlotRange::new(slot, slot + 1).unwrap();
        (range, PartitionId::new(owner.into()))
    });
    let mut layout = resizing(SlotMap::from_runs(runs).unwrap(), 1_024);
    let current = SlotMap::founded(1).next_move(2).unwrap();
    layout.resize.as_mut().unwrap().current = Some((current, MovePhase::Switched));
    let (_, _, value) = layout.to_setting();
    assert!(value.len() <= LAYOUT_SIZE_BYTES_MAX, "{}", value.len());
    assert_eq!(Layout::decode(&value), Some(layout));
}

#[test]
fn an_invalid_slot_map_is_rejected() {
    assert_eq!(encode_slots(&SlotMap::founded(2)), "2048:0,2048:1");
    for text in ["", "4095:0", "4096:1", "0:1,4096:0", "1:0,65535:0", "a:0"] {
        assert_eq!(decode_slots(text), None, "{text}");
    }
}

/// Nodes 1, 2 and so on, in these states.
fn nodes(states: &[NodeState]) -> Vec<NodeRecord> {
    let node = |(id, state): (u64, &NodeState)| NodeRecord {
        id: NodeId::new(id),
        version: 1,
        join_key: [0; 16],
        place: NodePlace {
            api_address: String::new(),
            peer_address: String::new(),
            zone: String::new(),
            weight: 100,
        },
        state: *state,
        drains: false,
        metadata_replica: ReplicaId::new(id),
    };
    (1..).zip(states).map(node).collect()
}

/// A table with voters on these nodes. The first voter of each row leads.
fn table(rows: &[&[u64]]) -> PartitionTable {
    let voter = |node: &u64| PlacedReplica {
        replica: ReplicaId::new(*node),
        node: NodeId::new(*node),
        role: ReplicaRole::Voter,
    };
    let row = |nodes: &&[u64]| PartitionPlacement {
        version: 1,
        replicas: nodes.iter().map(voter).collect(),
        preferred: ReplicaId::new(nodes[0]),
    };
    PartitionTable {
        version: 1,
        partitions: rows.iter().map(row).collect(),
    }
}

fn chosen(layout: &Layout, rows: &[&[u64]], states: &[NodeState]) -> Vec<(u32, u64)> {
    let responds = |node: NodeId| node.get() != 4;
    let founders = founders(layout, &table(rows), &nodes(states), responds);
    let founders = founders.into_iter();
    founders.map(|(id, node)| (id.get(), node.get())).collect()
}

#[test]
fn new_groups_go_to_the_responding_nodes_that_lead_the_fewest() {
    let (layout, states) = (resizing(SlotMap::founded(2), 6), [NodeState::Active; 4]);
    let founders = chosen(&layout, &[&[1], &[1]], &states);
    assert_eq!(founders, [(2, 2), (3, 3), (4, 2), (5, 3)]);
}

#[test]
fn a_group_without_a_majority_is_replaced_only_while_it_is_empty() {
    let mut layout = resizing(SlotMap::founded(1), 4);
    let states = [NodeState::Down, NodeState::Active, NodeState::Active];
    let rows: [&[u64]; 4] = [&[1], &[1], &[2, 1], &[3, 1, 2]];
    assert_eq!(chosen(&layout, &rows, &states), [(1, 2), (2, 3)]);
    let claimed = (layout.slots.next_move(4).unwrap(), MovePhase::Claimed);
    layout.resize.as_mut().unwrap().current = Some(claimed);
    assert_eq!(chosen(&layout, &rows, &states), [(2, 2)]);
}
