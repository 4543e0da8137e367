//! Customer.io's Track API. Identify and track become Segment calls, and delete is an erasure.

mod identifier;

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::body::Body;
use axum::http::request::Parts;
use axum::http::{Method, StatusCode};
use axum::response::Response;
use journey_proto::v1 as wire;
use journey_server::{CallConnection, erase_customer};
use journey_types::{IdentifierKind, Timestamp, Value, json_of_map, percent_decode};
use serde_json::json;
use tonic::Code;

use self::identifier::Identifier;
use super::payload::{Payload, parse_object};
use crate::backend::{Backend, Port};
use crate::body;
use crate::caller::{Caller, basic_login};
use crate::error::{HttpError, json_response};

type Fields = BTreeMap<String, Value>;

/// Answers a request for a customer or the customer's events. `id` is percent-encoded.
pub(crate) async fn receive(
    backend: &Backend,
    port: Port,
    request: &Parts,
    body: &mut Body,
    id: &str,
) -> Result<Response, HttpError> {
    // The user name is Customer.io's site id, which means nothing here.
    let key_text = basic_login(request).map(|(_, password)| password);
    let key_text = key_text.unwrap_or_default();
    let caller = Caller::authenticate(backend, port, request, Some(&key_text)).await?;
    if caller.is_browser() {
        let message = "Customer.io's Track API needs a server key; send one as the API key";
        return Err(HttpError::forbidden("server_key_required", message));
    }
    let id = percent_decode(id).ok_or_else(|| {
        let message = "the customer id in the path is malformed; percent-encode it as UTF-8";
        HttpError::invalid("bad_id", message)
    })?;
    let workspace = &caller.defaults.workspace;
    if request.method == Method::DELETE {
        caller.admit(backend, 1)?;
        body::discard(body).await;
        let connection = request.extensions.get::<CallConnection>();
        let _active = connection.map(CallConnection::begin_call);
        return delete(backend, &caller, &id).await;
    }
    caller.admit(backend, 0)?;
    let (bytes, mut reservation) = backend.server_bodies.read(&request.headers, body).await?;
    let mut fields = parse_object(bytes, &mut reservation)?;
    let anonymous_id = fields.remove("anonymous_id").unwrap_or_default();
    let mut customer = Identifier::resolve(backend, workspace, &id).await?;
    let (call_type, mut call) = if request.method == Method::PUT {
        let is_update = fields.remove("_update") == Some(Value::Bool(true));
        if is_update && !customer.exists(backend, workspace).await? {
            return Ok(success());
        }
        identify(&mut customer, fields)
    } else {
        track(fields)
    };
    call.insert("userId".to_owned(), Value::Text(customer.id));
    call.insert("anonymousId".to_owned(), anonymous_id);
    if let Some(time) = call.get_mut("timestamp") {
        convert_unix_time(time);
    }
    call.retain(|_, value| *value != Value::Null);
    let bytes = json_of_map(&call).into_bytes();
    let payload = Payload::parse(bytes.clone(), Some(call_type), &mut reservation)?;
    super::ingest(backend, request, &caller, payload, bytes, reservation).await
}

/// Converts seconds since 1970 to RFC 3339 text. The reader of the call rejects other numbers.
fn convert_unix_time(time: &mut Value) {
    let text = time
        .as_text()
        .map_or_else(|| time.to_string(), str::to_owned);
    let whole = text.split('.').next().unwrap_or_default();
    if let Ok(seconds) = whole.parse::<u32>() {
        *time = Value::Text(Timestamp::from_unix_ms(i64::from(seconds) * 1_000).to_string());
    }
}

/// As in Customer.io, an empty text removes a trait, and an address as the id sets `email`.
/// With an address in the path, the attribute `id` gives the person a customer id.
fn identify(customer: &mut Identifier, mut traits: Fields) -> (&'static str, Fields) {
    let time = traits.remove("_timestamp").unwrap_or_default();
    for value in traits.values_mut().filter(|it| it.as_text() == Some("")) {
        *value = Value::Null;
    }
    if let Some(address) = &customer.address {
        let email = traits.entry("email".to_owned());
        email.or_insert_with(|| Value::text(address.as_str()));
        if customer.id.starts_with(IdentifierKind::Email.prefix())
            && let Some(id @ (Value::Text(_) | Value::Int(_))) =
                traits.remove("id").map(Value::simplified)
        {
            customer.id = id.as_text().map_or_else(|| id.to_string(), str::to_owned);
        }
    }
    let call = [("timestamp", time), ("traits", Value::Map(traits))];
    let call = call.map(|(name, value)| (name.to_owned(), value));
    ("identify", call.into())
}

fn track(mut fields: Fields) -> (&'static str, Fields) {
    let (call_type, name) = match fields.get("type").and_then(Value::as_text) {
        Some("page") => ("page", "name"),
        Some("screen") => ("screen", "name"),
        Some(_) | None => ("track", "event"),
    };
    let renames = [
        ("name", name),
        ("data", "properties"),
        ("id", "messageId"),
        ("timestamp", "timestamp"),
    ];
    let call = renames.map(|(from, to)| (to.to_owned(), fields.remove(from).unwrap_or_default()));
    (call_type, call.into())
}

/// An erasure cannot be undone, so only a key that is trusted with identities may request one.
async fn delete(backend: &Backend, caller: &Caller, id: &str) -> Result<Response, HttpError> {
    let (sender, workspace) = (caller.sender(), caller.defaults.workspace.clone());
    let catalog = backend.node.catalog();
    let verified = &catalog.within(&workspace).identity.verified;
    if sender.kind() != wire::SenderKind::ServerKey || !verified.contains(&caller.defaults.source) {
        let message = "deleting a customer needs a verified server key on the public listener; \
                       list the key's name under `verified` in an `identity` document";
        return Err(HttpError::forbidden("verified_key_required", message));
    }
    if !backend.allows_erasure {
        let message =
            "deleting customers is turned off; set `allow-erasure = true` under `[public]`";
        return Err(HttpError::forbidden("erasure_disabled", message));
    }
    let Identifier { id, address } = Identifier::resolve(backend, &workspace, id).await?;
    let (node, name) = (
        Arc::clone(&backend.node),
        format!("write key {}", sender.name),
    );
    let erasure = async move { erase_customer(&node, &name, workspace.as_str(), &id).await };
    let erased = backend.api_runtime.spawn(erasure).await;
    let erased = erased.map_err(|_| HttpError::unavailable("OUTCOME_UNKNOWN"))?;
    match erased {
        Err(status) if status.code() == Code::InvalidArgument => {
            Err(HttpError::invalid("bad_id", status.message()))
        }
        Err(status) if status.code() != Code::NotFound => {
            let message = "the erasure is not confirmed; send the request again";
            let status = StatusCode::SERVICE_UNAVAILABLE;
            Err(HttpError::new(status, "OUTCOME_UNKNOWN", message))
        }
        // A customer id may have the address, but anybody can type an address into an app.
        Err(_) if address.is_some() => {
            let message = "no profile is known by this address; delete the customer by id";
            Err(HttpError::new(StatusCode::NOT_FOUND, "not_found", message))
        }
        Ok(()) | Err(_) => Ok(success()),
    }
}

fn success() -> Response {
    json_response(StatusCode::OK, &json!({ "success": true }))
}
