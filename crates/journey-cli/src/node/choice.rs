//! Which node is meant: by its id, or the one that is asked, as a script on its machine says it.

use journey_client::wire;

use crate::asking::{LOOK_MAX, ask};
use crate::nodes::Nodes;

/// A node as it is named on the command line.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NodeChoice {
    /// The first of `--address` that answers.
    This,
    /// The node of that id.
    Id(u64),
}

impl NodeChoice {
    pub(crate) fn parse(text: &str) -> Result<Self, String> {
        if text == "this" {
            return Ok(Self::This);
        }
        text.parse().map(Self::Id).map_err(|_| {
            "write the number that `journeyctl node list` shows, or `this` for the node that you \
             connect to"
                .to_owned()
        })
    }

    /// Its id.
    pub(crate) async fn id(self, nodes: &Nodes) -> anyhow::Result<u64> {
        match self {
            Self::Id(node) => Ok(node),
            Self::This => {
                let status = ask(nodes, LOOK_MAX, |client| async move {
                    client.get_status(wire::GetStatusRequest::default()).await
                });
                Ok(status.await?.asked_node)
            }
        }
    }
}
