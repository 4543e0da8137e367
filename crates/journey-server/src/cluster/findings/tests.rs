//! Tests the findings for unhealthy clusters.

use std::sync::Arc;

use journey_consensus::NodeState;
use journey_proto::internal::DiskFault;
use journey_proto::v1 as wire;
use journey_proto::v1::ClusterHealth;
use journey_types::{NodeId, PartitionId};

use super::ranges;
use crate::cluster::answers::JudgedPoll;
use crate::cluster::status_poll::StatusPoll;
use crate::cluster::status_poll::tests::healthy;

fn status(poll: &StatusPoll) -> wire::GetStatusResponse {
    JudgedPoll::of(poll).status()
}

fn texts(status: &wire::GetStatusResponse) -> Vec<String> {
    let findings = status.findings.iter();
    findings
        .map(|finding| format!("{}: {}", finding.subject, finding.text))
        .collect()
}

#[test]
fn nothing_is_found_where_all_is_well() {
    for n_nodes in [1, 2, 3, 5] {
        let status = status(&healthy(n_nodes, 16));
        assert_eq!(status.health(), ClusterHealth::Healthy, "{n_nodes} nodes");
        assert_eq!(texts(&status), [""; 0]);
    }
}

#[test]
fn a_node_that_is_gone_degrades_and_is_named_once_for_all_partitions() {
    let mut poll = healthy(3, 6);
    poll.silence(3);
    // Its partitions 2 and 5 were taken over.
    for partition in [2, 5] {
        for node in [1, 2] {
            let replica = poll.said_of(node, PartitionId::new(partition));
            (replica.leader, replica.term, replica.is_leader) = (1, 4, node == 1);
        }
    }
    let status = status(&poll);
    assert_eq!(status.health(), ClusterHealth::Degraded);
    assert_eq!(
        texts(&status),
        [
            "node 3: does not answer (127.0.0.1:7703): connection refused",
            "partitions 0-5: 2 of 3 replicas are healthy",
        ]
    );
    assert!(
        status.findings[0].advice.contains("start it again"),
        "{status:?}"
    );
    let sums = status.partitions.unwrap();
    assert_eq!((sums.total, sums.led, sums.under_replicated), (6, 6, 6));
}

#[test]
fn what_nobody_leads_is_unhealthy_and_comes_first() {
    let mut poll = healthy(3, 6);
    poll.silence(3);
    let status = status(&poll);
    assert_eq!(status.health(), ClusterHealth::Unhealthy);
    assert_eq!(
        texts(&status)[0],
        "partitions 2, 5: no leader with a quorum, so their events are rejected: 2 of 3 replicas answer, and \
         none of them leads"
    );
}

#[test]
fn the_side_without_a_majority_says_so() {
    let mut poll = healthy(3, 1);
    poll.silence(2);
    poll.silence(3);
    let status = status(&poll);
    assert_eq!(status.health(), ClusterHealth::Unhealthy);
    let texts = texts(&status);
    assert!(
        texts[0].contains("node 1 reports that it leads, and 1 of 3 replicas follow it"),
        "{texts:#?}"
    );
    assert!(
        texts
            .iter()
            .any(|text| text.starts_with("metadata: no leader")),
        "{texts:#?}"
    );
}

#[test]
fn a_leader_whose_work_does_not_move_is_unhealthy() {
    let mut poll = healthy(3, 2);
    let said = poll.said(1);
    said.serving = false;
    said.problems =
        vec!["progress: partition 0: applying: entry 4 is the last, for 9 s".to_owned()];
    said.typed_problems = vec![journey_proto::internal::NodeProblem {
        text: said.problems[0].clone(),
        partition: Some(0),
    }];
    let status = status(&poll);
    assert_eq!(status.health(), ClusterHealth::Unhealthy);
    assert!(texts(&status)[0].starts_with("node 1: not serving: progress: partition 0"));
    let partitions = JudgedPoll::of(&poll).partitions();
    assert_eq!(partitions[0].health(), ClusterHealth::Unhealthy);
    assert_eq!(partitions[1].health(), ClusterHealth::Healthy);
}

#[test]
fn a_typed_problem_is_matched_by_its_partition_and_not_by_its_text() {
    let mut poll = healthy(3, 2);
    let said = poll.said(1);
    said.serving = false;
    said.problems = vec!["slower than partition 1: for 9 s".to_owned()];
    said.typed_problems = vec![journey_proto::internal::NodeProblem {
        text: said.problems[0].clone(),
        partition: Some(0),
    }];
    let subject = journey_wire::FindingSubject::of(&status(&poll).findings[0]);
    assert_eq!(subject, journey_wire::FindingSubject::Node(1));
    let partitions = JudgedPoll::of(&poll).partitions();
    assert_eq!(partitions[0].health(), ClusterHealth::Unhealthy);
    assert_eq!(partitions[1].health(), ClusterHealth::Healthy);
}

#[test]
fn a_follower_that_does_not_serve_degrades() {
    let mut poll = healthy(3, 1);
    let said = poll.said(2);
    said.serving = false;
    said.problems = vec!["phase: the node is draining".to_owned()];
    assert_eq!(status(&poll).health(), ClusterHealth::Degraded);
}

#[test]
fn metadata_without_a_leader_degrades_while_events_go_on() {
    let mut poll = healthy(3, 1);
    for node in 1..=3 {
        let metadata = &mut poll.said(node).replicas[0];
        (metadata.leader, metadata.is_leader) = (0, false);
    }
    let status = status(&poll);
    assert_eq!(status.health(), ClusterHealth::Degraded);
    assert_eq!(status.metadata.as_ref().unwrap().leader_node, 0);
    assert!(texts(&status)[0].contains("publishes, joins and moves are blocked"));
}

#[test]
fn zones_are_safe_when_each_replica_has_its_own() {
    let mut poll = healthy(3, 2);
    assert!(!status(&poll).zone_safe, "none is named");
    for (node, zone) in [(1, "a"), (2, "b"), (3, "c")] {
        let node = poll.nodes.get_mut(&NodeId::new(node)).unwrap();
        node.record.place.zone = zone.to_owned();
    }
    assert!(status(&poll).zone_safe);
    let table = Arc::make_mut(&mut poll.table);
    table.partitions[1].replicas.truncate(2);
    assert!(!status(&poll).zone_safe, "one partition lacks a replica");
}

#[test]
fn zones_are_not_safe_while_two_metadata_voters_share_one() {
    let mut poll = healthy(4, 1);
    Arc::make_mut(&mut poll.table).partitions[0].replicas.pop();
    for (voters, is_safe) in [([1, 2, 3], true), ([1, 2, 4], false)] {
        for (node, zone) in [(1, "a"), (2, "b"), (3, "c"), (4, "a")] {
            poll.said(node).replicas[0].voters = voters.to_vec();
            let node = poll.nodes.get_mut(&NodeId::new(node)).unwrap();
            node.record.place.zone = zone.to_owned();
        }
        assert_eq!(status(&poll).zone_safe, is_safe, "{voters:?}");
    }
}

#[test]
fn a_node_that_leaves_is_not_missed() {
    let mut poll = healthy(4, 1);
    let node = poll.nodes.get_mut(&NodeId::new(4)).unwrap();
    node.record.state = NodeState::Draining;
    assert_eq!(status(&poll).health(), ClusterHealth::Healthy);
}

#[test]
fn numbers_that_follow_one_another_are_drawn_together() {
    let text = |numbers: &[u32]| ranges(numbers.iter().copied());
    assert_eq!(text(&[]), "");
    assert_eq!(text(&[3]), "3");
    assert_eq!(text(&[0, 1, 4, 5, 6, 9]), "0, 1, 4-6, 9");
}

#[test]
fn a_replica_that_lacks_entries_and_takes_none_is_missed() {
    let mut poll = healthy(3, 2);
    let partition = PartitionId::new(0);
    // Its node answers, and follows the leader in its term.
    poll.said_of(3, partition).last_index = 40;
    assert_eq!(
        status(&poll).health(),
        ClusterHealth::Healthy,
        "a moment's lag is none"
    );
    poll.said_of(1, partition).standing_still = vec![3];
    let status = status(&poll);
    assert_eq!(status.health(), ClusterHealth::Degraded);
    assert_eq!(
        texts(&status),
        ["partitions 0: 2 of 3 replicas are healthy"]
    );
    let judged = JudgedPoll::of(&poll).partitions();
    assert_eq!(
        judged[0].problems[1],
        "node 3: it is 10 entries behind and is not catching up"
    );
    assert_eq!(judged[1].health(), ClusterHealth::Healthy);
}

#[test]
fn a_replica_that_is_far_behind_is_missed_until_it_has_caught_up() {
    let mut poll = healthy(3, 1);
    poll.said_of(1, PartitionId::new(0)).last_index = 5_000;
    let judged = JudgedPoll::of(&poll).partitions();
    assert_eq!(judged[0].health(), ClusterHealth::Degraded);
    assert!(
        judged[0].problems[1].contains("it is 4950 entries behind and is catching up"),
        "{judged:?}"
    );
}

#[test]
fn metadata_of_a_node_that_stands_still_degrades() {
    let mut poll = healthy(3, 1);
    poll.said(1).replicas[0].standing_still = vec![2];
    let status = status(&poll);
    assert_eq!(status.health(), ClusterHealth::Degraded);
    assert_eq!(
        texts(&status),
        ["metadata: node 2: it is 0 entries behind and is not catching up"]
    );
}

/// `restart-safe` ignores the finding about its own node, so that finding must not hide the others.
#[test]
fn each_stalled_metadata_replica_has_a_finding() {
    let mut poll = healthy(3, 1);
    poll.said(1).replicas[0].standing_still = vec![2, 3];
    let nodes: Vec<u64> = status(&poll).findings.iter().map(|it| it.node).collect();
    assert_eq!(nodes, [2, 3]);
}

#[test]
fn a_clock_that_is_wrong_degrades() {
    let mut poll = healthy(3, 1);
    poll.said(2).clock_skew_ms = -3_600_000;
    poll.said(3).clock_skew_ms = 499;
    let status = status(&poll);
    assert_eq!(status.health(), ClusterHealth::Degraded);
    assert_eq!(
        texts(&status),
        ["node 2: its clock is 3600s behind most nodes; the cluster uses their time"]
    );
}

#[test]
fn full_disk_is_unhealthy_while_its_node_leads_and_degraded_afterwards() {
    for (node, health) in [(1, ClusterHealth::Unhealthy), (2, ClusterHealth::Degraded)] {
        let mut poll = healthy(3, 1);
        poll.said(node).set_disk_fault(DiskFault::Full);
        let status = status(&poll);
        assert_eq!(status.health(), health);
        let expected = format!("node {node}: its disk is nearly full");
        assert!(texts(&status)[0].starts_with(&expected), "{status:?}");
    }
}
