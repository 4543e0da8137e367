//! Reports a recovery from quorum loss to the cluster before this node processes any command.

use std::sync::Arc;

use journey_consensus::{
    AuditNote, MajorityLoss, MetadataError, MetadataHandle, NodeState, PartitionPlacement,
    PlacementChange, ReplicaRole,
};
use journey_node::clock::SystemClock;
use journey_node::layout::Layout;
use journey_node::node_error::NodeError;
use journey_node::restore_hold::RestoreHold;
use journey_partition::Clock as _;
use journey_storage::Engine;
use journey_types::{NodeId, PartitionId, TimeSpan};

use super::ASK_INTERVAL;
use super::wait::Wait;
use crate::local_member::LocalMember;

/// Delay before the next incarnation begins, so that all nodes learn of it in time and assign the
/// same effect IDs.
const INCARNATION_BEGINS_AFTER: TimeSpan = TimeSpan::from_ms(2_000);

/// Reports a pending recovery, if any, and retries until the cluster has recorded it.
pub(super) async fn tell(
    metadata: &MetadataHandle,
    state: &Arc<dyn Engine>,
    local_member: &LocalMember,
    own: NodeId,
) -> Result<(), NodeError> {
    let Some(loss) = MajorityLoss::read(state)? else {
        return Ok(());
    };
    if !loss.is_done {
        return Err(NodeError::HalfRecovered);
    }
    let mut wait = Wait::default();
    let mut said = |error: MetadataError| {
        let reason = format!("reporting the recovery to the cluster: {error}");
        wait.goes_on(local_member, reason);
    };
    while let Err(error) = hold(metadata, &loss).await {
        said(error);
        tokio::time::sleep(ASK_INTERVAL).await;
    }
    while let Err(error) = begin_incarnation(metadata, &loss).await {
        said(error);
        tokio::time::sleep(ASK_INTERVAL).await;
    }
    while let Err(error) = forget(metadata, &loss, own).await {
        said(error);
        tokio::time::sleep(ASK_INTERVAL).await;
    }
    tracing::warn!(
        recovered = loss.recovered,
        "continuing with recovered data; later changes are lost unless the restore log has them"
    );
    MajorityLoss::clear(state)?;
    Ok(())
}

/// Holds the cluster as after a restore, because the lost nodes may have sent more messages, and
/// may have received refusals.
async fn hold(metadata: &MetadataHandle, loss: &MajorityLoss) -> Result<(), MetadataError> {
    let latest = metadata.latest().await?;
    let Some(identity) = latest.identity() else {
        return Ok(());
    };
    // A move can carry outdated customers into any partition.
    let is_resizing = Layout::of(&latest).is_ok_and(|it| it.resize.is_some());
    let placements = (0..).zip(&latest.table().partitions);
    let unapplied = placements.filter_map(|(id, placement)| {
        let has_survivor = (placement.replicas.iter()).any(|it| !loss.lost.contains(&it.node));
        let is_recovered = loss.partitions.contains(&PartitionId::new(id));
        (is_recovered || (is_resizing && has_survivor)).then_some(id)
    });
    let backup_at_ms = loss.data_up_to_ms.max(identity.founded_at_ms);
    let hold = RestoreHold {
        backup_at_ms,
        restored_at_ms: SystemClock.now().unix_ms().max(backup_at_ms + 1),
        unapplied: unapplied.chain([RestoreHold::METADATA]).collect(),
        ends_itself: loss.skips_review,
        ..RestoreHold::default()
    };
    hold.begin(metadata, &loss.lost).await
}

/// Audits the recovery and begins the next incarnation. Workers may have seen the IDs of lost
/// effects, so those IDs must not be reused.
async fn begin_incarnation(
    metadata: &MetadataHandle,
    loss: &MajorityLoss,
) -> Result<(), MetadataError> {
    let now = SystemClock.now();
    let note = AuditNote {
        at_ms: now.unix_ms(),
        caller: "journeyd recover".to_owned(),
        call: "Recover".to_owned(),
        subject: loss.recovered.clone(),
        call_id: 0,
    };
    metadata.audit(note).await?;
    metadata
        .begin_incarnation(now.plus(INCARNATION_BEGINS_AFTER))
        .await
}

/// Removes the replicas that the recovered groups dropped from the table, and marks lost nodes
/// down.
async fn forget(
    metadata: &MetadataHandle,
    loss: &MajorityLoss,
    own: NodeId,
) -> Result<(), MetadataError> {
    for partition in &loss.partitions {
        keep_only(metadata, *partition, own).await?;
    }
    let known = metadata.latest().await?;
    for id in &loss.lost {
        let node = known.node(*id).filter(|node| node.is_member());
        let Some(node) = node.filter(|node| node.state != NodeState::Down) else {
            continue;
        };
        metadata
            .set_node_state(*id, node.version, NodeState::Down)
            .await?;
    }
    Ok(())
}

/// Removes all replicas from a partition's row except this node's, which is the only voter. New
/// replicas are built from it.
async fn keep_only(
    metadata: &MetadataHandle,
    partition: PartitionId,
    own: NodeId,
) -> Result<(), MetadataError> {
    loop {
        let known = metadata.latest().await?;
        let row = known.placement(partition);
        let Some((row, change)) = row.and_then(|row| Some((row, next_step(row, own)?))) else {
            return Ok(());
        };
        metadata
            .change_placement(partition, row.version, change)
            .await?;
    }
}

/// The next step towards a row with one replica, or `None` when done.
fn next_step(row: &PartitionPlacement, own: NodeId) -> Option<PlacementChange> {
    let own = row.on_node(own)?;
    let other = |role| {
        let mut placed = row.of_role(role);
        let placed = placed.find(|placed| placed.replica != own.replica);
        placed.map(|placed| placed.replica)
    };
    match own.role {
        ReplicaRole::Leaving => Some(PlacementChange::Keep(own.replica)),
        ReplicaRole::Joining => Some(PlacementChange::Promoted(own.replica)),
        ReplicaRole::Voter => other(ReplicaRole::Joining)
            .map(PlacementChange::Retire)
            .or_else(|| other(ReplicaRole::Leaving).map(PlacementChange::Retired))
            .or_else(|| other(ReplicaRole::Voter).map(PlacementChange::Retire)),
    }
}

#[cfg(test)]
mod tests {
    use journey_consensus::{PlacedReplica, ReplicaId};

    use super::*;

    fn row(replicas: &[(u64, u64, ReplicaRole)]) -> PartitionPlacement {
        let replicas = replicas.iter().map(|(replica, node, role)| PlacedReplica {
            replica: ReplicaId::new(*replica),
            node: NodeId::new(*node),
            role: *role,
        });
        let replicas: Vec<_> = replicas.collect();
        PartitionPlacement {
            version: 9,
            preferred: replicas[0].replica,
            replicas,
        }
    }

    #[test]
    fn other_replicas_go_one_after_the_other() {
        use PlacementChange::{Keep, Promoted, Retire, Retired};
        use ReplicaRole::{Joining, Leaving, Voter};
        let step = |replicas: &[(u64, u64, ReplicaRole)]| next_step(&row(replicas), NodeId::new(1));
        let replica = ReplicaId::new;
        let voters = step(&[(1, 1, Voter), (2, 2, Voter), (3, 3, Voter)]);
        assert_eq!(voters, Some(Retire(replica(2))));
        let leaving = step(&[(1, 1, Voter), (2, 2, Leaving), (3, 3, Voter)]);
        assert_eq!(leaving, Some(Retired(replica(2))));
        // A leaving replica is not removed while another is joining.
        let joining = step(&[(1, 1, Voter), (2, 2, Leaving), (3, 3, Joining)]);
        assert_eq!(joining, Some(Retire(replica(3))));
        let replaced = step(&[(1, 1, Leaving), (3, 3, Joining)]);
        assert_eq!(replaced, Some(Keep(replica(1))));
        let promoted = step(&[(1, 1, Joining), (3, 3, Voter)]);
        assert_eq!(promoted, Some(Promoted(replica(1))));
        assert_eq!(step(&[(1, 1, Voter)]), None);
    }
}
