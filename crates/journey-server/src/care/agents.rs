//! Identifies care agents, and lets them claim and release tasks.

use std::sync::Arc;

use journey_customer::kernel::{Command, TaskAssignment};
use journey_node::access::grant::Grant;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::router::route::Routed;
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_proto::v1::care_service_client::{CLAIM_TASK, RELEASE_TASK};
use journey_types::EffectId;
use sha2::{Digest as _, Sha256};
use tonic::{Request, Response, Status};

use super::task_commands::{holder_of, submit, task_id};
use crate::access::caller_of;

/// Maximum length of an agent's name, which is stored with each claimed task.
const AGENT_NAME_SIZE_BYTES_MAX: usize = 128;
/// The length of an agent's id in hexadecimal digits.
const AGENT_ID_SIZE_BYTES: usize = 16;

/// Completes the agent of a request with a name and an id. A forwarded request already has both.
pub(super) fn identify(
    caller: &Arc<Grant>,
    scope: &RequestScope,
    agent: Option<wire::Agent>,
) -> Result<wire::Agent, ServerError> {
    let agent = agent.unwrap_or_default();
    if agent.name.len() > AGENT_NAME_SIZE_BYTES_MAX || agent.name.contains(char::is_control) {
        let reason = format!("must be one line of at most {AGENT_NAME_SIZE_BYTES_MAX} bytes");
        return Err(ServerError::invalid("agent.name", reason));
    }
    let is_node = caller.is_of_node() || caller.id.is_empty();
    if scope.is_forwarded && is_node && agent.id.len() == AGENT_ID_SIZE_BYTES {
        return Ok(agent);
    }
    let mut names = [agent.name.trim(), &caller.name].into_iter();
    let name = names.find(|it| !it.is_empty()).unwrap_or("Anonymous");
    let name = &name[..name.floor_char_boundary(AGENT_NAME_SIZE_BYTES_MAX)];
    let name = name.replace(char::is_control, " ");
    let digest = Sha256::digest(format!("{}\n{name}", caller.id));
    let bytes = digest.iter().take(AGENT_ID_SIZE_BYTES / 2);
    let id = bytes.map(|byte| format!("{byte:02x}")).collect();
    Ok(wire::Agent { name, id })
}

/// Implements `ClaimTask` and `ReleaseTask`.
pub(super) async fn assign(
    node: &Node,
    request: Request<wire::TaskClaimRequest>,
    is_release: bool,
) -> Result<Response<wire::TaskClaimResponse>, Status> {
    let (scope, caller) = (RequestScope::of(request.metadata())?, caller_of(&request));
    let mut request = request.into_inner();
    let id = task_id(node, &scope, &request.id)?;
    request.agent = Some(identify(&caller, &scope, request.agent.take())?);
    let attempt = || assign_once(node, &scope, &request, &id, is_release);
    node.follow_moves(&scope, attempt).await.map(Response::new)
}

async fn assign_once(
    node: &Node,
    scope: &RequestScope,
    request: &wire::TaskClaimRequest,
    id: &EffectId,
    is_release: bool,
) -> Result<wire::TaskClaimResponse, Status> {
    let partition = node.partition_of(&id.customer);
    let rpc = if is_release { RELEASE_TASK } else { CLAIM_TASK };
    match node
        .route(scope, partition, rpc, || request.clone())
        .await?
    {
        Routed::Local(handle) => {
            holder_of(node, &handle, id)?;
            let agent = request.agent.clone().unwrap_or_default();
            let command = Command::AssignTask(Arc::new(TaskAssignment {
                effect: id.key(),
                agent_id: agent.id,
                agent_name: agent.name,
                replaces: Some(request.replaces.clone()).filter(|it| !it.is_empty()),
                is_release,
            }));
            submit(node, &handle, id, command).await?;
            Ok(wire::TaskClaimResponse {})
        }
        Routed::Forwarded(response) => Ok(response),
    }
}
