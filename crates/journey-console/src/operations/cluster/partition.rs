//! One partition: who leads it, and how far its replicas are.

use journey_client::wire::{DescribePartitionRequest, Partition, PartitionReplica};
use maud::{Html, html};

use super::leadership;
use super::words::{activity_word, health_tag, node_link, role_word};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::count;
use crate::widgets::prose::prose;

/// The partition that an address names.
pub(super) fn asked(visit: &Visit) -> Result<u32, Fault> {
    let partition = visit.param("partition");
    partition
        .parse()
        .map_err(|_| Fault::not_found(format!("`{partition}` is not a valid partition number.")))
}

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let partition = asked(&visit)?;
    let request = DescribePartitionRequest { partition };
    let described = app.client.describe_partition(request).await?;
    let main = render(&described.partition.unwrap_or_default(), visit.may_change());
    let title = format!("Partition {partition}");
    Ok(Page::new(Section::Cluster, title, main).live())
}

pub(super) fn render(partition: &Partition, may_change: bool) -> Html {
    html! {
        p { a href=(routes::CLUSTER) { "Back to cluster" } }
        h1 { "Partition " (partition.partition) }
        p {
            (health_tag(partition.health())) " "
            @if partition.leader_node == 0 {
                "No leader has a quorum, so events for this partition's customers are rejected."
            } @else {
                "Led by " (node_link(partition.leader_node)) "."
                @if partition.preferred_node != partition.leader_node {
                    " Leadership returns to " (node_link(partition.preferred_node)) " automatically."
                }
            }
        }
        @if !partition.problems.is_empty() {
            ul { @for problem in &partition.problems { li { (prose(problem)) } } }
        }
        h2 { "Replicas" }
        div.scroll tabindex="0" { table.stacked {
            thead { tr {
                th { "Node" } th { "State" } th { "Voter" } th.n { "Applied index" } th.n { "Lag" }
            } }
            tbody { @for replica in &partition.replicas { (row(replica)) } }
        } }
        p.quiet {
            "The leader's last log index is " (count(partition.last_index)) ", in term " (partition.term)
            ". Slots: " (journey_client::slots_text(partition, " to ")) "."
        }
        @if may_change { (leadership::form(partition)) }
    }
}

fn row(replica: &PartitionReplica) -> Html {
    let entries = |n: u64| {
        if replica.answers {
            count(n)
        } else {
            "–".to_owned()
        }
    };
    html! { tr {
        th scope="row" { (node_link(replica.node)) }
        td data-label="State" {
            (role_word(replica.role())) ", " (activity_word(replica))
            @if !replica.problem.is_empty() { br; span.bad { (replica.problem) } }
        }
        td data-label="Voter" { @if replica.votes { "yes" } @else { "no" } }
        td.n data-label="Applied index" { (entries(replica.applied_index)) }
        td.n data-label="Lag" { (entries(replica.lag)) }
    } }
}
