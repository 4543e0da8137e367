//! When a node may be stopped.

use journey_client::wire::cluster_node::State;
use journey_client::wire::partition_replica::Role;
use journey_client::{FindingSubject, wire};

use super::reasons;

/// A healthy cluster of so many nodes, each with a replica of two partitions.
fn healthy(n_nodes: u64) -> (wire::GetStatusResponse, Vec<wire::Partition>) {
    let nodes = (1..=n_nodes).map(|node| wire::ClusterNode {
        node,
        answers: true,
        serving: true,
        ..Default::default()
    });
    let replicas = (1..=n_nodes).map(|node| wire::PartitionReplica {
        node,
        role: Role::Voter.into(),
        answers: true,
        votes: true,
        follows: true,
        ..Default::default()
    });
    let partition = wire::Partition {
        leader_node: 1,
        replicas: replicas.collect(),
        ..Default::default()
    };
    let second = wire::Partition {
        partition: 1,
        ..partition.clone()
    };
    let status = wire::GetStatusResponse {
        metadata: Some(wire::MetadataGroup {
            leader_node: 1,
            voter_nodes: (1..=n_nodes).collect(),
            ..Default::default()
        }),
        partitions: Some(wire::PartitionSums {
            total: 2,
            led: 2,
            replicas_wanted: u32::try_from(n_nodes.min(3)).unwrap(),
            ..Default::default()
        }),
        nodes: nodes.collect(),
        ..Default::default()
    };
    (status, vec![partition, second])
}

fn told(status: &wire::GetStatusResponse, partitions: &[wire::Partition], node: u64) -> String {
    let reasons = reasons(status, partitions, node);
    let reasons = reasons
        .iter()
        .map(|reason| format!("{}: {}", reason.subject, reason.text));
    reasons.collect::<Vec<_>>().join("\n")
}

#[test]
fn any_node_of_a_healthy_three_may_be_stopped() {
    let (status, partitions) = healthy(3);
    for node in 1..=3 {
        assert_eq!(told(&status, &partitions, node), "");
    }
}

#[test]
fn a_replica_that_has_not_caught_up_keeps_the_others_running() {
    let (status, mut partitions) = healthy(3);
    partitions[1].replicas[2].follows = false;
    assert_eq!(
        told(&status, &partitions, 1),
        "partition 1: 1 other replica in sync, 2 required"
    );
    // It may be started again itself.
    assert_eq!(told(&status, &partitions, 3), "");
}

#[test]
fn one_and_two_nodes_are_missed() {
    let (status, partitions) = healthy(1);
    assert_eq!(
        told(&status, &partitions, 1),
        "metadata: 0 of 1 votes without node 1: publishes, joins and moves would wait for it\n\
         partitions 0-1: 0 of 1 votes without node 1: no quorum, so events would wait for it"
    );
    let (status, partitions) = healthy(2);
    assert!(told(&status, &partitions, 2).contains("partitions 0-1: 1 of 2 votes"));
}

#[test]
fn moves_elections_and_other_nodes_are_waited_for() {
    let (mut status, mut partitions) = healthy(4);
    partitions[0].leader_node = 0;
    partitions[1].replicas[3].role = Role::Joining.into();
    partitions[1].replicas[3].votes = false;
    status.findings = [2, 3]
        .map(|node| {
            let text = "its clock is 2s ahead of most nodes".to_owned();
            let severity = wire::ClusterHealth::Degraded;
            FindingSubject::Node(node).finding(severity, format!("node {node}"), text, "")
        })
        .to_vec();
    assert_eq!(
        told(&status, &partitions, 2),
        "node 3: its clock is 2s ahead of most nodes\n\
         partition 0: no leader with a quorum\n\
         partition 1: a replica is being moved"
    );
}

#[test]
fn a_replica_that_lacks_altogether_is_waited_for() {
    let (status, mut partitions) = healthy(4);
    for partition in &mut partitions {
        partition.replicas.remove(3);
    }
    partitions[0].replicas.remove(2);
    assert_eq!(
        told(&status, &partitions, 4),
        "partition 0: 2 other replicas in sync, 3 required"
    );
}

#[test]
fn a_stopped_node_without_replicas_does_not_block_restarts() {
    for (state, replicas, is_safe) in [
        (State::Draining, 0, true),
        (State::Down, 0, true),
        (State::Down, 1, false),
        (State::Active, 0, false),
    ] {
        let (mut status, partitions) = healthy(3);
        status.nodes.push(wire::ClusterNode {
            node: 4,
            state: state.into(),
            replicas,
            ..Default::default()
        });
        let (label, text) = ("node 4".to_owned(), "does not answer".to_owned());
        let severity = wire::ClusterHealth::Degraded;
        status.findings = vec![FindingSubject::Node(4).finding(severity, label, text, "")];
        let found = reasons(&status, &partitions, 1);
        assert_eq!(found.is_empty(), is_safe, "{state:?}, {replicas} replicas");
    }
}

/// Whether node 2 of a healthy cluster must keep running because of the finding.
fn blocks(finding: wire::Finding) -> bool {
    let (mut status, partitions) = healthy(3);
    status.findings = vec![finding];
    !reasons(&status, &partitions, 2).is_empty()
}

#[test]
fn typed_findings_are_judged_by_their_fields_and_not_by_their_text() {
    for (subject, is_blocking) in [
        (FindingSubject::Node(2), false),
        (FindingSubject::Node(3), true),
        (FindingSubject::MetadataReplica(2), false),
        (FindingSubject::MetadataReplica(3), true),
        (FindingSubject::Metadata, true),
        (FindingSubject::Partitions, false),
    ] {
        for label in ["node 2", "node 3", "metadata", "reworded"] {
            let severity = wire::ClusterHealth::Degraded;
            let finding = subject.finding(severity, label.to_owned(), format!("{label}: x"), "");
            assert_eq!(blocks(finding), is_blocking, "{subject:?} as {label}");
        }
    }
}

#[test]
fn a_finding_about_an_unknown_component_blocks() {
    for component in [0, 99] {
        let finding = wire::Finding {
            component,
            subject: "node 2".to_owned(),
            ..Default::default()
        };
        assert!(blocks(finding), "{component}");
    }
}
