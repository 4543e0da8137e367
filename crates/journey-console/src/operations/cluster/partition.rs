//! The page of one partition: its leader, its replicas and the transfer of leadership.

use journey_client::wire::{
    DescribePartitionRequest, Partition, PartitionReplica, TransferLeaderRequest,
};
use maud::{Html, html};

use super::labels::{activity_label, health_tag, node_link, partition_url, role_label};
use crate::operations::parts::number_param;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::page::{Page, Section};
use crate::shell::visit::{Sent, Visit};
use crate::widgets::format::count;
use crate::widgets::prose::prose;
use crate::widgets::table::Table;

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let partition = number_param(&visit, "partition")?;
    let request = DescribePartitionRequest { partition };
    let described = app.client.describe_partition(request).await?;
    let can_transfer = visit.may_post(routes::PARTITION);
    let main = render(&described.partition.unwrap_or_default(), can_transfer);
    let title = format!("Partition {partition}");
    Ok(Page::new(Section::Cluster, title, main).live())
}

pub(super) fn render(partition: &Partition, can_transfer: bool) -> Html {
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
        (table(&partition.replicas))
        p.quiet {
            "The leader's last log index is " (count(partition.last_index)) ", in term " (partition.term)
            ". Slots: " (journey_client::slots_text(partition, " to ")) "."
        }
        @if can_transfer { (transfer_form(partition)) }
    }
}

fn table(replicas: &[PartitionReplica]) -> Table<&PartitionReplica> {
    let if_known = |it: &PartitionReplica, n| html! { @if it.answers { (count(n)) } @else { "–" } };
    Table::of(replicas)
        .key("Node", |it| node_link(it.node))
        .text("State", |it| {
            html! {
                (role_label(it.role())) ", " (activity_label(it))
                @if !it.problem.is_empty() { br; span.bad { (it.problem) } }
            }
        })
        .text("Voter", |it| if it.votes { "yes" } else { "no" })
        .number("Applied index", |it| if_known(it, it.applied_index))
        .number("Lag", |it| if_known(it, it.lag))
}

fn transfer_form(partition: &Partition) -> Html {
    let replicas = partition.replicas.iter();
    let others = replicas.filter(|it| it.votes && it.answers && it.follows && !it.leads);
    let others: Vec<u64> = others.map(|replica| replica.node).collect();
    html! {
        h2 { "Transfer leadership" }
        @if others.is_empty() {
            p { "No other node has a healthy replica." }
        } @else {
            form.choice method="post" {
                p {
                    "The transfer takes about a second. Events for this partition wait meanwhile, "
                    "and none is lost. Leaders are balanced across nodes, so another partition "
                    "may move in the opposite direction."
                }
                p.inline {
                    label { "Node" select name="node" {
                        @for node in others { option value=(node) { (node) } }
                    } }
                    button { "Transfer" }
                }
            }
        }
    }
}

/// Returns when the transfer is complete.
pub(super) async fn transfer_leader(app: App, sent: Sent) -> Result<Done, Fault> {
    let partition = number_param(&sent.visit, "partition")?;
    let to_node = sent.field("node").parse();
    let to_node = to_node.map_err(|_| Fault::bad_request("Select a node."))?;
    let request = TransferLeaderRequest { partition, to_node };
    let transfer = app.client.transfer_leader(request).await?;
    let text = if transfer.changed {
        format!(
            "Node {} now leads partition {partition}. The previous leader was node {}.",
            transfer.to_node, transfer.from_node
        )
    } else {
        format!("Node {to_node} already leads partition {partition}.")
    };
    Ok(Done::success(partition_url(partition), text))
}
