//! Decides when damaged data can be discarded: only while the other nodes work without it.

use std::collections::BTreeMap;

use futures::future::join_all;
use journey_consensus::{PartitionPlacement, PlacedReplica, PlacementChange, ReplicaRole};
use journey_node::member_calls;
use journey_proto::internal::{NodeReport, ReplicaReport};
use journey_transport::Dialer;
use journey_types::{NodeId, PartitionId};

/// The change that removes a partition's damaged replica. The planner then adds a new replica.
///
/// Returns `None` unless all other replicas are intact and their nodes respond, because the
/// remaining voters have to commit the change.
pub(crate) fn removal(
    partition: PartitionId,
    placement: &PartitionPlacement,
    reports: &BTreeMap<NodeId, NodeReport>,
) -> Option<PlacementChange> {
    let is_damaged = |placed: &PlacedReplica| {
        let mut damaged = reports
            .get(&placed.node)
            .into_iter()
            .flat_map(|it| &it.damaged_replicas);
        damaged.any(|it| it.partition == partition.get() && it.replica == placed.replica.get())
    };
    let works = |placed: &PlacedReplica| {
        let report = reports.get(&placed.node);
        // A problem of another partition does not matter.
        let is_up = report.is_some_and(|report| {
            let mut problems = report.typed_problems.iter();
            problems.all(|it| it.partition.is_some_and(|other| other != partition.get()))
        });
        is_up && !is_damaged(placed)
    };
    let damaged = placement
        .replicas
        .iter()
        .find(|placed| is_damaged(placed))?;
    let mut others = placement.replicas.iter().filter(|it| *it != damaged);
    if placement.replicas.len() == 1 || !others.all(works) {
        return None;
    }
    let retire = PlacementChange::Retire(damaged.replica);
    match damaged.role {
        ReplicaRole::Voter => placement.is_settled().then_some(retire),
        // The replica that it was to replace stays.
        ReplicaRole::Joining => {
            let leaving = placement.of_role(ReplicaRole::Leaving).next();
            Some(leaving.map_or(retire, |it| PlacementChange::Keep(it.replica)))
        }
        ReplicaRole::Leaving => None,
    }
}

/// The reports of the nodes of this cluster that respond at these addresses.
pub async fn reports_of(dialer: &Dialer, cluster: u64, peers: &[String]) -> Vec<NodeReport> {
    let asked = peers
        .iter()
        .map(|peer| member_calls::report(dialer, peer, true));
    let reports = join_all(asked).await.into_iter().flatten();
    reports.filter(|report| report.cluster == cluster).collect()
}

/// Whether these nodes alone have an intact quorum of the metadata group and of every partition.
///
/// A resize may have added partitions since the caller counted them, so each further group that is
/// reported with several voters needs a quorum too.
#[must_use]
pub fn have_all_quorums(reports: &[NodeReport], n_partitions: u32) -> bool {
    let has_quorum = |group: u32| {
        let replicas = reports.iter().flat_map(|report| &report.replicas);
        let replicas = replicas.filter(|it| it.group == group && it.problem.is_empty());
        let replicas: BTreeMap<u64, &ReplicaReport> = replicas.map(|it| (it.replica, it)).collect();
        // Judged by the newest term, in which a replica knows the current voters.
        let newest = replicas.values().max_by_key(|it| (it.term, it.last_index));
        newest.is_some_and(|newest| {
            let present = newest.voters.iter().filter(|it| replicas.contains_key(it));
            newest.leader != 0 && present.count() * 2 > newest.voters.len()
        })
    };
    let replicas = reports.iter().flat_map(|report| &report.replicas);
    let added = replicas.filter(|it| it.group > n_partitions && it.voters.len() > 1);
    let mut groups = (0..=n_partitions).chain(added.map(|it| it.group));
    reports.iter().all(|it| it.damaged_replicas.is_empty()) && groups.all(has_quorum)
}

#[cfg(test)]
mod tests;
