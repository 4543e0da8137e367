//! Stores sessions in cookies. A session with large tokens is split over several cookies.

use axum::http::header::{COOKIE, HOST, ORIGIN, SET_COOKIE};
use axum::http::uri::Authority;
use axum::http::{HeaderMap, HeaderValue};
use cookie::time::Duration;
use cookie::{Cookie, CookieBuilder, SameSite};
use journey_transport::FORWARDED_PROTO;

use super::{Access, Session, now};
use crate::routes;

/// Browsers drop a cookie whose name and value exceed 4,096 bytes.
const COOKIE_SIZE_BYTES_MAX: usize = 3_900;
/// Maximum number of cookies of a session. They hold about 11 KB of tokens, which also fits into the
/// 16 KiB of headers that a gRPC call can have.
const SESSION_COOKIES_MAX: usize = 4;
const PURPOSE: &str = "session";
/// Marks the end of a session's last cookie.
const END: char = '.';

/// The value of a request's cookie.
pub(crate) fn cookie(headers: &HeaderMap, name: &str) -> Option<String> {
    headers
        .get_all(COOKIE)
        .iter()
        // Another application on this host can set a cookie that is not ASCII.
        .flat_map(|line| Cookie::split_parse(String::from_utf8_lossy(line.as_bytes())))
        .flatten()
        .find(|cookie| cookie.name() == name)
        .map(|cookie| cookie.value().to_owned())
}

/// The names of the session's cookies. They include the port, because all ports of a host share
/// their cookies.
fn names(headers: &HeaderMap) -> impl Iterator<Item = String> {
    let host = headers.get(HOST).and_then(|host| host.to_str().ok());
    let port = host.and_then(|host| host.parse::<Authority>().ok()?.port_u16());
    let port = port.unwrap_or(80);
    (0..SESSION_COOKIES_MAX).map(move |part| match part {
        0 => format!("journeyd-{port}"),
        part => format!("journeyd-{port}.{part}"),
    })
}

impl Access {
    /// The session in a request's cookies, unless it has ended.
    pub(crate) fn session(&self, request: &HeaderMap) -> Option<Session> {
        let parts = names(request).map_while(|name| cookie(request, &name));
        let text: String = parts.collect();
        // Cookies of an earlier, longer session can follow the end mark.
        let (text, _) = text.split_once(END)?;
        let session: Session = self.decrypt(PURPOSE, text)?;
        (session.until > now()).then_some(session)
    }

    /// The response headers that store a session. Returns `None` if its token is too large. A refresh
    /// token that does not fit is left out.
    pub(crate) fn store(&self, request: &HeaderMap, session: &Session) -> Option<HeaderMap> {
        let fits = |text: &String| text.len() < COOKIE_SIZE_BYTES_MAX * SESSION_COOKIES_MAX;
        let text = Some(self.encrypt(PURPOSE, session)).filter(fits);
        let text = text.or_else(|| {
            let mut smaller = session.clone();
            smaller.renewal.as_mut()?.refresh_token = None;
            Some(self.encrypt(PURPOSE, &smaller)).filter(fits)
        })?;
        let text = format!("{text}{END}");
        Some(self.set_session(request, &text, session.until - now()))
    }

    /// The response headers that remove the session.
    pub(crate) fn remove(&self, request: &HeaderMap) -> HeaderMap {
        self.set_session(request, "", 0)
    }

    fn set_session(&self, request: &HeaderMap, mut text: &str, seconds: i64) -> HeaderMap {
        let mut response = HeaderMap::new();
        for name in names(request) {
            let (part, rest) = text.split_at(text.len().min(COOKIE_SIZE_BYTES_MAX));
            text = rest;
            if !part.is_empty() || cookie(request, &name).is_some() {
                let seconds = if part.is_empty() { 0 } else { seconds };
                let cookie = Cookie::build((name, part))
                    .path(routes::CONSOLE)
                    .same_site(SameSite::Strict)
                    .max_age(Duration::seconds(seconds));
                response.append(SET_COOKIE, self.set_cookie(request, cookie));
            }
        }
        response
    }

    /// Completes a `Set-Cookie` header. The cookie is `Secure` if the browser uses HTTPS, which may
    /// end at a load balancer.
    pub(crate) fn set_cookie(&self, request: &HeaderMap, cookie: CookieBuilder<'_>) -> HeaderValue {
        let header = |name| request.get(name).and_then(|it| it.to_str().ok());
        let is_public_https = self.provider.as_ref().is_some_and(|provider| {
            let public_host = provider.console_origin().strip_prefix("https://");
            public_host.is_some() && public_host == header(HOST)
        });
        // This needs no trusted proxy: a client that forges the header restricts only its own cookie.
        let scheme = request.get(FORWARDED_PROTO);
        let is_proxy_https = scheme.is_some_and(|scheme| scheme.as_bytes().starts_with(b"https"));
        let is_secure = match header(ORIGIN) {
            Some(origin) if origin != "null" => origin.starts_with("https://"),
            Some(_) | None => self.options.has_tls || is_public_https || is_proxy_https,
        };
        let line = cookie.http_only(true).secure(is_secure).to_string();
        HeaderValue::try_from(line).expect("names and values of cookies are ASCII")
    }
}
