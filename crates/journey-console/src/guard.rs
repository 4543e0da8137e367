//! Keeps pages elsewhere from driving the console: who asks must mean this host, and whoever changes
//! something must have opened a session here.

use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::header::{
    CACHE_CONTROL, CONTENT_SECURITY_POLICY, COOKIE, HOST, HeaderName, ORIGIN, REFERRER_POLICY,
    X_CONTENT_TYPE_OPTIONS,
};
use axum::http::uri::Authority;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};

use crate::app::App;
use crate::limits::SESSION_SECONDS_MAX;
use crate::sign_in;

/// Whether a request comes from somebody who may change things.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct MayChange(pub(crate) bool);

/// The name of the session's cookie.
const SESSION: &str = "journeyd";
/// What browsers are told of every answer. Nothing is loaded from elsewhere, and no page elsewhere
/// shows the console in a frame.
const HEADERS: [(HeaderName, &str); 4] = [
    (
        CONTENT_SECURITY_POLICY,
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; \
         frame-src 'self'; form-action 'self'; frame-ancestors 'none'; base-uri 'none'",
    ),
    (X_CONTENT_TYPE_OPTIONS, "nosniff"),
    // Without one, browsers send forms with the origin `null`.
    (REFERRER_POLICY, "same-origin"),
    (CACHE_CONTROL, "no-store"),
];

/// Lets a request in, or answers why not.
pub(crate) async fn admit(
    State(app): State<App>,
    mut request: Request,
    next: Next,
) -> Response<Body> {
    let headers = request.headers();
    let sessions = sessions_of(headers).into_iter();
    let session = sessions
        .filter_map(|it| app.access.session(it))
        .find(|session| session.caller.is_some() == app.asks_for_token);
    let refused = refusal_of(request.method(), headers, app.asks_for_token);
    let mut response = match refused {
        Some(reason) => (StatusCode::FORBIDDEN, reason).into_response(),
        None if app.asks_for_token && session.is_none() && !sign_in::is_open_to_all(&request) => {
            sign_in::page(StatusCode::UNAUTHORIZED, None)
        }
        None => {
            let extensions = request.extensions_mut();
            extensions.insert(MayChange(session.is_some()));
            session.map(|session| extensions.insert(session));
            next.run(request).await
        }
    };
    let headers = response.headers_mut();
    for (name, value) in HEADERS {
        let value = HeaderValue::from_static(value);
        headers.entry(name).or_insert(value);
    }
    response
}

/// Why a request is not for this console.
///
/// A page elsewhere can have its own name lead to this address, and a browser then takes the console
/// for a part of that page; but the browser says which name it asked for. Numbers are nobody's names.
/// Where everybody has to sign in, such a page has no session, and every name will do.
fn refusal_of(method: &Method, headers: &HeaderMap, asks_for_token: bool) -> Option<&'static str> {
    let host = headers.get(HOST).and_then(|host| host.to_str().ok());
    let authority = host.and_then(|host| host.parse::<Authority>().ok());
    let Some(authority) =
        authority.filter(|authority| asks_for_token || is_own_name(authority.host()))
    else {
        return Some(
            "Host name rejected to prevent DNS rebinding. Use `localhost` or an IP address.\n",
        );
    };
    if matches!(*method, Method::GET | Method::HEAD) {
        return None;
    }
    // Browsers send it with every form and script that changes something.
    let origin = headers.get(ORIGIN).and_then(|origin| origin.to_str().ok());
    let is_own = origin.is_none_or(|origin| {
        let from = origin.split_once("://").map(|(_, from)| from);
        from == Some(authority.as_str())
    });
    (!is_own).then_some("Cross-origin request rejected. Use the console's own pages.\n")
}

fn is_own_name(host: &str) -> bool {
    let number = host.trim_start_matches('[').trim_end_matches(']');
    host.eq_ignore_ascii_case("localhost") || number.parse::<std::net::IpAddr>().is_ok()
}

/// The sessions among the cookies: nodes on one machine share them.
fn sessions_of(headers: &HeaderMap) -> Vec<&str> {
    let cookies = headers.get_all(COOKIE).iter();
    let cookies = cookies.filter_map(|cookies| cookies.to_str().ok());
    let cookies = cookies.flat_map(|cookies| cookies.split(';'));
    let named = cookies.filter_map(|cookie| cookie.trim().split_once('='));
    let own = named.filter(|(name, _)| name.starts_with(SESSION));
    own.map(|(_, session)| session).collect()
}

/// The cookie that keeps a session. Cookies know no ports, so its name has one.
pub(crate) fn cookie_of(headers: &HeaderMap, session: &str) -> String {
    let host = headers.get(HOST).and_then(|host| host.to_str().ok());
    let port = host.and_then(|host| host.parse::<Authority>().ok()?.port_u16());
    let port = port.unwrap_or(80);
    format!(
        "{SESSION}-{port}={session}; Path=/console; Max-Age={SESSION_SECONDS_MAX}; HttpOnly; SameSite=Strict"
    )
}

#[cfg(test)]
mod tests;
