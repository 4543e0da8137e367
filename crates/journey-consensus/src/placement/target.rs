//! Computes the target placement, with as few moves as the constraints allow.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use journey_types::{NodeId, PartitionId};

use super::quota::{Candidate, Shares, quotas, zone_max};
use super::rendezvous::score;
use crate::{PartitionTable, ReplicaRole};

/// The threshold for moving replicas purely for balance.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Evenness {
    /// A node deviates from its share. Used after a join, so that the new node gets its share.
    Shares,
    /// A node is out of bounds. Used after a departure, to avoid additional moves.
    Bounds,
}

/// The nodes of each partition, in partition order.
pub(super) type Assignment = Vec<BTreeSet<NodeId>>;

/// A sequence of moves: partition, source and destination.
type Path = Vec<(usize, NodeId, NodeId)>;

/// The working state of the target computation.
pub(super) struct Targeting<'a> {
    candidates: &'a [Candidate<'a>],
    n_replicas: usize,
    zone_max: usize,
    shares: Shares,
    loads: BTreeMap<NodeId, usize>,
    assignment: Assignment,
    /// The current placement. Reassigning a replica that does not exist yet is free.
    current: Assignment,
}

/// The target for that many replicas of each partition on those nodes, in id order.
pub(super) fn target(
    candidates: &[Candidate<'_>],
    table: &PartitionTable,
    n_replicas: usize,
    evenness: Evenness,
) -> Assignment {
    let n_replicas = n_replicas.min(candidates.len());
    let takes = |node: &NodeId| candidates.iter().any(|candidate| candidate.node == *node);
    let current: Assignment = table
        .partitions
        .iter()
        .map(|placement| {
            let stays = placement.replicas.iter();
            let stays = stays.filter(|placed| placed.role != ReplicaRole::Leaving);
            stays.map(|placed| placed.node).filter(takes).collect()
        })
        .collect();
    let mut loads: BTreeMap<NodeId, usize> = candidates
        .iter()
        .map(|candidate| (candidate.node, 0))
        .collect();
    for node in current.iter().flatten() {
        *loads.entry(*node).or_default() += 1;
    }
    let quotas = quotas(candidates, current.len(), n_replicas);
    let mut targeting = Targeting {
        candidates,
        n_replicas,
        zone_max: zone_max(candidates, n_replicas),
        shares: match evenness {
            Evenness::Shares => Shares::whole(&quotas),
            Evenness::Bounds => Shares::fair(candidates, &quotas),
        },
        loads,
        assignment: current.clone(),
        current,
    };
    targeting.trim();
    targeting.fill();
    targeting.mend_zones();
    targeting.exchange();
    targeting.even_out();
    targeting.assignment
}

impl Targeting<'_> {
    /// Removes surplus replicas from the most overloaded nodes.
    fn trim(&mut self) {
        for position in 0..self.assignment.len() {
            while self.assignment[position].len() > self.n_replicas {
                let nodes = self.assignment[position].iter().copied();
                let gone = nodes.max_by_key(|node| {
                    let is_crowded = self.crowds(position, *node, None);
                    (is_crowded, self.excess(*node), *node)
                });
                let Some(gone) = gone else { break };
                self.take(position, gone);
            }
        }
    }

    /// Assigns missing replicas by score, preferring underloaded nodes in zones with room.
    fn fill(&mut self) {
        for position in 0..self.assignment.len() {
            while self.assignment[position].len() < self.n_replicas {
                let Some(node) = self.best_for(position) else {
                    break;
                };
                self.give(position, node);
            }
        }
    }

    fn best_for(&self, position: usize) -> Option<NodeId> {
        let held = &self.assignment[position];
        let free = self.candidates.iter();
        let free = free.filter(|candidate| !held.contains(&candidate.node));
        let rank = |candidate: &&Candidate<'_>| {
            let crowds = self.crowds(position, candidate.node, None);
            let over = self.excess(candidate.node).max(-self.unit());
            (crowds, candidate.is_full, over)
        };
        let best = free.min_by(|one, other| {
            let scores = self
                .score(position, other)
                .total_cmp(&self.score(position, one));
            rank(one).cmp(&rank(other)).then(scores)
        });
        best.map(|candidate| candidate.node)
    }

    /// Moves replicas out of a crowded zone if another zone is available.
    fn mend_zones(&mut self) {
        for position in 0..self.assignment.len() {
            for _ in 0..self.n_replicas {
                let nodes = self.assignment[position].iter().copied();
                let crowding = nodes.filter(|node| self.crowds(position, *node, None));
                let Some(gone) = crowding.max_by_key(|node| (self.excess(*node), *node)) else {
                    break;
                };
                self.take(position, gone);
                let node = self.best_for(position).unwrap_or(gone);
                self.give(position, node);
                if self.crowds(position, node, None) {
                    break;
                }
            }
        }
    }

    /// Shifts new assignments to less loaded nodes along shortest augmenting paths, until no path
    /// helps. Greedy assignment can leave an underloaded node that already hosts all remaining
    /// partitions. Existing replicas do not move. Each path lowers the sum of squared loads, so the
    /// result is the most even assignment of the missing replicas.
    fn exchange(&mut self) {
        let n_paths_max = self.assignment.len() * self.n_replicas * self.assignment.len();
        for _ in 0..n_paths_max {
            let mut nodes: Vec<NodeId> = self.shares.nodes().collect();
            nodes.sort_by_key(|node| (self.excess(*node), *node));
            let is_new = |position: usize, node: NodeId| !self.current[position].contains(&node);
            // A node that cannot help a busier node cannot help a later one, so no search repeats it.
            let mut unvisited = self.takers();
            let mut most_first = nodes.iter().rev();
            let path =
                most_first.find_map(|from| self.path(*from, &is_new, &|_| true, &mut unvisited));
            let Some(path) = path else {
                break;
            };
            self.follow(path);
        }
    }

    /// The nodes that have disk space for more replicas, in ID order.
    fn takers(&self) -> Vec<NodeId> {
        let with_room = self.candidates.iter().filter(|it| !it.is_full);
        with_room.map(|it| it.node).collect()
    }

    fn follow(&mut self, path: Path) {
        for (position, from, to) in path {
            self.take(position, from);
            self.give(position, to);
        }
    }

    /// The moves that shift one replica from `source` to a node that has at least two fewer and
    /// satisfies `is_meant`. The search uses only `unvisited` nodes, and removes those that it reaches.
    fn path(
        &self,
        source: NodeId,
        may_move: &dyn Fn(usize, NodeId) -> bool,
        is_meant: &dyn Fn(NodeId) -> bool,
        unvisited: &mut Vec<NodeId>,
    ) -> Option<Path> {
        let helped = self.excess(source) - self.unit();
        unvisited.retain(|node| *node != source);
        let is_goal = |node: &NodeId| self.excess(*node) < helped && is_meant(*node);
        if !unvisited.iter().any(is_goal) {
            return None;
        }
        let mut came_by: BTreeMap<NodeId, Option<(usize, NodeId)>> = BTreeMap::new();
        came_by.insert(source, None);
        let mut queue = VecDeque::from([source]);
        while let Some(from) = queue.pop_front() {
            for position in 0..self.assignment.len() {
                let moves = self.assignment[position].contains(&from) && may_move(position, from);
                if !moves {
                    continue;
                }
                let is_free = |to: &mut NodeId| {
                    !self.assignment[position].contains(to)
                        && !self.crowds(position, *to, Some(from))
                };
                for to in unvisited.extract_if(.., is_free) {
                    came_by.insert(to, Some((position, from)));
                    if is_goal(&to) {
                        return Some(path_to(to, &came_by));
                    }
                    queue.push_back(to);
                }
            }
        }
        None
    }

    /// Moves replicas from overloaded to underloaded nodes until all are within bounds.
    fn even_out(&mut self) {
        let n_moves_max = self.assignment.len() * self.n_replicas;
        for _ in 0..n_moves_max {
            let best = self.best_move().map(|one| vec![one]);
            let Some(path) = best.or_else(|| self.way_round()) else {
                break;
            };
            self.follow(path);
        }
    }

    /// Finds an indirect path, for a destination that already hosts all of the source's partitions.
    fn way_round(&self) -> Option<Path> {
        let mut nodes: Vec<NodeId> = self.shares.nodes().collect();
        nodes.sort_by_key(|node| (self.excess(*node), *node));
        if !nodes.iter().any(|node| self.is_off(*node)) {
            return None;
        }
        let mut most_first = nodes.iter().rev();
        most_first.find_map(|from| {
            let is_meant = |to: NodeId| self.is_off(*from) || self.is_off(to);
            self.path(*from, &|_, _| true, &is_meant, &mut self.takers())
        })
    }

    /// The best move: between the most imbalanced pair of nodes, of the partition with the highest
    /// score on the destination. `None` if all nodes are within bounds or no move helps.
    fn best_move(&self) -> Option<(usize, NodeId, NodeId)> {
        let mut nodes: Vec<NodeId> = self.shares.nodes().collect();
        nodes.sort_by_key(|node| (self.excess(*node), *node));
        let is_off = |node: &NodeId| self.is_off(*node);
        if !nodes.iter().any(is_off) {
            return None;
        }
        for to in &nodes {
            for from in nodes.iter().rev() {
                let (low, high) = (self.excess(*to), self.excess(*from));
                let helps = high - low > self.unit();
                if !helps || !(is_off(to) || is_off(from)) {
                    continue;
                }
                if let Some(position) = self.movable(*from, *to) {
                    return Some((position, *from, *to));
                }
            }
        }
        None
    }

    fn movable(&self, from: NodeId, to: NodeId) -> Option<usize> {
        let positions = 0..self.assignment.len();
        let can_move = |position: &usize| {
            let held = &self.assignment[*position];
            held.contains(&from) && !held.contains(&to) && !self.crowds(*position, to, Some(from))
        };
        let taker = self.candidate(to).filter(|it| !it.is_full)?;
        positions.filter(can_move).max_by(|one, other| {
            let scores = self
                .score(*one, taker)
                .total_cmp(&self.score(*other, taker));
            scores.then(other.cmp(one))
        })
    }

    /// Whether a replica on `node` exceeds the partition's zone limit, not counting `without`.
    fn crowds(&self, position: usize, node: NodeId, without: Option<NodeId>) -> bool {
        let Some(candidate) = self.candidate(node) else {
            return false;
        };
        let others = self.assignment[position].iter();
        let others = others.filter(|held| **held != node && Some(**held) != without);
        let in_zone = others
            .filter_map(|held| self.candidate(*held))
            .filter(|held| held.zone == candidate.zone);
        in_zone.count() + 1 > self.zone_max
    }

    fn candidate(&self, node: NodeId) -> Option<&Candidate<'_>> {
        let found = self
            .candidates
            .binary_search_by_key(&node, |candidate| candidate.node);
        found.ok().map(|position| &self.candidates[position])
    }

    fn score(&self, position: usize, candidate: &Candidate<'_>) -> f64 {
        let partition = u32::try_from(position).expect("a cluster has at most 1,024 partitions");
        score(
            PartitionId::new(partition),
            candidate.node,
            candidate.weight,
        )
    }

    /// A node's load above its share, in share units.
    fn excess(&self, node: NodeId) -> i64 {
        self.shares.excess(node, self.load(node))
    }

    /// The number of share units per replica.
    fn unit(&self) -> i64 {
        i64::try_from(self.shares.unit).expect("128 nodes of weight 1,000 fit")
    }

    fn is_off(&self, node: NodeId) -> bool {
        self.shares.is_off(node, self.load(node))
    }

    fn load(&self, node: NodeId) -> usize {
        self.loads.get(&node).copied().unwrap_or(0)
    }

    fn take(&mut self, position: usize, node: NodeId) {
        self.assignment[position].remove(&node);
        if let Some(load) = self.loads.get_mut(&node) {
            *load -= 1;
        }
    }

    fn give(&mut self, position: usize, node: NodeId) {
        self.assignment[position].insert(node);
        *self.loads.entry(node).or_default() += 1;
    }
}

/// The moves that lead to `to`, in reverse order.
fn path_to(to: NodeId, came_by: &BTreeMap<NodeId, Option<(usize, NodeId)>>) -> Path {
    let mut path = Vec::new();
    let mut node = to;
    while let Some(Some((position, from))) = came_by.get(&node) {
        path.push((*position, *from, node));
        node = *from;
    }
    path
}
