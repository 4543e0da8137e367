//! The table of nodes, and the page of one node.

use futures::try_join;
use journey_client::FindingSubject;
use journey_client::wire::{
    ClusterNode, Finding, GetStatusRequest, GetStatusResponse, ListPartitionsRequest, Partition,
};
use maud::{Html, html};

use super::labels::{node_url, partition_link, reasons, state_description, state_label};
use super::node_actions;
use crate::operations::parts::number_param;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::REMARKS_SHOWN_MAX;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::{count, size, span};
use crate::widgets::prose::prose;
use crate::widgets::table::Table;

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let node = number_param(&visit, "node")?;
    let (status, listed) = try_join!(
        app.client.get_status(GetStatusRequest {}),
        app.client.list_partitions(ListPartitionsRequest {}),
    )?;
    let main = render(
        &status,
        node,
        &listed.partitions,
        visit.may_post(routes::NODE),
    )?;
    Ok(Page::new(Section::Cluster, format!("Node {node}"), main).live())
}

pub(super) fn render(
    status: &GetStatusResponse,
    node: u64,
    partitions: &[Partition],
    has_actions: bool,
) -> Result<Html, Fault> {
    let found = status.nodes.iter().find(|it| it.node == node);
    let Some(node) = found else {
        let text =
            format!("Node {node} is not a member of this cluster. It may have been removed.");
        return Err(Fault::not_found(text));
    };
    let subject = FindingSubject::Node(node.node);
    let is_about_node = |it: &&Finding| FindingSubject::of(it) == subject;
    let leads = partitions.iter().filter(|it| it.leader_node == node.node);
    let leads: Vec<_> = leads.map(|it| it.partition).collect();
    Ok(html! {
        p { a href=(routes::CLUSTER) { "Back to cluster" } }
        h1 { "Node " (node.node) }
        p { span.tag { (state_label(node.state())) } " " (state_description(node.state())) }
        @for finding in status.findings.iter().filter(is_about_node) {
            p.sentence {
                (reasons(&finding.text, REMARKS_SHOWN_MAX))
                br; span.quiet { "→ " (prose(&finding.advice)) }
            }
        }
        (facts(node))
        h2 { "Partitions led" }
        p {
            @if leads.is_empty() { "None." }
            @for partition in leads { (partition_link(partition)) " " }
        }
        @if has_actions { (node_actions::forms(status, node)) }
    })
}

fn facts(node: &ClusterNode) -> Html {
    let facts = [
        ("Zone", node.zone.clone()),
        ("Release", node.release.clone()),
        ("Uptime", uptime(node)),
        ("Free disk", free_disk(node)),
        ("Replicas", node.replicas.to_string()),
        ("API address", node.api_address.clone()),
        ("Peer address", node.peer_address.clone()),
    ];
    html! {
        dl.facts { @for (name, fact) in facts.iter().filter(|(_, fact)| !fact.is_empty()) {
            dt { (name) } dd { (fact) }
        } }
    }
}

pub(super) fn table(nodes: &[ClusterNode]) -> Table<&ClusterNode> {
    let or_dash = |text: &str| html! { @if text.is_empty() { "–" } @else { (text) } };
    Table::of(nodes)
        .key(
            "Node",
            |it| html! { a href=(node_url(it.node)) { "Node " (it.node) } },
        )
        .text("State", |it| {
            html! {
                (state_label(it.state()))
                @if !it.answers { ", " span.bad { "unreachable" } }
                @else if !it.serving { ", " span.bad { "not serving" } }
            }
        })
        .text("Zone", |it| or_dash(&it.zone))
        .text("Release", |it| or_dash(&it.release))
        .text("Uptime", |it| or_dash(&uptime(it)))
        .number("Free disk", |it| or_dash(&free_disk(it)))
        .number("Leaders", |it| it.leads)
        .number("Replicas", |it| it.replicas)
        .number("Pending effects", |it| count(it.effects_waiting))
        .number("Timers due", |it| count(it.timers_due))
}

/// Empty if the node is unreachable.
fn uptime(node: &ClusterNode) -> String {
    let span = node.answers.then(|| span(node.up_seconds));
    span.unwrap_or_default()
}

/// Empty if it is not known.
fn free_disk(node: &ClusterNode) -> String {
    let size = (node.disk_free_bytes > 0).then(|| size(node.disk_free_bytes));
    size.unwrap_or_default()
}
