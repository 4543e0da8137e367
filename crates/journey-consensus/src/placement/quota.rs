//! Each node's share of the replicas as a whole number.

use std::collections::BTreeMap;

use journey_types::NodeId;

/// A node may deviate from its share by the share divided by this value, plus one replica.
const TOLERANCE_DIVISOR: usize = 10;

/// A node that takes replicas.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Candidate<'a> {
    pub(super) node: NodeId,
    pub(super) weight: u32,
    pub(super) zone: &'a str,
    /// Whether the node's disk is full.
    pub(super) is_full: bool,
}

/// Maximum replicas of a partition in one zone: one, given enough zones.
pub(super) fn zone_max(candidates: &[Candidate<'_>], n_replicas: usize) -> usize {
    let mut zones: Vec<&str> = candidates.iter().map(|candidate| candidate.zone).collect();
    zones.sort_unstable();
    zones.dedup();
    // Zones that have fewer nodes than their part leave more to the others.
    let nodes_in = |zone: &str| candidates.iter().filter(|one| one.zone == zone).count();
    let fits = |max: usize| {
        let places: usize = zones.iter().map(|zone| nodes_in(zone).min(max)).sum();
        places >= n_replicas
    };
    (1..=n_replicas)
        .find(|max| fits(*max))
        .unwrap_or(n_replicas)
}

/// Apportions all replicas one by one, each to the node that is furthest below its share
/// (Sainte-Laguë), provided that a node holds at most one replica of a partition and a zone at most
/// its part of each.
pub(super) fn quotas(
    candidates: &[Candidate<'_>],
    n_partitions: usize,
    n_replicas: usize,
) -> BTreeMap<NodeId, usize> {
    let zone_max = zone_max(candidates, n_replicas) * n_partitions;
    let mut quotas = vec![0_usize; candidates.len()];
    let mut with_room: Vec<usize> = (0..candidates.len()).collect();
    let mut in_zone: BTreeMap<&str, usize> = BTreeMap::new();
    for _ in 0..n_partitions * n_replicas {
        // Highest weight / (2 seats + 1), compared without division; ties go to the older node.
        let best = with_room.iter().copied().max_by(|&one, &other| {
            let left = candidates[one].weight as usize * (2 * quotas[other] + 1);
            let right = candidates[other].weight as usize * (2 * quotas[one] + 1);
            left.cmp(&right)
                .then(candidates[other].node.cmp(&candidates[one].node))
        });
        let Some(best) = best else { break };
        quotas[best] += 1;
        if quotas[best] == n_partitions {
            with_room.retain(|idx| *idx != best);
        }
        let zone = candidates[best].zone;
        let n_in_zone = in_zone.entry(zone).or_default();
        *n_in_zone += 1;
        if *n_in_zone == zone_max {
            with_room.retain(|idx| candidates[*idx].zone != zone);
        }
    }
    candidates.iter().map(|it| it.node).zip(quotas).collect()
}

/// Each node's target number of replicas, and the thresholds for rebalancing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Shares {
    /// The number of share units per replica.
    pub(super) unit: u64,
    of_nodes: BTreeMap<NodeId, Share>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Share {
    /// In share units.
    share: u64,
    /// In replicas.
    least: usize,
    most: usize,
}

impl Shares {
    /// Integer shares with a tolerance of a tenth. Used after a join, so that all nodes stay within
    /// the bounds of [`Shares::fair`] when a node next leaves.
    pub(super) fn whole(quotas: &BTreeMap<NodeId, usize>) -> Self {
        let of = |quota: usize| Share {
            share: quota as u64,
            least: quota - quota / TOLERANCE_DIVISOR,
            most: quota + quota / TOLERANCE_DIVISOR,
        };
        let quotas = quotas.iter();
        Self {
            unit: 1,
            of_nodes: quotas.map(|(node, quota)| (*node, of(*quota))).collect(),
        }
    }

    /// Shares proportional to weight, with a tolerance of a tenth plus one replica. A node's quota
    /// is used instead if its capacity or the zone constraints require it.
    pub(super) fn fair(candidates: &[Candidate<'_>], quotas: &BTreeMap<NodeId, usize>) -> Self {
        let n_replicas: usize = quotas.values().sum();
        let weights: usize = candidates.iter().map(|one| one.weight as usize).sum();
        let of = |candidate: &Candidate<'_>| {
            let quota = quotas.get(&candidate.node).copied().unwrap_or(0);
            let mut share = n_replicas * candidate.weight as usize;
            if share.abs_diff(quota * weights) >= weights {
                share = quota * weights;
            }
            let one = TOLERANCE_DIVISOR * weights;
            let least = (share * (TOLERANCE_DIVISOR - 1)).saturating_sub(one);
            let most = share * (TOLERANCE_DIVISOR + 1) + one;
            Share {
                share: share as u64,
                least: least.div_ceil(one),
                most: most / one,
            }
        };
        let candidates = candidates.iter();
        Self {
            unit: weights as u64,
            of_nodes: candidates.map(|one| (one.node, of(one))).collect(),
        }
    }

    pub(super) fn nodes(&self) -> impl Iterator<Item = NodeId> {
        self.of_nodes.keys().copied()
    }

    /// The load above the node's share, in share units. Negative if the node is underloaded.
    pub(super) fn excess(&self, node: NodeId, load: usize) -> i64 {
        let share = self.of_nodes.get(&node).map_or(0, |share| share.share);
        let parts = |number: u64| {
            i64::try_from(number).expect("replica counts and node weights are limited")
        };
        parts(load as u64 * self.unit) - parts(share)
    }

    /// Whether that many replicas are too many or too few for the node.
    pub(super) fn is_off(&self, node: NodeId, load: usize) -> bool {
        let share = self.of_nodes.get(&node);
        share.is_some_and(|share| load < share.least || load > share.most)
    }
}
