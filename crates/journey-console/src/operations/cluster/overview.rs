//! The cluster's health, its problems, its nodes and the placement of its partitions.

use futures::try_join;
use journey_client::FindingSubject;
use journey_client::wire::{
    ClusterHealth, Finding, GetStatusRequest, GetStatusResponse, GetUpgradeRequest,
    ListPartitionsRequest, Partition, Upgrade,
};
use maud::{Html, html};

use super::labels::{health_tag, node_link, reasons};
use super::{map, node, partitions, upgrade};
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::{count, counted, instant, span};
use crate::widgets::prose::prose;

/// The reasons shown for each finding. A node has one for each failing partition.
const REASONS_SHOWN: usize = 3;

pub(super) async fn show(app: App, _: Visit) -> Result<Page, Fault> {
    let client = &app.client;
    let (status, listed, upgrade) = try_join!(
        client.get_status(GetStatusRequest {}),
        client.list_partitions(ListPartitionsRequest {}),
        client.get_upgrade(GetUpgradeRequest {}),
    )?;
    let main = render(&status, &listed.partitions, &upgrade);
    Ok(Page::new(Section::Cluster, "Cluster", main).live())
}

pub(super) fn render(
    status: &GetStatusResponse,
    partitions: &[Partition],
    upgrade: &Upgrade,
) -> Html {
    html! {
        h1 { "Cluster" }
        p { (health_tag(status.health())) " " (summary(status)) }
        (findings(&status.findings))
        (resize(status))
        h2 { "Nodes" }
        (node::table(&status.nodes))
        h2 { "Partitions" }
        p.quiet {
            "Each customer is stored in one partition, with replicas on several nodes. The leader "
            "processes events. Followers replicate its log and take over if it fails."
        }
        (map::map(&status.nodes, partitions))
        (partitions::moves(partitions))
        details {
            summary { "All partitions" }
            (partitions::table(partitions))
        }
        h2 { "Details" }
        (facts(status, upgrade))
    }
}

fn summary(status: &GetStatusResponse) -> String {
    let sums = status.partitions.unwrap_or_default();
    let meaning = match status.health() {
        ClusterHealth::Unspecified => "The status is not known yet",
        ClusterHealth::Healthy => "Fully available and fully replicated",
        ClusterHealth::Degraded if journey_client::are_nodes_healthy(&status.findings) => {
            "Fully available, but some messages or calls are not delivered"
        }
        ClusterHealth::Degraded => "Fully available, with reduced fault tolerance",
        ClusterHealth::Unhealthy => "Not fully available",
    };
    let led = match sums.led {
        led if led == sums.total => "all with a leader".to_owned(),
        led => format!("{led} with a leader"),
    };
    format!(
        "{meaning}: {} on {}, {led}, target of {} each.",
        counted(sums.total, "partition"),
        counted(status.nodes.len() as u64, "node"),
        counted(sums.replicas_wanted, "replica"),
    )
}

/// The problems with their advice, the most severe first.
fn findings(findings: &[Finding]) -> Html {
    html! {
        @if !findings.is_empty() {
            h2 { "Problems" }
            ul.plain { @for finding in findings { li {
                (health_tag(finding.severity())) " "
                b { (subject(finding)) } ": " (reasons(&finding.text, REASONS_SHOWN))
                br; span.quiet { "→ " (prose(&finding.advice)) }
            } } }
        }
    }
}

/// The progress of a resize, or the advice to start one.
fn resize(status: &GetStatusResponse) -> Html {
    html! {
        @if let Some(resize) = &status.resize {
            h2 { "Resize" }
            p {
                meter min="0" max=(resize.slots_total) value=(resize.slots_moved) aria-label="Slots moved" {}
                " " (resize.partitions) " of " (resize.to_partitions) " partitions. Moved "
                (count(resize.slots_moved.into())) " of " (counted(resize.slots_total, "slot"))
                " and " (counted(resize.customers_moved, "customer")) "."
                @if !resize.wait_reason.is_empty() {
                    " Waiting for " (prose(&resize.wait_reason)) "."
                } @else if let Some(seconds) = resize.seconds_left {
                    " Estimated time left: " (span(seconds.into())) "."
                }
            }
        } @else if status.recommended_partitions > 0 {
            p {
                "The cluster has too few partitions to use all nodes evenly. Run "
                code { "journeyctl cluster resize --partitions " (status.recommended_partitions) } "."
            }
        }
    }
}

/// The subject of a finding, as a link if it is a node.
fn subject(finding: &Finding) -> Html {
    if let FindingSubject::Node(node) = FindingSubject::of(finding) {
        return node_link(node);
    }
    html! { (finding.subject) }
}

fn zones(status: &GetStatusResponse) -> String {
    match status.zones {
        zones if status.zone_safe => format!("{zones}: tolerates the loss of any one zone"),
        0 | 1 => "all nodes share one zone and can fail together".to_owned(),
        zones => format!(
            "{zones}: partition replicas or metadata voters share a zone and can fail together"
        ),
    }
}

fn facts(status: &GetStatusResponse, upgrade: &Upgrade) -> Html {
    let metadata = status.metadata.clone().unwrap_or_default();
    html! {
        dl.facts {
            dt { "Release" } dd { (upgrade::summary(upgrade)) }
            dt { "Zones" } dd { (zones(status)) }
            dt { "Metadata" } dd {
                @if metadata.leader_node == 0 { "no leader" } @else { "led by " (node_link(metadata.leader_node)) }
                "; stores the node list, placement and journeys"
            }
            dt { "Cluster" } dd { (status.cluster_id) ", created " (instant(status.founded_at.as_ref())) }
            dt { "Reported by" } dd { (node_link(status.asked_node)) }
        }
    }
}
