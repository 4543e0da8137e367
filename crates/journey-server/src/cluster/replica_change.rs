//! An operator rebuilds or moves one replica. The partition's leader carries the change out.

use journey_consensus::placement::{PlannedStep, REPLICATION_FACTOR, plan};
use journey_consensus::{
    MetadataError, NodeRecord, NodeState, PartitionPlacement, PartitionTable, PlacedReplica,
    PlacementChange, ReplicaRole,
};
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_proto::internal::{DiskFault, NodeReport};
use journey_proto::v1 as wire;
use journey_types::{NodeId, PartitionId};

use super::node_state::no_node;
use super::status_poll::StatusPoll;
use super::transfer::no_partition;

/// The step that removes the replica; the planner then adds a new one. There is no step if the
/// replica is already leaving.
pub(super) fn plan_rebuild(
    poll: &StatusPoll,
    request: wire::RebuildReplicaRequest,
) -> Result<Vec<PlannedStep>, ServerError> {
    let (partition, node) = (
        PartitionId::new(request.partition),
        NodeId::new(request.node),
    );
    let (row, placed) = replica_on(poll, partition, node)?;
    if placed.role == ReplicaRole::Leaving {
        return Ok(Vec::new());
    }
    if row.replicas.len() == 1 {
        return Err(rejected(format!(
            "node {node} has the only replica of partition {partition}, so there is none to \
             rebuild it from; restore a backup instead"
        )));
    }
    check_takes_replicas(poll, node)?;
    check_others_are_healthy(poll, partition, row, node)?;
    Ok(vec![PlannedStep {
        partition,
        expected_version: row.version,
        change: PlacementChange::Retire(placed.replica),
    }])
}

/// The step that starts the move, and the one that moves another partition the other way if the
/// balance needs that. There is no step if the move is in progress.
pub(super) fn plan_move(
    poll: &StatusPoll,
    request: wire::MoveReplicaRequest,
) -> Result<Vec<PlannedStep>, ServerError> {
    let partition = PartitionId::new(request.partition);
    let (from, to) = (NodeId::new(request.from_node), NodeId::new(request.to_node));
    let (row, placed) = replica_on(poll, partition, from)?;
    if placed.role == ReplicaRole::Leaving && from != to && row.on_node(to).is_some() {
        return Ok(Vec::new());
    }
    let step = move_step(poll, partition, from, to)?;
    let nodes: Vec<NodeRecord> = poll.nodes.values().map(|it| it.record.clone()).collect();
    let is_stable = |steps: &Vec<PlannedStep>| {
        let planned = plan(&nodes, &after_moves(&poll.table, steps), REPLICATION_FACTOR);
        planned
            .iter()
            .all(|it| matches!(it.change, PlacementChange::Prefer(_)))
    };
    // Swap the oldest replica first, because a newer one may come from an earlier manual move.
    let mut others: Vec<_> = poll.table.replicas_of(to).collect();
    others.sort_by_key(|(_, placed)| placed.replica);
    let others = others.into_iter().map(|(other, _)| other);
    let swaps = others.filter_map(|other| Some(vec![step, move_step(poll, other, to, from).ok()?]));
    let mut candidates = std::iter::once(vec![step]).chain(swaps);
    candidates.find(is_stable).ok_or_else(|| {
        rejected(format!(
            "partition {partition} cannot stay on node {to}, because replicas are balanced across \
             nodes and zones; choose another node, or wait until the current rebalance has finished"
        ))
    })
}

/// Writes the steps into the partition table.
pub(super) async fn write(
    node: &Node,
    steps: Vec<PlannedStep>,
) -> Result<wire::ChangeReplicaResponse, ServerError> {
    let mut response = wire::ChangeReplicaResponse::default();
    for step in steps {
        let partition = step.partition;
        let metadata = node.metadata();
        let written = metadata.change_placement(partition, step.expected_version, step.change);
        match written.await {
            Ok(_) if response.changed => response.swapped_partition = Some(partition.get()),
            Ok(_) => response.changed = true,
            // The requested move is stored, and the planner restores the balance.
            Err(_) if response.changed => {}
            Err(MetadataError::Conflict { .. }) => {
                let reason = format!("the placement of partition {partition} changed concurrently");
                return Err(ServerError::Conflict { reason });
            }
            Err(error) => {
                let reason =
                    format!("the placement of partition {partition} cannot be written: {error}");
                return Err(ServerError::Unavailable { reason });
            }
        }
    }
    Ok(response)
}

fn move_step(
    poll: &StatusPoll,
    partition: PartitionId,
    from: NodeId,
    to: NodeId,
) -> Result<PlannedStep, ServerError> {
    let (row, placed) = replica_on(poll, partition, from)?;
    if row.on_node(to).is_some() {
        return Err(rejected(format!(
            "node {to} already has a replica of partition {partition}; choose another node"
        )));
    }
    check_takes_replicas(poll, to)?;
    check_others_are_healthy(poll, partition, row, from)?;
    Ok(PlannedStep {
        partition,
        expected_version: row.version,
        change: PlacementChange::Add {
            node: to,
            replaces: Some(placed.replica),
        },
    })
}

/// The table once these moves have finished.
fn after_moves(table: &PartitionTable, steps: &[PlannedStep]) -> PartitionTable {
    let mut table = table.clone();
    for step in steps {
        if let PlacementChange::Add { node, replaces } = step.change {
            let replicas = &mut table.partitions[step.partition.get() as usize].replicas;
            for placed in replicas
                .iter_mut()
                .filter(|it| Some(it.replica) == replaces)
            {
                placed.node = node;
            }
        }
    }
    table
}

fn replica_on(
    poll: &StatusPoll,
    partition: PartitionId,
    node: NodeId,
) -> Result<(&PartitionPlacement, PlacedReplica), ServerError> {
    let row = poll
        .table
        .partition(partition)
        .ok_or_else(|| no_partition(partition))?;
    poll.nodes.get(&node).ok_or_else(|| no_node(node))?;
    let placed = row.on_node(node).ok_or_else(|| {
        rejected(format!(
            "node {node} has no replica of partition {partition}; `journeyctl partition describe \
             {partition}` lists its replicas"
        ))
    })?;
    Ok((row, *placed))
}

fn check_takes_replicas(poll: &StatusPoll, node: NodeId) -> Result<(), ServerError> {
    let polled = poll.nodes.get(&node).ok_or_else(|| no_node(node))?;
    let has_room = |report: &NodeReport| report.disk_fault() != DiskFault::Full;
    if polled.record.state == NodeState::Active && polled.report.as_ref().is_ok_and(has_room) {
        return Ok(());
    }
    Err(rejected(format!(
        "node {node} cannot take a new replica: it must be active, respond and have free disk \
         space; see `journeyctl cluster health`"
    )))
}

/// Checks that the partition does not depend on its replica on `node`.
fn check_others_are_healthy(
    poll: &StatusPoll,
    partition: PartitionId,
    row: &PartitionPlacement,
    node: NodeId,
) -> Result<(), ServerError> {
    if !row.is_settled() {
        return Err(rejected(format!(
            "a replica of partition {partition} is moving; wait until the move has finished"
        )));
    }
    let group = poll.partition(partition, row);
    let mut others = group.replicas.iter().filter(|view| view.node != node);
    match others.find(|view| !group.votes(view) || !group.is_in_order(view)) {
        None => Ok(()),
        Some(view) => Err(rejected(format!(
            "the replica of partition {partition} on node {} is not healthy, so the one on node \
             {node} is still needed; see `journeyctl partition describe {partition}`",
            view.node
        ))),
    }
}

const fn rejected(reason: String) -> ServerError {
    ServerError::Precondition { reason }
}

#[cfg(test)]
mod tests;
