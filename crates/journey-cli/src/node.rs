//! `journeyctl node`: the nodes of the cluster.

mod choice;
mod drain_warning;
mod leadership_drain;
mod restart_safe;

use std::io::IsTerminal as _;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::Context as _;
use journey_client::wire;
use journey_client::wire::cluster_node::State;
use journey_types::TimeSpan;

use crate::arguments::{ClockCommand, NodeCommand};
use crate::asking::{CHANGE_MAX, LOOK_MAX, ask};
use crate::nodes::Nodes;
use crate::output::{Output, counted, must_confirm, remark, span, table_text};
use crate::watching::{Page, show};

/// Pause between two looks at a node that drains.
const LOOK_INTERVAL: Duration = Duration::from_secs(1);
/// Printed at the drain, because a node is already stopped when it is removed.
const DRAIN_NOTE: &str = "note: a drain does not move rejected events; check \
                          `journeyctl event rejected list` before you stop the node";

pub(crate) async fn run(
    command: NodeCommand,
    nodes: &Nodes,
    output: &Output,
) -> anyhow::Result<ExitCode> {
    match command {
        NodeCommand::List { watch } => {
            show(&watch, *output, || list(nodes)).await?;
        }
        NodeCommand::Drain {
            node,
            leaders: true,
            ..
        } => leadership_drain::run(choice::resolve(node, nodes).await?, nodes, *output).await?,
        NodeCommand::RestartSafe {
            node,
            wait,
            timeout,
        } => {
            let patience = wait.then(|| timeout.unwrap_or(Duration::MAX));
            return restart_safe::run(node, patience, nodes, *output).await;
        }
        NodeCommand::Drain {
            node, wait, yes, ..
        } => {
            let node = choice::resolve(node, nodes).await?;
            drain_warning::confirm(node, yes, nodes).await?;
            let drained = ask(nodes, CHANGE_MAX, |client| async move {
                client.drain_node(wire::ChangeNodeRequest { node }).await
            });
            tell(node, drained.await?, *output)?;
            remark(DRAIN_NOTE);
            if wait {
                wait_until_empty(node, nodes).await?;
            }
        }
        NodeCommand::Undrain { node } => {
            let node = choice::resolve(node, nodes).await?;
            let undrained = ask(nodes, CHANGE_MAX, |client| async move {
                client.undrain_node(wire::ChangeNodeRequest { node }).await
            });
            tell(node, undrained.await?, *output)?;
        }
        NodeCommand::Clock(ClockCommand::Accept) => {
            let accepted = ask(nodes, CHANGE_MAX, |client| async move {
                client
                    .accept_clock(wire::AcceptClockRequest::default())
                    .await
            });
            let accepted = accepted.await?;
            let text = match accepted.partitions {
                0 => "no timers are waiting for the clock to be accepted".to_owned(),
                n => format!("timers of {} resumed", counted(n, "partition")),
            };
            output.print(&accepted, text)?;
        }
        NodeCommand::Remove { node, yes } => {
            confirm_removal(node, yes)?;
            let removed = ask(nodes, CHANGE_MAX, |client| async move {
                client.remove_node(wire::ChangeNodeRequest { node }).await
            });
            tell(node, removed.await?, *output)?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn tell(node: u64, changed: wire::ChangeNodeResponse, output: Output) -> anyhow::Result<()> {
    let (now, state) = (
        if changed.changed { "now" } else { "already" },
        state_word(changed.state()),
    );
    let replicas = counted(changed.replicas, "replica");
    let text = format!("node {node} is {now} {state}, with {replicas}");
    output.print(&changed, text)
}

/// What is for ever is asked about.
fn confirm_removal(node: u64, yes: bool) -> anyhow::Result<()> {
    if yes {
        return Ok(());
    }
    let action = format!("remove node {node} permanently, with any rejected events that it stores");
    anyhow::ensure!(
        std::io::stdin().is_terminal(),
        "this would {action}; add --yes to confirm"
    );
    must_confirm(&format!("{action}?"))
}

/// Waits until a node has no replicas, and says on standard error how many are left.
async fn wait_until_empty(node: u64, nodes: &Nodes) -> anyhow::Result<()> {
    let mut told = None;
    loop {
        let listed = ask(nodes, LOOK_MAX, |client| async move {
            client.list_nodes(wire::ListNodesRequest::default()).await
        });
        let nodes = listed.await?.nodes;
        let found = nodes.iter().find(|found| found.node == node);
        let found =
            found.with_context(|| format!("node {node} is no longer a member of the cluster"))?;
        anyhow::ensure!(
            [State::Draining, State::Down].contains(&found.state()),
            "node {node} is {} and is no longer draining",
            state_word(found.state())
        );
        if told != Some(found.replicas) {
            remark(format_args!(
                "node {node} has {} left",
                counted(found.replicas, "replica")
            ));
            told = Some(found.replicas);
        }
        if found.replicas == 0 {
            return Ok(());
        }
        tokio::time::sleep(LOOK_INTERVAL).await;
    }
}

async fn list(nodes: &Nodes) -> anyhow::Result<Page> {
    let listed = ask(nodes, LOOK_MAX, |client| async move {
        client.list_nodes(wire::ListNodesRequest::default()).await
    });
    let nodes = listed.await?.nodes;
    Ok(Page {
        text: nodes_text(&nodes),
        json: serde_json::to_value(&nodes)?,
    })
}

/// A table of nodes, and below it why those that do not serve do not.
pub(crate) fn nodes_text(nodes: &[wire::ClusterNode]) -> String {
    let headings = [
        "node", "state", "serving", "leads", "replicas", "metadata", "address", "peers", "zone",
        "up", "release",
    ];
    let or_dash = |text: &str| {
        if text.is_empty() {
            "-".to_owned()
        } else {
            text.to_owned()
        }
    };
    let row = |node: &wire::ClusterNode| {
        vec![
            node.node.to_string(),
            state_word(node.state()).to_owned(),
            serves_word(node).to_owned(),
            node.leads.to_string(),
            node.replicas.to_string(),
            if node.metadata_voter { "votes" } else { "-" }.to_owned(),
            node.api_address.clone(),
            or_dash(&node.peer_address),
            or_dash(&node.zone),
            if node.answers {
                span_text(node.up_seconds)
            } else {
                "-".to_owned()
            },
            or_dash(&node.release),
        ]
    };
    let mut text = table_text(&headings, nodes.iter().map(row).collect());
    for node in nodes {
        if !node.silence.is_empty() {
            text.push_str(&format!(
                "\nnode {} is not responding: {}",
                node.node, node.silence
            ));
        }
        if node.drains_leaders {
            let id = node.node;
            text.push_str(&format!(
                "\nnode {id} takes no leadership until `journeyctl node undrain {id}` or its \
                 next start"
            ));
        }
        for problem in &node.problems {
            text.push_str(&format!("\nnode {} is not serving: {problem}", node.node));
        }
    }
    text
}

const fn state_word(state: State) -> &'static str {
    match state {
        State::Unspecified => "unknown",
        State::Joining => "joining",
        State::Active => "active",
        State::Draining => "draining",
        State::Down => "down",
        State::Removed => "removed",
    }
}

fn serves_word(node: &wire::ClusterNode) -> &'static str {
    match (node.answers, node.serving) {
        (false, _) => "silent",
        (true, false) => "no",
        (true, true) => "yes",
    }
}

/// A duration without a space, so that scripts can split the table's columns.
fn span_text(seconds: u64) -> String {
    span(TimeSpan::from_duration(Duration::from_secs(seconds))).replace(' ', "")
}

#[cfg(test)]
mod tests;
