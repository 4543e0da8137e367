//! Letting another node lead a partition.

use journey_client::wire::{Partition, TransferLeaderRequest};
use maud::{Html, html};

use super::partition::asked;
use super::partition_address;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::visit::Sent;

pub(super) fn form(partition: &Partition) -> Html {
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

/// Returns when the other node leads.
pub(super) async fn transfer(app: App, sent: Sent) -> Result<Done, Fault> {
    let partition = asked(&sent.visit)?;
    let to_node = sent.field("node").parse();
    let to_node = to_node.map_err(|_| Fault::bad_request("Select a node."))?;
    let request = TransferLeaderRequest { partition, to_node };
    let handed = app.client.transfer_leader(request).await?;
    let text = if handed.changed {
        format!(
            "Node {} now leads partition {partition}. The previous leader was node {}.",
            handed.to_node, handed.from_node
        )
    } else {
        format!("Node {to_node} already leads partition {partition}.")
    };
    Ok(Done::success(partition_address(partition), text))
}
