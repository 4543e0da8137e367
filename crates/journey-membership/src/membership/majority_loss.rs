//! Tells the cluster, before this node decides anything, that some groups go on without most of
//! their voters.

use std::sync::Arc;

use journey_consensus::{
    AuditNote, MajorityLoss, MetadataError, MetadataHandle, NodeState, PartitionPlacement,
    PlacementChange, ReplicaRole,
};
use journey_node::clock::SystemClock;
use journey_node::node_error::NodeError;
use journey_partition::Clock as _;
use journey_storage::Engine;
use journey_types::{NodeId, PartitionId, StoredFormat, TimeSpan};

use super::ASK_INTERVAL;
use super::wait::Wait;
use crate::local_member::LocalMember;

/// The next incarnation begins so much later than now: every node has heard of it by then, and
/// gives effects the same ids.
const INCARNATION_BEGINS_AFTER: TimeSpan = TimeSpan::from_ms(2_000);

/// Returns when the cluster knows it; at once where there is nothing to tell.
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
        "groups recovered without most of their voters; data that only those voters had is lost"
    );
    MajorityLoss::clear(state)?;
    Ok(())
}

/// Records what was done, and begins the next incarnation of the cluster: a worker may know the ids
/// of effects that are lost, so no other effect gets them again.
async fn begin_incarnation(
    metadata: &MetadataHandle,
    loss: &MajorityLoss,
) -> Result<(), MetadataError> {
    // Releases before could not read it.
    if metadata.latest().await?.stored_format() < StoredFormat::CALLERS {
        return Ok(());
    }
    let now = SystemClock.now();
    let note = AuditNote {
        at_ms: now.unix_ms(),
        caller: "journeyd recover".to_owned(),
        call: "Recover".to_owned(),
        subject: loss.recovered.clone(),
    };
    metadata.audit(note).await?;
    metadata
        .begin_incarnation(now.plus(INCARNATION_BEGINS_AFTER))
        .await
}

/// Takes out of the table what the recovered groups have let go of, and says which nodes are down.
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

/// Takes all replicas out of a partition's row but the one on this node, which votes alone: others
/// are made anew from it.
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

/// The next step towards a row with one replica; `None` when it is there.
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
        // Nothing is let go of while something joins.
        let joining = step(&[(1, 1, Voter), (2, 2, Leaving), (3, 3, Joining)]);
        assert_eq!(joining, Some(Retire(replica(3))));
        let replaced = step(&[(1, 1, Leaving), (3, 3, Joining)]);
        assert_eq!(replaced, Some(Keep(replica(1))));
        let promoted = step(&[(1, 1, Joining), (3, 3, Voter)]);
        assert_eq!(promoted, Some(Promoted(replica(1))));
        assert_eq!(step(&[(1, 1, Voter)]), None);
    }
}
