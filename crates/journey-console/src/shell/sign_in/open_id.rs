//! The routes of single sign-on. The state of a sign-in is in an encrypted cookie, so one node can
//! start it and another one finish it.

use std::sync::Arc;

use axum::extract::{Query, State};
use axum::http::header::SET_COOKIE;
use axum::http::{Extensions, HeaderMap, HeaderValue};
use axum::response::{IntoResponse as _, Redirect, Response};
use axum::routing::get;
use axum::{Extension, Router};
use cookie::time::Duration;
use cookie::{Cookie, SameSite};
use journey_client::wire::{Role, SignInMethod};
use serde::{Deserialize, Serialize};

use super::pages;
use super::password::client_of;
use super::{audit, caller_of, destination};
use crate::routes;
use crate::shell::access::cookies::cookie;
use crate::shell::access::provider::{Challenge, Provider};
use crate::shell::access::{Access, Session, now};
use crate::shell::callers::Pages;

/// The time that a user has to sign in at the provider, which can include a password reset.
const SIGN_IN_SECONDS_MAX: i64 = 15 * 60;
const PURPOSE: &str = "sign-in";
/// The roles that can use the console.
const CONSOLE_ROLES: [Role; 5] = [
    Role::Author,
    Role::Operator,
    Role::Care,
    Role::Admin,
    Role::Viewer,
];

/// A sign-in that waits for the provider's redirect.
#[derive(Debug, Serialize, Deserialize)]
struct Pending {
    challenge: Challenge,
    next: String,
    until: i64,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Parameters {
    next: String,
    switch: String,
    state: String,
    code: String,
    error: String,
    error_description: String,
}

/// The end of a sign-in.
struct Outcome {
    response: Response,
    /// The token of the new session, unless the sign-in has failed.
    token: Option<String>,
}

impl Outcome {
    const fn failure(response: Response) -> Self {
        Self {
            response,
            token: None,
        }
    }
}

pub(super) fn routes() -> Router<Arc<Pages>> {
    Router::new()
        .route(routes::SSO_START, get(start))
        .route(routes::SSO_CALLBACK, get(callback))
        .route(routes::SSO_SIGN_OUT, get(end_session))
}

/// Each sign-in has its own cookie, so that several tabs can sign in at once.
fn cookie_name(state: &str) -> String {
    let start = state.chars().filter(char::is_ascii_alphanumeric).take(8);
    format!("sign-in-{}", start.collect::<String>())
}

/// The cookie is `Lax`, because the browser returns from another site.
fn pending_cookie(access: &Access, headers: &HeaderMap, state: &str, value: &str) -> HeaderValue {
    let seconds = match value {
        "" => 0,
        _ => SIGN_IN_SECONDS_MAX,
    };
    let cookie = Cookie::build((cookie_name(state), value))
        .path(routes::SSO_CALLBACK)
        .same_site(SameSite::Lax)
        .max_age(Duration::seconds(seconds));
    access.set_cookie(headers, cookie)
}

async fn start(
    State(pages): State<Arc<Pages>>,
    Query(parameters): Query<Parameters>,
    session: Option<Extension<Session>>,
    headers: HeaderMap,
) -> Response {
    let (access, next) = (pages.access(), destination(&parameters.next));
    let Some(provider) = &access.provider else {
        return Redirect::to(routes::SIGN_IN).into_response();
    };
    let is_switch = !parameters.switch.is_empty();
    // A link from another site arrives without the session's cookie, although the browser has one.
    let is_valid = |it: &Session| it.renewal.is_some() && !it.has_expired_token();
    if !is_switch && session.is_some_and(|Extension(session)| is_valid(&session)) {
        return Redirect::to(next).into_response();
    }
    let pending = Pending {
        challenge: Challenge::new(),
        next: next.to_owned(),
        until: now() + SIGN_IN_SECONDS_MAX,
    };
    let prompt = if is_switch { "login" } else { "" };
    match provider.sign_in_url(&pending.challenge, prompt).await {
        Ok(url) => {
            let value = access.encrypt(PURPOSE, &pending);
            let cookie = pending_cookie(access, &headers, &pending.challenge.state, &value);
            ([(SET_COOKIE, cookie)], Redirect::to(&url)).into_response()
        }
        Err(error) => pages::provider_error(provider, &error, next),
    }
}

async fn callback(
    State(pages): State<Arc<Pages>>,
    Query(parameters): Query<Parameters>,
    extensions: Extensions,
    headers: HeaderMap,
) -> Response {
    let (access, state) = (pages.access(), parameters.state.as_str());
    let Some(provider) = &access.provider else {
        return Redirect::to(routes::SIGN_IN).into_response();
    };
    let pending = cookie(&headers, &cookie_name(state))
        .and_then(|text| access.decrypt::<Pending>(PURPOSE, &text))
        .filter(|it| it.challenge.state == state && it.until > now());
    let Some(pending) = pending else {
        return pages::expired(provider);
    };
    let Outcome {
        mut response,
        token,
    } = match parameters.error.as_str() {
        "" => finish(&pages, provider, &headers, &pending, &parameters.code).await,
        error => {
            let description = &parameters.error_description;
            Outcome::failure(pages::denied(provider, error, description, &pending.next))
        }
    };
    let client = client_of(&pages, &extensions, &headers);
    audit::report(&pages, SignInMethod::SingleSignOn, client, token.as_deref()).await;
    let used = pending_cookie(access, &headers, state, "");
    response.headers_mut().append(SET_COOKIE, used);
    response
}

async fn finish(
    pages: &Pages,
    provider: &Provider,
    headers: &HeaderMap,
    pending: &Pending,
    code: &str,
) -> Outcome {
    let (access, next) = (pages.access(), pending.next.as_str());
    let session = match provider.redeem(code, &pending.challenge).await {
        Ok(session) => session,
        Err(error) => return Outcome::failure(pages::provider_error(provider, &error, next)),
    };
    let Some(cookies) = access.store(headers, &session) else {
        return Outcome::failure(pages::too_large());
    };
    let user = session.user.as_deref().unwrap_or_default();
    match caller_of(pages, session.caller.as_deref().unwrap_or_default()).await {
        Ok(caller) if caller.roles().any(|role| CONSOLE_ROLES.contains(&role)) => Outcome {
            response: (cookies, pages::signed_in(next)).into_response(),
            token: session.caller.clone(),
        },
        Ok(_) => {
            let reason =
                "The account has none of the roles author, operator, care, admin and viewer.";
            Outcome::failure(pages::no_access(provider, user, reason, next))
        }
        Err(error) => Outcome::failure(pages::token_rejected(provider, user, &error, next)),
    }
}

async fn end_session(State(pages): State<Arc<Pages>>) -> Response {
    let Some(provider) = &pages.access().provider else {
        return Redirect::to(routes::SIGN_IN).into_response();
    };
    match provider.sign_out_url().await {
        Ok(url) => Redirect::to(&url).into_response(),
        Err(error) => pages::no_sign_out(provider, &error),
    }
}
