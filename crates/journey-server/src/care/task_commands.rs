//! Sends commands about a task to its customer, and completes tasks.

use std::sync::Arc;

use journey_customer::kernel::{Command, CustomerState, Reply};
use journey_customer::messaging::Outcome;
use journey_node::error::ServerError;
use journey_node::former_incarnation::check_origin;
use journey_node::node::Node;
use journey_node::router::route::Routed;
use journey_node::router::scope::RequestScope;
use journey_node::workers::settle::SettledOne;
use journey_partition::{Answer, PartitionHandle};
use journey_proto::v1 as wire;
use journey_proto::v1::care_service_client::COMPLETE_TASK;
use journey_types::limits::VARS_SIZE_BYTES_MAX;
use journey_types::{EffectId, Value};
use journey_wire::read_value;
use tonic::Status;

use super::queues::{pause_of, task_in};
use crate::limits::TASK_CLAIM_SPAN;

/// Reads a task's id, and checks that the caller may access its workspace.
pub(super) fn task_id(
    node: &Node,
    scope: &RequestScope,
    text: &str,
) -> Result<EffectId, ServerError> {
    let id = text.parse::<EffectId>().ok();
    let id = id.filter(|it| check_origin(node, it).is_ok());
    let id = id.ok_or_else(|| {
        ServerError::invalid(
            "id",
            "is not a task id of this cluster; `journeyctl queue show` lists the ids",
        )
    })?;
    scope.workspaces.admit(&id.customer.workspace)?;
    Ok(id)
}

fn gone() -> ServerError {
    ServerError::Precondition {
        reason: "this task is no longer open: it was completed, or its journey has moved on"
            .to_owned(),
    }
}

/// The customer whose outbox has the task.
pub(super) fn holder_of(
    node: &Node,
    handle: &PartitionHandle,
    id: &EffectId,
) -> Result<Arc<CustomerState>, ServerError> {
    let state = handle.customer(&id.customer)?.ok_or_else(gone)?;
    let row = state.outbox.get(&id.key());
    // A restored cluster reuses the sequence numbers of the tasks that are newer than its backup.
    // Earlier releases list every task under the current incarnation.
    let row = row.filter(|it| [node.origin_at(it.created_at), node.origin()].contains(&id.origin));
    row.and_then(|row| task_in(row)).ok_or_else(gone)?;
    Ok(state)
}

/// Runs a command for the task's customer.
pub(super) async fn submit(
    node: &Node,
    handle: &PartitionHandle,
    id: &EffectId,
    command: Command,
) -> Result<Reply, ServerError> {
    let commands = vec![(id.customer.clone(), command)];
    let submitted = node.submit(handle.partition(), commands, None);
    let answer = submitted.answers(1, node.answer_max()).await.pop();
    match answer.ok_or_else(gone)? {
        Answer::Done { reply, .. } => Ok(reply),
        Answer::Rejected(rejection) => Err(ServerError::Precondition {
            reason: rejection.to_string(),
        }),
        Answer::Refused(refusal) => Err(ServerError::refused(&refusal)),
    }
}

pub(super) async fn complete(
    node: &Node,
    scope: &RequestScope,
    request: &wire::CompleteTaskRequest,
) -> Result<wire::CompleteTaskResponse, Status> {
    let id = task_id(node, scope, &request.id)?;
    let result = read_value(None, &request.result_json)
        .map_err(|fault| ServerError::invalid("result_json", fault.to_string()))?;
    if result.size_bytes() > VARS_SIZE_BYTES_MAX || !result.depth_is_fine() {
        return Err(ServerError::invalid(
            "result_json",
            format!("exceeds {VARS_SIZE_BYTES_MAX} bytes, or is nested too deeply"),
        )
        .into());
    }
    let attempt = || complete_once(node, scope, request, &id, result.clone());
    node.follow_moves(scope, attempt).await
}

async fn complete_once(
    node: &Node,
    scope: &RequestScope,
    request: &wire::CompleteTaskRequest,
    id: &EffectId,
    result: Value,
) -> Result<wire::CompleteTaskResponse, Status> {
    let partition = node.partition_of(&id.customer);
    match node
        .route(scope, partition, COMPLETE_TASK, || request.clone())
        .await?
    {
        Routed::Local(handle) => Ok(complete_here(node, &handle, id, result).await?),
        Routed::Forwarded(response) => Ok(response),
    }
}

async fn complete_here(
    node: &Node,
    handle: &PartitionHandle,
    id: &EffectId,
    result: Value,
) -> Result<wire::CompleteTaskResponse, ServerError> {
    let ask = |command| submit(node, handle, id, command);
    let (state, effect) = (holder_of(node, handle, id)?, id.key());
    if let Some(pause) = pause_of(node, &state, &state.outbox[&effect]) {
        let reason = format!("this task is paused: {pause}");
        return Err(ServerError::Precondition { reason });
    }
    let claim = Command::Claim {
        effect,
        until: node.now().plus(TASK_CLAIM_SPAN),
        worker: "by hand".to_owned(),
    };
    let Reply::Claimed { row, .. } = ask(claim).await? else {
        return Err(gone());
    };
    let settle = Command::Settle {
        generation: row.generation,
        effect,
        attempt: row.attempt,
        outcome: Outcome::Completed { result },
    };
    match ask(settle.clone()).await {
        Err(ServerError::SlotMoving) => settle_in_target(node, handle, id, settle).await?,
        answered => drop(answered?),
    }
    Ok(wire::CompleteTaskResponse {})
}

/// Settles a task whose customer has moved after the claim. Repeating the call would find the task
/// claimed.
async fn settle_in_target(
    node: &Node,
    source: &PartitionHandle,
    id: &EffectId,
    settle: Command,
) -> Result<(), ServerError> {
    let unavailable = || ServerError::Unavailable {
        reason: "the task's customer is moving to another partition".to_owned(),
    };
    let departed = node.await_departure(source.partition(), &id.customer).await;
    departed.map_err(|_| unavailable())?;
    match Box::pin(node.settle_one(&id.customer, settle)).await {
        SettledOne::Recorded => Ok(()),
        SettledOne::Rejected(reason) => Err(ServerError::Precondition { reason }),
        SettledOne::Refused { .. } => Err(unavailable()),
    }
}
