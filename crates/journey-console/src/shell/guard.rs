//! Admits requests to the console. Rejects cross-origin changes, finds the request's session, and
//! renews the session's token.

use std::time::Duration;

use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::header::{
    CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE, HOST, HeaderName, ORIGIN,
    REFERRER_POLICY, X_CONTENT_TYPE_OPTIONS,
};
use axum::http::uri::Authority;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use bytes::Bytes;
use futures::{StreamExt as _, stream};
use journey_transport::FORWARDED_HOST;

use crate::shell::access::provider::{ProviderError, Renewal};
use crate::shell::access::{Session, now, peer_of};
use crate::shell::app::App;
use crate::shell::sign_in;

/// The headers of every response. Nothing is loaded from other origins, and no other origin can
/// show the console in a frame.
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

const CROSS_ORIGIN: &str = "Cross-origin request rejected: the Origin header does not match the Host header. Use the \
     console's own pages. A reverse proxy must forward Host with its port, or set X-Forwarded-Host.\n";

/// Passes a request on with its [`Session`], or responds with the reason why not.
pub(crate) async fn admit(State(app): State<App>, request: Request, next: Next) -> Response<Body> {
    let needs_login = app.needs_login();
    let proxies = app.access.trusted_proxies();
    let forwarded_host = peer_of(request.extensions())
        .and_then(|peer| proxies.forwarded(peer, request.headers(), FORWARDED_HOST));
    let rejection = rejection_of(
        request.method(),
        request.headers(),
        forwarded_host,
        needs_login,
    );
    let mut response = match rejection {
        Some(reason) => (StatusCode::FORBIDDEN, reason).into_response(),
        None => with_session(&app, needs_login, request, next).await,
    };
    let headers = response.headers_mut();
    for (name, value) in HEADERS {
        let value = HeaderValue::from_static(value);
        headers.entry(name).or_insert(value);
    }
    response
}

async fn with_session(app: &App, needs_login: bool, mut request: Request, next: Next) -> Response {
    let session = app.access.session(request.headers());
    let session = session.filter(|it| it.caller.is_some() == needs_login);
    let is_public = sign_in::is_public(request.uri().path());
    let Some(mut session) = session else {
        return if needs_login && !is_public {
            sign_in::required(&app.access, request, None).await
        } else {
            next.run(request).await
        };
    };
    let mut cookies = None;
    let is_due = session
        .renewal
        .as_ref()
        .is_some_and(|it| it.due_at <= now());
    if is_due && !is_public {
        match renewed(app, &session).await {
            Ok(new) => {
                cookies = app.access.store(request.headers(), &new);
                session = new;
            }
            Err(error) if session.has_expired_token() => {
                return sign_in::required(&app.access, request, Some(error)).await;
            }
            Err(_) => {}
        }
    }
    let stream_end = session.renewal.as_ref().map(stream_end_of);
    request.extensions_mut().insert(session);
    let mut response = next.run(request).await;
    response.headers_mut().extend(cookies.unwrap_or_default());
    let content_type = response.headers().get(CONTENT_TYPE);
    let is_stream = content_type.is_some_and(|it| it == "text/event-stream");
    match stream_end.filter(|_| is_stream) {
        Some(after) => response.map(|body| ending(body, after)),
        None => response,
    }
}

async fn renewed(app: &App, session: &Session) -> Result<Session, ProviderError> {
    match &app.access.provider {
        Some(provider) => provider.renew(session).await,
        None => Err(ProviderError::Rejected(
            "single sign-on is not configured".to_owned(),
        )),
    }
}

/// The time until a stream needs a new token.
fn stream_end_of(renewal: &Renewal) -> Duration {
    let end = if renewal.due_at > now() {
        renewal.due_at
    } else {
        renewal.expires_at
    };
    Duration::from_secs(u64::try_from(end - now()).unwrap_or(0))
}

/// Ends the stream of a live page. Only a new request can renew the token and store it in a cookie.
fn ending(body: Body, after: Duration) -> Body {
    let last = Bytes::from_static(b"event: reconnect\ndata: token\n\n");
    let events = body
        .into_data_stream()
        .take_until(tokio::time::sleep(after));
    Body::from_stream(events.chain(stream::iter([Ok(last)])))
}

/// The reason to reject a request from another origin.
///
/// With DNS rebinding, another site points its host name at this node, so only IP addresses and
/// `localhost` are safe. If a sign-in is required, that site has no session, and any name is safe.
fn rejection_of(
    method: &Method,
    headers: &HeaderMap,
    forwarded_host: Option<&str>,
    needs_login: bool,
) -> Option<&'static str> {
    let host = headers.get(HOST).and_then(|host| host.to_str().ok());
    let authority = host.and_then(|host| host.parse::<Authority>().ok());
    let Some(authority) =
        authority.filter(|authority| needs_login || is_own_name(authority.host()))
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
    let Some(from) = origin?.split_once("://").map(|(_, from)| from) else {
        return Some(CROSS_ORIGIN);
    };
    // A proxy may have replaced `Host`. No page can set `Sec-Fetch-Site`, but browsers send it only
    // over HTTPS and to localhost.
    let site = headers.get("sec-fetch-site");
    let is_proxied = forwarded_host == Some(from) || site.is_some_and(|site| site == "same-origin");
    let page = from.parse::<Authority>();
    let is_allowed_name = needs_login || page.is_ok_and(|page| is_own_name(page.host()));
    let is_own = from == authority.as_str() || (is_proxied && is_allowed_name);
    (!is_own).then_some(CROSS_ORIGIN)
}

fn is_own_name(host: &str) -> bool {
    let number = host.trim_start_matches('[').trim_end_matches(']');
    host.eq_ignore_ascii_case("localhost") || number.parse::<std::net::IpAddr>().is_ok()
}

#[cfg(test)]
mod tests;
