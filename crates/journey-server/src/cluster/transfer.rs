//! Manual leadership transfer. The preferred leader is first stored in the partition table, so that
//! the change persists, and leadership is then transferred immediately.

use journey_consensus::placement::{REPLICATION_FACTOR, plan};
use journey_consensus::{
    MetadataError, MetadataState, NodeRecord, NodeState, PartitionPlacement, PartitionTable,
    PlacedReplica, PlacementChange, ReplicaId, ReplicaRole,
};
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::router::scope::{RequestScope, peer_request};
use journey_node::routes::Target;
use journey_proto::v1 as wire;
use journey_proto::v1::cluster_service_client::ClusterServiceClient;
use journey_types::{NodeId, PartitionId};
use tonic::Status;

use crate::limits::{TRANSFER_SEEN_MAX, WRITE_ATTEMPTS_MAX};

/// Executes the request on the partition's leader.
pub(super) async fn transfer(
    node: &Node,
    scope: &RequestScope,
    request: wire::TransferLeaderRequest,
) -> Result<wire::TransferLeaderResponse, Status> {
    let partition = PartitionId::new(request.partition);
    let to = NodeId::new(request.to_node);
    let target = transfer_target(&node.metadata().current(), partition, to)?;
    match node.target_for(scope, partition)? {
        Target::There(leader) => {
            let call = |channel| async move {
                let mut service = ClusterServiceClient::new(channel);
                service.transfer_leader(peer_request(request, &[])).await
            };
            node.forward(partition, leader, call).await
        }
        Target::Here(handle) if !handle.leads() => Err(node.not_leader(partition).into()),
        Target::Here(_) => {
            let from = node.routes().own();
            let metadata = node.metadata().current();
            let row = metadata.placement(partition);
            if row.is_some_and(|row| row.preferred != target.replica) {
                let nodes: Vec<NodeRecord> = metadata.nodes().cloned().collect();
                let table = metadata.table().as_ref();
                if let Some((other, replica)) = exchange(&nodes, table, partition, target)? {
                    prefer(node, other, replica).await?;
                }
                prefer(node, partition, target.replica).await?;
            }
            if from == Some(to) {
                return Ok(unchanged(to));
            }
            let transferred = node
                .status_source()
                .transfer(partition, target.replica)
                .await;
            if let Err(reason) = transferred
                && !is_led_by(node, partition, to).await
            {
                let reason = format!(
                    "node {to} has not taken over partition {partition} yet; the transfer is retried automatically: {reason}"
                );
                return Err(ServerError::Unavailable { reason }.into());
            }
            Ok(wire::TransferLeaderResponse {
                changed: true,
                from_node: from.map_or(0, NodeId::get),
                to_node: to.get(),
            })
        }
    }
}

/// Waits briefly for `to` to become leader. The table change may already have started a transfer.
async fn is_led_by(node: &Node, partition: PartitionId, to: NodeId) -> bool {
    let mut table = node.routes().watch();
    let led = table.wait_for(|table| table.leaders.get(&partition) == Some(&to));
    let led = tokio::time::timeout(TRANSFER_SEEN_MAX, led).await;
    matches!(led, Ok(Ok(_)))
}

fn unchanged(to: NodeId) -> wire::TransferLeaderResponse {
    wire::TransferLeaderResponse {
        changed: false,
        from_node: to.get(),
        to_node: to.get(),
    }
}

/// The target replica, if it is eligible to lead.
fn transfer_target(
    metadata: &MetadataState,
    partition: PartitionId,
    to: NodeId,
) -> Result<PlacedReplica, ServerError> {
    let placement = metadata
        .placement(partition)
        .ok_or_else(|| no_partition(partition))?;
    let node = metadata.node(to).filter(|node| node.is_member());
    let node = node.ok_or_else(|| ServerError::NotFound {
        kind: "node",
        name: to.to_string(),
        hint: "`journeyctl node list` lists the nodes",
    })?;
    let placed = placement.on_node(to).copied();
    let voter = placed.filter(|placed| placed.role == ReplicaRole::Voter);
    let voter = voter.ok_or_else(|| {
        let voters = placement.of_role(ReplicaRole::Voter);
        let voters: Vec<String> = voters.map(|placed| placed.node.to_string()).collect();
        ServerError::Precondition {
            reason: format!(
                "node {to} has no voting replica of partition {partition}; nodes {} have",
                voters.join(", ")
            ),
        }
    })?;
    if node.state != NodeState::Active {
        let state = node.state.word();
        return Err(ServerError::Precondition {
            reason: format!("node {to} is {state}: only active nodes can lead partitions"),
        });
    }
    Ok(voter)
}

/// The replica to which the planner would move the partition's leadership after `preferred` is
/// applied.
fn taken_back(
    nodes: &[NodeRecord],
    table: &PartitionTable,
    preferred: &[(PartitionId, ReplicaId)],
    partition: PartitionId,
) -> Option<ReplicaId> {
    let mut table = table.clone();
    for (of, replica) in preferred {
        let position = usize::try_from(of.get()).ok();
        let row = position.and_then(|position| table.partitions.get_mut(position));
        row?.preferred = *replica;
    }
    let steps = plan(nodes, &table, REPLICATION_FACTOR);
    steps.iter().find_map(|step| match step.change {
        PlacementChange::Prefer(replica) if step.partition == partition => Some(replica),
        PlacementChange::Prefer(_)
        | PlacementChange::Add { .. }
        | PlacementChange::Promoted(_)
        | PlacementChange::Retire(_)
        | PlacementChange::Keep(_)
        | PlacementChange::Retired(_) => None,
    })
}

/// Keeps leaders balanced. If the planner would undo the transfer, selects another partition whose
/// leadership moves off the target node.
fn exchange(
    nodes: &[NodeRecord],
    table: &PartitionTable,
    partition: PartitionId,
    target: PlacedReplica,
) -> Result<Option<(PartitionId, ReplicaId)>, ServerError> {
    let wanted = (partition, target.replica);
    if taken_back(nodes, table, &[wanted], partition).is_none() {
        return Ok(None);
    }
    let is_led = |row: &PartitionPlacement| {
        let preferred = row.replica(row.preferred);
        preferred.is_some_and(|placed| placed.node == target.node)
    };
    let others = table
        .iter()
        .filter(|(other, row)| *other != partition && is_led(row));
    // Consider every node, because the previous leader may not be the one with too few partitions.
    let mut other_ways = others.flat_map(|(other, row)| {
        let voters = row.of_role(ReplicaRole::Voter);
        let elsewhere = voters.filter(|placed| placed.node != target.node);
        elsewhere.map(move |placed| (other, placed.replica))
    });
    let found =
        other_ways.find(|goes| taken_back(nodes, table, &[wanted, *goes], partition).is_none());
    found.map(Some).ok_or_else(|| ServerError::Precondition {
        reason: format!(
            "leaders are balanced across the nodes: partition {partition} would move \
             back from node {} immediately, and no other partition can be swapped for it",
            target.node
        ),
    })
}

/// Stores the replica as the preferred leader in the partition table.
async fn prefer(
    node: &Node,
    partition: PartitionId,
    replica: ReplicaId,
) -> Result<(), ServerError> {
    let metadata = node.metadata();
    for _ in 0..WRITE_ATTEMPTS_MAX {
        let current = metadata.current();
        let Some(row) = current.placement(partition) else {
            return Err(no_partition(partition));
        };
        if row.preferred == replica {
            return Ok(());
        }
        let change = PlacementChange::Prefer(replica);
        match metadata
            .change_placement(partition, row.version, change)
            .await
        {
            Ok(_) => return Ok(()),
            Err(MetadataError::Conflict { .. }) => {}
            Err(error) => {
                return Err(ServerError::Unavailable {
                    reason: format!(
                        "the preferred leader of partition {partition} cannot be written: {error}"
                    ),
                });
            }
        }
    }
    Err(ServerError::Conflict {
        reason: format!("the placement of partition {partition} keeps changing concurrently"),
    })
}

pub(super) fn no_partition(partition: PartitionId) -> ServerError {
    ServerError::NotFound {
        kind: "partition",
        name: partition.to_string(),
        hint: "`journeyctl partition list` lists the partitions, numbered from 0",
    }
}

#[cfg(test)]
mod tests;
