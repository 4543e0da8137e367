//! Builds the report of this node and its replicas.

use std::sync::Weak;
use std::sync::atomic::Ordering;

use journey_consensus::{GroupHandle, ReplicaDirectory as _, ReplicaId};
use journey_model::DocumentKind;
use journey_node::clock::monotonic_now;
use journey_node::health::Problem;
use journey_node::local_partitions::DamagedReplica;
use journey_partition::PartitionStatus;
use journey_proto::internal as wire;
use journey_types::{PartitionId, StoredFormat};

use crate::local_member::LocalMember;

/// Who this is and what its replicas do.
pub(crate) fn report(own: &LocalMember, with_replicas: bool) -> wire::NodeReport {
    let problems = own.health.problems();
    let n_blocking = problems.len();
    // A damaged replica must not be removed while another replica of its partition has any stall.
    let problems: Vec<wire::NodeProblem> = problems
        .into_iter()
        .chain(own.health.tolerated_problems())
        .map(|problem| problem_to_wire(&problem))
        .collect();
    let mut groups = own.consensus.groups();
    let log_holds_unencrypted = groups.iter().any(|group| group.metrics().holds_unencrypted);
    if !with_replicas {
        groups.clear();
    }
    let partitions = own.partitions.get().and_then(Weak::upgrade);
    let damaged = partitions
        .iter()
        .flat_map(|partitions| partitions.damaged());
    let damaged_replicas = damaged
        .map(|(partition, replica)| damaged_to_wire(partition, replica))
        .collect();
    let oldest_attempt =
        (partitions.as_ref()).and_then(|it| it.hosted().subscribers().oldest_attempt());
    let locals = partitions.map(|partitions| partitions.all());
    let locals = locals.iter().flat_map(|all| all.values());
    let ready = locals
        .clone()
        .flat_map(|it| it.probe.backlog.ready().into_values());
    let n_ready: u64 = ready.sum();
    let sum = |read: fn(&PartitionStatus) -> usize| {
        let values = locals.clone().filter_map(|it| it.probe.read(read));
        values.sum::<usize>() as u64
    };
    let node = own.node.get().map_or(0, |node| node.get());
    let blocking = problems.iter().take(n_blocking);
    wire::NodeReport {
        cluster: own.directory.cluster().unwrap_or(0),
        node,
        serving: n_blocking == 0,
        problems: blocking.map(|it| it.text.clone()).collect(),
        typed_problems: problems,
        replicas: groups
            .iter()
            .map(|group| replica_report(own, group))
            .collect(),
        release: env!("CARGO_PKG_VERSION").to_owned(),
        up_seconds: monotonic_now().duration_since(own.started).as_secs(),
        disk_free_bytes: own.health.disk().space.free_bytes,
        clock_unix_ms: own.clock.own_now().unix_ms(),
        clock_skew_ms: own.health.clock_skew_ms(),
        newest_format: own.newest_format.get(),
        holds_unencrypted: log_holds_unencrypted || own.holds_unencrypted.load(Ordering::Acquire),
        // Offers exist only for destinations that have a worker.
        effects_waiting: sum(|status| status.n_effects_offered).max(n_ready),
        timers_due: sum(|status| status.n_timers_overdue),
        drains_leaders: *own.drains_leaders.borrow(),
        disk_fault: own.health.disk_fault().unwrap_or_default().into(),
        damaged_replicas,
        connectors_idle_before_ms: Some(oldest_attempt.map_or(i64::MAX, |it| it.unix_ms())),
        findings: own.health.findings(),
        replicas_max: own.health.replicas_max(),
        unserved: own.health.unserved(),
        backup: own.backup.get().and_then(|it| it.borrow().clone()),
        jobs: if with_replicas {
            own.health.jobs().to_wire(node)
        } else {
            Vec::new()
        },
        document_kinds: DocumentKind::STORED
            .map(|kind| kind.word().to_owned())
            .to_vec(),
    }
}

fn problem_to_wire(problem: &Problem) -> wire::NodeProblem {
    wire::NodeProblem {
        text: format!("{}: {}", problem.check, problem.reason),
        partition: problem.partition.map(|partition| partition.get()),
    }
}

fn damaged_to_wire(partition: PartitionId, damaged: DamagedReplica) -> wire::DamagedReplica {
    wire::DamagedReplica {
        partition: partition.get(),
        replica: damaged.replica.get(),
        reason: damaged.reason,
    }
}

/// Whether the node of this report has a disk that is full or slow.
pub(crate) fn has_disk_fault(report: &wire::NodeReport) -> bool {
    report.disk_fault() != wire::DiskFault::Unspecified
}

fn replica_report(own: &LocalMember, group: &GroupHandle) -> wire::ReplicaReport {
    let leadership = group.leadership().borrow().clone();
    let metrics = group.metrics();
    let membership = group.membership();
    let ids = |replicas: &std::collections::BTreeSet<ReplicaId>| {
        replicas.iter().map(|replica| replica.get()).collect()
    };
    let standing_still = own.health.standing_still();
    let of_group = standing_still.iter().filter(|(id, _)| *id == group.group());
    let problem = leadership.stopped.or_else(|| group.lacks());
    let partitions = own.partitions.get().and_then(Weak::upgrade);
    let partition = group.group().partition().zip(partitions);
    let partition = partition.and_then(|(id, partitions)| partitions.all().get(&id).cloned());
    let stored_format = partition.map(|local| local.replica.lock().control().stored_format);
    wire::ReplicaReport {
        group: group.group().get(),
        replica: group.replica().get(),
        is_leader: leadership.is_leader,
        leader: leadership.leader.map_or(0, ReplicaId::get),
        term: leadership.term,
        last_index: metrics.last_index,
        applied_index: metrics.applied_index,
        voters: ids(&membership.settled_voters),
        learners: ids(&membership.learners),
        problem: problem.map_or_else(String::new, |reason| reason.to_string()),
        stored_format: stored_format.map_or(0, StoredFormat::get),
        standing_still: of_group.map(|(_, replica)| replica.get()).collect(),
    }
}
