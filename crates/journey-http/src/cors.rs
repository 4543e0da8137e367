//! Cross-origin resource sharing (CORS).
//!
//! A preflight request carries no write key, so the public listener allows every origin here, and
//! checks the key's origins on the request itself. The routes use no cookies.

use std::net::IpAddr;

use axum::http::header::{
    ACCESS_CONTROL_ALLOW_HEADERS, ACCESS_CONTROL_ALLOW_METHODS, ACCESS_CONTROL_ALLOW_ORIGIN,
    ACCESS_CONTROL_EXPOSE_HEADERS, ACCESS_CONTROL_MAX_AGE, ACCESS_CONTROL_REQUEST_HEADERS, HOST,
    ORIGIN, VARY,
};
use axum::http::uri::Authority;
use axum::http::{HeaderMap, HeaderValue, StatusCode};
use axum::response::{IntoResponse as _, Response};

use crate::error::HttpError;
use crate::limits::PREFLIGHT_MAX_AGE_SECONDS;

/// Answers a preflight request. SDKs add headers on retries, so all requested headers are allowed.
pub(crate) fn preflight(request: &HeaderMap) -> Response {
    let methods = [(ACCESS_CONTROL_ALLOW_METHODS, "GET, POST")];
    let mut response = (StatusCode::NO_CONTENT, methods).into_response();
    let headers = response.headers_mut();
    headers.insert(ACCESS_CONTROL_MAX_AGE, PREFLIGHT_MAX_AGE_SECONDS.into());
    if let Some(requested) = request.get(ACCESS_CONTROL_REQUEST_HEADERS) {
        headers.insert(ACCESS_CONTROL_ALLOW_HEADERS, requested.clone());
    }
    response
}

/// Lets the page that sent the request read the response.
pub(crate) fn allow(request: &HeaderMap, response: &mut HeaderMap) {
    response.insert(VARY, HeaderValue::from_static("origin"));
    if let Some(origin) = request.get(ORIGIN) {
        response.insert(ACCESS_CONTROL_ALLOW_ORIGIN, origin.clone());
        let exposed = HeaderValue::from_static("retry-after");
        response.insert(ACCESS_CONTROL_EXPOSE_HEADERS, exposed);
    }
}

/// Protects the console's port, which needs no key, from the pages that a developer visits. A page
/// that points its own host name at this machine (DNS rebinding) is recognized by the `Host` header.
pub(crate) fn reject_foreign(request: &HeaderMap) -> Result<(), HttpError> {
    if has_local_host(request) && is_same_origin(request) {
        return Ok(());
    }
    Err(HttpError::forbidden(
        "origin_not_allowed",
        "the console's port accepts events only at localhost or an IP address, and not from other \
         web pages; use --public-listen and a browser key",
    ))
}

/// Whether `Host` is `localhost` or an IP address, which DNS rebinding cannot produce.
pub(crate) fn has_local_host(request: &HeaderMap) -> bool {
    host_of(request).parse().is_ok_and(|it: Authority| {
        let address = it.host().trim_matches(['[', ']']);
        address.eq_ignore_ascii_case("localhost") || address.parse::<IpAddr>().is_ok()
    })
}

/// Whether the request has no `Origin`, or comes from a page of the host that it is sent to.
pub(crate) fn is_same_origin(request: &HeaderMap) -> bool {
    request.get(ORIGIN).is_none_or(|origin| {
        let parts = origin.to_str().unwrap_or_default().split_once("://");
        parts.is_some_and(|it| it.1 == host_of(request))
    })
}

fn host_of(request: &HeaderMap) -> &str {
    let host = request.get(HOST).and_then(|it| it.to_str().ok());
    host.unwrap_or_default()
}
