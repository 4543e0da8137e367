//! Selects the voters of the metadata group. All other nodes are learners.

use std::collections::BTreeSet;

use super::REPLICATION_FACTOR;
use crate::{NodeRecord, NodeState, ReplicaId};

/// The replicas that should vote in the metadata group: three where the cluster has three nodes,
/// else one. A healthy voter stays, unless it shares its zone with another voter and a zone has
/// none. `leader` is never left out.
///
/// If all nodes but one are drained, only that node votes, so that the others can stop. A draining
/// leader that would be the only voter gets a second voter, to which it must transfer leadership.
#[must_use]
pub fn metadata_voters(
    nodes: &[NodeRecord],
    current: &BTreeSet<ReplicaId>,
    leader: ReplicaId,
) -> BTreeSet<ReplicaId> {
    let members: Vec<&NodeRecord> = nodes.iter().filter(|node| node.is_member()).collect();
    let is_drained = |node: &NodeRecord| node.drains || node.state == NodeState::Draining;
    let staying = members.iter().filter(|node| !is_drained(node));
    let is_one_left = staying.map(|node| node.state).eq([NodeState::Active]);
    let n_wanted = if members.len() >= REPLICATION_FACTOR && !is_one_left {
        REPLICATION_FACTOR
    } else {
        1
    };
    // A joining node has no copy yet, and promoting an unhealthy node would not help.
    let mut candidates: Vec<&NodeRecord> = members
        .into_iter()
        .filter(|node| node.state == NodeState::Active || current.contains(&node.metadata_replica))
        .collect();
    let mut voters: BTreeSet<ReplicaId> = BTreeSet::new();
    let mut zones: BTreeSet<&str> = BTreeSet::new();
    while voters.len() < n_wanted && !candidates.is_empty() {
        let best = candidates.iter().enumerate().min_by_key(|(_, node)| {
            let replica = node.metadata_replica;
            let is_well = node.state == NodeState::Active;
            let votes = current.contains(&replica);
            let has_zone = zones.contains(node.place.zone.as_str());
            (replica != leader, !is_well, has_zone, !votes, node.id)
        });
        let Some((position, _)) = best else { break };
        let node = candidates.swap_remove(position);
        zones.insert(&node.place.zone);
        voters.insert(node.metadata_replica);
    }
    // Two voters are worse than one: losing either would stop the group.
    if voters.len() < n_wanted {
        voters.retain(|replica| *replica == leader);
    }
    let is_drained_leader = |node: &NodeRecord| node.metadata_replica == leader && is_drained(node);
    if voters.len() == 1 && nodes.iter().any(is_drained_leader) {
        let target = nodes.iter().find(|node| node.state == NodeState::Active);
        voters.extend(target.map(|node| node.metadata_replica));
    }
    voters
}
