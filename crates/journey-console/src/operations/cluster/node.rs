//! One node: how it is, what lies on it, and what can be said to it.

use futures::try_join;
use journey_client::FindingSubject;
use journey_client::wire::{
    ClusterNode, GetStatusRequest, GetStatusResponse, ListPartitionsRequest, Partition,
};
use maud::{Html, html};

use super::words::{partition_link, reasons, state_meaning, state_word};
use super::{node_change, nodes};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::REMARKS_SHOWN_MAX;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::prose::prose;

/// The node that an address names.
pub(super) fn asked(visit: &Visit) -> Result<u64, Fault> {
    let node = visit.param("node");
    node.parse()
        .map_err(|_| Fault::not_found(format!("`{node}` is not a valid node number.")))
}

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let node = asked(&visit)?;
    let (status, listed) = try_join!(
        app.client.get_status(GetStatusRequest {}),
        app.client.list_partitions(ListPartitionsRequest {}),
    )?;
    let main = render(&status, node, &listed.partitions, visit.may_change())?;
    Ok(Page::new(Section::Cluster, format!("Node {node}"), main).live())
}

pub(super) fn render(
    status: &GetStatusResponse,
    node: u64,
    partitions: &[Partition],
    may_change: bool,
) -> Result<Html, Fault> {
    let found = status.nodes.iter().find(|it| it.node == node);
    let Some(node) = found else {
        let text =
            format!("Node {node} is not a member of this cluster. It may have been removed.");
        return Err(Fault::not_found(text));
    };
    let subject = FindingSubject::Node(node.node);
    let findings = status
        .findings
        .iter()
        .filter(|it| FindingSubject::of(it) == subject);
    let leads = partitions.iter().filter(|it| it.leader_node == node.node);
    let leads: Vec<_> = leads.map(|it| it.partition).collect();
    Ok(html! {
        p { a href=(routes::CLUSTER) { "Back to cluster" } }
        h1 { "Node " (node.node) }
        p { span.tag { (state_word(node.state())) } " " (state_meaning(node.state())) }
        @for finding in findings {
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
        @if may_change { (node_change::forms(status, node)) }
    })
}

fn facts(node: &ClusterNode) -> Html {
    let facts = [
        ("Zone", node.zone.clone()),
        ("Release", node.release.clone()),
        ("Uptime", nodes::up_for(node)),
        ("Free disk", nodes::disk_left(node)),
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
