//! The cluster's pages, rendered from status responses.

use journey_client::wire::cluster_node::State;
use journey_client::wire::partition_replica::Role;
use journey_client::wire::{
    ClusterHealth, ClusterNode, FinalizeUpgradeRequest, Finding, GetStatusResponse,
    JourneyPurposeChoice, Partition, PartitionReplica, PartitionSums, ResizeProgress, Upgrade,
};
use maud::ToHtml as _;

use super::*;
use crate::operations::parts::assert_contains;

fn node_of(node: u64) -> ClusterNode {
    ClusterNode {
        node,
        state: State::Active.into(),
        answers: true,
        serving: true,
        replicas: 3,
        ..Default::default()
    }
}

fn replica(node: u64) -> PartitionReplica {
    PartitionReplica {
        node,
        role: Role::Voter.into(),
        answers: true,
        votes: true,
        follows: true,
        ..Default::default()
    }
}

/// The first node is the leader.
fn partition_of(partition: u32, nodes: &[u64]) -> Partition {
    let mut replicas: Vec<_> = nodes.iter().copied().map(replica).collect();
    replicas[0].leads = true;
    Partition {
        partition,
        health: ClusterHealth::Healthy.into(),
        leader_node: nodes[0],
        preferred_node: nodes[0],
        replicas,
        ..Default::default()
    }
}

fn status_of(nodes: Vec<ClusterNode>) -> GetStatusResponse {
    GetStatusResponse {
        health: ClusterHealth::Healthy.into(),
        asked_node: 1,
        partitions: Some(PartitionSums {
            total: 16,
            led: 16,
            replicas_wanted: 3,
            ..Default::default()
        }),
        nodes,
        ..Default::default()
    }
}

fn page_of_node_2(status: &GetStatusResponse, has_actions: bool) -> String {
    let page = node::render(status, 2, &[], has_actions);
    page.expect("node 2 is a member").into_string()
}

fn upgrade_page(upgrade: &Upgrade, can_finalize: bool) -> String {
    upgrade::render(upgrade, can_finalize).into_string()
}

#[test]
fn a_finding_has_advice_and_links_to_its_node() {
    let mut status = status_of(vec![node_of(1), node_of(3)]);
    status.health = ClusterHealth::Degraded.into();
    status.findings = vec![Finding {
        severity: ClusterHealth::Degraded.into(),
        subject: "node 3".to_owned(),
        text: "does not answer".to_owned(),
        advice: "start it again, or `journeyctl node remove` it".to_owned(),
        component: journey_client::wire::finding::Component::Node.into(),
        node: 3,
    }];
    let page = overview::render(&status, &[], &Upgrade::default()).into_string();
    assert!(page.contains("with reduced fault tolerance: 16 partitions on 2 nodes"));
    assert!(page.contains(r#"<a href="/console/cluster/nodes/3">node 3</a></b>: does not answer"#));
    assert!(page.contains("<code>journeyctl node remove</code>"));
}

#[test]
fn the_overview_shows_a_resize_or_the_advice_to_start_one() {
    let mut status = status_of(vec![node_of(1)]);
    status.recommended_partitions = 32;
    let page = overview::render(&status, &[], &Upgrade::default()).into_string();
    assert!(page.contains("<code>journeyctl cluster resize --partitions 32</code>"));
    status.resize = Some(ResizeProgress {
        to_partitions: 32,
        partitions: 20,
        slots_moved: 500,
        slots_total: 2_048,
        wait_reason: "a backup".to_owned(),
        ..Default::default()
    });
    let page = overview::render(&status, &[], &Upgrade::default()).into_string();
    let shown = "Moved 500 of 2,048 slots and 0 customers. Waiting for a backup.";
    assert!(page.contains(shown), "{page}");
}

#[test]
fn a_map_of_256_partitions_on_9_nodes_is_split_into_blocks_that_fit_a_phone() {
    let nodes: Vec<_> = (1..=9).map(node_of).collect();
    let partitions: Vec<_> = (0..256)
        .map(|partition| partition_of(partition, &[1, 5, 9]))
        .collect();
    let map = map::map(&nodes, &partitions).into_string();
    assert_eq!(map.matches(r#"viewBox="0 0 368 160""#).count(), 8);
    // One each in the legend.
    assert_eq!(map.matches(r#"class="leads""#).count(), 256 + 1);
    assert_eq!(map.matches(r#"class="follows""#).count(), 2 * 256 + 1);
    assert!(map.contains("<title>Partition 255: healthy, led by node 1</title>"));
}

#[test]
fn moving_and_unhealthy_replicas_are_marked() {
    let mut partition = partition_of(4, &[1, 2, 3, 5]);
    partition.replicas[1].role = Role::Leaving.into();
    partition.replicas[2].answers = false;
    partition.replicas[3].role = Role::Joining.into();
    partition.replicas[3].lag = 12_000;
    let partitions = [partition];
    let moves = partitions::moves(&partitions).into_string();
    assert_contains(&moves, &["partition 4", "is leaving"]);
    assert_contains(&moves, &["is joining, lag: 12,000 entries"]);
    let table = partitions::table(&partitions).to_html().into_string();
    assert_contains(&table, &["1, 2 (leaving), 3 (unreachable), 5 (joining)"]);
    let nodes = [1, 2, 3, 5].map(node_of);
    let map = map::map(&nodes, &partitions).into_string();
    assert_eq!(map.matches(r#"class="moves""#).count(), 2 + 1);
    assert_eq!(map.matches(r#"class="fails""#).count(), 1 + 1);
}

#[test]
fn the_drain_form_states_its_consequences() {
    let status = status_of(vec![node_of(1), node_of(2), node_of(3)]);
    let page = |has_actions| page_of_node_2(&status, has_actions);
    assert!(page(true).contains("Its 3 replicas move to other nodes"));
    assert!(page(true).contains("Only 2 nodes can take them"));
    assert!(!page(false).contains("<form"));
}

#[test]
fn no_node_can_be_drained_while_another_is_unreachable() {
    let mut status = status_of(vec![node_of(1), node_of(2), node_of(3)]);
    status.nodes[2].answers = false;
    let page = page_of_node_2(&status, true);
    assert!(!page.contains("Drain node 2") && page.contains("No node can be drained while"));
}

#[test]
fn a_node_can_be_removed_once_it_is_empty_and_stopped() {
    let mut status = status_of(vec![node_of(1), node_of(2)]);
    let button = "Remove node 2";
    let page = |status: &GetStatusResponse| page_of_node_2(status, true);
    assert!(!page(&status).contains(button));
    status.nodes[1].answers = false;
    assert!(!page(&status).contains(button));
    status.nodes[1].replicas = 0;
    assert!(page(&status).contains(button));
    assert!(node::render(&status, 7, &[], true).is_err());
}

#[test]
fn leadership_can_be_transferred_only_to_a_healthy_replica() {
    let mut partition = partition_of(0, &[1, 3, 5]);
    partition.replicas[2].follows = false;
    let page = partition::render(&partition, true).into_string();
    assert_eq!(page.matches("<option").count(), 1);
    assert!(page.contains(r#"<option value="3">"#));
}

#[test]
fn an_upgrade_can_be_finalized_when_every_node_reads_the_next_format() {
    let reads = |newest_format| journey_client::wire::NodeRelease {
        newest_format,
        ..Default::default()
    };
    let mut upgrade = Upgrade {
        format: 4,
        newest_format: 5,
        nodes: vec![reads(5), reads(4)],
        ..Default::default()
    };
    assert!(!upgrade_page(&upgrade, true).contains("<form"));
    upgrade.nodes[1] = reads(5);
    assert!(upgrade_page(&upgrade, true).contains("Finalize upgrade"));
    assert!(!upgrade_page(&upgrade, false).contains("<form"));
}

#[test]
fn the_upgrade_form_has_fields_for_journeys_and_callers() {
    let mut upgrade = Upgrade {
        format: 5,
        newest_format: 6,
        journeys_without_purpose: vec!["receipt".to_owned()],
        anonymous_callers: vec![journey_client::wire::AnonymousCaller {
            address: "192.0.2.7".to_owned(),
            ..Default::default()
        }],
        ..Default::default()
    };
    let page = upgrade_page(&upgrade, true);
    assert_contains(&page, &["choice:receipt", "192.0.2.7"]);
    assert_contains(&page, &["confirm_lockout", "restricts the links"]);
    assert!(!page.contains("journeyctl console"), "{page}");
    let read_only = upgrade_page(&upgrade, false);
    assert_contains(&read_only, &["<code>journeyctl console</code>"]);

    let mut request = FinalizeUpgradeRequest::default();
    let missing = upgrade::missing_input(&upgrade, &request);
    assert_eq!(missing, Some(crate::shell::lockout::UNCONFIRMED));
    request.confirm_lockout = true;
    let missing = upgrade::missing_input(&upgrade, &request);
    assert_eq!(missing, Some("Select a choice for each journey below."));
    request.choices.push(JourneyPurposeChoice {
        journey: "receipt".to_owned(),
        ..Default::default()
    });
    assert_eq!(upgrade::missing_input(&upgrade, &request), None);

    upgrade.format = 6;
    let page = upgrade_page(&upgrade, true);
    assert!(page.contains("choice:receipt") && page.contains("Save choices"));
    assert!(!page.contains("restricts the links"), "{page}");
}
