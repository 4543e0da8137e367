//! When a node changes its state: by what is heard of it, and by what it was before it was lost.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use journey_consensus::{
    NodePlace, NodeRecord, NodeState, PartitionPlacement, PlacedReplica, PlacementChange,
    ReplicaId, ReplicaRole,
};
use journey_node::clock::monotonic_now;
use journey_proto::internal::{DiskFault, NodeReport};
use journey_types::NodeId;

use super::{LAG_MAX, MembershipController, Observation, SILENCE_MAX, can_spare};
use crate::test_node::{CLUSTER, TestNode, new_node};

const DOWN_AFTER: Duration = Duration::from_secs(300);

fn node(state: NodeState, drains: bool) -> NodeRecord {
    NodeRecord {
        id: NodeId::new(4),
        version: 4,
        join_key: [4; 16],
        place: NodePlace {
            api_address: "a:1".to_owned(),
            peer_address: "a:3".to_owned(),
            zone: String::new(),
            weight: 100,
        },
        state,
        drains,
        metadata_replica: ReplicaId::new(4),
    }
}

fn next(state: NodeState, silence: Duration, lag: Option<u64>) -> Option<NodeState> {
    let heard = Observation {
        silence,
        down_after: DOWN_AFTER,
        lag,
    };
    heard.next_state(&node(state, false))
}

#[test]
fn joining_node_takes_replicas_once_it_answers_and_has_its_copy() {
    let joining = |silence, lag| next(NodeState::Joining, silence, lag);
    assert_eq!(joining(Duration::ZERO, None), None);
    assert_eq!(joining(Duration::ZERO, Some(LAG_MAX + 1)), None);
    assert_eq!(joining(SILENCE_MAX, Some(0)), None);
    let active = Some(NodeState::Active);
    assert_eq!(joining(Duration::ZERO, Some(LAG_MAX)), active);
}

#[test]
fn silent_node_is_down_after_its_time_and_not_before() {
    for state in [NodeState::Joining, NodeState::Active, NodeState::Draining] {
        assert_eq!(next(state, DOWN_AFTER, None), None, "{state:?}");
        let later = DOWN_AFTER + Duration::from_millis(1);
        assert_eq!(
            next(state, later, Some(0)),
            Some(NodeState::Down),
            "{state:?}"
        );
    }
    for state in [NodeState::Down, NodeState::Removed] {
        assert_eq!(next(state, DOWN_AFTER * 2, Some(0)), None, "{state:?}");
    }
}

#[test]
fn node_that_is_heard_again_is_what_it_was_asked_to_be() {
    let heard = Observation {
        silence: Duration::ZERO,
        down_after: DOWN_AFTER,
        lag: None,
    };
    let back = |drains| heard.next_state(&node(NodeState::Down, drains));
    assert_eq!(back(false), Some(NodeState::Active));
    assert_eq!(back(true), Some(NodeState::Draining));
    for state in [NodeState::Active, NodeState::Draining, NodeState::Removed] {
        assert_eq!(heard.next_state(&node(state, true)), None, "{state:?}");
    }
}

/// Adds three nodes without replicas. The first of them has a full disk.
async fn controller_of_four_nodes(test_node: &TestNode) -> MembershipController {
    let (metadata, own) = (&test_node.metadata, NodeId::new(1));
    let mut reports = BTreeMap::from([(own, NodeReport::default())]);
    for key in 2..=4 {
        let joined = metadata.join(new_node(key)).await.unwrap();
        let activated = metadata.set_node_state(joined.id, joined.version, NodeState::Active);
        activated.await.unwrap();
        let report = reports.entry(joined.id).or_default();
        if key == 2 {
            report.disk_fault = DiskFault::Full.into();
        }
    }
    MembershipController {
        changes: metadata.watch_placement(),
        dialer: test_node.own.directory.dialer(),
        metadata: metadata.clone(),
        own,
        local_member: Arc::clone(&test_node.own),
        cluster: CLUSTER,
        down_after: DOWN_AFTER,
        heard: reports.keys().map(|id| (*id, monotonic_now())).collect(),
        reports,
        newest_replica: ReplicaId::FIRST,
        placement_resumes_at: monotonic_now(),
    }
}

#[tokio::test]
async fn placement_pauses_only_after_a_manual_move() {
    let test_node = TestNode::founded().await;
    let mut controller = controller_of_four_nodes(&test_node).await;
    let metadata = &test_node.metadata;
    let state = metadata.current();
    let (partition, row) = state.table().iter().next().unwrap();
    let change = PlacementChange::Add {
        node: *controller.reports.keys().next_back().unwrap(),
        replaces: Some(row.preferred),
    };
    let moved = metadata.change_placement(partition, row.version, change);
    let version = moved.await.unwrap();
    controller.tend_placement().await.unwrap();
    assert_eq!(metadata.current().table().version, version);

    let resumed_at = monotonic_now();
    controller.placement_resumes_at = resumed_at;
    controller.tend_placement().await.unwrap();
    assert!(metadata.current().table().version > version);
    controller.tend_placement().await.unwrap();
    assert_eq!(controller.placement_resumes_at, resumed_at);
}

#[tokio::test]
async fn missing_replicas_go_to_other_nodes_while_a_disk_is_full() {
    let test_node = TestNode::founded().await;
    let mut controller = controller_of_four_nodes(&test_node).await;
    let metadata = &test_node.metadata;
    for _ in 0..10 {
        let nodes = controller.reports.keys();
        controller.heard = nodes.map(|id| (*id, monotonic_now())).collect();
        controller.tend_placement().await.unwrap();
        let state = metadata.current();
        for (partition, row) in state.table().iter() {
            for joining in row.of_role(ReplicaRole::Joining) {
                let change = PlacementChange::Promoted(joining.replica);
                let promoted = metadata.change_placement(partition, row.version, change);
                promoted.await.unwrap();
            }
        }
    }
    let state = metadata.current();
    for row in &state.table().partitions {
        assert_eq!(row.of_role(ReplicaRole::Voter).count(), 3, "{row:?}");
    }
}

#[test]
fn no_living_replica_goes_while_another_node_is_silent() {
    let placed = |id| PlacedReplica {
        replica: ReplicaId::new(id),
        node: NodeId::new(id),
        role: ReplicaRole::Voter,
    };
    let placement = PartitionPlacement {
        version: 9,
        replicas: vec![placed(1), placed(2), placed(3)],
        preferred: ReplicaId::new(1),
    };
    let without = |silent: u64, retired: u64| {
        let answers = |node: NodeId| node.get() != silent;
        can_spare(&placement, ReplicaId::new(retired), answers)
    };
    assert!(without(0, 3), "all answer");
    assert!(!without(2, 3), "1 and the silent 2 would be left");
    assert!(without(2, 2), "the lost one itself may go");
}
