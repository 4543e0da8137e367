//! Manages node liveness, metadata voters and replica placement on the metadata group's leader.
//!
//! ```text
//!   each round: reports of all nodes ─► states ─► members of group 0 ─► placement steps
//! ```
//!
//! Only timing state is kept between rounds, such as each node's last response. All other state is
//! in the metadata, so the next leader can resume. Each change is a compare-and-set, so it is safe
//! for two nodes to act as leader at once.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::join_all;
use journey_consensus::placement::{REPLICATION_FACTOR, metadata_voters, plan_around};
use journey_consensus::{
    ConsensusError, GroupId, MetadataError, MetadataHandle, MetadataState, NodeRecord, NodeState,
    PartitionPlacement, PlacedReplica, PlacementChange, ReplicaId, ReplicaRole,
};
use journey_node::clock::monotonic_now;
use journey_node::job::{Job, JobSpec, Next, Scope, StopStage, next_change};
use journey_node::layout::found_groups;
use journey_node::member_calls;
use journey_proto::internal::{DiskFault, NodeReport};
use journey_transport::Dialer;
use journey_types::NodeId;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::damage;
use crate::leadership_transfer::may_lead;
use crate::local_member::LocalMember;
use crate::parts::MembershipParts;
use crate::report::report;

/// Interval between rounds. A metadata change starts the next round early.
const ROUND_PAUSE: Duration = Duration::from_secs(1);
/// The interval on a single node, where only a metadata change creates work.
const ROUND_PAUSE_ALONE: Duration = Duration::from_secs(30);
/// The minimum interval, so that consecutive changes do not cause a busy loop.
const ROUND_PAUSE_MIN: Duration = Duration::from_millis(50);
/// Maximum lag, in metadata log entries, at which a node counts as caught up.
const LAG_MAX: u64 = 64;
/// A node that has not responded for this long is the first to be replaced when replicas move.
const SILENCE_MAX: Duration = Duration::from_secs(5);
/// How long placement pauses after a manual move. A swap takes two writes, and the planner must not
/// correct the imbalance between them.
const MANUAL_MOVE_PAUSE: Duration = Duration::from_secs(2);

/// Tracks node states and plans replica placement. It is active on the leader of the metadata
/// group.
#[derive(Clone)]
pub(crate) struct MembershipController {
    changes: watch::Receiver<Arc<MetadataState>>,
    dialer: Dialer,
    metadata: MetadataHandle,
    own: NodeId,
    local_member: Arc<LocalMember>,
    cluster: u64,
    down_after: Duration,
    /// The time of each node's last response since this node became leader.
    heard: BTreeMap<NodeId, Instant>,
    /// The reports of the nodes that responded in this round.
    reports: BTreeMap<NodeId, NodeReport>,
    /// The newest replica that this controller has added or has seen joining.
    newest_replica: ReplicaId,
    placement_resumes_at: Instant,
}

impl Job for MembershipController {
    fn spec(&self) -> JobSpec {
        JobSpec {
            scope: Scope::Cluster,
            stop_stage: StopStage::Last,
            ..JobSpec::new("membership-controller")
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let state = Arc::clone(&self.changes.borrow_and_update());
        self.round(&state).await;
        let mut members = state.nodes().filter(|node| node.is_member());
        let is_alone = members.all(|node| node.id == self.own && node.state == NodeState::Active)
            && state.table().iter().all(|(_, it)| it.is_settled());
        Next::After(if is_alone {
            ROUND_PAUSE_ALONE
        } else {
            ROUND_PAUSE
        })
    }

    async fn changed(&mut self) {
        tokio::time::sleep(ROUND_PAUSE_MIN).await;
        next_change(&mut self.changes).await;
    }
}

impl MembershipController {
    pub(crate) fn new(parts: &MembershipParts) -> Self {
        let identity = parts.metadata.current().identity().copied();
        Self {
            changes: parts.metadata.watch_placement(),
            dialer: parts.own.directory.dialer(),
            metadata: parts.metadata.clone(),
            own: parts.node,
            local_member: Arc::clone(&parts.own),
            cluster: identity.map_or(0, |identity| identity.origin.cluster_id),
            down_after: parts.down_after,
            heard: BTreeMap::new(),
            reports: BTreeMap::new(),
            newest_replica: ReplicaId::FIRST,
            placement_resumes_at: monotonic_now(),
        }
    }

    async fn round(&mut self, state: &MetadataState) {
        self.listen(state).await;
        if let Err(error) = self.tend_states(state).await {
            tracing::debug!(%error, "failed to change a node's state");
        }
        if let Err(error) = self.tend_members(state).await {
            tracing::debug!(%error, "failed to change the metadata group's members");
        }
        if let Err(error) = self.remove_damaged(state).await {
            tracing::debug!(%error, "failed to remove a damaged replica");
        }
        if let Err(error) = found_groups(&self.metadata, |node| self.answered(node)).await {
            tracing::debug!(%error, "failed to create the groups of new partitions");
        }
        if let Err(error) = self.tend_placement().await {
            tracing::debug!(%error, "failed to change the placement");
        }
    }

    /// Polls all members for their reports.
    async fn listen(&mut self, state: &MetadataState) {
        let others = state.nodes().filter(|node| {
            node.is_member() && node.id != self.own && !node.place.peer_address.is_empty()
        });
        let (cluster, dialer) = (self.cluster, &self.dialer);
        let asked = others.map(|node| async move {
            let report = member_calls::report(dialer, &node.place.peer_address, false).await;
            let is_it =
                |report: &NodeReport| report.cluster == cluster && report.node == node.id.get();
            Some((node.id, report.ok().filter(is_it)?))
        });
        self.reports = join_all(asked).await.into_iter().flatten().collect();
        self.reports
            .insert(self.own, report(&self.local_member, false));
        let now = monotonic_now();
        for node in state.nodes().filter(|node| node.is_member()) {
            // A node without a peer address cannot be polled and counts as live.
            if node.place.peer_address.is_empty() {
                self.reports.entry(node.id).or_default();
            }
            // A node's timeout starts at its first poll, unless the node is marked as down.
            // Otherwise, each new leader would treat lost nodes as recovered.
            if self.answered(node.id) {
                self.heard.insert(node.id, now);
            } else if node.state != NodeState::Down {
                self.heard.entry(node.id).or_insert(now);
            }
        }
    }

    /// The time since the node's last response, or `Duration::MAX` if none is recorded.
    fn silence_of(&self, node: NodeId) -> Duration {
        let heard = self.heard.get(&node);
        heard.map_or(Duration::MAX, |heard| {
            monotonic_now().duration_since(*heard)
        })
    }

    /// Whether the node answered in this very round.
    fn answered(&self, node: NodeId) -> bool {
        self.reports.contains_key(&node)
    }

    /// How long a node may be silent. A node is not waited for if a newer node responds at its
    /// address, because its machine was started with an empty data directory.
    fn patience_with(&self, node: &NodeRecord, state: &MetadataState) -> Duration {
        let is_replaced = state.nodes().any(|other| {
            other.id > node.id
                && other.place.peer_address == node.place.peer_address
                && self.answered(other.id)
        });
        if is_replaced {
            SILENCE_MAX
        } else {
            self.down_after
        }
    }

    async fn tend_states(&self, state: &MetadataState) -> Result<(), MetadataError> {
        for node in state.nodes().filter(|node| node.is_member()) {
            let lag = self.metadata.group().lag_of(node.metadata_replica);
            let heard = Observation {
                silence: self.silence_of(node.id),
                down_after: self.patience_with(node, state),
                lag,
            };
            let Some(next) = heard.next_state(node) else {
                continue;
            };
            tracing::info!(
                node_id = node.id.get(),
                from = node.state.word(),
                to = next.word(),
                "node state changing"
            );
            self.metadata
                .set_node_state(node.id, node.version, next)
                .await?;
        }
        Ok(())
    }

    /// One change of the metadata group's members, if one is due.
    async fn tend_members(&self, state: &MetadataState) -> Result<(), ConsensusError> {
        let group = self.metadata.group();
        let membership = group.membership();
        let known = |replica: &ReplicaId| {
            membership.voters.contains(replica) || membership.learners.contains(replica)
        };
        let members: Vec<NodeRecord> = state
            .nodes()
            .filter(|node| node.is_member())
            .cloned()
            .collect();
        let is_reachable =
            |node: &&NodeRecord| node.id == self.own || !node.place.peer_address.is_empty();
        for node in members.iter().filter(is_reachable) {
            if !known(&node.metadata_replica) {
                tracing::info!(
                    node_id = node.id.get(),
                    "adding a metadata replica to a node"
                );
                return group.add_learner(node.metadata_replica).await;
            }
        }
        let wanted = metadata_voters(&members, &membership.voters, group.replica());
        // In an idle group, even a dead replica has no lag.
        let responds = |replica: ReplicaId| {
            let node = state.node_of_replica(GroupId::METADATA, replica);
            node.is_some_and(|node| self.answered(node.id))
        };
        let has_caught_up = |replica: &ReplicaId| {
            membership.voters.contains(replica)
                || (responds(*replica) && group.lag_of(*replica).is_some_and(|lag| lag <= LAG_MAX))
        };
        let has_quorum = wanted.iter().filter(|it| responds(**it)).count() * 2 > wanted.len();
        let is_due = membership.is_joint || wanted != membership.voters;
        let successor = self.successor(state, &wanted).await;
        // Two voters are only a step toward a transfer, and tolerate no failure.
        let is_useful = wanted.len() != 2 || successor.is_some() || membership.is_joint;
        if is_due && has_quorum && is_useful && wanted.iter().all(has_caught_up) {
            let voters: Vec<u64> = wanted.iter().map(|replica| replica.get()).collect();
            tracing::info!(?voters, "metadata group voters changing");
            return group.change_voters(wanted).await;
        }
        let ids: BTreeSet<ReplicaId> = members.iter().map(|node| node.metadata_replica).collect();
        for gone in membership
            .learners
            .iter()
            .filter(|replica| !ids.contains(replica))
        {
            group.remove_learner(*gone).await?;
        }
        if let Some(successor) = successor.filter(|_| !is_due) {
            group.transfer_leadership(successor).await?;
        }
        Ok(())
    }

    /// The other replica if two voters are wanted and it may lead. Two are wanted only while the
    /// leader drains. The successor then demotes the former leader.
    async fn successor(
        &self,
        state: &MetadataState,
        wanted: &BTreeSet<ReplicaId>,
    ) -> Option<ReplicaId> {
        let own = self.metadata.group().replica();
        let other = wanted.iter().copied().find(|it| *it != own);
        let other = other.filter(|_| wanted.len() == 2)?;
        let eligible = may_lead(&self.dialer, state, GroupId::METADATA, other).await;
        eligible.is_ok().then_some(other)
    }

    async fn remove_damaged(&self, state: &MetadataState) -> Result<(), MetadataError> {
        for (partition, placement) in state.table().iter() {
            if let Some(change) = damage::removal(partition, placement, &self.reports) {
                let partition_id = partition.get();
                tracing::warn!(partition_id, ?change, "rebuilding a damaged replica");
                self.metadata
                    .change_placement(partition, placement.version, change)
                    .await?;
            }
        }
        Ok(())
    }

    /// Pauses placement when a move appears that this controller did not start.
    fn pause_after_manual_move(&mut self, state: &MetadataState) {
        let rows = state.table().partitions.iter();
        for joining in rows.flat_map(|row| row.of_role(ReplicaRole::Joining)) {
            if joining.replica > self.newest_replica {
                self.newest_replica = joining.replica;
                self.placement_resumes_at = monotonic_now() + MANUAL_MOVE_PAUSE;
            }
        }
    }

    /// Writes the steps that the planner wants next.
    async fn tend_placement(&mut self) -> Result<(), MetadataError> {
        let state = self.metadata.current();
        self.pause_after_manual_move(&state);
        if monotonic_now() < self.placement_resumes_at {
            return Ok(());
        }
        let nodes: Vec<NodeRecord> = state.nodes().cloned().collect();
        let members = nodes.iter().filter(|node| node.is_member());
        let silent: BTreeSet<NodeId> = members
            .map(|node| node.id)
            .filter(|node| self.silence_of(*node) > SILENCE_MAX)
            .collect();
        let full: BTreeSet<NodeId> = (self.reports.iter())
            .filter(|(_, report)| report.disk_fault() == DiskFault::Full)
            .map(|(node, _)| *node)
            .collect();
        // While a large cluster rebalances, a plan takes long enough to delay requests.
        let table = Arc::clone(state.table());
        let plan = move || plan_around(&nodes, &silent, &full, &table, REPLICATION_FACTOR);
        let steps = match tokio::task::spawn_blocking(plan).await {
            Err(error) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
            steps => steps.unwrap_or_default(),
        };
        for step in steps {
            let placement = state.table().partition(step.partition);
            if !placement.is_some_and(|placement| self.may_take(placement, step.change)) {
                continue;
            }
            let group_id = GroupId::of_partition(step.partition);
            tracing::info!(%group_id, partition_id = step.partition.get(), change = ?step.change, "placement changing");
            let index = self
                .metadata
                .change_placement(step.partition, step.expected_version, step.change)
                .await?;
            if matches!(step.change, PlacementChange::Add { .. }) {
                self.newest_replica = ReplicaId::new(index);
            }
        }
        Ok(())
    }

    /// Whether a planned change is safe, given the nodes that responded in this round.
    fn may_take(&self, placement: &PartitionPlacement, change: PlacementChange) -> bool {
        let spares = |replica| can_spare(placement, replica, |node| self.answered(node));
        match change {
            PlacementChange::Add { node, replaces } => {
                let report = self.reports.get(&node);
                let has_room = report.is_some_and(|it| it.disk_fault() != DiskFault::Full);
                has_room && replaces.is_none_or(spares)
            }
            PlacementChange::Retire(replica) => spares(replica),
            PlacementChange::Promoted(_)
            | PlacementChange::Retired(_)
            | PlacementChange::Keep(_)
            | PlacementChange::Prefer(_) => true,
        }
    }
}

/// Whether a replica can be removed. A responsive replica is kept while another is unresponsive,
/// because the remaining replicas might lack a quorum.
fn can_spare(
    placement: &PartitionPlacement,
    replica: ReplicaId,
    answers: impl Fn(NodeId) -> bool,
) -> bool {
    let is_silent = |placed: &&PlacedReplica| !answers(placed.node);
    let mut silent = placement.replicas.iter().filter(is_silent);
    silent.next().is_none_or(|placed| placed.replica == replica)
        || silent.any(|it| it.replica == replica)
}

/// The inputs for a node's state transition.
#[derive(Debug, Clone, Copy)]
struct Observation {
    /// The time since the node's last response.
    silence: Duration,
    down_after: Duration,
    /// The lag of the node's metadata replica in log entries, if known.
    lag: Option<u64>,
}

impl Observation {
    fn next_state(self, node: &NodeRecord) -> Option<NodeState> {
        let is_there = self.silence < SILENCE_MAX;
        match node.state {
            NodeState::Joining | NodeState::Active | NodeState::Draining
                if self.silence > self.down_after =>
            {
                Some(NodeState::Down)
            }
            // A node can host replicas once its metadata has caught up.
            NodeState::Joining => {
                let has_copy = self.lag.is_some_and(|lag| lag <= LAG_MAX);
                (has_copy && is_there).then_some(NodeState::Active)
            }
            NodeState::Down if is_there && node.drains => Some(NodeState::Draining),
            NodeState::Down => is_there.then_some(NodeState::Active),
            NodeState::Active | NodeState::Draining | NodeState::Removed => None,
        }
    }
}

#[cfg(test)]
mod tests;
