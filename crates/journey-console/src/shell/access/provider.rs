//! The OpenID Connect client: the authorization code flow with PKCE, and the renewal of ID tokens.
//!
//! The ID token is the user's credential for the API. The node verifies its signature, issuer and
//! expiry on every call. This module checks only what ties the token to one sign-in.

use std::collections::HashMap;
use std::fmt;
use std::sync::Arc;

use data_encoding::{BASE64, BASE64URL_NOPAD};
use futures::FutureExt as _;
use futures::future::{BoxFuture, Shared};
use journey_delivery::{HttpOptions, PostedForm};
use parking_lot::Mutex;
use ring::digest::{SHA256, digest};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{Accounts, Session, now, random};
use crate::routes;
use crate::shell::address::{encoded, with_query};

/// How long the result of a renewal is reused. A refresh token may work only once, and requests that
/// were already under way still carry the old one.
const RENEWAL_KEPT_SECONDS: i64 = 60;
/// The pause between attempts to renew a session while the provider is down.
const RENEWAL_RETRY_SECONDS: i64 = 15;
/// Shortest assumed token lifetime, so that a wrong `iat` cannot cause a sign-in loop.
const TOKEN_SECONDS_MIN: i64 = 4;

/// The console's registration at an OpenID Connect provider.
#[derive(Clone)]
pub struct OpenIdOptions {
    /// The issuer URL, below which the provider publishes its metadata.
    pub issuer: String,
    /// The client id.
    pub client_id: String,
    /// The client secret; `None` for a public client.
    pub client_secret: Option<String>,
    /// The console's public URL, ending in [`Self::CALLBACK_PATH`].
    pub redirect_url: String,
    /// The requested scopes, separated by spaces.
    pub scope: String,
    /// The provider's name on the sign-in page.
    pub name: String,
    /// How the provider is reached.
    pub http: HttpOptions,
}

impl OpenIdOptions {
    /// The path of the redirect URL.
    pub const CALLBACK_PATH: &str = routes::SSO_CALLBACK;
}

impl fmt::Debug for OpenIdOptions {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut options = formatter.debug_struct("OpenIdOptions");
        options.field("issuer", &self.issuer);
        options.finish_non_exhaustive()
    }
}

/// The lifetime of a session's ID token. Times are Unix seconds by the node's clock.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Renewal {
    pub(crate) refresh_token: Option<String>,
    /// The time from which requests renew the token.
    pub(crate) due_at: i64,
    pub(crate) expires_at: i64,
}

/// The random values of one sign-in.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Challenge {
    pub(crate) state: String,
    nonce: String,
    verifier: String,
}

impl Challenge {
    pub(crate) fn new() -> Self {
        let text = || BASE64URL_NOPAD.encode(&random::<32>());
        Self {
            state: text(),
            nonce: text(),
            verifier: text(),
        }
    }
}

/// Why the provider issued no token.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ProviderError {
    /// A later attempt may succeed.
    Unavailable(String),
    Rejected(String),
}

type Renewing = Shared<BoxFuture<'static, Result<Session, ProviderError>>>;

/// An OpenID Connect provider.
#[derive(Debug)]
pub(crate) struct Provider {
    pub(crate) options: OpenIdOptions,
    accounts: Option<Arc<dyn Accounts>>,
    /// Recent renewals with their start times, by the ID token that they replace.
    renewals: Mutex<HashMap<String, (i64, Renewing)>>,
}

impl Provider {
    pub(super) fn new(options: OpenIdOptions, accounts: Option<Arc<dyn Accounts>>) -> Arc<Self> {
        let renewals = Mutex::default();
        Arc::new(Self {
            options,
            accounts,
            renewals,
        })
    }

    /// The scheme and host at which users reach the console.
    pub(crate) fn console_origin(&self) -> &str {
        self.options
            .redirect_url
            .trim_end_matches(routes::SSO_CALLBACK)
    }

    /// The metadata is not cached, so a sign-in notices an outage before the user leaves the console.
    async fn metadata(&self) -> Result<Value, ProviderError> {
        let metadata = self.options.http.discover(&self.options.issuer).await;
        metadata.map_err(ProviderError::Unavailable)
    }

    /// The provider's sign-in page.
    pub(crate) async fn sign_in_url(
        &self,
        challenge: &Challenge,
        prompt: &str,
    ) -> Result<String, ProviderError> {
        let metadata = self.metadata().await?;
        let hashed = digest(&SHA256, challenge.verifier.as_bytes());
        let query: [(&str, &str); 9] = [
            ("response_type", "code"),
            ("client_id", &self.options.client_id),
            ("redirect_uri", &self.options.redirect_url),
            ("scope", &self.options.scope),
            ("state", &challenge.state),
            ("nonce", &challenge.nonce),
            ("code_challenge", &BASE64URL_NOPAD.encode(hashed.as_ref())),
            ("code_challenge_method", "S256"),
            ("prompt", prompt),
        ];
        let url = endpoint(&metadata, "authorization_endpoint")?;
        Ok(with_query(url, &query))
    }

    /// The provider's sign-out page.
    pub(crate) async fn sign_out_url(&self) -> Result<String, ProviderError> {
        let metadata = self.metadata().await?;
        let url = endpoint(&metadata, "end_session_endpoint")?;
        Ok(with_query(url, &[("client_id", &self.options.client_id)]))
    }

    /// Exchanges an authorization code for a session.
    pub(crate) async fn redeem(
        &self,
        code: &str,
        challenge: &Challenge,
    ) -> Result<Session, ProviderError> {
        let fields = [
            ("grant_type", "authorization_code"),
            ("code", code),
            ("redirect_uri", &self.options.redirect_url),
            ("code_verifier", &challenge.verifier),
        ];
        let tokens = self.post("token_endpoint", &fields).await?;
        self.session(&tokens, Some(&challenge.nonce)).await
    }

    /// Reads the response of the token endpoint. If its ID token grants no role, asks `userinfo`.
    async fn session(&self, tokens: &Value, nonce: Option<&str>) -> Result<Session, ProviderError> {
        let mut session = session_of(tokens, &self.options.client_id, nonce)?;
        let id_token = session.caller.clone().unwrap_or_default();
        let Some(accounts) = self
            .accounts
            .as_ref()
            .filter(|it| it.lacks_roles(&id_token))
        else {
            return Ok(session);
        };
        let metadata = self.metadata().await?;
        let url = endpoint(&metadata, "userinfo_endpoint").ok();
        let Some((url, access_token)) = url.zip(tokens["access_token"].as_str()) else {
            return Ok(session);
        };
        let form = PostedForm {
            body: String::new(),
            authorization: Some(format!("Bearer {access_token}")),
        };
        let response = self.options.http.request_json(url, Some(form)).await;
        let (status, info) = response.map_err(ProviderError::Unavailable)?;
        if matches!(status, 429 | 500..) {
            return Err(ProviderError::Unavailable(format!(
                "userinfo: HTTP {status}"
            )));
        }
        // OpenID Connect Core 5.3.2: the response may be about another user.
        let is_own = claims_of(&id_token)
            .is_some_and(|it| it["sub"].is_string() && it["sub"] == info["sub"]);
        if let Some(info) = info.as_object().filter(|_| is_own) {
            session.caller = accounts.with_user_info(&id_token, info).or(session.caller);
        }
        Ok(session)
    }

    /// Replaces the ID token of a session. Concurrent requests share one call to the provider.
    pub(crate) async fn renew(self: &Arc<Self>, old: &Session) -> Result<Session, ProviderError> {
        let renewing = {
            let mut renewals = self.renewals.lock();
            renewals.retain(|_, (started_at, renewing)| match renewing.peek() {
                Some(Err(_)) => now() < *started_at + RENEWAL_RETRY_SECONDS,
                Some(Ok(_)) | None => now() < *started_at + RENEWAL_KEPT_SECONDS,
            });
            let entry = renewals.entry(old.caller.clone().unwrap_or_default());
            let (_, renewing) = entry.or_insert_with(|| {
                let renewing = Arc::clone(self).refresh(old.clone()).boxed().shared();
                // The provider has used up the refresh token even if the browser stops waiting.
                tokio::spawn(renewing.clone());
                (now(), renewing)
            });
            renewing.clone()
        };
        renewing.await
    }

    async fn refresh(self: Arc<Self>, old: Session) -> Result<Session, ProviderError> {
        let token = old.renewal.and_then(|it| it.refresh_token);
        let token = token.ok_or_else(|| rejected("the session has no refresh token"))?;
        let fields = [("grant_type", "refresh_token"), ("refresh_token", &token)];
        let tokens = self.post("token_endpoint", &fields).await?;
        let mut new = self.session(&tokens, None).await?;
        if let Some(renewal) = &mut new.renewal {
            renewal.refresh_token.get_or_insert(token);
        }
        (new.until, new.user) = (old.until, old.user);
        Ok(new)
    }

    /// Revokes the refresh token of a session (RFC 7009).
    pub(crate) async fn revoke(&self, token: &str) -> Result<(), ProviderError> {
        let fields = [("token", token), ("token_type_hint", "refresh_token")];
        self.post("revocation_endpoint", &fields).await.map(drop)
    }

    async fn post(&self, name: &str, fields: &[(&str, &str)]) -> Result<Value, ProviderError> {
        let metadata = self.metadata().await?;
        let form = self.authenticated(&metadata, fields);
        let url = endpoint(&metadata, name)?;
        let response = self.options.http.request_json(url, Some(form)).await;
        let (status, body) = response.map_err(ProviderError::Unavailable)?;
        // The rest of the body can contain a token.
        let text = |name: &str| body[name].as_str().unwrap_or_default();
        let reason = format!(
            "HTTP {status} {} {}",
            text("error"),
            text("error_description")
        );
        match status {
            200 => Ok(body),
            429 | 500.. => Err(ProviderError::Unavailable(reason)),
            _ => Err(ProviderError::Rejected(reason)),
        }
    }

    /// Adds the client's credentials. The default method is `client_secret_basic`.
    fn authenticated(&self, metadata: &Value, fields: &[(&str, &str)]) -> PostedForm {
        let methods = metadata["token_endpoint_auth_methods_supported"].as_array();
        let has_basic = methods.is_none_or(|all| all.iter().any(|it| it == "client_secret_basic"));
        let id = self.options.client_id.as_str();
        let (mut fields, mut authorization) = (fields.to_vec(), None);
        match self.options.client_secret.as_deref() {
            Some(secret) if has_basic => {
                let pair = format!("{}:{}", encoded(id), encoded(secret));
                authorization = Some(format!("Basic {}", BASE64.encode(pair.as_bytes())));
            }
            Some(secret) => fields.extend([("client_id", id), ("client_secret", secret)]),
            None => fields.push(("client_id", id)),
        }
        let body = with_query("", &fields).trim_start_matches('?').to_owned();
        PostedForm {
            body,
            authorization,
        }
    }
}

fn rejected(reason: &str) -> ProviderError {
    ProviderError::Rejected(reason.to_owned())
}

fn endpoint<'m>(metadata: &'m Value, name: &str) -> Result<&'m str, ProviderError> {
    let url = metadata[name].as_str().filter(|it| HttpOptions::allows(it));
    url.ok_or_else(|| rejected(&format!("the provider's metadata has no HTTPS `{name}`")))
}

fn claims_of(token: &str) -> Option<Value> {
    let payload = token.split('.').nth(1)?;
    serde_json::from_slice(&BASE64URL_NOPAD.decode(payload.as_bytes()).ok()?).ok()
}

/// Reads the response of the token endpoint. A renewed token need not repeat the nonce.
pub(super) fn session_of(
    tokens: &Value,
    client_id: &str,
    nonce: Option<&str>,
) -> Result<Session, ProviderError> {
    let token = tokens["id_token"].as_str().unwrap_or_default();
    let claims = claims_of(token).ok_or_else(|| rejected("the response has no signed ID token"))?;
    if nonce.is_some_and(|nonce| claims["nonce"] != nonce) {
        return Err(rejected("the ID token belongs to another sign-in"));
    }
    let audiences = claims["aud"].as_array();
    let is_audience = claims["aud"] == client_id
        || audiences.is_some_and(|all| all.iter().any(|it| it == client_id));
    if !is_audience || claims["azp"].as_str().is_some_and(|it| it != client_id) {
        return Err(rejected("the ID token was issued to another client"));
    }
    // The difference of the two times does not depend on the provider's clock being right.
    let seconds = |name: &str| claims[name].as_i64().unwrap_or_else(now);
    let lifetime = seconds("exp").saturating_sub(seconds("iat"));
    let mut session = Session::new(Some(token.to_owned()));
    let lifetime = lifetime.clamp(TOKEN_SECONDS_MIN, session.until - now());
    session.renewal = Some(Renewal {
        refresh_token: tokens["refresh_token"].as_str().map(str::to_owned),
        due_at: now() + lifetime * 3 / 4,
        expires_at: now() + lifetime,
    });
    let names = ["name", "preferred_username", "email", "sub"].into_iter();
    let mut names = names.filter_map(|claim| claims[claim].as_str());
    Ok(session.named(names.find(|it| !it.trim().is_empty()).unwrap_or_default()))
}
