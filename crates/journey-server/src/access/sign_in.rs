//! Authenticates users by password and code, and applies their changes to their own account.

use std::sync::Arc;

use journey_node::access::token::Purpose;
use journey_node::access::user::User;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_proto::v1 as wire;

use super::attempts::Attempts;
use super::password_links::{self, checked_origin};
use super::passwords::{Passwords, totp_step};
use super::team::normalized;
use crate::limits::{
    RESET_EMAILS_MAX, RESET_LINK_LIFETIME, SESSION_LIFETIME, SIGN_IN_ATTEMPTS_MAX,
};

/// The sign-ins of one node.
#[derive(Debug)]
pub(super) struct SignIns {
    node: Arc<Node>,
    passwords: Passwords,
    attempts: Attempts,
    resets: Attempts,
}

fn rejected(reason: &str) -> ServerError {
    let reason = reason.to_owned();
    ServerError::Unauthenticated { reason }
}

impl SignIns {
    pub(super) fn new(node: Arc<Node>) -> Self {
        Self {
            node,
            passwords: Passwords::new(),
            attempts: Attempts::new(SIGN_IN_ATTEMPTS_MAX),
            resets: Attempts::new(RESET_EMAILS_MAX),
        }
    }

    /// Returns the user if the password is right. The attempt counts before the check, so parallel
    /// attempts cannot exceed the limit.
    async fn authenticate(&self, email: &str, password: &str) -> Result<Option<User>, ServerError> {
        let (user, now) = (self.node.access().tokens().user(email), self.node.now());
        let counted = self.attempts.count(email, user.is_some(), now);
        counted.map_err(|wait| {
            let minutes = wait.ms() / 60_000 + 1;
            let reason = format!("too many attempts; try again in {minutes} min");
            ServerError::Precondition { reason }
        })?;
        let hash = user.as_ref().and_then(|it| it.password_hash.as_deref());
        let is_right = self.passwords.verify(password, hash).await?;
        Ok(user.filter(|_| is_right))
    }

    pub(super) async fn sign_in(
        &self,
        request: &wire::SignInRequest,
    ) -> Result<wire::UserSession, ServerError> {
        let email = normalized(&request.email);
        let user = self.authenticate(&email, &request.password).await?;
        let mut user =
            user.ok_or_else(|| rejected("the email address or the password is wrong"))?;
        if let Some(secret) = &user.totp_secret {
            if request.code.is_empty() {
                return Ok(wire::UserSession::default());
            }
            let step = totp_step(secret, &request.code, self.node.now());
            let step = step.filter(|step| *step > user.totp_step);
            user.totp_step =
                step.ok_or_else(|| rejected("the code is wrong or was already used"))?;
            self.node.access().tokens().save_user(&user).await?;
        }
        self.start_session(&user).await
    }

    pub(super) async fn start_session(
        &self,
        user: &User,
    ) -> Result<wire::UserSession, ServerError> {
        self.attempts.clear(&user.email);
        let (tokens, now) = (self.node.access().tokens(), self.node.now());
        let token = tokens.issue(user, Purpose::Session, now, SESSION_LIFETIME);
        Ok(wire::UserSession {
            token: token.await?,
            user: Some(user.to_wire()),
        })
    }

    /// Sends the email in the background, so that the response time reveals no user. Returns whether
    /// this node can send it.
    pub(super) fn request_reset(&self, email: &str) -> bool {
        let node = Arc::clone(&self.node);
        let can_send = password_links::route(&node).is_ok();
        let user = node.access().tokens().user(&normalized(email));
        let count = |user: &User| self.resets.count(&user.email, true, node.now());
        if let Some(user) = user.filter(|user| can_send && count(user).is_ok()) {
            tokio::spawn(async move {
                if let Err(reason) = send_reset(&node, &user).await {
                    tracing::warn!(reason, "password reset email not sent");
                }
            });
        }
        can_send
    }

    /// The user of a password link, with the new password.
    pub(super) async fn with_password(
        &self,
        request: &wire::SetPasswordRequest,
    ) -> Result<User, ServerError> {
        let tokens = self.node.access().tokens();
        let user = tokens.user_of(&request.token, Purpose::PasswordLink, self.node.now());
        let mut user = user.ok_or_else(|| {
            rejected("the link was already used or has expired; ask for a new one")
        })?;
        if let Some(origin) = checked_origin(&request.console_origin)? {
            user.console_origin = origin;
        }
        user.password_hash = Some(self.passwords.hash(&request.password).await?);
        user.is_active = true;
        user.end_sessions();
        self.attempts.clear(&user.email);
        Ok(user)
    }

    /// The user with the requested changes.
    pub(super) async fn updated(
        &self,
        email: &str,
        request: &wire::UpdateAccountRequest,
    ) -> Result<User, ServerError> {
        let user = self.authenticate(email, &request.password).await?;
        let mut user = user.ok_or_else(|| ServerError::invalid("password", "is wrong"))?;
        if !request.new_password.is_empty() {
            user.password_hash = Some(self.passwords.hash(&request.new_password).await?);
        }
        match request.totp_secret.as_deref() {
            None => {}
            Some("") => user.totp_secret = None,
            Some(secret) => {
                let step = totp_step(secret, &request.code, self.node.now());
                user.totp_step = step.ok_or_else(|| {
                    ServerError::invalid("code", "is not the current code of the new secret")
                })?;
                user.totp_secret = Some(secret.to_owned());
            }
        }
        user.end_sessions();
        Ok(user)
    }
}

async fn send_reset(node: &Node, user: &User) -> Result<(), String> {
    let link = password_links::create(node, user, RESET_LINK_LIFETIME).await;
    let body = format!(
        "Choose a new password for the journeyd console within an hour:\n\n{}\n\n\
         If you did not ask for this link, ignore this email.\n",
        link.map_err(|error| error.to_string())?.url
    );
    password_links::send(node, &user.email, "Reset your journeyd password", body).await
}
