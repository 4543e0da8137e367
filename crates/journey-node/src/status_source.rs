//! Replica reports and leadership control for cluster status polls, provided by the code that
//! assembles the node.

use std::fmt;

use futures::future::BoxFuture;
use journey_consensus::ReplicaId;
use journey_proto::internal::{DrainLeadersAnswer, NodeReport};
use journey_types::PartitionId;
use tonic::Status;

/// The source of node status reports.
pub trait StatusSource: fmt::Debug + Send + Sync {
    /// Returns this node's report from memory.
    fn own(&self) -> NodeReport;

    /// Fetches the report of the node at `peer_address`, or returns the failure reason. Applies its
    /// own timeout.
    fn ask(&self, peer_address: String) -> BoxFuture<'static, Result<NodeReport, String>>;

    /// Transfers the leadership of a partition from this node to replica `to`, and waits until that
    /// replica leads. On failure, returns the reason.
    fn transfer(
        &self,
        partition: PartitionId,
        to: ReplicaId,
    ) -> BoxFuture<'static, Result<(), String>>;

    /// Starts or ends a leadership drain on the node at `peer_address`, or on this node if `None`.
    /// Applies its own timeout.
    fn drain_leaders(
        &self,
        peer_address: Option<String>,
        ends: bool,
    ) -> BoxFuture<'_, Result<DrainLeadersAnswer, Status>>;
}
