//! Cluster health findings, each with a cause and advice. Health is based on leadership and
//! progress, not on process liveness.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use journey_consensus::{NodeState, PartitionPlacement, ReplicaRole};
use journey_node::limits::CLOCK_SKEW_MAX;
use journey_proto::internal::DiskFault;
use journey_proto::v1 as wire;
use journey_proto::v1::ClusterHealth;
use journey_types::{NodeId, PartitionId};
use journey_wire::FindingSubject;

use super::status_poll::{GroupView, PolledNode, StatusPoll};

/// The health assessment of one partition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct PartitionVerdict {
    pub(super) health: ClusterHealth,
    /// Why it is not healthy.
    pub(super) problems: Vec<String>,
    pub(super) leader: Option<NodeId>,
    pub(super) n_in_order: usize,
    pub(super) is_moving: bool,
}

/// Assesses the health of one partition.
pub(super) fn judge(
    poll: &StatusPoll,
    partition: PartitionId,
    placement: &PartitionPlacement,
    group: &GroupView<'_>,
) -> PartitionVerdict {
    let wanted = poll.replicas_wanted();
    let n_in_order = group.n_in_order();
    let leader = group.leader().map(|(node, _)| node);
    let mut problems = Vec::new();
    let stuck = leader.map_or_else(Vec::new, |node| stuck_at(poll, node, partition));
    let health = if leader.is_none() {
        problems.push(group.why_no_leader());
        ClusterHealth::Unhealthy
    } else if !stuck.is_empty() {
        problems.extend(stuck);
        ClusterHealth::Unhealthy
    } else if n_in_order < wanted {
        problems.push(format!("{n_in_order} of {wanted} replicas are healthy"));
        ClusterHealth::Degraded
    } else {
        ClusterHealth::Healthy
    };
    if health != ClusterHealth::Healthy {
        let silent = group.replicas.iter();
        let silent = silent.filter_map(|view| match &view.report {
            Err(reason) => Some(reason.clone()),
            Ok(_) => {
                let problem = group.problem_of(view)?;
                Some(format!("node {}: {problem}", view.node))
            }
        });
        problems.extend(silent);
    }
    PartitionVerdict {
        health,
        problems,
        leader,
        n_in_order,
        is_moving: !placement.is_settled(),
    }
}

/// The problems that a node reports for the partition: it has stopped, or makes no progress.
fn stuck_at(poll: &StatusPoll, node: NodeId, partition: PartitionId) -> Vec<String> {
    let Some(Ok(report)) = poll.nodes.get(&node).map(|node| &node.report) else {
        return Vec::new();
    };
    let problems = report.typed_problems.iter();
    let problems = problems.filter(|problem| problem.partition == Some(partition.get()));
    problems.map(|problem| problem.text.clone()).collect()
}

/// All findings, most severe first.
pub(super) fn findings(
    poll: &StatusPoll,
    verdicts: &BTreeMap<PartitionId, PartitionVerdict>,
) -> Vec<wire::Finding> {
    // A partition that a resize is still setting up has no customers, so it is not a problem.
    let mut verdicts = verdicts.clone();
    verdicts.retain(|partition, _| !poll.layout.is_empty(*partition));
    let verdicts = &verdicts;
    let mut findings = Vec::new();
    findings.extend(without_leader(verdicts));
    findings.extend(restore_finding(poll));
    for node in poll.nodes.values() {
        findings.extend(node_finding(
            node,
            poll.lost.contains(&node.record.id.get()),
            verdicts,
        ));
        findings.extend(disk_finding(node, verdicts));
        findings.extend(damage_finding(node));
        findings.extend(clock_finding(node));
        findings.extend(job_finding(node));
    }
    findings.extend(metadata_findings(poll));
    findings.extend(delivery_findings(poll));
    findings.extend(reported_findings(poll));
    findings.extend(under_replicated(poll, verdicts));
    findings.sort_by_key(|finding| std::cmp::Reverse(finding.severity));
    findings
}

/// The highest severity among the findings.
pub(super) fn health_of(findings: &[wire::Finding]) -> ClusterHealth {
    let worst = findings.iter().map(wire::Finding::severity).max();
    worst.unwrap_or(ClusterHealth::Healthy)
}

fn about_node(node: NodeId, severity: ClusterHealth, text: String, advice: &str) -> wire::Finding {
    FindingSubject::Node(node.get()).finding(severity, format!("node {node}"), text, advice)
}

fn restore_finding(poll: &StatusPoll) -> Option<wire::Finding> {
    let hold = poll.restore_hold.as_ref()?;
    let (state, advice) = if hold.is_drill {
        let advice = "a drill cannot be released; delete its data directories when you are done";
        ("a drill", advice)
    } else {
        let advice = "review it with `journeyctl restore status`, then run `journeyctl restore \
                      release`";
        ("held", advice)
    };
    let text = format!(
        "the cluster was restored from {} and is {state}: it dispatches nothing",
        journey_wire::restore_source(&hold.backup)
    );
    let label = "restore".to_owned();
    Some(FindingSubject::Restore.finding(ClusterHealth::Degraded, label, text, advice))
}

fn without_leader(verdicts: &BTreeMap<PartitionId, PartitionVerdict>) -> Option<wire::Finding> {
    let leaderless = || {
        verdicts
            .iter()
            .filter(|(_, verdict)| verdict.leader.is_none())
    };
    let (_, first) = leaderless().next()?;
    let which = ranges(leaderless().map(|(partition, _)| partition.get()));
    let why = first.problems.first().map_or("", String::as_str);
    Some(FindingSubject::Partitions.finding(
        ClusterHealth::Unhealthy,
        format!("partitions {which}"),
        format!("no leader with a quorum, so their events are rejected: {why}"),
        "an election takes about a second; if this persists, start the unreachable nodes: \
         a majority of the replicas must be available (journeyctl partition describe N)",
    ))
}

fn node_finding(
    node: &PolledNode,
    is_lost: bool,
    verdicts: &BTreeMap<PartitionId, PartitionVerdict>,
) -> Option<wire::Finding> {
    let record = &node.record;
    let report = match &node.report {
        Ok(report) if report.serving => return None,
        Ok(report) => report,
        Err(silence) => {
            let text = format!("does not answer ({}): {silence}", record.place.api_address);
            let advice = match record.state {
                _ if is_lost => {
                    "a recovery has declared it lost, so never start it again; start a new node, \
                     and then `journeyctl node remove` this one"
                }
                NodeState::Down => {
                    "its replicas are rebuilt on other nodes, if there are any; start it again \
                     with its --data-dir and it catches up, or start a new node and then \
                     `journeyctl node remove` this one"
                }
                NodeState::Joining
                | NodeState::Active
                | NodeState::Draining
                | NodeState::Removed => {
                    "start it again with its --data-dir and it catches up; after `cluster.down-after` its replicas are \
                     rebuilt elsewhere"
                }
            };
            return Some(about_node(record.id, ClusterHealth::Degraded, text, advice));
        }
    };
    let leads = verdicts
        .values()
        .any(|verdict| verdict.leader == Some(record.id));
    let severity = if leads {
        ClusterHealth::Unhealthy
    } else {
        ClusterHealth::Degraded
    };
    Some(about_node(
        record.id,
        severity,
        format!("not serving: {}", report.problems.join("; ")),
        "see its log and its /healthz?verbose for details",
    ))
}

/// A disk that is full or slow. A full disk rejects events for as long as its node leads.
fn disk_finding(
    node: &PolledNode,
    verdicts: &BTreeMap<PartitionId, PartitionVerdict>,
) -> Option<wire::Finding> {
    let (id, report) = (node.record.id, node.report.as_ref().ok()?);
    let leads = verdicts.values().any(|verdict| verdict.leader == Some(id));
    let full = format!(
        "its disk is nearly full ({} MiB free)",
        report.disk_free_bytes >> 20
    );
    let free_space = "free space or enlarge the disk; the node recovers automatically";
    let (severity, text, advice) = match report.disk_fault() {
        DiskFault::Unspecified => return None,
        DiskFault::Full if leads => (
            ClusterHealth::Unhealthy,
            format!("{full}, so the partitions that it leads reject events"),
            free_space,
        ),
        DiskFault::Full => (
            ClusterHealth::Degraded,
            format!("{full}, so it leads no partition"),
            free_space,
        ),
        DiskFault::Slow => (
            ClusterHealth::Degraded,
            "its disk is slow, so it leads only what no other node can take over".to_owned(),
            "check the disk (`iostat -x 1`, `dmesg`); the node recovers automatically",
        ),
    };
    Some(about_node(id, severity, text, advice))
}

/// The damaged replicas of a node, with the reason of the first.
fn damage_finding(node: &PolledNode) -> Option<wire::Finding> {
    let damaged = &node.report.as_ref().ok()?.damaged_replicas;
    let reason = &damaged.first()?.reason;
    let partitions = ranges(damaged.iter().map(|replica| replica.partition));
    Some(about_node(
        node.record.id,
        ClusterHealth::Degraded,
        format!("its replicas of partitions {partitions} are damaged: {reason}"),
        "a damaged replica is rebuilt automatically once all other replicas are healthy; \
         without another replica, restore a backup",
    ))
}

/// Reports excessive clock skew. The cluster ignores that clock, but an isolated node would use it.
fn clock_finding(node: &PolledNode) -> Option<wire::Finding> {
    let skew_ms = node.report.as_ref().ok()?.clock_skew_ms;
    let skew = Duration::from_millis(skew_ms.unsigned_abs());
    let side = if skew_ms > 0 { "ahead of" } else { "behind" };
    (skew > CLOCK_SKEW_MAX).then(|| {
        about_node(
            node.record.id,
            ClusterHealth::Degraded,
            format!("its clock is {skew:?} {side} most nodes; the cluster uses their time"),
            "correct the machine's clock (chrony, ntpd); no restart is needed",
        )
    })
}

/// The background jobs of a node that have panicked recently.
fn job_finding(node: &PolledNode) -> Option<wire::Finding> {
    let jobs = node.report.as_ref().ok()?.jobs.iter();
    let names: Vec<&str> = jobs
        .filter(|job| !job.healthy)
        .map(|job| job.name.as_str())
        .collect();
    if names.is_empty() {
        return None;
    }
    let text = format!("background jobs panicked recently: {}", names.join(", "));
    let advice = "they restart automatically; see `journeyctl job list`, and report the panic in \
                  the node's log";
    Some(about_node(
        node.record.id,
        ClusterHealth::Degraded,
        text,
        advice,
    ))
}

/// One finding for each unserved destination, however many nodes report it.
fn delivery_findings(poll: &StatusPoll) -> Vec<wire::Finding> {
    let reports = poll.nodes.values().filter_map(|it| it.report.as_ref().ok());
    let unserved: BTreeSet<&String> = reports.flat_map(|it| &it.unserved).collect();
    let findings = unserved.into_iter().map(|text| {
        let (label, advice) = ("delivery".to_owned(), journey_node::unserved::ADVICE);
        FindingSubject::Delivery.finding(ClusterHealth::Degraded, label, text.clone(), advice)
    });
    findings.collect()
}

/// The findings of the nodes' jobs, with one for each subject.
fn reported_findings(poll: &StatusPoll) -> impl Iterator<Item = wire::Finding> {
    let reports = poll.nodes.values().filter_map(|it| it.report.as_ref().ok());
    let findings = reports.flat_map(|it| &it.findings);
    let by_subject: BTreeMap<_, _> = findings.map(|it| (&it.subject, it)).collect();
    by_subject.into_values().cloned()
}

fn metadata_findings(poll: &StatusPoll) -> Vec<wire::Finding> {
    let group = poll.metadata_group();
    if group.leader().is_some() {
        let findings = group.replicas.iter().filter_map(|view| {
            let (node, problem) = (view.node, group.problem_of(view)?);
            Some(FindingSubject::MetadataReplica(node.get()).finding(
                ClusterHealth::Degraded,
                "metadata".to_owned(),
                format!("node {node}: {problem}"),
                "it catches up automatically; if it does not, see that node's log",
            ))
        });
        return findings.collect();
    }
    vec![FindingSubject::Metadata.finding(
        ClusterHealth::Degraded,
        "metadata".to_owned(),
        format!(
            "no leader: {}; events, timers and effects continue, but publishes, joins and moves are blocked",
            group.why_no_leader()
        ),
        "start the unreachable nodes: a majority of its voters must be available",
    )]
}

/// Groups under-replicated partitions by replica count, because one failed node affects many.
fn under_replicated(
    poll: &StatusPoll,
    verdicts: &BTreeMap<PartitionId, PartitionVerdict>,
) -> Vec<wire::Finding> {
    let wanted = poll.replicas_wanted();
    let mut by_number: BTreeMap<usize, Vec<u32>> = BTreeMap::new();
    for (partition, verdict) in verdicts {
        if verdict.leader.is_some() && verdict.n_in_order < wanted {
            let partitions = by_number.entry(verdict.n_in_order).or_default();
            partitions.push(partition.get());
        }
    }
    let is_moving = verdicts.values().any(|verdict| verdict.is_moving);
    let is_lost = |node: &PolledNode| poll.lost.contains(&node.record.id.get());
    let silent = poll
        .nodes
        .values()
        .any(|it| it.report.is_err() && !is_lost(it));
    let n_taking = poll.nodes.values().filter(|node| !node.record.drains);
    let advice = if is_moving {
        "replicas are being moved or rebuilt; watch `journeyctl partition list --watch`"
    } else if n_taking.count() < wanted {
        "too few nodes are left after a drain: add a node, or `journeyctl node undrain` the \
         drained one; to keep the smaller cluster, stop it and `journeyctl node remove` it"
    } else if silent {
        "the replicas recover when the unreachable nodes return"
    } else {
        "replicas are placed within seconds if there are enough nodes; \
         `journeyctl partition describe N` shows which replica is missing"
    };
    by_number
        .into_iter()
        .map(|(n_in_order, partitions)| {
            FindingSubject::Partitions.finding(
                ClusterHealth::Degraded,
                format!("partitions {}", ranges(partitions.into_iter())),
                format!("{n_in_order} of {wanted} replicas are healthy"),
                advice,
            )
        })
        .collect()
}

/// Whether the cluster tolerates the loss of any zone: the metadata group and each partition have
/// at least three voters, all in different zones.
pub(super) fn is_zone_safe(poll: &StatusPoll, metadata_voters: &BTreeSet<NodeId>) -> bool {
    let are_spread = |voters: &BTreeSet<NodeId>| {
        let nodes = voters.iter().filter_map(|node| poll.nodes.get(node));
        let zones: BTreeSet<_> = nodes.map(|node| &node.record.place.zone).collect();
        zones.len() == voters.len() && zones.len() >= 3
    };
    // The voters are unknown while the metadata group has no leader.
    (metadata_voters.is_empty() || are_spread(metadata_voters))
        && poll.table.partitions.iter().all(|placement| {
            let voters = placement.of_role(ReplicaRole::Voter);
            are_spread(&voters.map(|placed| placed.node).collect())
        })
}

/// Formats ascending numbers, with runs of three or more as `first-last`.
fn ranges(numbers: impl Iterator<Item = u32>) -> String {
    let mut runs: Vec<(u32, u32)> = Vec::new();
    for number in numbers {
        match runs.last_mut() {
            Some((_, last)) if number == *last + 1 => *last = number,
            Some(_) | None => runs.push((number, number)),
        }
    }
    let texts = runs.into_iter().map(|(first, last)| match last - first {
        0 => first.to_string(),
        1 => format!("{first}, {last}"),
        _ => format!("{first}-{last}"),
    });
    texts.collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests;
