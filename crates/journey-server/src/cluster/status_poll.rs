//! A status poll of the cluster: the desired state from the metadata, and each node's actual state.
//!
//! ```text
//!   metadata (nodes, table) ─┐
//!   reports of all nodes ────┴─► StatusPoll ─► GroupView of each group ─► findings, answers
//! ```
//!
//! A replica that claims to lead counts as leader only if a majority of its voters respond and
//! follow it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures::future::join_all;
use journey_consensus::limits::TRANSFER_LAG_MAX;
use journey_consensus::placement::replicas_wanted;
use journey_consensus::{
    GroupId, NodeRecord, PartitionPlacement, PartitionTable, ReplicaId, ReplicaRole,
};
use journey_node::layout::Layout;
use journey_node::limits::STATUS_POLL_ANSWER_MAX;
use journey_node::node::Node;
use journey_node::restore_hold::RestoreHold;
use journey_node::status_source::StatusSource;
use journey_proto::internal::{NodeReport, ReplicaReport};
use journey_types::{NodeId, PartitionId, Timestamp};
use tokio::sync::Mutex;
use tokio::time::Instant;

/// A member node and its report.
#[derive(Debug, Clone)]
pub(super) struct PolledNode {
    pub(super) record: NodeRecord,
    /// The report, or the reason why it is missing.
    pub(super) report: Result<NodeReport, String>,
}

/// The cluster at one moment, as far as one node can see it.
#[derive(Debug, Clone)]
pub(super) struct StatusPoll {
    /// The node that ran the poll.
    pub(super) asked: NodeId,
    pub(super) cluster: u64,
    pub(super) founded_at: Timestamp,
    pub(super) version: u64,
    pub(super) nodes: BTreeMap<NodeId, PolledNode>,
    pub(super) table: Arc<PartitionTable>,
    pub(super) layout: Arc<Layout>,
    pub(super) restore_hold: Option<RestoreHold>,
    /// The nodes that a recovery has declared lost.
    pub(super) lost: Vec<u64>,
}

/// The desired and actual state of one replica.
#[derive(Debug, Clone)]
pub(super) struct ReplicaView<'s> {
    pub(super) replica: ReplicaId,
    pub(super) node: NodeId,
    pub(super) role: ReplicaRole,
    /// The node's report on the replica, or the reason why it is missing.
    pub(super) report: Result<&'s ReplicaReport, String>,
}

/// The replicas and the leader of one group.
#[derive(Debug, Clone)]
pub(super) struct GroupView<'s> {
    pub(super) replicas: Vec<ReplicaView<'s>>,
    /// The replica that claims leadership in the highest term.
    claims: Option<(NodeId, &'s ReplicaReport)>,
    /// Whether a majority of its voters follows it.
    has_majority: bool,
}

impl StatusPoll {
    /// Polls all member nodes concurrently.
    async fn take(node: &Node, own: NodeId) -> Self {
        let (source, metadata) = (node.status_source(), node.metadata().current());
        let layout = node.layout();
        let identity = metadata.identity();
        let cluster = identity.map_or(0, |identity| identity.origin.cluster_id);
        let members = metadata.nodes().filter(|node| node.is_member());
        let asked = members.map(|record| async move {
            let report = if record.id == own {
                Ok(source.own())
            } else {
                ask(source, cluster, record).await
            };
            let record = record.clone();
            (record.id, PolledNode { record, report })
        });
        Self {
            asked: own,
            cluster,
            founded_at: Timestamp::from_unix_ms(
                identity.map_or(0, |identity| identity.founded_at_ms),
            ),
            version: metadata.map_version(),
            nodes: join_all(asked).await.into_iter().collect(),
            table: Arc::clone(metadata.table()),
            layout,
            restore_hold: RestoreHold::of(&metadata),
            lost: RestoreHold::lost_nodes(&metadata),
        }
    }

    /// Replicas that each partition should have.
    pub(super) fn replicas_wanted(&self) -> usize {
        replicas_wanted(self.nodes.values().map(|node| &node.record))
    }

    /// A partition's group.
    pub(super) fn partition(
        &self,
        partition: PartitionId,
        placement: &PartitionPlacement,
    ) -> GroupView<'_> {
        let placed = placement.replicas.iter();
        let placed = placed.map(|placed| (placed.replica, placed.node, placed.role));
        self.group(GroupId::of_partition(partition), placed)
    }

    /// The metadata group: every node has a replica, some vote.
    pub(super) fn metadata_group(&self) -> GroupView<'_> {
        let placed = self.nodes.values().map(|node| {
            let record = &node.record;
            (record.metadata_replica, record.id, ReplicaRole::Voter)
        });
        self.group(GroupId::METADATA, placed)
    }

    fn group(
        &self,
        group: GroupId,
        placed: impl Iterator<Item = (ReplicaId, NodeId, ReplicaRole)>,
    ) -> GroupView<'_> {
        let replicas = placed.map(|(replica, node, role)| ReplicaView {
            replica,
            node,
            role,
            report: self.report_of(group, replica, node),
        });
        GroupView::of(replicas.collect())
    }

    fn report_of(
        &self,
        group: GroupId,
        replica: ReplicaId,
        node: NodeId,
    ) -> Result<&ReplicaReport, String> {
        let Some(polled) = self.nodes.get(&node) else {
            return Err(format!("node {node} is no longer a member"));
        };
        let report = polled.report.as_ref();
        let report = report.map_err(|silence| format!("node {node} does not answer: {silence}"))?;
        let found = report
            .replicas
            .iter()
            .find(|found| found.group == group.get() && found.replica == replica.get());
        found.ok_or_else(|| format!("node {node} does not run it, or not yet"))
    }
}

async fn ask(
    source: &dyn StatusSource,
    cluster: u64,
    record: &NodeRecord,
) -> Result<NodeReport, String> {
    let address = record.place.peer_address.clone();
    if address.is_empty() {
        return Err("it has no address for other nodes; start it with --peer-listen".to_owned());
    }
    let asked = tokio::time::timeout(STATUS_POLL_ANSWER_MAX, source.ask(address.clone())).await;
    let report = asked.map_err(|_| {
        let seconds = STATUS_POLL_ANSWER_MAX.as_secs();
        format!("{address} accepts a connection but does not respond for {seconds} s")
    })??;
    if (report.cluster, report.node) != (cluster, record.id.get()) {
        return Err(format!(
            "node {} of cluster {:016x} answers at {address}",
            report.node, report.cluster
        ));
    }
    Ok(report)
}

impl<'s> GroupView<'s> {
    fn of(replicas: Vec<ReplicaView<'s>>) -> Self {
        let reports = || {
            replicas
                .iter()
                .filter_map(|view| Some((view.node, *view.report.as_ref().ok()?)))
        };
        let claims = reports()
            .filter(|(_, report)| report.is_leader && report.problem.is_empty())
            .max_by_key(|(_, report)| report.term);
        let has_majority = claims.is_some_and(|(_, leader)| {
            let voters: BTreeSet<u64> = leader.voters.iter().copied().collect();
            let behind = reports()
                .filter(|(_, report)| voters.contains(&report.replica) && follows(report, leader));
            behind.count() * 2 > voters.len()
        });
        Self {
            replicas,
            claims,
            has_majority,
        }
    }

    /// The leader's node and report, if a majority follows the leader.
    pub(super) fn leader(&self) -> Option<(NodeId, &'s ReplicaReport)> {
        self.claims.filter(|_| self.has_majority)
    }

    /// Whether the replica is the leader or an in-sync follower.
    pub(super) fn is_in_order(&self, view: &ReplicaView<'_>) -> bool {
        match (self.claims, &view.report) {
            (Some((_, leader)), Ok(report)) => {
                follows(report, leader) && lag_of(report, leader).is_none()
            }
            (Some(_) | None, Ok(_) | Err(_)) => false,
        }
    }

    /// Why the replica is unhealthy, if its node has reported on it.
    pub(super) fn problem_of(&self, view: &ReplicaView<'_>) -> Option<String> {
        let report = view.report.as_ref().ok()?;
        if !report.problem.is_empty() {
            return Some(report.problem.clone());
        }
        let (_, leader) = self.claims?;
        lag_of(report, leader)
    }

    /// Whether the leader lists the replica as a voter.
    pub(super) fn votes(&self, view: &ReplicaView<'_>) -> bool {
        let voters = self.claims.map(|(_, leader)| &leader.voters);
        voters.is_some_and(|voters| voters.contains(&view.replica.get()))
    }

    /// Number of in-sync voters.
    pub(super) fn n_in_order(&self) -> usize {
        let counted = self.replicas.iter();
        counted
            .filter(|view| self.votes(view) && self.is_in_order(view))
            .count()
    }

    /// Explains why the group has no leader with a majority.
    pub(super) fn why_no_leader(&self) -> String {
        if let Some((node, leader)) = self.claims {
            let n_voters = leader.voters.len();
            let n_behind = self.n_in_order();
            return format!(
                "node {node} reports that it leads, and {n_behind} of {n_voters} replicas follow it"
            );
        }
        let n_answer = self.replicas.iter().filter(|view| view.report.is_ok());
        let n_answer = n_answer.count();
        format!(
            "{n_answer} of {} replicas answer, and none of them leads",
            self.replicas.len()
        )
    }
}

fn follows(report: &ReplicaReport, leader: &ReplicaReport) -> bool {
    let is_one_of_it = report.leader == leader.replica || report.replica == leader.replica;
    report.problem.is_empty() && is_one_of_it && report.term == leader.term
}

/// Describes a follower's lag if it is stalled or too far behind. Some lag is normal under load,
/// because entries are in flight.
fn lag_of(report: &ReplicaReport, leader: &ReplicaReport) -> Option<String> {
    let lag = leader.last_index.saturating_sub(report.last_index);
    if leader.standing_still.contains(&report.replica) {
        return Some(format!("it is {lag} entries behind and is not catching up"));
    }
    (lag > TRANSFER_LAG_MAX).then(|| format!("it is {lag} entries behind and is catching up"))
}

/// Coalesces status polls. One poll runs at a time and serves all requests made before it started.
#[derive(Debug, Default)]
pub(super) struct StatusPolls {
    latest: Mutex<Option<(Instant, Arc<StatusPoll>)>>,
}

impl StatusPolls {
    /// Returns a poll that started after this call, so that earlier changes are visible.
    pub(super) async fn fresh(&self, node: &Node, own: NodeId) -> Arc<StatusPoll> {
        let asked_at = Instant::now();
        let mut latest = self.latest.lock().await;
        if let Some((began_at, poll)) = &*latest
            && *began_at >= asked_at
        {
            return Arc::clone(poll);
        }
        let began_at = Instant::now();
        let poll = Arc::new(StatusPoll::take(node, own).await);
        *latest = Some((began_at, Arc::clone(&poll)));
        poll
    }
}

#[cfg(test)]
pub(super) mod tests;
