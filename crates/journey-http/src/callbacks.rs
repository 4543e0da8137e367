//! `POST /v1/connectors/NAME/...`: the callbacks of a connector's provider.
//!
//! The connector verifies and reads the request. The status is 200 only after every item is durable.

use std::collections::BTreeMap;

use axum::body::Body;
use axum::http::StatusCode;
use axum::http::header::CONTENT_TYPE;
use axum::http::request::Parts;
use axum::response::{IntoResponse as _, Response};
use journey_delivery::{Callback, CallbackError, CallbackItem};
use journey_node::connectors::ConfiguredConnector;
use journey_proto::v1 as wire;
use journey_server::CallConnection;
use journey_wire::event_to_wire;

use crate::backend::Backend;
use crate::body::Reservation;
use crate::error::HttpError;
use crate::inbound;
use crate::message::message_of;
use crate::submit::submit;
use crate::webhooks::{respond, sender_of};

/// The path of every callback begins with this.
pub(crate) const PREFIX: &str = "/v1/connectors/";

/// Answers a callback.
pub(crate) async fn receive(
    backend: &Backend,
    request: &Parts,
    body: &mut Body,
) -> Result<Response, HttpError> {
    let rest = request.uri.path().strip_prefix(PREFIX);
    let connectors = backend.node.connectors();
    let found = rest.and_then(|rest| find(&connectors, rest));
    let (name, connector, path) = found.ok_or_else(not_found)?;
    let result = apply(backend, request, body, name, connector, path).await;
    // With a wrong secret or public URL, receipts and opt-outs would be lost unnoticed.
    if let Err(error) = &result
        && error.status != StatusCode::NOT_FOUND
        && connector.callback_warnings.opens(backend.node.now())
    {
        let reason = &error.code;
        tracing::warn!(connector = name, reason, "callback rejected");
    }
    result
}

/// Splits `NAME/PATH`. A name can contain slashes, so the longest one that matches is taken.
fn find<'c, 'p, T>(
    connectors: &'c BTreeMap<String, T>,
    rest: &'p str,
) -> Option<(&'c str, &'c T, &'p str)> {
    connectors.iter().rev().find_map(|(name, connector)| {
        let path = rest.strip_prefix(name.as_str())?.strip_prefix('/')?;
        Some((name.as_str(), connector, path))
    })
}

async fn apply(
    backend: &Backend,
    request: &Parts,
    body: &mut Body,
    name: &str,
    connector: &ConfiguredConnector,
    path: &str,
) -> Result<Response, HttpError> {
    // Providers sign the URL that they call, and the `Host` header of a proxy may differ from it.
    let public_url = backend.url.as_ref().ok_or_else(|| {
        let message = "the node has no public URL to verify callbacks with; set `public.url`";
        HttpError::new(
            StatusCode::SERVICE_UNAVAILABLE,
            "public_url_missing",
            message,
        )
    })?;
    let (bytes, reservation) = backend.callback_bodies.read(&request.headers, body).await?;
    let target = request.uri.path_and_query().map_or("", |it| it.as_str());
    let reply = connector.endpoint.client.callback(&Callback {
        url: &format!("{public_url}{target}"),
        path,
        query: request.uri.query().unwrap_or_default(),
        headers: &request.headers,
        body: &bytes,
    });
    let reply = reply.map_err(rejection)?;
    // Until here the connection counted as idle, so slow clients are the first to be evicted.
    let connection = request.extensions.get::<CallConnection>();
    let _active = connection.map(CallConnection::begin_call);
    store(backend, name, connector, reply.items, reservation).await?;
    Ok(([(CONTENT_TYPE, reply.content_type)], reply.body).into_response())
}

async fn store(
    backend: &Backend,
    name: &str,
    connector: &ConfiguredConnector,
    items: Vec<CallbackItem>,
    reservation: Reservation,
) -> Result<(), HttpError> {
    let only_channel = (connector.channels.first()).filter(|_| connector.channels.len() == 1);
    let mut events: Vec<wire::CustomerEvent> = Vec::new();
    for item in items {
        match item {
            CallbackItem::Receipt {
                message_token,
                channel,
                event,
            } => {
                let message = message_of(backend, &connector.workspace, &message_token).await?;
                let Some(message) = message else {
                    continue;
                };
                let channel = channel.as_deref().or(only_channel.map(|it| it.as_str()));
                let event = event.for_message(message, channel, backend.node.now());
                let event = event.map_err(|_| HttpError::unavailable("INTERNAL"))?;
                events.push(event_to_wire(&event));
            }
            CallbackItem::Inbound(item) => {
                Box::pin(inbound::receive(backend, name, connector, item)).await?;
            }
        }
    }
    respond(&submit(backend, &sender_of(name), events.into(), reservation).await?).map(drop)
}

fn rejection(error: CallbackError) -> HttpError {
    match error {
        CallbackError::NotFound => not_found(),
        CallbackError::Unverified(reason) => {
            HttpError::new(StatusCode::UNAUTHORIZED, "signature_invalid", reason)
        }
        CallbackError::Malformed(reason) => HttpError::invalid("callback_invalid", reason),
    }
}

fn not_found() -> HttpError {
    let message = "no connector of this node has this callback; check the name and the path";
    HttpError::new(StatusCode::NOT_FOUND, "not_found", message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_connector_name_is_taken() {
        let names = ["sms", "sms/eu", "sms_2"];
        let connectors = BTreeMap::from(names.map(|name| (name.to_owned(), ())));
        let split = |rest| find(&connectors, rest).map(|(name, (), path)| (name, path));
        assert_eq!(split("sms/status"), Some(("sms", "status")));
        assert_eq!(split("sms/eu/status"), Some(("sms/eu", "status")));
        assert_eq!(split("sms/europe"), Some(("sms", "europe")));
        assert_eq!(split("sms_2/status"), Some(("sms_2", "status")));
        assert_eq!(split("sms"), None);
        assert_eq!(split("smsx/status"), None);
    }
}
