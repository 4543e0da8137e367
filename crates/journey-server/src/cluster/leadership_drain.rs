//! Drains a node's leadership before maintenance. The node performs the transfers itself.

use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_proto::internal::NodeReport;
use journey_proto::v1 as wire;
use journey_types::NodeId;
use tonic::Status;

use super::node_state::no_node;
use super::status_poll::{PolledNode, StatusPoll};

/// Transfers the node's leadership to other nodes and keeps it from leading again.
pub(super) async fn begin(
    node: &Node,
    poll: &StatusPoll,
    id: NodeId,
) -> Result<wire::DrainLeadersResponse, ServerError> {
    let polled = may_drain(poll, id)?;
    let address = address_of(poll, polled);
    let answer = node.status_source().drain_leaders(address, false).await;
    let answer = answer.map_err(|status| refused(id, &status))?;
    Ok(wire::DrainLeadersResponse {
        changed: answer.changed,
        led: answer.led,
        leads: answer.leads,
    })
}

/// Allows the node to lead again. Returns whether it was draining.
pub(super) async fn end(node: &Node, poll: &StatusPoll, id: NodeId) -> Result<bool, ServerError> {
    let polled = poll.nodes.get(&id);
    let drains = |it: &&PolledNode| it.report.as_ref().is_ok_and(|it| it.drains_leaders);
    let Some(polled) = polled.filter(drains) else {
        // An unreachable node leads nothing, and a restart clears its drain.
        return Ok(false);
    };
    let address = address_of(poll, polled);
    let answer = node.status_source().drain_leaders(address, true).await;
    Ok(answer.map_err(|status| refused(id, &status))?.changed)
}

/// The node's peer address, or `None` for the local node.
fn address_of(poll: &StatusPoll, node: &PolledNode) -> Option<String> {
    let is_other = node.record.id != poll.asked;
    is_other.then(|| node.record.place.peer_address.clone())
}

/// The node, if it answers and another one could lead instead.
fn may_drain(poll: &StatusPoll, id: NodeId) -> Result<&PolledNode, ServerError> {
    let polled = poll.nodes.get(&id).ok_or_else(|| no_node(id))?;
    if let Err(silence) = &polled.report {
        let reason = format!("node {id} does not answer, so it leads nothing: {silence}");
        return Err(ServerError::Precondition { reason });
    }
    let may_lead = |report: &NodeReport| report.serving && !report.drains_leaders;
    let mut others = poll.nodes.iter().filter(|(other, _)| **other != id);
    if others.any(|(_, other)| other.report.as_ref().is_ok_and(may_lead)) {
        return Ok(polled);
    }
    Err(ServerError::Precondition {
        reason: format!(
            "no other node can take over leadership from node {id}: `journeyctl node \
             list` shows why the others are not serving or are excluded from leadership"
        ),
    })
}

fn refused(id: NodeId, status: &Status) -> ServerError {
    let reason = format!("the request to node {id} failed: {}", status.message());
    ServerError::Unavailable { reason }
}

#[cfg(test)]
mod tests;
