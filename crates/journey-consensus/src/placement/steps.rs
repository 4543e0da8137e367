//! The next small step of each partition on its way to the target.

use std::collections::{BTreeMap, BTreeSet};

use journey_types::{NodeId, PartitionId};

use super::leaders::leaders;
use super::quota::Candidate;
use super::target::{Evenness, target};
use crate::limits::{NODE_MOVES_MAX, PARTITIONS_MOVING_MAX};
use crate::{
    NodeRecord, NodeState, PartitionPlacement, PartitionTable, PlacedReplica, PlacementChange,
    ReplicaRole,
};

/// One step: a compare-and-set on the version that the plan was made from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PlannedStep {
    /// The partition.
    pub partition: PartitionId,
    /// The version of its row.
    pub expected_version: u64,
    /// The change to make.
    pub change: PlacementChange,
}

/// The steps that may be taken now, at most one for each partition, the most urgent first. Replicas
/// are placed on active nodes; at most `n_replicas` of each partition, and fewer where there are
/// fewer nodes. The planner is stateless and runs again after every change.
#[must_use]
pub fn plan(nodes: &[NodeRecord], table: &PartitionTable, n_replicas: usize) -> Vec<PlannedStep> {
    plan_avoiding(nodes, &BTreeSet::new(), table, n_replicas)
}

/// Like [`plan`], but assigns a new replica to a `full` node only if no other node can take it.
fn plan_avoiding(
    nodes: &[NodeRecord],
    full: &BTreeSet<NodeId>,
    table: &PartitionTable,
    n_replicas: usize,
) -> Vec<PlannedStep> {
    let mut active: Vec<&NodeRecord> = nodes
        .iter()
        .filter(|node| node.state == NodeState::Active)
        .collect();
    active.sort_by_key(|node| node.id);
    let candidates: Vec<Candidate<'_>> = active
        .iter()
        .map(|node| Candidate {
            node: node.id,
            weight: node.place.weight,
            zone: &node.place.zone,
            is_full: full.contains(&node.id),
        })
        .collect();
    if candidates.is_empty() {
        return Vec::new();
    }
    let evenness = if somebody_came_last(nodes) {
        Evenness::Shares
    } else {
        Evenness::Bounds
    };
    let target = target(&candidates, table, n_replicas, evenness);
    let planner = Planner {
        alive: nodes
            .iter()
            .filter(|node| serves(node))
            .map(|node| node.id)
            .collect(),
        draining: nodes
            .iter()
            .filter(|node| node.drains || node.state == NodeState::Draining)
            .map(|node| node.id)
            .collect(),
        n_configured: n_replicas,
        n_replicas: n_replicas.min(candidates.len()),
        active: active.iter().map(|node| node.id).collect(),
    };
    let mut steps: Vec<(Urgency, PlannedStep)> = Vec::new();
    for ((partition, placement), wanted) in table.iter().zip(&target) {
        if let Some((urgency, change)) = planner.next(placement, wanted) {
            let step = PlannedStep {
                partition,
                expected_version: placement.version,
                change,
            };
            steps.push((urgency, step));
        }
    }
    if steps.is_empty() {
        let weights = active
            .iter()
            .map(|node| (node.id, node.place.weight))
            .collect();
        return leader_steps(table, &target, &weights);
    }
    steps.sort_by_key(|(urgency, step)| (*urgency, step.partition));
    let steps = steps.into_iter().map(|(_, step)| step);
    throttled(table, &planner.alive, steps)
}

/// Like [`plan`], while the `silent` nodes do not respond but are not down yet.
///
/// Silence alone moves nothing, because the node may only be restarting. If replicas have to be
/// copied anyway, for example to a new node, the replicas of the silent nodes are replaced first.
///
/// Nodes with a `full` disk keep their replicas, and are the last choice for new ones.
#[must_use]
pub fn plan_around(
    nodes: &[NodeRecord],
    silent: &BTreeSet<NodeId>,
    full: &BTreeSet<NodeId>,
    table: &PartitionTable,
    n_replicas: usize,
) -> Vec<PlannedStep> {
    let steps = plan_avoiding(nodes, full, table, n_replicas);
    let copies = |step: &PlannedStep| matches!(step.change, PlacementChange::Add { .. });
    if silent.is_empty() || !steps.iter().any(copies) {
        return steps;
    }
    let mut nodes = nodes.to_vec();
    for node in nodes.iter_mut().filter(|node| silent.contains(&node.id)) {
        node.state = NodeState::Down;
    }
    // A drain waits for a silent node that could take the replica, instead of dropping it.
    let drops_voter = |step: &PlannedStep| {
        let is_settled = table
            .partition(step.partition)
            .is_some_and(PartitionPlacement::is_settled);
        is_settled && matches!(step.change, PlacementChange::Retire(_))
    };
    let mut steps = plan_avoiding(&nodes, full, table, n_replicas);
    steps.retain(|step| !drops_voter(step));
    steps
}

/// Whether the latest node change was a join or return rather than a departure. Record versions are
/// log indexes, so this needs no extra state.
fn somebody_came_last(nodes: &[NodeRecord]) -> bool {
    let last = |is_active: bool| {
        let those = nodes.iter();
        let those = those.filter(|node| (node.state == NodeState::Active) == is_active);
        those
            .filter(|node| node.state != NodeState::Joining)
            .map(|node| node.version)
            .max()
    };
    last(true) > last(false)
}

/// How soon a step is to be taken.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Urgency {
    /// Cancels a move that cannot complete.
    TakeBack,
    /// A replica is missing or lost.
    Repair,
    /// Rebalances a fully replicated partition.
    Balance,
}

struct Planner {
    /// Nodes that serve their replicas, whether or not they accept new ones.
    alive: BTreeSet<NodeId>,
    active: BTreeSet<NodeId>,
    /// Nodes that an operator has drained, including those that are down.
    draining: BTreeSet<NodeId>,
    /// The replication factor.
    n_configured: usize,
    /// The replicas per partition that the active nodes can hold.
    n_replicas: usize,
}

impl Planner {
    fn next(
        &self,
        placement: &PartitionPlacement,
        wanted: &BTreeSet<NodeId>,
    ) -> Option<(Urgency, PlacementChange)> {
        if let Some(joining) = placement.of_role(ReplicaRole::Joining).next() {
            return self.take_back(placement, joining);
        }
        if !placement.is_settled() {
            return None;
        }
        let voters = || placement.of_role(ReplicaRole::Voter);
        let missing = wanted
            .iter()
            .find(|node| placement.on_node(**node).is_none());
        let mut extra: Vec<&PlacedReplica> = voters()
            .filter(|placed| !wanted.contains(&placed.node))
            .collect();
        // Remove lost replicas first.
        extra.sort_by_key(|placed| (self.alive.contains(&placed.node), placed.replica));
        let n_alive = voters()
            .filter(|placed| self.alive.contains(&placed.node))
            .count();
        let is_short = n_alive < self.n_replicas;
        let urgency = if is_short {
            Urgency::Repair
        } else {
            Urgency::Balance
        };
        if let Some(node) = missing.copied() {
            // Replace a replica only if the partition has enough voters.
            let is_full = voters().count() >= self.n_replicas;
            let replaces = extra.first().filter(|_| is_full);
            let replaces = replaces.map(|placed| placed.replica);
            return Some((urgency, PlacementChange::Add { node, replaces }));
        }
        // Only a drain takes a partition below the replication factor. A down node keeps its vote
        // until it is replaced, so that it can restore the quorum when it returns.
        let has_surplus = voters().count() > self.n_configured;
        let mut extra = extra.into_iter();
        let retired = extra.find(|placed| has_surplus || self.draining.contains(&placed.node))?;
        let is_allowed = voters().count() > wanted.len().max(1);
        is_allowed.then_some((Urgency::Balance, PlacementChange::Retire(retired.replica)))
    }

    /// Cancels a move to a node that is no longer active, and keeps the replica it was to replace.
    fn take_back(
        &self,
        placement: &PartitionPlacement,
        joining: &PlacedReplica,
    ) -> Option<(Urgency, PlacementChange)> {
        if self.active.contains(&joining.node) {
            return None;
        }
        let leaving = placement.of_role(ReplicaRole::Leaving).next();
        let change = leaving.map_or(PlacementChange::Retire(joining.replica), |leaving| {
            PlacementChange::Keep(leaving.replica)
        });
        Some((Urgency::TakeBack, change))
    }
}

fn serves(node: &NodeRecord) -> bool {
    matches!(node.state, NodeState::Active | NodeState::Draining)
}

/// Limits concurrent moves, because each copies a partition over the network and to disk.
///
/// The moves of partitions without a quorum are counted separately. They stall until a node
/// returns, and must not block the repair of other partitions.
fn throttled(
    table: &PartitionTable,
    alive: &BTreeSet<NodeId>,
    steps: impl Iterator<Item = PlannedStep>,
) -> Vec<PlannedStep> {
    let lacks_quorum = |placement: &PartitionPlacement| {
        let replicas = placement.replicas.iter();
        let voters = replicas.filter(|it| it.role != ReplicaRole::Joining);
        voters.clone().filter(|it| alive.contains(&it.node)).count() * 2 <= voters.count()
    };
    let mut taking: BTreeMap<(bool, NodeId), usize> = BTreeMap::new();
    let mut moving: BTreeMap<bool, usize> = BTreeMap::new();
    for (_, placement) in table.iter() {
        for joining in placement.of_role(ReplicaRole::Joining) {
            let stalls = lacks_quorum(placement);
            *taking.entry((stalls, joining.node)).or_default() += 1;
            *moving.entry(stalls).or_default() += 1;
        }
    }
    let may_begin = |step: &PlannedStep| {
        let PlacementChange::Add { node, .. } = step.change else {
            return true;
        };
        let stalls = table.partition(step.partition).is_some_and(lacks_quorum);
        let taken = taking.entry((stalls, node)).or_default();
        let n_moving = moving.entry(stalls).or_default();
        let has_room = *taken < NODE_MOVES_MAX && *n_moving < PARTITIONS_MOVING_MAX;
        if has_room {
            *taken += 1;
            *n_moving += 1;
        }
        has_room
    };
    steps.filter(may_begin).collect()
}

/// Balances leaders once all replicas are in place.
fn leader_steps(
    table: &PartitionTable,
    target: &[BTreeSet<NodeId>],
    weights: &BTreeMap<NodeId, u32>,
) -> Vec<PlannedStep> {
    let voters_of = |placement: &PartitionPlacement, wanted: &BTreeSet<NodeId>| {
        let voters = placement
            .of_role(ReplicaRole::Voter)
            .map(|placed| placed.node);
        voters.filter(|node| wanted.contains(node)).collect()
    };
    let holders: Vec<BTreeSet<NodeId>> = table
        .partitions
        .iter()
        .zip(target)
        .map(|(placement, wanted)| voters_of(placement, wanted))
        .collect();
    let current: Vec<Option<NodeId>> = table
        .partitions
        .iter()
        .map(|placement| {
            placement
                .replica(placement.preferred)
                .map(|placed| placed.node)
        })
        .collect();
    let wanted = leaders(&holders, &current, weights);
    let rows = table.iter().zip(current.iter().zip(wanted));
    rows.filter_map(|((partition, placement), (current, wanted))| {
        let wanted = wanted.filter(|wanted| Some(*wanted) != *current)?;
        let placed = placement.on_node(wanted)?;
        Some(PlannedStep {
            partition,
            expected_version: placement.version,
            change: PlacementChange::Prefer(placed.replica),
        })
    })
    .collect()
}
