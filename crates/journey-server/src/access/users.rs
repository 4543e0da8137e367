//! Implements `UserService`.

use std::sync::Arc;

use journey_node::access::Tokens;
use journey_node::access::token::{Purpose, split};
use journey_node::access::user::User;
use journey_node::error::{ServerError, internal};
use journey_node::node::Node;
use journey_proto::v1 as wire;
use journey_proto::v1::user_service_server::UserService;
use tonic::{Request, Response, Status};

use super::attempts::Attempt;
use super::client_address::client_of;
use super::layer::{shown_token, word};
use super::sign_in::{SignIns, with_device_token};
use super::sign_in_audit::record_console_sign_in;
use super::{lockout, team};
use crate::audit::audit_with;
use crate::audit::budget::Budget;

/// Manages users and their sessions.
#[derive(Debug, Clone)]
pub(crate) struct UserApi {
    node: Arc<Node>,
    sign_ins: Arc<SignIns>,
}

impl UserApi {
    pub(crate) fn new(node: Arc<Node>) -> Self {
        let sign_ins = Arc::new(SignIns::new(Arc::clone(&node)));
        Self { node, sign_ins }
    }

    fn tokens(&self) -> &Tokens {
        self.node.access().tokens()
    }

    /// The token of the calling session, and its user.
    fn session_of<M>(&self, request: &Request<M>) -> Result<(String, User), ServerError> {
        let token = shown_token(request.metadata()).unwrap_or_default();
        let user = (self.tokens()).user_of(&token, Purpose::Session, self.node.now());
        let reason = "this call needs the session of a user, not an API token".to_owned();
        Ok((token, user.ok_or(ServerError::Precondition { reason })?))
    }
}

/// The subject of an audit entry: the user with the roles.
fn subject_of(user: &User) -> Option<String> {
    let roles: Vec<String> = user.grant().roles.into_iter().map(word).collect();
    Some(format!("{} as {}", user.email, roles.join(", ")))
}

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl UserService for UserApi {
    async fn invite_user(
        &self,
        request: Request<wire::InviteUserRequest>,
    ) -> Result<Response<wire::PasswordLink>, Status> {
        let user = team::invited(&self.node, request.get_ref())?;
        if !request.get_ref().confirm_lockout {
            let callers = lockout::by_first_user(&self.node).await;
            if let Some(reason) = lockout::objection(&callers) {
                return Err(ServerError::Precondition { reason }.into());
            }
        }
        audit_with(&self.node, &request, subject_of(&user)).await?;
        let link = team::invite(&self.node, &user, request.get_ref().send_email);
        Ok(Response::new(link.await?))
    }

    async fn list_users(
        &self,
        _request: Request<wire::ListUsersRequest>,
    ) -> Result<Response<wire::ListUsersResponse>, Status> {
        let users = self.tokens().users().iter().map(User::to_wire).collect();
        Ok(Response::new(wire::ListUsersResponse {
            users,
            anonymous_callers: lockout::by_first_user(&self.node).await,
        }))
    }

    async fn set_user_roles(
        &self,
        request: Request<wire::SetUserRolesRequest>,
    ) -> Result<Response<wire::User>, Status> {
        let user = team::find(&self.node, &request.get_ref().email)?;
        let user = team::with_roles(&self.node, user, &request.get_ref().roles)?;
        audit_with(&self.node, &request, subject_of(&user)).await?;
        self.tokens().save_user(&user).await?;
        Ok(Response::new(user.to_wire()))
    }

    async fn reset_user(
        &self,
        request: Request<wire::UserAddress>,
    ) -> Result<Response<wire::PasswordLink>, Status> {
        let mut user = team::find(&self.node, &request.get_ref().email)?;
        (user.password_hash, user.totp_secret) = (None, None);
        user.end_sessions();
        audit_with(&self.node, &request, Some(user.email.clone())).await?;
        Ok(Response::new(team::invite(&self.node, &user, false).await?))
    }

    async fn remove_user(
        &self,
        request: Request<wire::UserAddress>,
    ) -> Result<Response<wire::User>, Status> {
        let user = team::find(&self.node, &request.get_ref().email)?;
        team::check_admin_remains(&self.node, &user.email, None)?;
        audit_with(&self.node, &request, Some(user.email.clone())).await?;
        self.tokens().remove_user(&user).await?;
        Ok(Response::new(user.to_wire()))
    }

    async fn sign_in(
        &self,
        request: Request<wire::SignInRequest>,
    ) -> Result<Response<wire::UserSession>, Status> {
        let (sign_ins, client) = (Arc::clone(&self.sign_ins), client_of(&self.node, &request));
        let method = request.get_ref().method();
        if method != wire::SignInMethod::Unspecified {
            let token = shown_token(request.metadata());
            record_console_sign_in(&self.node, method, token.as_deref(), client);
            return Ok(Response::new(wire::UserSession::default()));
        }
        let request = request.into_inner();
        // A client that disconnects must not skip the hash, which limits how fast counters are added.
        let session = tokio::spawn(async move { sign_ins.sign_in(&request, client).await });
        Ok(Response::new(session.await.map_err(internal)??))
    }

    async fn sign_out(
        &self,
        request: Request<wire::SignOutRequest>,
    ) -> Result<Response<wire::SignOutResponse>, Status> {
        let (token, _) = self.session_of(&request)?;
        let (id, _) = split(&token).unwrap_or_default();
        self.tokens().remove(id).await?;
        Ok(Response::new(wire::SignOutResponse {}))
    }

    async fn request_password_reset(
        &self,
        request: Request<wire::UserAddress>,
    ) -> Result<Response<wire::RequestPasswordResetResponse>, Status> {
        let can_send = self.sign_ins.request_reset(&request.get_ref().email).await;
        Ok(Response::new(wire::RequestPasswordResetResponse {
            can_send,
        }))
    }

    async fn set_password(
        &self,
        mut request: Request<wire::SetPasswordRequest>,
    ) -> Result<Response<wire::User>, Status> {
        let client = client_of(&self.node, &request);
        let user = self
            .sign_ins
            .with_password(request.get_ref(), client)
            .await?;
        request.extensions_mut().insert(Arc::new(user.grant()));
        audit_with(&self.node, &request, Some(user.email.clone())).await?;
        self.tokens().save_user(&user).await?;
        Ok(Response::new(with_device_token(&user)))
    }

    async fn update_account(
        &self,
        request: Request<wire::UpdateAccountRequest>,
    ) -> Result<Response<wire::UserSession>, Status> {
        let (session, current) = self.session_of(&request)?;
        let attempt = Attempt {
            email: &current.email,
            client: client_of(&self.node, &request),
            device: Some(&session),
            at: self.node.now(),
        };
        let user = self.sign_ins.updated(&attempt, request.get_ref()).await?;
        // Every role can make this call, and each call needs an entry.
        if !Budget::AccountChanges(&user.email).admit(&self.node, self.node.now()) {
            let reason = "this account was changed too often; try again later, or ask an admin to \
                          reset the user"
                .to_owned();
            return Err(ServerError::Precondition { reason }.into());
        }
        audit_with(&self.node, &request, Some(user.email.clone())).await?;
        self.tokens().save_user(&user).await?;
        Ok(Response::new(self.sign_ins.start_session(&user).await?))
    }
}
