//! Creates, lists and revokes API tokens and write keys, and rotates the link key.

use std::collections::BTreeSet;
use std::sync::Arc;

use journey_node::access::grant::Grant;
use journey_node::access::token::{Token, split};
use journey_node::access::write_key::{WriteKey, id_in};
use journey_node::error::ServerError;
use journey_node::link_keys;
use journey_node::node::Node;
use journey_proto::v1 as wire;
use journey_proto::v1::Role;
use journey_proto::v1::access_service_server::AccessService;
use journey_types::{Timestamp, WorkspaceId};
use journey_wire::timestamp_from_wire;
use tonic::{Request, Response, Status};

use super::layer::caller_of;
use crate::audit::audit;
use crate::limits::TOKEN_NAME_CHARS_MAX;

/// Implements `AccessService`.
#[derive(Debug, Clone)]
pub(crate) struct AccessApi {
    node: Arc<Node>,
}

impl AccessApi {
    pub(crate) const fn new(node: Arc<Node>) -> Self {
        Self { node }
    }
}

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl AccessService for AccessApi {
    async fn create_token(
        &self,
        request: Request<wire::CreateTokenRequest>,
    ) -> Result<Response<wire::CreateTokenResponse>, Status> {
        audit(&self.node, &request).await?;
        let (creator, request) = (caller_of(&request), request.into_inner());
        let now = self.node.now();
        let expires_at = expiry_of(&request, now)?;
        let (token, text) = Token::new(grant_of(request, &creator)?, now, expires_at);
        self.node.access().tokens().add(&token).await?;
        tracing::info!(token_id = token.id, "token created");
        Ok(Response::new(wire::CreateTokenResponse {
            text,
            token: Some(token.to_wire()),
        }))
    }

    async fn list_tokens(
        &self,
        _request: Request<wire::ListTokensRequest>,
    ) -> Result<Response<wire::ListTokensResponse>, Status> {
        let tokens = self.node.access().tokens().all();
        let tokens = tokens.iter().map(Token::to_wire).collect();
        Ok(Response::new(wire::ListTokensResponse { tokens }))
    }

    async fn revoke_token(
        &self,
        request: Request<wire::RevokeTokenRequest>,
    ) -> Result<Response<wire::RevokeTokenResponse>, Status> {
        let named = request.into_inner().id;
        let id = split(&named).map_or(named.as_str(), |(id, _)| id);
        let revoked = self.node.access().tokens().remove(id).await?;
        let revoked = revoked.ok_or_else(|| ServerError::NotFound {
            kind: "token",
            name: id.to_owned(),
            hint: "`journeyctl token list` lists the tokens",
        })?;
        tracing::info!(token_id = id, "token revoked");
        Ok(Response::new(wire::RevokeTokenResponse {
            token: Some(revoked.to_wire()),
        }))
    }

    async fn get_caller(
        &self,
        request: Request<wire::GetCallerRequest>,
    ) -> Result<Response<wire::Caller>, Status> {
        let grant = caller_of(&request);
        let user = self.node.access().tokens().user(&grant.id);
        Ok(Response::new(wire::Caller {
            user: user.map(|user| user.to_wire()),
            name: grant.name.clone(),
            roles: grant.roles.iter().map(|role| *role as i32).collect(),
            workspaces: grant.workspaces.list(),
        }))
    }

    async fn create_write_key(
        &self,
        request: Request<wire::CreateWriteKeyRequest>,
    ) -> Result<Response<wire::CreateWriteKeyResponse>, Status> {
        let (key, text) = WriteKey::new(request.get_ref(), self.node.now())?;
        audit(&self.node, &request).await?;
        self.node.access().write_keys().add(&key).await?;
        tracing::info!(key_id = key.id, "write key created");
        Ok(Response::new(wire::CreateWriteKeyResponse {
            text,
            signing_secret: key.signing_secret().unwrap_or_default().to_owned(),
            key: Some(key.to_wire()),
        }))
    }

    async fn list_write_keys(
        &self,
        _request: Request<wire::ListWriteKeysRequest>,
    ) -> Result<Response<wire::ListWriteKeysResponse>, Status> {
        let keys = self.node.access().write_keys().all();
        let keys = keys.iter().map(|key| key.to_wire()).collect();
        Ok(Response::new(wire::ListWriteKeysResponse { keys }))
    }

    async fn revoke_write_key(
        &self,
        mut request: Request<wire::RevokeWriteKeyRequest>,
    ) -> Result<Response<wire::RevokeWriteKeyResponse>, Status> {
        // The audit log and the error must not contain the key's secret.
        let named = &request.get_ref().id;
        let id = id_in(named).unwrap_or(named).split('_').next();
        let id = id.unwrap_or_default().to_owned();
        request.get_mut().id.clone_from(&id);
        audit(&self.node, &request).await?;
        let revoked = self.node.access().write_keys().remove(&id).await?;
        let revoked = revoked.ok_or(ServerError::NotFound {
            kind: "write key",
            name: id,
            hint: "`journeyctl write-key list` lists the IDs",
        })?;
        tracing::info!(key_id = revoked.id, "write key revoked");
        Ok(Response::new(wire::RevokeWriteKeyResponse {
            key: Some(revoked.to_wire()),
        }))
    }

    async fn rotate_link_key(
        &self,
        _request: Request<wire::RotateLinkKeyRequest>,
    ) -> Result<Response<wire::RotateLinkKeyResponse>, Status> {
        link_keys::stored::rotate(self.node.metadata()).await?;
        tracing::info!("link key rotated");
        Ok(Response::new(wire::RotateLinkKeyResponse {}))
    }
}

fn expiry_of(
    request: &wire::CreateTokenRequest,
    now: Timestamp,
) -> Result<Option<Timestamp>, ServerError> {
    let Some(expires_at) = &request.expires_at else {
        return Ok(None);
    };
    let expires_at = timestamp_from_wire(expires_at);
    if expires_at <= now {
        return Err(ServerError::invalid("expires_at", "is in the past"));
    }
    Ok(Some(expires_at))
}

/// Checks the name of a token or a user.
pub(super) fn checked_name(name: &str, meaning: &str) -> Result<String, ServerError> {
    let name = name.trim();
    let n_chars = name.chars().count();
    if n_chars == 0 || n_chars > TOKEN_NAME_CHARS_MAX || name.chars().any(char::is_control) {
        let text = format!("must have 1 to {TOKEN_NAME_CHARS_MAX} characters that {meaning}");
        return Err(ServerError::invalid("name", text));
    }
    Ok(name.to_owned())
}

pub(super) fn checked_roles(numbers: &[i32]) -> Result<BTreeSet<Role>, ServerError> {
    let role_of = |number: &i32| {
        let role = Role::try_from(*number).ok();
        role.filter(|role| *role != Role::Unspecified)
    };
    let roles: Option<BTreeSet<Role>> = numbers.iter().map(role_of).collect();
    roles.filter(|roles| !roles.is_empty()).ok_or_else(|| {
        let text =
            "must include at least one of: ingest, worker, author, operator, care, admin, viewer";
        ServerError::invalid("roles", text)
    })
}

fn grant_of(request: wire::CreateTokenRequest, creator: &Grant) -> Result<Grant, ServerError> {
    let name = checked_name(&request.name, "describe the token's purpose")?;
    let roles = checked_roles(&request.roles)?;
    let workspaces: Result<BTreeSet<WorkspaceId>, _> =
        request.workspaces.iter().map(WorkspaceId::new).collect();
    let workspaces =
        workspaces.map_err(|error| ServerError::invalid("workspaces", error.to_string()))?;
    if roles.contains(&Role::Admin) && !workspaces.is_empty() {
        let text =
            "the admin role applies to all workspaces: omit the workspaces, or choose other roles";
        return Err(ServerError::invalid("workspaces", text));
    }
    Ok(Grant {
        // Set to the token's ID when the token is created.
        id: String::new(),
        name,
        roles,
        workspaces: workspaces.into(),
        user: creator.user.clone(),
    })
}
