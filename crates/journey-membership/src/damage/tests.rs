//! Damaged data is discarded only while the other nodes work without it.

use std::collections::BTreeMap;

use journey_consensus::PlacementChange::{Keep, Retire};
use journey_consensus::ReplicaRole::{Joining, Leaving, Voter};
use journey_consensus::{
    PartitionPlacement, PlacedReplica, PlacementChange, ReplicaId, ReplicaRole,
};
use journey_proto::internal::{DamagedReplica, NodeReport, ReplicaReport};
use journey_types::{NodeId, PartitionId};

use super::{have_all_quorums, removal};

/// A node with a voter of the metadata group and of partition 0. Its replicas have its own ID.
fn report(node: u64, is_damaged: bool) -> NodeReport {
    let replica = |group| ReplicaReport {
        group,
        replica: node,
        leader: 1,
        voters: vec![1, 2, 3],
        ..ReplicaReport::default()
    };
    let damaged = is_damaged.then(|| DamagedReplica {
        replica: node,
        ..DamagedReplica::default()
    });
    NodeReport {
        node,
        replicas: vec![replica(0), replica(1)],
        damaged_replicas: damaged.into_iter().collect(),
        ..NodeReport::default()
    }
}

fn removal_among(
    roles: &[ReplicaRole],
    damaged: &[u64],
    silent: &[u64],
) -> Option<PlacementChange> {
    let placed = |(id, role): (u64, &ReplicaRole)| PlacedReplica {
        replica: ReplicaId::new(id),
        node: NodeId::new(id),
        role: *role,
    };
    let placement = PartitionPlacement {
        version: 9,
        replicas: (1..).zip(roles).map(placed).collect(),
        preferred: ReplicaId::new(1),
    };
    let reports: BTreeMap<_, _> = (1..=4)
        .filter(|node| !silent.contains(node))
        .map(|node| (NodeId::new(node), report(node, damaged.contains(&node))))
        .collect();
    removal(PartitionId::new(0), &placement, &reports)
}

#[test]
fn damaged_replica_is_removed_only_while_all_others_work() {
    let id = ReplicaId::new;
    assert_eq!(removal_among(&[Voter; 3], &[], &[]), None);
    assert_eq!(removal_among(&[Voter; 3], &[2], &[]), Some(Retire(id(2))));
    assert_eq!(removal_among(&[Voter; 3], &[2], &[3]), None);
    assert_eq!(removal_among(&[Voter; 3], &[2, 3], &[]), None);
    assert_eq!(removal_among(&[Voter], &[1], &[]), None);
    let moving = [Voter, Voter, Leaving, Joining];
    assert_eq!(removal_among(&moving, &[2], &[]), None);
    assert_eq!(removal_among(&moving, &[4], &[]), Some(Keep(id(3))));
}

#[test]
fn every_group_needs_an_intact_quorum_among_the_other_nodes() {
    let intact = [report(1, false), report(2, false)];
    assert!(have_all_quorums(&intact, 1));
    assert!(!have_all_quorums(&intact, 2), "partition 1 is missing");
    assert!(!have_all_quorums(&[report(1, false), report(1, false)], 1));
    assert!(!have_all_quorums(&[report(1, false), report(2, true)], 1));
    let mut resized = intact;
    resized[1].replicas.retain(|it| it.group == 0);
    assert!(!have_all_quorums(&resized, 0), "partition 0 was added");
}
