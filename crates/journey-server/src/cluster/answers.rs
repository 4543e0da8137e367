//! Converts a status poll to API responses.

use std::collections::{BTreeMap, BTreeSet};

use journey_consensus::{NodeState, PartitionPlacement, ReplicaRole};
use journey_proto::v1 as wire;
use journey_types::{NodeId, PartitionId};
use journey_wire::timestamp_to_wire;

use super::findings::{PartitionVerdict, findings, health_of, is_zone_safe, judge};
use super::resize_status::recommended_partitions;
use super::status_poll::{GroupView, PolledNode, ReplicaView, StatusPoll};
use super::table::{cluster_id_text, range_to_wire};

/// A status poll with the health of every partition.
#[derive(Debug)]
pub(super) struct JudgedPoll<'s> {
    poll: &'s StatusPoll,
    verdicts: BTreeMap<PartitionId, PartitionVerdict>,
}

impl<'s> JudgedPoll<'s> {
    pub(super) fn of(poll: &'s StatusPoll) -> Self {
        let verdict = |(partition, placement): (PartitionId, &PartitionPlacement)| {
            let group = poll.partition(partition, placement);
            (partition, judge(poll, partition, placement, &group))
        };
        let verdicts = poll.table.iter().map(verdict).collect();
        Self { poll, verdicts }
    }

    /// The cluster as a whole.
    pub(super) fn status(&self) -> wire::GetStatusResponse {
        let poll = self.poll;
        let findings = findings(poll, &self.verdicts);
        let nodes = poll.nodes.values();
        let zones: BTreeSet<&str> = nodes.map(|node| node.record.place.zone.as_str()).collect();
        wire::GetStatusResponse {
            cluster_id: cluster_id_text(poll.cluster),
            founded_at: Some(timestamp_to_wire(poll.founded_at)),
            asked_node: poll.asked.get(),
            version: poll.version,
            health: health_of(&findings).into(),
            findings,
            metadata: Some(self.metadata()),
            partitions: Some(self.sums()),
            nodes: self.nodes(),
            zones: count(zones.len()),
            zone_safe: is_zone_safe(poll, &self.metadata_voters()),
            resize: None,
            recommended_partitions: recommended_partitions(poll).unwrap_or(0),
        }
    }

    fn metadata(&self) -> wire::MetadataGroup {
        let group = self.poll.metadata_group();
        let leader = group.leader();
        wire::MetadataGroup {
            leader_node: leader.map_or(0, |(node, _)| node.get()),
            term: leader.map_or(0, |(_, report)| report.term),
            voter_nodes: self
                .metadata_voters()
                .into_iter()
                .map(NodeId::get)
                .collect(),
        }
    }

    fn metadata_voters(&self) -> BTreeSet<NodeId> {
        let group = self.poll.metadata_group();
        let voters = group.replicas.iter().filter(|view| group.votes(view));
        voters.map(|view| view.node).collect()
    }

    fn sums(&self) -> wire::PartitionSums {
        let wanted = self.poll.replicas_wanted();
        let number = |is_counted: &dyn Fn(&PartitionVerdict) -> bool| {
            let counted = self.verdicts.values().filter(|verdict| is_counted(verdict));
            count(counted.count())
        };
        wire::PartitionSums {
            total: count(self.verdicts.len()),
            led: number(&|verdict| verdict.leader.is_some()),
            under_replicated: number(&|verdict| verdict.n_in_order < wanted),
            moving: number(&|verdict| verdict.is_moving),
            replicas_wanted: count(wanted),
        }
    }

    /// Every node.
    pub(super) fn nodes(&self) -> Vec<wire::ClusterNode> {
        let voters = self.metadata_voters();
        let nodes = self.poll.nodes.values();
        nodes.map(|node| self.node(node, &voters)).collect()
    }

    fn node(&self, node: &PolledNode, voters: &BTreeSet<NodeId>) -> wire::ClusterNode {
        let record = &node.record;
        let report = node.report.as_ref().ok();
        let led = self.verdicts.values();
        let led = led.filter(|verdict| verdict.leader == Some(record.id));
        wire::ClusterNode {
            node: record.id.get(),
            state: state_to_wire(record.state).into(),
            api_address: record.place.api_address.clone(),
            peer_address: record.place.peer_address.clone(),
            zone: record.place.zone.clone(),
            weight: record.place.weight,
            answers: report.is_some(),
            silence: node.report.as_ref().err().cloned().unwrap_or_default(),
            serving: report.is_some_and(|report| report.serving),
            problems: report.map_or_else(Vec::new, |report| report.problems.clone()),
            leads: count(led.count()),
            replicas: count(self.poll.table.replicas_of(record.id).count()),
            release: report.map_or_else(String::new, |report| report.release.clone()),
            up_seconds: report.map_or(0, |report| report.up_seconds),
            metadata_voter: voters.contains(&record.id),
            disk_free_bytes: report.map_or(0, |report| report.disk_free_bytes),
            effects_waiting: report.map_or(0, |report| report.effects_waiting),
            timers_due: report.map_or(0, |report| report.timers_due),
            drains_leaders: report.is_some_and(|report| report.drains_leaders),
            backup: report.and_then(|report| report.backup.clone()),
        }
    }

    /// Every partition.
    pub(super) fn partitions(&self) -> Vec<wire::Partition> {
        let rows = self.poll.table.iter();
        rows.filter_map(|(partition, _)| self.partition(partition))
            .collect()
    }

    /// One partition.
    pub(super) fn partition(&self, partition: PartitionId) -> Option<wire::Partition> {
        let placement = self.poll.table.partition(partition)?;
        let verdict = self.verdicts.get(&partition)?;
        let group = self.poll.partition(partition, placement);
        let leader = group.leader().map(|(_, report)| report);
        let last_index = leader.map_or(0, |leader| leader.last_index);
        let ranges = self.poll.layout.slots.ranges_of(partition);
        let slot_ranges: Vec<_> = ranges.map(|it| range_to_wire(it, partition)).collect();
        let first_range = slot_ranges.first().copied().unwrap_or_default();
        let preferred = placement.replica(placement.preferred);
        Some(wire::Partition {
            partition: partition.get(),
            health: verdict.health.into(),
            problems: verdict.problems.clone(),
            leader_node: verdict.leader.map_or(0, NodeId::get),
            term: leader.map_or(0, |leader| leader.term),
            preferred_node: preferred.map_or(0, |placed| placed.node.get()),
            last_index,
            first_slot: first_range.first_slot,
            last_slot: first_range.last_slot,
            slot_ranges,
            replicas: group
                .replicas
                .iter()
                .map(|view| replica(&group, view, last_index))
                .collect(),
            version: placement.version,
        })
    }
}

fn replica(
    group: &GroupView<'_>,
    view: &ReplicaView<'_>,
    last_index: u64,
) -> wire::PartitionReplica {
    let report = view.report.as_ref().ok();
    let leads = group.leader().map(|(node, _)| node) == Some(view.node);
    let applied_index = report.map_or(0, |report| report.applied_index);
    wire::PartitionReplica {
        replica: view.replica.get(),
        node: view.node.get(),
        role: role_to_wire(view.role).into(),
        leads,
        answers: report.is_some(),
        votes: group.votes(view),
        follows: group.is_in_order(view),
        term: report.map_or(0, |report| report.term),
        last_index: report.map_or(0, |report| report.last_index),
        applied_index,
        lag: report.map_or(0, |_| last_index.saturating_sub(applied_index)),
        problem: match &view.report {
            Ok(report) => report.problem.clone(),
            Err(reason) => reason.clone(),
        },
    }
}

fn count(number: usize) -> u32 {
    u32::try_from(number).unwrap_or(u32::MAX)
}

/// A node's state.
pub(super) const fn state_to_wire(state: NodeState) -> wire::cluster_node::State {
    match state {
        NodeState::Joining => wire::cluster_node::State::Joining,
        NodeState::Active => wire::cluster_node::State::Active,
        NodeState::Draining => wire::cluster_node::State::Draining,
        NodeState::Down => wire::cluster_node::State::Down,
        NodeState::Removed => wire::cluster_node::State::Removed,
    }
}

const fn role_to_wire(role: ReplicaRole) -> wire::partition_replica::Role {
    match role {
        ReplicaRole::Voter => wire::partition_replica::Role::Voter,
        ReplicaRole::Joining => wire::partition_replica::Role::Joining,
        ReplicaRole::Leaving => wire::partition_replica::Role::Leaving,
    }
}

#[cfg(test)]
mod tests;
