//! How somebody begins a session: by an address with a token that `journeyctl console` prints, or by
//! showing a token of one's own.

use std::sync::Arc;

use axum::Router;
use axum::extract::{Form, Query, Request, State};
use axum::http::header::SET_COOKIE;
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse as _, Redirect, Response};
use axum::routing::get;
use journey_client::wire;
use maud::html;
use serde::Deserialize;

use crate::fault::Fault;
use crate::guard::{MayChange, cookie_of};
use crate::links::HOME;
use crate::page::{Page, Section};
use crate::pages::Pages;

const OPEN: &str = "/console/open";
const ASSETS: &str = "/console/assets/";

/// What opens a session.
#[derive(Debug, Deserialize)]
struct Shown {
    #[serde(default)]
    token: String,
}

pub(crate) fn routes() -> Router<Arc<Pages>> {
    Router::new().route(OPEN, get(open).post(sign_in))
}

/// The path at which a token is opened.
pub(crate) fn open_path(token: &str) -> String {
    format!("{OPEN}?token={token}")
}

/// Whether a request is answered to whoever has not signed in.
pub(crate) fn is_open_to_all(request: &Request) -> bool {
    let path = request.uri().path();
    path == OPEN || path.starts_with(ASSETS)
}

/// Asks who is there.
pub(crate) fn page(status: StatusCode, trouble: Option<&str>) -> Response {
    let main = html! {
        h1 { "Sign in" }
        @if let Some(trouble) = trouble {
            p.trouble role="alert" { (trouble) }
        }
        p {
            "This node requires an access token. Enter one, or run " code { "journeyctl console" }
            " to get a sign-in link."
        }
        form method="post" action=(OPEN) {
            label { "Token " input type="password" name="token" autocomplete="current-password" required autofocus; }
            " " button { "Sign in" }
        }
    };
    let page = Page::new(Section::None, "Sign in", main);
    (status, page.into_html(None, true)).into_response()
}

/// Begins a session by the token in the address.
async fn open(
    State(pages): State<Arc<Pages>>,
    Query(shown): Query<Shown>,
    request: Request,
) -> Response {
    let access = pages.access();
    let Some(session) = access.open_session(&shown.token) else {
        if request.extensions().get() == Some(&MayChange(true)) {
            return Redirect::to(HOME).into_response();
        }
        return Fault::unusable(
            "This sign-in link was already used or is more than ten minutes old. Run `journeyctl \
             console` to get a new one.",
        )
        .into_response();
    };
    begin(request.headers(), &session)
}

/// Begins one by a token of the node, if it is one.
async fn sign_in(
    State(pages): State<Arc<Pages>>,
    headers: HeaderMap,
    Form(shown): Form<Shown>,
) -> Response {
    let token = shown.token.trim();
    let known = match pages.client_of(token) {
        Ok(client) => client.get_caller(wire::GetCallerRequest {}).await,
        Err(error) => Err(error),
    };
    match known {
        Ok(_) => begin(&headers, &pages.access().new_session(Some(token))),
        Err(error) => page(StatusCode::UNAUTHORIZED, Some(&error.to_string())),
    }
}

fn begin(headers: &HeaderMap, session: &str) -> Response {
    let cookie = cookie_of(headers, session);
    ([(SET_COOKIE, cookie)], Redirect::to(HOME)).into_response()
}
