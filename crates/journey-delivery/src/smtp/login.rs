//! SMTP authentication: PLAIN, LOGIN and XOAUTH2.

use std::fmt;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;

use super::SmtpFault;
use super::session::{Session, expect};
use crate::error::EndpointError;
use crate::limits::COMMAND_SIZE_BYTES_MAX;
use crate::oauth::{OAuthOptions, TokenSource};
use crate::signature::Secret;

/// The reply with which a server asks for more data.
const CHALLENGE: u16 = 334;

/// A user with a credential.
#[derive(Clone)]
pub struct Login {
    /// The user name. At Postmark, it is a secret too.
    pub user: String,
    /// The proof of identity.
    pub credential: Credential,
}

/// The proof of a user's identity.
#[derive(Debug, Clone)]
pub enum Credential {
    /// A password or an API key.
    Password(Secret),
    /// An OAuth client that obtains access tokens.
    OAuth(Box<OAuthOptions>),
}

impl fmt::Debug for Login {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Login(…)")
    }
}

/// Authenticates the connections of one connector.
pub(super) struct Authenticator {
    user: String,
    source: SecretSource,
}

enum SecretSource {
    Password(Secret),
    Tokens(Box<TokenSource>),
}

impl Authenticator {
    pub(super) fn new(login: Login) -> Result<Self, EndpointError> {
        let source = match login.credential {
            Credential::Password(password) => SecretSource::Password(password),
            Credential::OAuth(client) => SecretSource::Tokens(Box::new(TokenSource::new(*client)?)),
        };
        let user = login.user;
        Ok(Self { user, source })
    }

    /// `None` for a password.
    pub(super) fn tokens(&self) -> Option<&TokenSource> {
        match &self.source {
            SecretSource::Password(_) => None,
            SecretSource::Tokens(tokens) => Some(tokens),
        }
    }

    /// The password, or a valid access token.
    pub(super) async fn secret(&self) -> Result<Secret, SmtpFault> {
        match &self.source {
            SecretSource::Password(password) => Ok(password.clone()),
            SecretSource::Tokens(tokens) => tokens.token().await.map_err(SmtpFault::Token),
        }
    }

    /// Logs in with the result of [`Self::secret`].
    pub(super) async fn log_in(
        &self,
        session: &mut Session,
        secret: &Secret,
    ) -> Result<(), SmtpFault> {
        let Some(tokens) = self.tokens() else {
            return by_password(session, &self.user, secret.bytes()).await;
        };
        let result = by_token(session, &self.user, secret.bytes()).await;
        // A token can be revoked before it expires.
        if matches!(&result, Err(SmtpFault::Refused(reply)) if reply.code >= 500) {
            tokens.forget().await;
        }
        result
    }
}

async fn by_password(session: &mut Session, user: &str, password: &[u8]) -> Result<(), SmtpFault> {
    if session.offers_login("PLAIN") {
        let response = BASE64.encode([format!("\0{user}\0").as_bytes(), password].concat());
        session
            .command(&format!("AUTH PLAIN {response}"), 2)
            .await?;
    } else if session.offers_login("LOGIN") {
        session.command("AUTH LOGIN", 3).await?;
        session.command(&BASE64.encode(user), 3).await?;
        session.command(&BASE64.encode(password), 2).await?;
    } else {
        let reason = "it offers no login by password (AUTH PLAIN or LOGIN)";
        return Err(SmtpFault::Unfit(reason.to_owned()));
    }
    Ok(())
}

async fn by_token(session: &mut Session, user: &str, token: &[u8]) -> Result<(), SmtpFault> {
    if !session.offers_login("XOAUTH2") {
        let reason = "it offers no OAuth login (AUTH XOAUTH2)";
        return Err(SmtpFault::Unfit(reason.to_owned()));
    }
    let prefix = format!("user={user}\x01auth=Bearer ");
    let response = BASE64.encode([prefix.as_bytes(), token, b"\x01\x01"].concat());
    let mut command = format!("AUTH XOAUTH2 {response}");
    if command.len() > COMMAND_SIZE_BYTES_MAX {
        session.command("AUTH XOAUTH2", 3).await?;
        command = response;
    }
    let mut reply = session.exchange(&command).await?;
    // Gmail reports an error as a challenge, and sends the final reply after an empty line.
    if reply.code == CHALLENGE {
        reply = session.exchange("").await?;
    }
    expect(reply, 2).map(drop)
}
