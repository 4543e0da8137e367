//! What can be said to a node: each form says first what will follow.

use journey_client::wire::cluster_node::State;
use journey_client::wire::{AcceptClockRequest, ChangeNodeRequest, ClusterNode, GetStatusResponse};
use maud::{Html, html};

use super::node::asked;
use super::node_address;
use super::words::{node_link, state_word};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::visit::Sent;
use crate::widgets::format::counted;

/// What a node can be told.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Choice {
    Drain,
    Undrain,
    AcceptClock,
    /// For ever.
    Remove,
}

impl Choice {
    const ALL: [Self; 4] = [Self::Drain, Self::Undrain, Self::AcceptClock, Self::Remove];

    /// As the form sends it.
    const fn name(self) -> &'static str {
        match self {
            Self::Drain => "drain",
            Self::Undrain => "undrain",
            Self::AcceptClock => "accept_clock",
            Self::Remove => "remove",
        }
    }

    /// Whether the node would take it.
    fn is_open(self, status: &GetStatusResponse, node: &ClusterNode) -> bool {
        match self {
            Self::Drain => {
                let is_well = node.answers && node.state() == State::Active;
                is_well && n_others(status, node) > 0 && silent_other(status, node).is_none()
            }
            Self::Undrain => node.state() == State::Draining,
            // A node answers for its own clock alone, and this page asks one.
            Self::AcceptClock => node.node == status.asked_node,
            Self::Remove => !node.answers && node.replicas == 0,
        }
    }

    fn button(self, node: u64) -> String {
        match self {
            Self::Drain => format!("Drain node {node}"),
            Self::Undrain => format!("Undrain node {node}"),
            Self::AcceptClock => "Accept clock".to_owned(),
            Self::Remove => format!("Remove node {node}"),
        }
    }

    /// What follows.
    fn consequence(self, status: &GetStatusResponse, node: &ClusterNode) -> String {
        match self {
            Self::Drain => drained(status, node),
            Self::Undrain => "The node keeps its replicas and receives its share again.".to_owned(),
            Self::AcceptClock => "If a node's clock jumps by more than a day, or the node \
                was down for that long, it holds its timers until you accept the clock. All due \
                timers then fire. If the data is stamped ahead of the clock, timers fire early."
                .to_owned(),
            Self::Remove => "A removed node cannot rejoin, and its data directory becomes \
                unusable. Started with an empty directory, it joins as a new node."
                .to_owned(),
        }
    }
}

/// Other nodes that can take replicas now.
fn n_others(status: &GetStatusResponse, node: &ClusterNode) -> usize {
    let others = status.nodes.iter().filter(|it| it.node != node.node);
    others
        .filter(|it| it.answers && it.state() == State::Active)
        .count()
}

/// Another node that does not answer: replicas would move to where it is the only other one, and
/// have no majority then.
fn silent_other(status: &GetStatusResponse, node: &ClusterNode) -> Option<u64> {
    let mut others = status.nodes.iter().filter(|it| it.node != node.node);
    let silent = others.find(|it| !it.answers && it.replicas > 0);
    silent.map(|it| it.node)
}

fn drained(status: &GetStatusResponse, node: &ClusterNode) -> String {
    let wanted = status.partitions.unwrap_or_default().replicas_wanted as usize;
    let n_others = n_others(status, node);
    let replicas = match node.replicas {
        1 => "Its replica moves".to_owned(),
        n => format!("Its {n} replicas move"),
    };
    let mut text = format!(
        "{replicas} to other nodes, one at a time. The node keeps serving until the moves \
         finish, and receives no new replicas."
    );
    if n_others < wanted {
        text.push_str(&format!(
            " Only {} can take them, so partitions will have fewer replicas and tolerate fewer \
             failures.",
            counted(n_others as u64, "node")
        ));
    }
    text
}

pub(super) fn forms(status: &GetStatusResponse, node: &ClusterNode) -> Html {
    let open = Choice::ALL
        .iter()
        .filter(|choice| choice.is_open(status, node));
    html! {
        h2 { "Actions" }
        @for choice in open { (form(*choice, status, node)) }
        @if let Some(silent) = silent_other(status, node) {
            p {
                "No node can be drained while " (node_link(silent)) " is unreachable: partitions could lose their "
                "quorum. Restart it, or wait until its replicas are rebuilt on other nodes."
            }
        }
        @if !Choice::Remove.is_open(status, node) {
            p.quiet {
                "To remove a node permanently, drain it, wait until it has no replicas, and stop "
                "it. You can then remove it here."
            }
        }
    }
}

fn form(choice: Choice, status: &GetStatusResponse, node: &ClusterNode) -> Html {
    let is_final = choice == Choice::Remove;
    html! {
        form.choice method="post" {
            input type="hidden" name="choice" value=(choice.name());
            p { (choice.consequence(status, node)) }
            p.inline {
                @if is_final { label { input type="checkbox" required; "Confirm permanent removal" } }
                button.danger[is_final] { (choice.button(node.node)) }
            }
        }
    }
}

/// Tells a node what a form asks for.
pub(super) async fn carry_out(app: App, sent: Sent) -> Result<Done, Fault> {
    let node = asked(&sent.visit)?;
    let name = sent.field("choice");
    let choice = Choice::ALL.into_iter().find(|choice| choice.name() == name);
    let choice = choice
        .ok_or_else(|| Fault::bad_request("The form has no valid action. Reload the page."))?;
    let request = ChangeNodeRequest { node };
    let client = &app.client;
    let changed = match choice {
        Choice::Drain => client.drain_node(request).await?,
        Choice::Undrain => client.undrain_node(request).await?,
        Choice::Remove => {
            client.remove_node(request).await?;
            return Ok(Done::success(
                routes::CLUSTER,
                format!("Node {node} was removed."),
            ));
        }
        Choice::AcceptClock => {
            let accepted = client.accept_clock(AcceptClockRequest {}).await?;
            let text = match accepted.partitions {
                0 => "No timers were on hold.".to_owned(),
                n => format!("Timers resumed on {}.", counted(n, "partition")),
            };
            return Ok(Done::success(node_address(node), text));
        }
    };
    let now = if changed.changed { "now" } else { "already" };
    let text = format!(
        "Node {node} is {now} {}, with {}.",
        state_word(changed.state()),
        counted(changed.replicas, "replica")
    );
    Ok(Done::success(node_address(node), text))
}
