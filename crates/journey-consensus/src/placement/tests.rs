//! Property tests of the planner on random clusters: replica balance, few moves, zone constraints
//! and leader balance.

use std::collections::{BTreeMap, BTreeSet};

use journey_types::NodeId;
use proptest::prelude::*;

use super::{REPLICATION_FACTOR, metadata_voters, plan_around};
use crate::{
    NodePlace, NodeRecord, NodeState, PartitionTable, PlacementChange, ReplicaId, ReplicaRole,
};

/// A plan that still has steps after this many rounds is assumed not to converge.
const ROUNDS_MAX: usize = 5_000;

/// A cluster whose moves all succeed at once.
#[derive(Debug, Clone)]
struct World {
    nodes: Vec<NodeRecord>,
    /// Nodes that do not respond and are not down yet.
    silent: BTreeSet<NodeId>,
    table: PartitionTable,
    index: u64,
}

impl World {
    fn founded(n_partitions: u32, zone: &str, weight: u32) -> Self {
        let node = NodeId::new(1);
        let mut world = Self {
            nodes: Vec::new(),
            silent: BTreeSet::new(),
            table: PartitionTable::founded(n_partitions, node, ReplicaId::FIRST, 2),
            index: 2,
        };
        world.add_node(1, zone, weight);
        world
    }

    fn of(n_partitions: u32, places: &[(&str, u32)]) -> Self {
        let (zone, weight) = places[0];
        let mut world = Self::founded(n_partitions, zone, weight);
        for (zone, weight) in &places[1..] {
            world.join_at(zone, *weight);
        }
        world.settle();
        world
    }

    fn join(&mut self) -> NodeId {
        let (zone, weight) = NOWHERE;
        self.join_at(zone, weight)
    }

    fn join_at(&mut self, zone: &str, weight: u32) -> NodeId {
        self.index += 1;
        self.add_node(self.index, zone, weight)
    }

    fn add_node(&mut self, id: u64, zone: &str, weight: u32) -> NodeId {
        self.nodes.push(NodeRecord {
            id: NodeId::new(id),
            version: id,
            join_key: [0; 16],
            place: NodePlace {
                api_address: "a:1".to_owned(),
                peer_address: "a:2".to_owned(),
                zone: zone.to_owned(),
                weight,
            },
            state: NodeState::Active,
            drains: false,
            metadata_replica: ReplicaId::new(id),
        });
        NodeId::new(id)
    }

    fn set_state(&mut self, node: NodeId, state: NodeState) {
        self.index += 1;
        let record = self.nodes.iter_mut().find(|record| record.id == node);
        let record = record.unwrap();
        record.state = state;
        record.version = self.index;
    }

    /// Takes the steps that may be taken now.
    fn step(&mut self) -> Vec<PlacementChange> {
        let (silent, full) = (&self.silent, &BTreeSet::new());
        let steps = plan_around(&self.nodes, silent, full, &self.table, REPLICATION_FACTOR);
        for step in &steps {
            let position = usize::try_from(step.partition.get()).unwrap();
            let row = &mut self.table.partitions[position];
            assert_eq!(row.version, step.expected_version);
            assert!(row.allows(step.change), "{step:?} on {row:?}");
            self.index += 1;
            row.change(step.change, self.index);
        }
        steps.into_iter().map(|step| step.change).collect()
    }

    /// Promotes all joining replicas and removes all leaving ones.
    fn finish(&mut self) {
        self.finish_those(|_| true);
    }

    /// Completes the moves of the selected partitions only.
    fn finish_those(&mut self, is_meant: impl Fn(usize) -> bool) {
        for (position, row) in self.table.partitions.iter_mut().enumerate() {
            if !is_meant(position) {
                continue;
            }
            let of_role = |row: &crate::PartitionPlacement, role| -> Vec<ReplicaId> {
                row.of_role(role).map(|placed| placed.replica).collect()
            };
            for replica in of_role(row, ReplicaRole::Joining) {
                self.index += 1;
                row.change(PlacementChange::Promoted(replica), self.index);
            }
            for replica in of_role(row, ReplicaRole::Leaving) {
                self.index += 1;
                row.change(PlacementChange::Retired(replica), self.index);
            }
        }
    }

    /// Runs the planner until it converges. Returns the number of replicas created.
    fn settle(&mut self) -> usize {
        self.settle_by(|_, _| true)
    }

    /// Like `settle`, but the seed determines which moves complete in each round, so that the
    /// planner repeatedly sees partially executed plans.
    fn settle_slowly(&mut self, seed: u64) -> usize {
        self.settle_by(|round, position| {
            let draw = (seed ^ (round * 31 + position) as u64).wrapping_mul(0x9e37_79b9_7f4a_7c15);
            draw >> 62 == 0
        })
    }

    fn settle_by(&mut self, is_done: impl Fn(usize, usize) -> bool) -> usize {
        let mut n_added = 0;
        for round in 0..ROUNDS_MAX {
            let steps = self.step();
            if steps.is_empty() && self.table.partitions.iter().all(|row| row.is_settled()) {
                return n_added;
            }
            let adds = |step: &&PlacementChange| matches!(step, PlacementChange::Add { .. });
            n_added += steps.iter().filter(adds).count();
            self.finish_those(|position| is_done(round, position));
        }
        panic!("the plan never ends: {:?}", self.table);
    }

    fn loads(&self) -> BTreeMap<NodeId, usize> {
        let active = self
            .nodes
            .iter()
            .filter(|node| node.state == NodeState::Active);
        active
            .map(|node| (node.id, self.table.replicas_of(node.id).count()))
            .collect()
    }

    fn n_replicas(&self) -> usize {
        self.table
            .partitions
            .iter()
            .map(|row| row.replicas.len())
            .sum()
    }

    fn assert_balanced(&self) {
        let loads = self.loads();
        let (n_replicas, n_nodes) = (self.n_replicas(), loads.len());
        for (node, load) in &loads {
            // The tolerance is a tenth of the fair share plus one. Both sides are multiplied by 10
            // and by the number of nodes to avoid fractions.
            let is_fair =
                (10 * load * n_nodes).abs_diff(10 * n_replicas) <= n_replicas + 10 * n_nodes;
            assert!(is_fair, "node {node} has {load} of {n_replicas}: {loads:?}");
        }
    }

    fn assert_leaders_are_spread(&self) {
        let mut leads: BTreeMap<NodeId, usize> =
            self.loads().keys().map(|node| (*node, 0)).collect();
        for row in &self.table.partitions {
            let leader = row.replica(row.preferred).unwrap();
            *leads.get_mut(&leader.node).unwrap() += 1;
        }
        let fair = self.table.partitions.len().div_ceil(leads.len());
        let most = leads.values().max().unwrap();
        assert!(*most <= fair + 1, "{leads:?}");
    }

    fn zones_of(&self, row: &crate::PartitionPlacement) -> BTreeSet<&str> {
        let zone_of = |node| {
            let record = self.nodes.iter().find(|record| record.id == node);
            record.unwrap().place.zone.as_str()
        };
        row.replicas
            .iter()
            .map(|placed| zone_of(placed.node))
            .collect()
    }
}

const NOWHERE: (&str, u32) = ("", 100);
proptest! {
    #![proptest_config(ProptestConfig::with_cases(journey_test_env::case_count(64)))]

    #[test]
    fn join_takes_its_share_and_little_more(
        n_nodes in 3..14_usize,
        n_partitions in 1..65_u32,
        seed: u64,
    ) {
        let mut world = World::of(n_partitions, &vec![NOWHERE; n_nodes]);
        world.assert_balanced();
        world.assert_leaders_are_spread();
        let n_replicas = world.n_replicas();
        prop_assert_eq!(n_replicas, 3 * usize::try_from(n_partitions).unwrap());
        let mut twin = world.clone();
        world.join();
        let n_moved = world.settle_slowly(seed);
        prop_assert!(n_moved <= n_replicas.div_ceil(n_nodes + 1) + 2, "{} moved", n_moved);
        world.assert_balanced();
        world.assert_leaders_are_spread();
        // The order of the input nodes does not affect the result.
        twin.join();
        twin.nodes.reverse();
        prop_assert_eq!(twin.settle_slowly(seed), n_moved);
        prop_assert_eq!(twin.table, world.table);
    }

    #[test]
    fn leave_moves_what_was_lost_and_nothing_else(
        n_nodes in 4..14_usize,
        n_partitions in 1..65_u32,
        lost in 0..14_usize,
        state in prop_oneof![Just(NodeState::Down), Just(NodeState::Draining)],
        seed: u64,
    ) {
        let mut world = World::of(n_partitions, &vec![NOWHERE; n_nodes]);
        let lost = world.nodes[lost % n_nodes].id;
        let n_lost = world.table.replicas_of(lost).count();
        let before = world.table.clone();
        world.set_state(lost, state);
        let n_moved = world.settle_slowly(seed);
        prop_assert_eq!(n_moved, n_lost);
        for (before, after) in before.partitions.iter().zip(&world.table.partitions) {
            for kept in before.replicas.iter().filter(|placed| placed.node != lost) {
                prop_assert!(after.replica(kept.replica).is_some(), "{kept:?} moved");
            }
            prop_assert!(after.on_node(lost).is_none());
            prop_assert_eq!(after.replicas.len(), 3);
        }
        world.assert_balanced();
        world.assert_leaders_are_spread();
    }

    #[test]
    fn one_after_the_other_may_leave_and_nothing_else_moves(
        n_nodes in 4..14_usize,
        // With fewer partitions, a node can end up empty although its lower bound is one replica,
        // which causes an extra move.
        n_partitions in 12..65_u32,
        lost in proptest::collection::vec(0..14_usize, 1..10),
    ) {
        let mut world = World::of(n_partitions, &vec![NOWHERE; n_nodes]);
        for lost in lost.into_iter().take(n_nodes - 3) {
            let active: Vec<_> = world.loads().into_keys().collect();
            let lost = active[lost % active.len()];
            let n_lost = world.table.replicas_of(lost).count();
            world.set_state(lost, NodeState::Down);
            prop_assert_eq!(world.settle(), n_lost);
            world.assert_balanced();
        }
    }

    #[test]
    fn zones_are_kept_apart_where_there_are_three(
        zones in proptest::collection::vec(0..4_usize, 0..9),
        n_partitions in 1..40_u32,
        lost in 0..12_usize,
    ) {
        let names = ["a", "b", "c", "d"];
        let mut places: Vec<_> = names[..3].iter().map(|zone| (*zone, 100)).collect();
        places.extend(zones.iter().map(|zone| (names[*zone], 100)));
        let mut world = World::of(n_partitions, &places);
        for row in &world.table.partitions {
            prop_assert_eq!(world.zones_of(row).len(), 3, "{:?}", row);
        }
        // If only two zones remain, each partition must be in both.
        let lost = world.nodes[lost % places.len()].clone();
        world.set_state(lost.id, NodeState::Down);
        world.settle();
        let left = world.nodes.iter().filter(|node| node.state == NodeState::Active);
        let left: BTreeSet<_> = left.map(|node| node.place.zone.as_str()).collect();
        for row in &world.table.partitions {
            // Without a spare node, the lost node keeps its replica.
            let wanted = if places.len() == 3 { 3 } else { left.len().min(3) };
            prop_assert_eq!(world.zones_of(row).len(), wanted, "{:?}", row);
        }
    }

    #[test]
    fn node_of_more_weight_takes_more(
        weights in proptest::collection::vec(50..200_u32, 8..14),
        n_partitions in 16..65_u32,
    ) {
        let places: Vec<_> = weights.iter().map(|weight| ("", *weight)).collect();
        let world = World::of(n_partitions, &places);
        let (loads, all) = (world.loads(), weights.iter().sum::<u32>());
        for node in &world.nodes {
            let part = f64::from(node.place.weight) / f64::from(all);
            let fair = part * world.n_replicas() as f64;
            if fair > f64::from(n_partitions) * 0.8 {
                // Near a node's capacity, part of its share goes to other nodes.
                continue;
            }
            let load = loads[&node.id] as f64;
            // The tolerance is a tenth plus one, plus the overflow from the largest node.
            prop_assert!((load - fair).abs() <= fair * 0.2 + 2.0, "{} of {}", load, fair);
        }
    }

    #[test]
    fn whatever_comes_and_goes_the_plan_ends_with_every_replica_there(
        changes in proptest::collection::vec((0..4_u8, 0..20_usize), 1..25),
        n_partitions in 1..20_u32,
    ) {
        let mut world = World::of(n_partitions, &[NOWHERE; 3]);
        for (change, position) in changes {
            let node = world.nodes[position % world.nodes.len()].id;
            match change {
                0 => { world.join_at("", 100 + u32::try_from(position).unwrap()); }
                1 => world.set_state(node, NodeState::Down),
                2 => world.set_state(node, NodeState::Draining),
                _ => world.set_state(node, NodeState::Active),
            }
            // Some moves are still in progress at the next change.
            world.step();
        }
        if world.loads().is_empty() {
            return Ok(());
        }
        for _ in 0..3 {
            world.step();
        }
        // Impossible moves are cancelled by now. Complete the others.
        world.finish();
        world.settle();
        let wanted = world.loads().len().min(3);
        for row in &world.table.partitions {
            let active = row.replicas.iter().filter(|placed| world.loads().contains_key(&placed.node));
            prop_assert_eq!(active.count(), wanted, "{:?}", row);
        }
    }
}

#[test]
fn moves_are_throttled_and_lost_replicas_come_first() {
    let mut world = World::of(32, &[NOWHERE; 4]);
    let taker = world.join();
    world.set_state(world.nodes[0].id, NodeState::Down);
    let steps = world.step();
    let to_taker = steps
        .iter()
        .filter(|step| matches!(step, PlacementChange::Add { node, .. } if *node == taker));
    assert!((1..=crate::limits::NODE_MOVES_MAX).contains(&to_taker.count()));
    for row in &world.table.partitions {
        if row.is_settled() {
            continue;
        }
        let leaving = row.of_role(ReplicaRole::Leaving).next().unwrap();
        assert_eq!(
            leaving.node,
            NodeId::new(1),
            "who is lost is replaced first"
        );
    }
}

#[test]
fn partitions_without_a_quorum_do_not_block_the_repair_of_others() {
    let mut world = World::of(3, &[NOWHERE; 5]);
    let hosts: [[usize; 3]; 3] = [[0, 1, 2], [0, 1, 2], [0, 2, 4]];
    for (row, positions) in world.table.partitions.iter_mut().zip(hosts) {
        let replicas = positions.map(|position| crate::PlacedReplica {
            replica: world.nodes[position].metadata_replica,
            node: world.nodes[position].id,
            role: ReplicaRole::Voter,
        });
        row.preferred = replicas[0].replica;
        row.replicas = replicas.to_vec();
    }
    world.set_state(world.nodes[0].id, NodeState::Down);
    world.set_state(world.nodes[1].id, NodeState::Down);
    for _ in 0..3 {
        world.step();
        // Only the last partition has a leader that can copy a replica.
        world.finish_those(|position| position == 2);
    }
    let repaired = &world.table.partitions[2];
    assert_eq!(repaired.on_node(world.nodes[0].id), None);
    assert_eq!(repaired.replicas.len(), 3);
}

#[test]
fn down_node_keeps_its_replicas_until_another_node_replaces_them() {
    for places in [[NOWHERE; 3], [("a", 100), ("b", 100), ("c", 100)]] {
        let mut world = World::of(16, &places);
        let down = world.nodes[2].id;
        world.set_state(down, NodeState::Down);
        assert_eq!(world.settle(), 0);
        assert_eq!(world.table.replicas_of(down).count(), 16);
        let mut returned = world.clone();
        returned.set_state(down, NodeState::Active);
        assert_eq!(returned.settle(), 0, "nothing is copied again");
        world.join();
        assert_eq!(world.settle(), 16);
        assert_eq!(world.table.replicas_of(down).count(), 0);
    }
}

#[test]
fn drain_of_a_down_node_removes_its_replicas_without_a_replacement() {
    let mut world = World::of(4, &[NOWHERE; 3]);
    let down = world.nodes[2].id;
    world.set_state(down, NodeState::Down);
    world.nodes[2].drains = true;
    world.settle();
    assert_eq!(world.table.replicas_of(down).count(), 0);
}

#[test]
fn new_node_takes_the_replicas_of_a_silent_node_first() {
    for n_nodes in [3, 5] {
        let mut world = World::of(16, &vec![NOWHERE; n_nodes]);
        let silent = world.nodes[1].id;
        world.silent.insert(silent);
        assert_eq!(world.step(), [], "silence alone moves nothing");
        let n_lost = world.table.replicas_of(silent).count();
        world.join();
        assert_eq!(world.settle(), n_lost);
        assert_eq!(world.table.replicas_of(silent).count(), 0);
    }
}

#[test]
fn drain_waits_for_a_silent_node_that_could_take_the_replicas() {
    let mut world = World::of(16, &[NOWHERE; 4]);
    world.silent.insert(world.nodes[1].id);
    world.set_state(world.nodes[2].id, NodeState::Draining);
    world.settle();
    assert_eq!(world.n_replicas(), 48);
}

#[test]
fn last_active_node_becomes_the_only_metadata_voter() {
    for n_nodes in [2, 3] {
        let mut world = World::of(1, &vec![NOWHERE; n_nodes]);
        let drained = world.nodes[0].metadata_replica;
        let active = world.nodes[n_nodes - 1].metadata_replica;
        let before = metadata_voters(&world.nodes, &BTreeSet::from([drained]), drained);
        for position in 0..n_nodes - 1 {
            world.set_state(world.nodes[position].id, NodeState::Draining);
        }
        let during = metadata_voters(&world.nodes, &before, drained);
        assert_eq!(during, BTreeSet::from([drained, active]));
        assert_eq!(metadata_voters(&world.nodes, &during, drained), during);
        let after = metadata_voters(&world.nodes, &during, active);
        assert_eq!(after, BTreeSet::from([active]));
    }
}

#[test]
fn move_to_a_node_that_is_gone_is_taken_back() {
    let mut world = World::of(4, &[NOWHERE; 3]);
    let before = world.table.clone();
    let taker = world.join();
    assert!(!world.step().is_empty());
    world.set_state(taker, NodeState::Down);
    let kept = world.step();
    assert!(
        kept.iter()
            .all(|step| matches!(step, PlacementChange::Keep(_)))
    );
    let retired = world.step();
    assert!(
        retired
            .iter()
            .all(|step| matches!(step, PlacementChange::Retire(_)))
    );
    world.finish();
    assert_eq!(world.settle(), 0);
    for (before, after) in before.partitions.iter().zip(&world.table.partitions) {
        assert_eq!(before.replicas, after.replicas);
    }
}

#[test]
fn metadata_group_has_three_voters_where_there_are_three_nodes() {
    let places = [("a", 100), ("a", 100), ("b", 100), ("c", 100), ("c", 100)];
    let world = World::of(1, &places);
    let replicas = |ids: &[usize]| -> BTreeSet<ReplicaId> {
        ids.iter()
            .map(|id| world.nodes[*id].metadata_replica)
            .collect()
    };
    let first = replicas(&[0]);
    let leader = world.nodes[0].metadata_replica;
    let of = |n_nodes: usize, current: &BTreeSet<ReplicaId>| {
        metadata_voters(&world.nodes[..n_nodes], current, leader)
    };
    assert_eq!(of(1, &first), first);
    assert_eq!(of(2, &first), first, "two votes are worse than one");
    assert_eq!(of(3, &first), replicas(&[0, 1, 2]));
    assert_eq!(of(5, &first), replicas(&[0, 2, 3]), "one of each zone");
    let now = replicas(&[0, 1, 2]);
    assert_eq!(of(5, &now), replicas(&[0, 2, 3]), "a new zone gets a voter");
    let spread = replicas(&[0, 2, 4]);
    assert_eq!(of(5, &spread), spread, "voters in different zones stay");
    let mut world = world.clone();
    world.set_state(world.nodes[1].id, NodeState::Down);
    let voters = metadata_voters(&world.nodes[..3], &now, leader);
    assert_eq!(voters, now, "nobody is there in its place");
    let voters = metadata_voters(&world.nodes, &now, leader);
    let wanted = [0, 2, 3].map(|id| world.nodes[id].metadata_replica);
    assert_eq!(voters, BTreeSet::from(wanted));
}
