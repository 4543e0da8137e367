//! Starts and ends sessions: with a password, a link from `journeyctl console`, an API token or
//! single sign-on.

mod account;
mod audit;
mod device;
mod open_id;
mod pages;
mod password;

use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Form, FromRequest as _, Query, Request, State};
use axum::http::header::ACCEPT;
use axum::http::{Extensions, HeaderMap, Method, StatusCode};
use axum::response::{IntoResponse as _, Redirect, Response};
use axum::routing::{get, post};
use axum::{Extension, Router};
use journey_client::wire::SignInMethod;
use journey_client::{ClientError, wire};
use serde::Deserialize;

use self::pages::Attempt;
pub(crate) use self::pages::reason_of;
use crate::routes::{self, Need};
use crate::shell::access::provider::ProviderError;
use crate::shell::access::{Access, Session};
use crate::shell::callers::Pages;
use crate::shell::fault::Fault;

/// Maximum length of the URL to return to. It is stored in a cookie during a sign-in.
const NEXT_SIZE_BYTES_MAX: usize = 2_000;
/// How long a sign-out waits for the cluster to end the session: longer than an election.
const SIGN_OUT_TIMEOUT: Duration = Duration::from_secs(5);

/// The fields of the forms and links that start a session.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Fields {
    email: String,
    password: String,
    new_password: String,
    code: String,
    totp_secret: Option<String>,
    token: String,
    name: String,
    next: String,
    signed_out: String,
    confirm_lockout: bool,
}

pub(crate) fn routes() -> Router<Arc<Pages>> {
    Router::new()
        .route(routes::SIGN_IN_LINK, get(open_link).post(submit_token))
        .route(routes::SIGN_IN, get(show).post(password::submit))
        .route(routes::SIGN_OUT, post(sign_out))
        .route(routes::SET_USER_NAME, post(set_name))
        .merge(account::routes())
        .merge(open_id::routes())
        .merge(password::routes())
}

/// The path of a sign-in link.
pub(crate) fn open_path(token: &str) -> String {
    format!("{}?token={token}", routes::SIGN_IN_LINK)
}

/// Whether a path needs no session.
pub(crate) fn is_public(path: &str) -> bool {
    let mut needs = [Method::GET, Method::POST].into_iter();
    needs.any(|method| matches!(routes::need_of(&method, path), Some(Need::Public)))
}

/// The page to show after a sign-in: `next` if it is a page of the console, or else the home page.
fn destination(next: &str) -> &str {
    let path = next.split('?').next().unwrap_or_default();
    let rest = path.strip_prefix(routes::CONSOLE);
    let is_page = rest.is_some_and(|rest| rest.starts_with('/'))
        && !is_public(path)
        && next.len() <= NEXT_SIZE_BYTES_MAX
        && next.bytes().all(|byte| byte.is_ascii_graphic());
    if is_page { next } else { routes::HOME }
}

/// Responds to a request that needs a session and has none. `ended` is the reason why the token of a
/// single sign-on session was not renewed.
pub(crate) async fn required(
    access: &Access,
    request: Request,
    ended: Option<ProviderError>,
) -> Response {
    let requested = request.uri().path_and_query().map_or("", |it| it.as_str());
    let next = destination(requested).to_owned();
    // The forms of the account contain passwords, which no page may repeat.
    if request.method() == Method::POST && request.uri().path() != routes::ACCOUNT {
        let form = Form::<Vec<(String, String)>>::from_request(request, &()).await;
        let fields = form.ok().map(|Form(fields)| fields);
        return pages::resubmit(&next, fields.as_deref());
    }
    let accept = request.headers().get(ACCEPT);
    let is_navigation = accept.is_some_and(|it| it.as_bytes().starts_with(b"text/html"));
    match (access.provider.as_deref(), ended) {
        (Some(provider), Some(error @ ProviderError::Unavailable(_))) => {
            pages::provider_error(provider, &error, &next)
        }
        // The user is probably still signed in at the provider, and returns without a prompt.
        (Some(provider), Some(ProviderError::Rejected(_))) if is_navigation => {
            Redirect::to(&pages::start_url(provider, &next, false)).into_response()
        }
        _ => {
            let page = pages::sign_in(access, &next, Attempt::None);
            (StatusCode::UNAUTHORIZED, page).into_response()
        }
    }
}

async fn show(State(pages): State<Arc<Pages>>, Query(fields): Query<Fields>) -> Response {
    if !pages.needs_login() {
        return Redirect::to(routes::HOME).into_response();
    }
    let provider = pages.access().provider.as_deref();
    match fields.signed_out.as_str() {
        "" => pages::sign_in(pages.access(), destination(&fields.next), Attempt::None),
        method => pages::signed_out(provider.filter(|_| method == "sso")),
    }
    .into_response()
}

/// The owner of a token.
async fn caller_of(pages: &Pages, token: &str) -> Result<wire::Caller, ClientError> {
    let client = pages.client_of(token)?;
    client.get_caller(wire::GetCallerRequest {}).await
}

async fn open_link(
    State(pages): State<Arc<Pages>>,
    Query(fields): Query<Fields>,
    current: Option<Extension<Session>>,
    extensions: Extensions,
    headers: HeaderMap,
) -> Response {
    let client = password::client_of(&pages, &extensions, &headers);
    let Some(mut session) = pages.access().open_session(&fields.token) else {
        if current.is_some() {
            return Redirect::to(routes::HOME).into_response();
        }
        if pages.needs_login() {
            audit::report(&pages, SignInMethod::Link, client, None).await;
        }
        return Fault::bad_request(
            "This sign-in link was already used or is more than ten minutes old. Run `journeyctl \
             console` to get a new one.",
        )
        .into_response();
    };
    if let Some(token) = session.caller.clone() {
        let caller = caller_of(&pages, &token).await.unwrap_or_default();
        session = session.of(&caller);
        audit::report(&pages, SignInMethod::Link, client, Some(&token)).await;
    }
    begin(&pages, &headers, &session, routes::HOME)
}

async fn submit_token(
    State(pages): State<Arc<Pages>>,
    extensions: Extensions,
    headers: HeaderMap,
    Form(fields): Form<Fields>,
) -> Response {
    let (token, next) = (fields.token.trim(), destination(&fields.next));
    let client = password::client_of(&pages, &extensions, &headers);
    audit::report(&pages, SignInMethod::Token, client, Some(token)).await;
    match caller_of(&pages, token).await {
        Ok(caller) => {
            let session = Session::new(Some(token.to_owned())).of(&caller);
            begin(&pages, &headers, &session, next)
        }
        Err(error) => {
            let page = pages::sign_in(pages.access(), next, Attempt::Token(&reason_of(&error)));
            (StatusCode::UNAUTHORIZED, page).into_response()
        }
    }
}

async fn set_name(
    State(pages): State<Arc<Pages>>,
    session: Option<Extension<Session>>,
    headers: HeaderMap,
    Form(fields): Form<Fields>,
) -> Response {
    match session {
        Some(Extension(session)) if session.caller.is_none() => {
            let next = destination(&fields.next);
            begin(&pages, &headers, &session.named(&fields.name), next)
        }
        Some(_) => Fault::bad_request("Your name comes from your sign-in.").into_response(),
        None => Fault::not_allowed().into_response(),
    }
}

fn begin(pages: &Pages, headers: &HeaderMap, session: &Session, next: &str) -> Response {
    match pages.access().store(headers, session) {
        Some(cookies) => (cookies, Redirect::to(next)).into_response(),
        None => pages::too_large(),
    }
}

async fn sign_out(
    State(pages): State<Arc<Pages>>,
    session: Option<Extension<Session>>,
    headers: HeaderMap,
) -> Response {
    let access = pages.access();
    let session = session.map(|Extension(session)| session);
    if let Some(token) = session
        .as_ref()
        .filter(|it| it.has_account)
        .and_then(|it| it.caller.as_deref())
    {
        let end = async {
            pages
                .client_of(token)?
                .sign_out(wire::SignOutRequest {})
                .await
        };
        // The browser must also forget the session while the cluster is down.
        drop(tokio::time::timeout(SIGN_OUT_TIMEOUT, end).await);
    }
    let renewal = session.and_then(|session| session.renewal);
    let method = if renewal.is_some() { "sso" } else { "token" };
    let refresh_token = renewal.and_then(|it| it.refresh_token);
    if let Some((provider, token)) = access.provider.clone().zip(refresh_token) {
        // Signing out must also work while the provider is down.
        tokio::spawn(async move { provider.revoke(&token).await });
    }
    let next = Redirect::to(&format!("{}?signed_out={method}", routes::SIGN_IN));
    (access.remove(&headers), next).into_response()
}

#[cfg(test)]
mod tests;
