//! The settings that browser SDKs fetch before they send events.

use axum::http::StatusCode;
use axum::http::header::HOST;
use axum::http::request::Parts;
use axum::response::Response;
use journey_transport::{FORWARDED_HOST, FORWARDED_PROTO};
use serde_json::json;

use crate::backend::{Backend, Port};
use crate::caller::{Caller, key_text_in};
use crate::error::{HttpError, json_response};
use crate::peer::peer_of;

/// Points Segment's SDK at this listener, and turns off the metrics that it would send to Segment.
pub(crate) async fn of_segment(
    backend: &Backend,
    port: Port,
    request: &Parts,
    key_text: &str,
) -> Result<Response, HttpError> {
    Caller::authenticate(backend, port, request, Some(key_text)).await?;
    let host = request.headers.get(HOST).and_then(|it| it.to_str().ok());
    let proxies = backend.node.access().trusted_proxies();
    let forwarded = |name: &str| proxies.forwarded(peer_of(request)?, &request.headers, name);
    let host = forwarded(FORWARDED_HOST).or(host).unwrap_or_default();
    let is_proxy_https = forwarded(FORWARDED_PROTO).map(|scheme| scheme == "https");
    let (is_https, location) = match (port, &backend.url) {
        (Port::Public, Some(url)) => (url.is_https, url.location.as_str()),
        (Port::Public, None) => (is_proxy_https.unwrap_or(backend.has_tls), host),
        (Port::Console, _) => (is_proxy_https.unwrap_or(false), host),
    };
    let protocol = if is_https { "https" } else { "http" };
    let destination = json!({
        "apiKey": key_text,
        "apiHost": format!("{location}/v1"),
        "protocol": protocol,
    });
    let settings = json!({
        "integrations": { "Segment.io": destination },
        "metrics": { "sampleRate": 0 },
    });
    Ok(json_response(StatusCode::OK, &settings))
}

/// Describes a source without destinations, so that RudderStack's SDK loads no further scripts.
pub(crate) async fn of_rudderstack(
    backend: &Backend,
    port: Port,
    request: &Parts,
) -> Result<Response, HttpError> {
    Caller::authenticate(backend, port, request, key_text_in(request).as_deref()).await?;
    let source = json!({ "id": "journeyd", "enabled": true, "config": {}, "destinations": [] });
    Ok(json_response(StatusCode::OK, &json!({ "source": source })))
}
