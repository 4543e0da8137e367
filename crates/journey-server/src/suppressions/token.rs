//! Resolves a message token: token ─► address record ─► customer ─► effect id.

use journey_customer::CustomerState;
use journey_proto::v1 as wire;
use journey_types::{EffectId, EffectOrigin, MessageToken};
use tonic::{Code, Status};

use super::records::read;
use crate::access::Workspaces;
use crate::error::ServerError;
use crate::node::Node;

pub(super) async fn resolve(
    node: &Node,
    workspaces: &Workspaces,
    text: &str,
) -> Result<wire::ResolveMessageTokenResponse, Status> {
    let key = node.cluster_key();
    let token = MessageToken::decode(key, text.trim()).ok_or_else(not_found)?;
    let record = read(node, &token.address.record_key()).await?;
    let record = record.ok_or_else(not_found)?;
    let holders = record.addresses.holders.keys();
    let holder = holders
        .filter_map(|id| record.addresses.key_of(id))
        .find(|it| token.is_of(key, it))
        .ok_or_else(not_found)?;
    workspaces.admit(&holder.workspace)?;
    // The record still lists an erased customer until the erasure reaches it.
    let person = match node.person(&holder).await {
        Ok(person) => person.state,
        Err(status) if status.code() == Code::NotFound => return Err(not_found().into()),
        Err(status) => return Err(status),
    };
    let state = match person.key == holder {
        true => person,
        false => node.identifier(&holder).await?.state,
    };
    let effect = effect_id(node, &token, &state).await?;
    Ok(wire::ResolveMessageTokenResponse {
        workspace: holder.workspace.to_string(),
        customer_id: holder.customer.to_string(),
        effect_id: effect.map(|it| it.to_string()).unwrap_or_default(),
        address_id: token.address.to_string(),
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
    Ok(Some(EffectId {
        origin: EffectOrigin {
            incarnation: token.incarnation,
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
