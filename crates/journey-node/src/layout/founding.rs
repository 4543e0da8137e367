//! Creates the Raft groups of the partitions that a resize adds.
//!
//! A new group starts with one voter, its founder, and the planner adds the other replicas. While
//! the partition is [empty](Layout::is_empty), a group that has lost its majority is replaced by a
//! new one. Afterwards, no replica founds the group again.

use std::collections::BTreeMap;

use journey_consensus::placement::REPLICATION_FACTOR;
use journey_consensus::{
    MetadataHandle, MetadataState, NodeRecord, NodeState, PartitionPlacement, PartitionTable,
    ReplicaId, ReplicaRole,
};
use journey_types::{NodeId, PartitionId};

use super::record::setting_of;
use super::state::Layout;
use crate::error::ServerError;

/// Any other change of the metadata voids an attempt. After this many, the membership controller
/// tries again in its next round.
const ATTEMPTS_MAX: usize = 5;

/// Adds the rows that a resize needs to the partition table, and replaces those of empty groups
/// that are lost. Founders are chosen among the nodes that respond. Safe to repeat.
///
/// # Errors
/// When the metadata group does not confirm the change.
pub async fn found_groups(
    metadata: &MetadataHandle,
    responds: impl Fn(NodeId) -> bool,
) -> Result<(), ServerError> {
    for _ in 0..ATTEMPTS_MAX {
        let state = metadata.current();
        if setting_of(&state).is_none() {
            break;
        }
        let nodes: Vec<NodeRecord> = state.nodes().cloned().collect();
        let founders = founders(&Layout::of(&state)?, state.table(), &nodes, &responds);
        let n_groups = founders.len();
        if n_groups == 0 {
            break;
        }
        // The version covers the layout, so a move that is claimed meanwhile voids the change.
        if metadata.found_groups(state.map_version(), founders).await? {
            tracing::info!(n_groups, "creating the groups of new partitions");
        }
    }
    Ok(())
}

/// Chooses a founder for each partition that needs a group, so that leaders stay balanced.
pub(super) fn founders(
    layout: &Layout,
    table: &PartitionTable,
    nodes: &[NodeRecord],
    responds: impl Fn(NodeId) -> bool,
) -> BTreeMap<PartitionId, NodeId> {
    let n_led = |node: &NodeRecord| {
        let rows = table.partitions.iter();
        let leaders = rows.filter_map(|row| row.replica(row.preferred));
        leaders.filter(|placed| placed.node == node.id).count()
    };
    let mut candidates: Vec<(&NodeRecord, usize)> = (nodes.iter())
        .filter(|node| node.state == NodeState::Active && responds(node.id))
        .map(|node| (node, n_led(node)))
        .collect();
    let mut founders = BTreeMap::new();
    for partition in (0..layout.n_partitions_planned()).map(PartitionId::new) {
        let row = table.partition(partition);
        if !layout.is_empty(partition) || row.is_some_and(|row| !is_lost(row, nodes)) {
            continue;
        }
        let least_loaded = candidates.iter_mut().min_by(|one, other| {
            let load = (one.1 + 1) * other.0.place.weight as usize;
            load.cmp(&((other.1 + 1) * one.0.place.weight as usize))
        });
        if let Some((node, n_led)) = least_loaded {
            founders.insert(partition, node.id);
            *n_led += 1;
        }
    }
    founders
}

/// Whether so many voters are down that the others have no majority.
fn is_lost(row: &PartitionPlacement, nodes: &[NodeRecord]) -> bool {
    let is_down = |id: NodeId| (nodes.iter()).any(|it| it.id == id && it.state == NodeState::Down);
    let voters = (row.replicas.iter()).filter(|placed| placed.role != ReplicaRole::Joining);
    voters.clone().filter(|it| is_down(it.node)).count() * 2 >= voters.count()
}

/// Whether a replica creates its group if it has no log yet. All other replicas join the group.
///
/// A replica that joined is the oldest of its row only after its promotion, when it has a log.
#[must_use]
pub fn is_founder(metadata: &MetadataState, partition: PartitionId, replica: ReplicaId) -> bool {
    let oldest = metadata
        .placement(partition)
        .and_then(|row| row.replicas.first());
    replica == ReplicaId::FIRST
        || (oldest.is_some_and(|placed| placed.replica == replica)
            && setting_of(metadata).is_some()
            && Layout::of(metadata).is_ok_and(|layout| layout.is_empty(partition)))
}

/// Whether a partition has as many voters as the active nodes can hold, and no replica is moving.
#[must_use]
pub fn has_voters(metadata: &MetadataState, partition: PartitionId) -> bool {
    let is_active = |node: &NodeRecord| node.state == NodeState::Active;
    let n_active = metadata.nodes().filter(|node| is_active(node)).count();
    metadata.placement(partition).is_some_and(|row| {
        let nodes = row.replicas.iter().filter_map(|it| metadata.node(it.node));
        let n_voters = nodes.filter(|node| is_active(node)).count();
        row.is_settled() && n_voters >= n_active.clamp(1, REPLICATION_FACTOR)
    })
}
