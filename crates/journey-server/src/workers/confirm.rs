//! Lets a worker confirm that a dispatch is still valid before acting on it.

use journey_customer::kernel::CustomerState;
use journey_customer::messaging::EffectStatus;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::router::route::Routed;
use journey_node::router::scope::RequestScope;
use journey_node::workers::settle::effect_of;
use journey_proto::v1 as wire;
use journey_proto::v1::worker_service_client::CONFIRM;
use journey_types::{EffectId, Timestamp};
use journey_wire::timestamp_to_wire;
use tonic::Status;

/// Queries the leader of the customer's partition, which confirms its leadership with a quorum.
pub(super) async fn confirm(
    node: &Node,
    scope: &RequestScope,
    request: wire::ConfirmRequest,
) -> Result<wire::ConfirmResponse, Status> {
    let effect = effect_of(node, &request.effect_id)
        .map_err(|reason| ServerError::invalid("effect_id", reason))?;
    scope.workspaces.admit(&effect.customer.workspace)?;
    node.read(scope, || confirm_once(node, scope, &request, &effect))
        .await
}

async fn confirm_once(
    node: &Node,
    scope: &RequestScope,
    request: &wire::ConfirmRequest,
    effect: &EffectId,
) -> Result<wire::ConfirmResponse, Status> {
    let partition = node.partition_of(&effect.customer);
    let handle = match node
        .route(scope, partition, CONFIRM, || request.clone())
        .await?
    {
        Routed::Local(handle) => handle,
        Routed::Forwarded(response) => return Ok(response),
    };
    handle
        .prove_leadership()
        .await
        .map_err(|_| node.not_leader(partition))?;
    let state = handle.customer(&effect.customer);
    let mut state = state.map_err(ServerError::from)?;
    // A merge may have moved the effect. The read deadline ends the search if splits keep moving
    // it.
    while let Some(holder) = &state
        && let Some(to) = holder.effect_moved_to(&effect.customer.customer, effect.sequence)
    {
        node.await_relayed(holder).await?;
        state = Some(node.identifier(&holder.key.beside(to)).await?.state);
    }
    Ok(judge(state.as_deref(), effect, request.attempt, node.now()))
}

/// Whether the customer's outbox holds the attempt under an unexpired claim.
fn judge(
    state: Option<&CustomerState>,
    effect: &EffectId,
    attempt: u32,
    now: Timestamp,
) -> wire::ConfirmResponse {
    let no = |reason: &str| wire::ConfirmResponse {
        stands: false,
        reason: reason.to_owned(),
        until: None,
    };
    let row = state.and_then(|state| {
        state
            .outbox
            .get(&state.effect_key(&effect.customer.customer, effect.sequence)?)
    });
    let Some(row) = row.filter(|row| row.generation == effect.generation) else {
        return no("the effect already has an outcome, was withdrawn, or never existed");
    };
    let EffectStatus::Claimed { until } = row.status else {
        return no("the effect is not claimed: its claim expired or its attempt failed");
    };
    if row.attempt != attempt {
        return no("the effect has since been dispatched again, as a later attempt");
    }
    if now >= until {
        return no("the claim has expired");
    }
    let deadline = state.and_then(|it| it.send_deadline(row));
    if deadline.is_some_and(|send_by| now > send_by) {
        return no("it is too late to send it: `send_by` has passed");
    }
    wire::ConfirmResponse {
        stands: true,
        reason: String::new(),
        until: Some(timestamp_to_wire(until)),
    }
}
