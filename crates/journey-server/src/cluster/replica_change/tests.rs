//! Which rebuilds and moves are allowed.

use std::sync::Arc;

use journey_consensus::ReplicaId;
use journey_proto::v1 as wire;
use journey_types::NodeId;

use super::{plan_move, plan_rebuild};
use crate::cluster::status_poll::StatusPoll;
use crate::cluster::status_poll::tests::healthy;

/// Four nodes and four partitions. Partition `p` has no replica on node `(p + 1) % 4 + 1`.
fn four_nodes() -> StatusPoll {
    four_nodes_with(4)
}

fn four_nodes_with(n_partitions: u32) -> StatusPoll {
    let mut poll = healthy(4, n_partitions);
    for (p, row) in (0..).zip(&mut Arc::make_mut(&mut poll.table).partitions) {
        row.replicas.retain(|it| it.node.get() != (p + 1) % 4 + 1);
    }
    poll
}

const MOVE: wire::MoveReplicaRequest = wire::MoveReplicaRequest {
    partition: 0,
    from_node: 3,
    to_node: 2,
};

#[test]
fn replica_is_rebuilt_only_while_the_others_are_healthy() {
    let request = wire::RebuildReplicaRequest {
        partition: 0,
        node: 2,
    };
    let mut poll = healthy(3, 1);
    assert_eq!(plan_rebuild(&poll, request).unwrap().len(), 1);
    poll.silence(3);
    let error = plan_rebuild(&poll, request).unwrap_err().to_string();
    assert!(error.contains("on node 3 is not healthy"), "{error}");
}

#[test]
fn move_keeps_the_balance_by_a_swap() {
    let steps = plan_move(&four_nodes(), MOVE).unwrap();
    let partitions: Vec<u32> = steps.iter().map(|step| step.partition.get()).collect();
    assert_eq!(partitions, [0, 1]);
}

#[test]
fn swap_spares_the_replica_that_moved_last() {
    let mut poll = four_nodes_with(8);
    // Partitions 2 and 6 can both move from node 2 to node 4.
    Arc::make_mut(&mut poll.table).partitions[2].replicas[1].replica = ReplicaId::new(9);
    let request = wire::MoveReplicaRequest {
        from_node: 4,
        ..MOVE
    };
    let steps = plan_move(&poll, request).unwrap();
    let partitions: Vec<u32> = steps.iter().map(|step| step.partition.get()).collect();
    assert_eq!(partitions, [0, 6]);
}

#[test]
fn move_into_a_zone_that_has_a_replica_is_rejected() {
    let mut poll = four_nodes();
    for (node, zone) in (1..).zip(["a", "a", "b", "c"]) {
        let polled = poll.nodes.get_mut(&NodeId::new(node)).unwrap();
        polled.record.place.zone = zone.to_owned();
    }
    let error = plan_move(&poll, MOVE).unwrap_err().to_string();
    assert!(error.contains("nodes and zones"), "{error}");
}
