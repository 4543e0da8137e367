//! The warning before a drain that leaves partitions with too few replicas.

use std::io::IsTerminal as _;

use journey_client::wire;
use journey_client::wire::cluster_node::State;

use crate::asking::{LOOK_MAX, ask};
use crate::nodes::Nodes;
use crate::output::{counted, must_confirm, remark};

/// Prints the warning if it applies, and asks for confirmation on a terminal. Scripts continue.
pub(super) async fn confirm(node: u64, yes: bool, nodes: &Nodes) -> anyhow::Result<()> {
    let status = ask(nodes, LOOK_MAX, |client| async move {
        client.get_status(wire::GetStatusRequest::default()).await
    });
    let Some(warning) = warning(&status.await?, node) else {
        return Ok(());
    };
    remark(&warning);
    if yes || !std::io::stdin().is_terminal() {
        return Ok(());
    }
    must_confirm(&format!("drain node {node}?"))
}

fn warning(status: &wire::GetStatusResponse, node: u64) -> Option<String> {
    let drained = status.nodes.iter().find(|it| it.node == node)?;
    let others = status.nodes.iter().filter(|it| it.node != node);
    let takes_replicas =
        |it: &&wire::ClusterNode| [State::Active, State::Joining].contains(&it.state());
    let n_left = others.filter(takes_replicas).count();
    let wanted = status.partitions.unwrap_or_default().replicas_wanted as usize;
    // The server rejects a drain of the last node.
    (drained.replicas > 0 && (1..wanted).contains(&n_left)).then(|| {
        format!(
            "warning: without node {node}, each partition has {} instead of {wanted}, and the \
             failure of one more node makes it unavailable; add a node first to avoid this",
            counted(n_left, "replica")
        )
    })
}
