//! `journeyctl node drain --leaders`: others lead what a node leads.

use journey_client::wire;

use crate::asking::{CHANGE_MAX, ask};
use crate::nodes::Nodes;
use crate::output::Output;

pub(super) async fn run(node: u64, nodes: &Nodes, output: Output) -> anyhow::Result<()> {
    let drained = ask(nodes, CHANGE_MAX, |client| async move {
        client.drain_leaders(wire::ChangeNodeRequest { node }).await
    });
    let drained = drained.await?;
    output.print(&drained, text(node, drained))
}

fn text(node: u64, drained: wire::DrainLeadersResponse) -> String {
    let until = format!("until `journeyctl node undrain {node}` or its next start");
    let given = drained.led.saturating_sub(drained.leads);
    if drained.leads > 0 {
        return format!(
            "node {node} has transferred {given} leaderships and still has {}: transfers \
             continue in the background, {until}",
            drained.leads
        );
    }
    format!("node {node} leads no partitions {until}; {given} leaderships were transferred")
}

#[cfg(test)]
mod tests;
