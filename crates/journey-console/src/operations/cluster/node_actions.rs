//! The actions on a node. Each form states its consequences.

use journey_client::wire::cluster_node::State;
use journey_client::wire::{AcceptClockRequest, ChangeNodeRequest, ClusterNode, GetStatusResponse};
use maud::{Html, html};

use super::labels::{node_link, node_url, state_label};
use crate::operations::parts::number_param;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::visit::Sent;
use crate::widgets::format::counted;

/// Another node that has replicas and is unreachable. A drain could leave it as the only other
/// replica of a partition, which would then have no quorum.
fn unreachable_peer(status: &GetStatusResponse, node: &ClusterNode) -> Option<u64> {
    let mut peers = status.nodes.iter().filter(|it| it.node != node.node);
    Some(peers.find(|it| !it.answers && it.replicas > 0)?.node)
}

pub(super) fn forms(status: &GetStatusResponse, node: &ClusterNode) -> Html {
    let id = node.node;
    let is_active = |it: &ClusterNode| it.answers && it.state() == State::Active;
    let active_peers = status
        .nodes
        .iter()
        .filter(|it| it.node != id && is_active(it));
    let n_active_peers = active_peers.count() as u64;
    let n_wanted = u64::from(status.partitions.unwrap_or_default().replicas_wanted);
    let unreachable = unreachable_peer(status, node);
    let can_remove = !node.answers && node.replicas == 0;
    html! {
        h2 { "Actions" }
        @if is_active(node) && n_active_peers > 0 && unreachable.is_none() {
            (form("drain", &format!("Drain node {id}"), html! {
                @if node.replicas == 1 { "Its replica moves" } @else { "Its " (node.replicas) " replicas move" }
                " to other nodes, one at a time. The node keeps serving until the moves finish, and "
                "receives no new replicas."
                @if n_active_peers < n_wanted {
                    " Only " (counted(n_active_peers, "node")) " can take them, so partitions will have "
                    "fewer replicas and tolerate fewer failures."
                }
            }))
        }
        @if node.state() == State::Draining {
            (form("undrain", &format!("Undrain node {id}"), html! {
                "The node keeps its replicas and receives its share again."
            }))
        }
        // The call accepts only the clock of the node that serves this page.
        @if id == status.asked_node {
            (form("accept_clock", "Accept clock", html! {
                "If a node's clock jumps by more than a day, or the node was down for that long, it "
                "holds its timers until you accept the clock. All due timers then fire. If the data is "
                "stamped ahead of the clock, timers fire early."
            }))
        }
        @if can_remove {
            (form("remove", &format!("Remove node {id}"), html! {
                "A removed node cannot rejoin, and its data directory becomes unusable. Started with an "
                "empty directory, it joins as a new node."
            }))
        }
        @if let Some(peer) = unreachable {
            p {
                "No node can be drained while " (node_link(peer)) " is unreachable: partitions could lose their "
                "quorum. Restart it, or wait until its replicas are rebuilt on other nodes."
            }
        }
        @if !can_remove {
            p.quiet {
                "To remove a node permanently, drain it, wait until it has no replicas, and stop "
                "it. You can then remove it here."
            }
        }
    }
}

fn form(action: &str, button: &str, consequence: Html) -> Html {
    let is_permanent = action == "remove";
    html! { form.choice method="post" {
        input type="hidden" name="choice" value=(action);
        p { (consequence) }
        p.inline {
            @if is_permanent { label { input type="checkbox" required; "Confirm permanent removal" } }
            button.danger[is_permanent] { (button) }
        }
    } }
}

pub(super) async fn apply(app: App, sent: Sent) -> Result<Done, Fault> {
    let node = number_param(&sent.visit, "node")?;
    let request = ChangeNodeRequest { node };
    let response = match sent.field("choice") {
        "drain" => app.client.drain_node(request).await?,
        "undrain" => app.client.undrain_node(request).await?,
        "remove" => {
            app.client.remove_node(request).await?;
            let text = format!("Node {node} was removed.");
            return Ok(Done::success(routes::CLUSTER, text));
        }
        "accept_clock" => {
            let accepted = app.client.accept_clock(AcceptClockRequest {}).await?;
            let text = match accepted.partitions {
                0 => "No timers were on hold.".to_owned(),
                n => format!("Timers resumed on {}.", counted(n, "partition")),
            };
            return Ok(Done::success(node_url(node), text));
        }
        _ => {
            let text = "The form has no valid action. Reload the page.";
            return Err(Fault::bad_request(text));
        }
    };
    let now = if response.changed { "now" } else { "already" };
    let state = state_label(response.state());
    let replicas = counted(response.replicas, "replica");
    let text = format!("Node {node} is {now} {state}, with {replicas}.");
    Ok(Done::success(node_url(node), text))
}
