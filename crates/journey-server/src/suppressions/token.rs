//! Resolves a message token: token ─► address record or slot ─► customer ─► effect id.

use journey_customer::kernel::CustomerState;
use journey_node::error::{ServerError, internal};
use journey_node::node::Node;
use journey_node::router::route::Routed;
use journey_node::router::scope::RequestScope;
use journey_partition::PartitionHandle;
use journey_proto::v1 as wire;
use journey_proto::v1::suppression_service_client::RESOLVE_MESSAGE_TOKEN;
use journey_types::{
    AddressId, CustomerKey, EffectId, EffectOrigin, Incarnation, MessageToken, Slot, TokenLookup,
};
use tonic::{Code, Status};

use super::records::read;

/// Finds the message of a token.
///
/// # Errors
/// `NOT_FOUND` if this cluster did not issue the token or its customer was erased; otherwise, if a
/// partition is unavailable.
pub async fn resolve(
    node: &Node,
    scope: &RequestScope,
    request: &wire::ResolveMessageTokenRequest,
) -> Result<wire::ResolveMessageTokenResponse, Status> {
    let token = MessageToken::decode(node.cluster_key(), request.message_token.trim());
    let token = token.ok_or_else(not_found)?;
    match token.lookup {
        TokenLookup::Address(address) => {
            select(node, scope, &token, holders_of(node, address).await?).await
        }
        TokenLookup::Slot { slot, .. } => {
            let attempt = || resolve_in_slot(node, scope, request, &token, slot);
            node.read(scope, attempt).await
        }
    }
}

async fn holders_of(node: &Node, address: AddressId) -> Result<Vec<CustomerKey>, Status> {
    let record = read(node, &address.record_key()).await?;
    let record = record.ok_or_else(not_found)?;
    let holders = record.addresses.holders.keys();
    Ok(holders
        .filter_map(|id| record.addresses.key_of(id))
        .collect())
}

/// Resolves the token on the node that leads the slot's partition.
async fn resolve_in_slot(
    node: &Node,
    scope: &RequestScope,
    request: &wire::ResolveMessageTokenRequest,
    token: &MessageToken,
    slot: Slot,
) -> Result<wire::ResolveMessageTokenResponse, Status> {
    let partition = node.partition_of_slot(slot);
    match node
        .route(scope, partition, RESOLVE_MESSAGE_TOKEN, || request.clone())
        .await?
    {
        Routed::Local(handle) => {
            select(node, scope, token, keys_in(node, handle, slot).await?).await
        }
        Routed::Forwarded(response) => Ok(response),
    }
}

/// Rows are stored under a hash that differs between nodes, so a token cannot name a single row.
async fn keys_in(
    node: &Node,
    handle: PartitionHandle,
    slot: Slot,
) -> Result<Vec<CustomerKey>, ServerError> {
    // A new leader may not have applied the creation of the customer yet.
    let proven = handle.prove_leadership().await;
    proven.map_err(|_| node.not_leader(handle.partition()))?;
    let read = move || (handle.keys_in(slot), handle.moves().serves(slot));
    match tokio::task::spawn_blocking(read).await.map_err(internal)? {
        (keys, true) => Ok(keys?),
        (_, false) => Err(ServerError::SlotMoving),
    }
}

/// Selects the token's customer among the candidates, and describes the message.
async fn select(
    node: &Node,
    scope: &RequestScope,
    token: &MessageToken,
    candidates: Vec<CustomerKey>,
) -> Result<wire::ResolveMessageTokenResponse, Status> {
    let holder = candidates
        .into_iter()
        .find(|it| token.is_of(node.cluster_key(), it))
        .ok_or_else(not_found)?;
    scope.workspaces.admit(&holder.workspace)?;
    // An erased customer remains a candidate until the erasure is complete.
    let person = match node.person(&holder).await {
        Ok(person) => person.state,
        Err(status) if status.code() == Code::NotFound => return Err(not_found().into()),
        Err(status) => return Err(status),
    };
    let state = if person.key == holder {
        person
    } else {
        node.identifier(&holder).await?.state
    };
    if let TokenLookup::Slot { created_at, .. } = token.lookup
        && Some(created_at) <= state.identity.erasure.erased_at
    {
        return Err(not_found().into());
    }
    let effect = effect_id(node, token, &state).await?;
    let address = token.lookup.address();
    Ok(wire::ResolveMessageTokenResponse {
        workspace: holder.workspace.to_string(),
        customer_id: holder.customer.to_string(),
        effect_id: effect.map(|it| it.to_string()).unwrap_or_default(),
        address_id: address.map(|it| it.to_string()).unwrap_or_default(),
    })
}

/// An effect id names the customer that emitted the effect, also after a merge has moved it.
async fn effect_id(
    node: &Node,
    token: &MessageToken,
    holder: &CustomerState,
) -> Result<Option<EffectId>, Status> {
    let (customer, generation) = if token.effect.origin == 0 {
        (holder.key.clone(), holder.generation)
    } else {
        let Some(emitter) = holder.identity.merges.emitters.get(&token.effect.origin) else {
            return Ok(None);
        };
        let emitter = read(node, &holder.key.beside(emitter)).await?;
        let Some(emitter) = emitter.filter(|it| !it.identity.erasure.is_tombstone) else {
            return Ok(None);
        };
        (emitter.key.clone(), emitter.generation)
    };
    // The token may be from a restore that was lost. Then only the short form is known.
    let short = token.short_incarnation;
    let incarnation = node.incarnations().numbers().find(|it| it.short() == short);
    Ok(Some(EffectId {
        origin: EffectOrigin {
            incarnation: incarnation.unwrap_or(Incarnation::new(short.into())),
            ..node.origin()
        },
        customer,
        generation,
        sequence: token.effect.sequence,
        ordinal: 0,
    }))
}

/// One error for all causes, so that it does not reveal an erasure.
fn not_found() -> ServerError {
    ServerError::NotFound {
        kind: "message for this",
        name: "message_token".to_owned(),
        hint: "this cluster did not issue the token, or its customer was erased",
    }
}
