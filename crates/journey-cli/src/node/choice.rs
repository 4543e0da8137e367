//! Resolves a node argument, which is an ID or `this`, to a node ID.

use journey_client::wire;

use crate::arguments::NodeChoice;
use crate::asking::{LOOK_MAX, ask};
use crate::nodes::Nodes;

/// Returns the ID of the chosen node.
pub(super) async fn resolve(choice: NodeChoice, nodes: &Nodes) -> anyhow::Result<u64> {
    match choice {
        NodeChoice::Id(node) => Ok(node),
        NodeChoice::This => {
            let status = ask(nodes, LOOK_MAX, |client| async move {
                client.get_status(wire::GetStatusRequest::default()).await
            });
            Ok(status.await?.asked_node)
        }
    }
}
