//! Remembers the browsers in which a user has signed in, so that strangers cannot lock them out.

use axum::http::HeaderMap;
use axum::http::header::SET_COOKIE;
use axum::response::Response;
use cookie::time::Duration;
use cookie::{Cookie, SameSite};
use data_encoding::HEXLOWER;
use journey_client::wire;
use ring::digest::{SHA256, digest};

use crate::routes;
use crate::shell::access::Access;
use crate::shell::access::cookies::cookie;

/// The time after a sign-in for which a browser stays known. Browsers allow at most 400 days.
const LIFETIME: Duration = Duration::days(365);

/// Each user of a browser has a cookie. Its name does not show the email address.
fn cookie_name(email: &str) -> String {
    let hash = digest(&SHA256, email.trim().to_lowercase().as_bytes());
    format!("journeyd_device_{}", HEXLOWER.encode(&hash.as_ref()[..6]))
}

/// The browser's device token for this email address, or an empty text.
pub(super) fn token_of(request: &HeaderMap, email: &str) -> String {
    cookie(request, &cookie_name(email)).unwrap_or_default()
}

/// Stores the user's device token in the browser. The cookie outlives a sign-out.
pub(super) fn remember(
    access: &Access,
    request: &HeaderMap,
    user: &wire::User,
    response: &mut Response,
) {
    let device = Cookie::build((cookie_name(&user.email), user.device_token.as_str()))
        .path(routes::SIGN_IN)
        .same_site(SameSite::Strict)
        .max_age(LIFETIME);
    let line = access.set_cookie(request, device);
    response.headers_mut().append(SET_COOKIE, line);
}
