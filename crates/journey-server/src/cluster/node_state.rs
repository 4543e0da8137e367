//! Node lifecycle changes: drain, undrain and permanent removal.

use std::sync::Arc;

use journey_consensus::{MetadataError, MetadataState, NodeRecord, NodeState};
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_proto::v1 as wire;
use journey_types::NodeId;

use super::answers::state_to_wire;
use super::status_poll::StatusPoll;
use crate::limits::WRITE_ATTEMPTS_MAX;

/// A requested change of a node's state.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum NodeChange {
    /// Move the node's replicas away and assign no new ones.
    Drain,
    /// Assign replicas to the node again.
    Undrain,
    /// Remove the node from the cluster.
    Remove,
}

/// The metadata write that a change requires, if any.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Judgement {
    /// The node is already in the requested state.
    Done,
    /// Write this state.
    Write(NodeState),
}

/// Writes the node's new state, unless the node already has it or the change is not allowed.
pub(super) async fn change(
    node: &Node,
    poll: &Arc<StatusPoll>,
    id: NodeId,
    change: NodeChange,
) -> Result<wire::ChangeNodeResponse, ServerError> {
    let metadata = node.metadata();
    for _ in 0..WRITE_ATTEMPTS_MAX {
        let current = metadata.current();
        let Some(record) = current.node(id) else {
            return Err(no_node(id));
        };
        let n_replicas = current.table().replicas_of(id).count();
        let answers = poll.nodes.get(&id).is_some_and(|node| node.report.is_ok());
        let state = match judge(record, change, n_replicas, answers, &current)? {
            Judgement::Done => return Ok(answer(false, record.state, n_replicas)),
            Judgement::Write(state) => state,
        };
        match metadata.set_node_state(id, record.version, state).await {
            Ok(_) => return Ok(answer(true, state, n_replicas)),
            Err(MetadataError::Conflict { .. }) => {}
            Err(error) => {
                let reason = format!("the state of node {id} cannot be written: {error}");
                return Err(ServerError::Unavailable { reason });
            }
        }
    }
    Err(ServerError::Conflict {
        reason: format!("the record of node {id} keeps changing concurrently"),
    })
}

fn answer(changed: bool, state: NodeState, n_replicas: usize) -> wire::ChangeNodeResponse {
    wire::ChangeNodeResponse {
        changed,
        state: state_to_wire(state).into(),
        replicas: u32::try_from(n_replicas).unwrap_or(u32::MAX),
    }
}

pub(super) fn no_node(id: NodeId) -> ServerError {
    ServerError::NotFound {
        kind: "node",
        name: id.to_string(),
        hint: "`journeyctl node list` lists the nodes",
    }
}

fn judge(
    record: &NodeRecord,
    change: NodeChange,
    n_replicas: usize,
    answers: bool,
    metadata: &MetadataState,
) -> Result<Judgement, ServerError> {
    let others = metadata.nodes().filter(|other| other.id != record.id);
    let others = others.filter(|other| other.state == NodeState::Active);
    may(record, change, n_replicas, answers, others.count())
}

/// Checks whether a change is allowed. `n_others` is the number of other active nodes.
fn may(
    record: &NodeRecord,
    change: NodeChange,
    n_replicas: usize,
    answers: bool,
    n_others: usize,
) -> Result<Judgement, ServerError> {
    let id = record.id;
    let refused = |reason: String| Err(ServerError::Precondition { reason });
    match (change, record.state) {
        (NodeChange::Remove, NodeState::Removed) => Ok(Judgement::Done),
        (NodeChange::Drain | NodeChange::Undrain, NodeState::Removed) => refused(format!(
            "node {id} was removed permanently; start it with an empty data directory to join as a new node"
        )),
        (NodeChange::Drain, _) if record.drains => Ok(Judgement::Done),
        (NodeChange::Drain, NodeState::Joining) => refused(format!(
            "node {id} is still joining and has nothing to drain; stop it and remove it instead"
        )),
        (NodeChange::Drain, _) if n_others == 0 => refused(format!(
            "node {id} is the last active node, so its replicas cannot be moved; add another node first"
        )),
        (NodeChange::Drain, _) => Ok(Judgement::Write(NodeState::Draining)),
        (NodeChange::Undrain, _) if !record.drains => Ok(Judgement::Done),
        (NodeChange::Undrain, _) => Ok(Judgement::Write(NodeState::Active)),
        (NodeChange::Remove, _) if n_replicas > 0 => refused(format!(
            "node {id} still has {n_replicas} replicas; drain it first and wait (`journeyctl node drain {id} --wait`), \
             or, if it is lost, start a new node and wait until they are rebuilt there"
        )),
        (NodeChange::Remove, _) if answers => refused(format!(
            "node {id} is still running; stop it first, because it cannot rejoin under this id"
        )),
        (NodeChange::Remove, _) => Ok(Judgement::Write(NodeState::Removed)),
    }
}

#[cfg(test)]
mod tests;
