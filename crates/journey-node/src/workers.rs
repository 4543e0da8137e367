//! Subscribes to effects and settles their outcomes, for worker streams and connectors.

pub mod attempt;
pub mod connected;
pub mod settle;
pub mod subscription;
pub mod unsent;

use journey_partition::Dispatch;

use crate::node::Node;

impl Node {
    /// The token by which bounces and receipts find a message. Calls and tasks have none.
    #[must_use]
    pub fn message_token(&self, dispatch: &Dispatch) -> Option<String> {
        let Dispatch { customer, row, .. } = dispatch;
        row.token(self.cluster_key(), self.origin_at(row.created_at), customer)
    }
}
