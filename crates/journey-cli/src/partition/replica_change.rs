//! `journeyctl partition rebuild` and `move`.

use journey_client::wire;

use crate::asking::{CHANGE_MAX, ask};
use crate::nodes::Nodes;
use crate::output::{Output, confirm};

pub(super) async fn rebuild(
    nodes: &Nodes,
    request: wire::RebuildReplicaRequest,
    yes: bool,
    output: Output,
) -> anyhow::Result<()> {
    let wire::RebuildReplicaRequest { partition, node } = request;
    let replica = format!("the replica of partition {partition} on node {node}");
    if !yes {
        confirm(&format!("discard {replica} and rebuild it"))?;
    }
    let response = ask(nodes, CHANGE_MAX, |client| async move {
        client.rebuild_replica(request).await
    });
    show(response.await?, &format!("rebuilding {replica}"), output)
}

pub(super) async fn start_move(
    nodes: &Nodes,
    request: wire::MoveReplicaRequest,
    output: Output,
) -> anyhow::Result<()> {
    let response = ask(nodes, CHANGE_MAX, |client| async move {
        client.move_replica(request).await
    });
    let change = format!(
        "moving partition {} from node {} to node {}",
        request.partition, request.from_node, request.to_node
    );
    show(response.await?, &change, output)
}

fn show(response: wire::ChangeReplicaResponse, change: &str, output: Output) -> anyhow::Result<()> {
    let already = if response.changed { "" } else { "already " };
    let swap = response
        .swapped_partition
        .map_or_else(String::new, |other| {
            format!(", and partition {other} in the opposite direction")
        });
    let text =
        format!("{already}{change}{swap}; `journeyctl partition list --watch` shows the progress");
    output.print(&response, text)
}
