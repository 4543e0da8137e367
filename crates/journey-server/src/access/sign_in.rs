//! Authenticates users by password and code, and applies their changes to their own account.

use std::net::IpAddr;
use std::sync::Arc;

use journey_node::access::token::Purpose;
use journey_node::access::user::User;
use journey_node::error::ServerError;
use journey_node::limits::USERS_MAX;
use journey_node::node::Node;
use journey_node::rate_limit::{RateLimiter, SlidingWindow, WhenFull, WindowLimit};
use journey_proto::v1 as wire;

use super::attempts::{Attempt, Attempts};
use super::device_tokens;
use super::password_links::{self, ProviderCheck, checked_origin};
use super::passwords::{Passwords, totp_step};
use super::sign_in_audit::{Failure, record_failure, record_success};
use super::sign_in_queue::SignInQueue;
use super::team::normalized;
use crate::limits::{RESET_EMAILS_MAX, RESET_LINK_LIFETIME, SESSION_LIFETIME, SIGN_IN_WINDOW};

const RESET_LIMIT: WindowLimit = WindowLimit {
    n_max: RESET_EMAILS_MAX,
    period: SIGN_IN_WINDOW,
};

/// The sign-ins of one node.
#[derive(Debug)]
pub(super) struct SignIns {
    node: Arc<Node>,
    passwords: Passwords,
    attempts: Attempts,
    queue: SignInQueue,
    resets: RateLimiter<SlidingWindow>,
    provider: ProviderCheck,
}

fn rejected(reason: &str) -> ServerError {
    let reason = reason.to_owned();
    ServerError::Unauthenticated { reason }
}

/// Describes a user who has just proved or set the password, with a new device token.
pub(super) fn with_device_token(user: &User) -> wire::User {
    wire::User {
        device_token: device_tokens::issue(user),
        ..user.to_wire()
    }
}

impl SignIns {
    pub(super) fn new(node: Arc<Node>) -> Self {
        Self {
            node,
            passwords: Passwords::new(),
            attempts: Attempts::new(),
            queue: SignInQueue::new(),
            resets: RateLimiter::new(USERS_MAX, WhenFull::Reject),
            provider: ProviderCheck::default(),
        }
    }

    /// Returns the user if the password is right. The attempt counts before the check, so parallel
    /// attempts cannot exceed the limit.
    async fn authenticate(
        &self,
        attempt: &Attempt<'_>,
        password: &str,
    ) -> Result<Option<User>, ServerError> {
        let place = match attempt.device {
            Some(_) => None,
            None => Some(self.queue.join()?),
        };
        if let Err(wait) = self.attempts.count(attempt) {
            record_failure(&self.node, attempt, Failure::TooManyAttempts);
            let minutes = wait.ms() / 60_000 + 1;
            let reason = format!("too many attempts; try again in {minutes} min");
            return Err(ServerError::Precondition { reason });
        }
        let user = self.node.access().tokens().user(attempt.email);
        let hash = user.as_ref().and_then(|user| user.password_hash.as_deref());
        let check = self.passwords.verify(password, hash);
        let is_right = match place {
            Some(place) => place.run(check).await?,
            None => check.await?,
        };
        if !is_right {
            record_failure(&self.node, attempt, Failure::WrongPassword);
        }
        Ok(user.filter(|_| is_right))
    }

    pub(super) async fn sign_in(
        &self,
        request: &wire::SignInRequest,
        client: Option<IpAddr>,
    ) -> Result<wire::UserSession, ServerError> {
        let (email, token) = (normalized(&request.email), request.device_token.as_str());
        let claimed = self.node.access().tokens().user(&email);
        let is_known = claimed.is_some_and(|user| device_tokens::is_valid(&user, token));
        let attempt = Attempt {
            email: &email,
            client,
            device: is_known.then_some(token),
            at: self.node.now(),
        };
        let user = self.authenticate(&attempt, &request.password).await?;
        let mut user =
            user.ok_or_else(|| rejected("the email address or the password is wrong"))?;
        if let Some(secret) = &user.totp_secret {
            if request.code.is_empty() {
                return Ok(wire::UserSession::default());
            }
            let step = totp_step(secret, &request.code, self.node.now());
            let Some(step) = step.filter(|step| *step > user.totp_step) else {
                record_failure(&self.node, &attempt, Failure::WrongCode);
                return Err(rejected("the code is wrong or was already used"));
            };
            user.totp_step = step;
            self.node.access().tokens().save_user(&user).await?;
        }
        self.attempts.succeed(&attempt);
        record_success(&self.node, &user, client).await?;
        self.start_session(&user).await
    }

    pub(super) async fn start_session(
        &self,
        user: &User,
    ) -> Result<wire::UserSession, ServerError> {
        let (tokens, now) = (self.node.access().tokens(), self.node.now());
        let token = tokens.issue(user, Purpose::Session, now, SESSION_LIFETIME);
        Ok(wire::UserSession {
            token: token.await?,
            user: Some(with_device_token(user)),
        })
    }

    /// Sends the email in the background, so that the response time reveals no user. Returns whether
    /// this node can send it, which does not depend on the address.
    pub(super) async fn request_reset(&self, email: &str) -> bool {
        let node = Arc::clone(&self.node);
        let can_send = self.provider.can_send(&node).await;
        let user = node.access().tokens().user(&normalized(email));
        let count = |user: &User| self.resets.admit(&user.email, &[RESET_LIMIT], node.now());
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
        client: Option<IpAddr>,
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
        self.attempts.unlock(&user.email, client);
        Ok(user)
    }

    /// The user with the requested changes.
    pub(super) async fn updated(
        &self,
        attempt: &Attempt<'_>,
        request: &wire::UpdateAccountRequest,
    ) -> Result<User, ServerError> {
        let user = self.authenticate(attempt, &request.password).await?;
        let mut user = user.ok_or_else(|| ServerError::invalid("password", "is wrong"))?;
        self.attempts.succeed(attempt);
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
