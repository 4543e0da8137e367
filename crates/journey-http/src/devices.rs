//! Registers and removes the push devices of a signed-in customer.
//!
//! Each request becomes the event `device_registered` or `device_removed`, which a backend sends
//! through the tracking API instead.

use std::collections::BTreeMap;

use axum::http::StatusCode;
use axum::response::Response;
use journey_customer::messaging::DeviceReader;
use journey_types::{DEVICE_REGISTERED, DEVICE_REMOVED, Value};
use serde_json::json;

use crate::error::{HttpError, json_response};
use crate::me::SignedIn;

/// The fields of a body that become properties. A browser's subscription has more.
const FIELDS: [&str; 6] = [
    "token",
    "endpoint",
    "keys",
    "channel",
    "platform",
    "device_id",
];

type Properties = BTreeMap<String, Value>;

/// Answers `POST /v1/me/devices`.
pub(crate) async fn register(me: SignedIn<'_>) -> Result<Response, HttpError> {
    let check = |reader: DeviceReader<'_>, it: &Properties| reader.registration(it).err();
    raise(me, DEVICE_REGISTERED, check).await
}

/// Answers `POST /v1/me/devices/remove`.
pub(crate) async fn remove(me: SignedIn<'_>) -> Result<Response, HttpError> {
    let check = |reader: DeviceReader<'_>, it: &Properties| reader.named_device(it).err();
    raise(me, DEVICE_REMOVED, check).await
}

/// Answers `GET /v1/me/web-push-key`. The query may name a `channel`.
pub(crate) fn web_push_key(me: &SignedIn<'_>) -> Result<Response, HttpError> {
    let query = me.request.uri.query().unwrap_or_default();
    let channel = form_urlencoded::parse(query.as_bytes())
        .find(|(name, _)| name == "channel")
        .map(|(_, channel)| channel);
    let channel = channel.as_deref().unwrap_or("web_push");
    let connectors = me.backend.node.connectors();
    let connector = connectors.values().find(|it| {
        it.workspace == me.customer.workspace && it.channels.iter().any(|it| it.as_str() == channel)
    });
    let key = connector.and_then(|it| it.endpoint.vapid_public_key());
    let key = key.ok_or_else(|| {
        let message = "this node has no Web Push connector for the channel; add one with \
                       kind = \"web-push\" to the configuration of every node";
        HttpError::new(StatusCode::NOT_FOUND, "no_web_push_connector", message)
    })?;
    Ok(json_response(StatusCode::OK, &json!({ "publicKey": key })))
}

/// `check` returns the reason for which the properties are invalid.
async fn raise(
    mut me: SignedIn<'_>,
    name: &str,
    check: fn(DeviceReader<'_>, &Properties) -> Option<String>,
) -> Result<Response, HttpError> {
    let (node, workspace) = (&me.backend.node, &me.customer.workspace);
    if me.customer.customer.kind().changes_hands() {
        let message = "the customer token is for an anonymous or device id; sign it for a `userId`";
        return Err(HttpError::forbidden("token_invalid", message));
    }
    me.body.retain(|field, _| FIELDS.contains(&field.as_str()));
    let catalog = node.catalog();
    let reader = DeviceReader {
        catalog: catalog.within(workspace),
        key: node.cluster_key(),
        workspace,
    };
    if let Some(cause) = check(reader, &me.body) {
        return Err(HttpError::invalid("invalid_device", cause));
    }
    let event = me.event(name, &me.body);
    me.raise(vec![event]).await
}
