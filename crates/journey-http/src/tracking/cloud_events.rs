//! CloudEvents over HTTP, in the structured, binary and batch content modes.
//!
//! The write key decides the workspace and the source, so a sender cannot claim a verified source.
//! Browser keys are rejected, because a CloudEvent has no place for a customer token.

use std::collections::BTreeMap;

use axum::body::Body;
use axum::http::header::CONTENT_TYPE;
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, StatusCode};
use axum::response::Response;
use data_encoding::HEXLOWER;
use journey_model::{JsonEventReader, LineDefaults};
use journey_node::ingest::batch::Incoming;
use journey_proto::v1 as wire;
use journey_server::CallConnection;
use journey_types::{
    ANONYMOUS_ID, CustomerEvent, DEFAULT_TRAITS, EventId, Timestamp, Value, percent_decode,
};
use ring::digest::{SHA256, digest};

use super::call::{add_to, invalid};
use super::outcome::Outcome;
use super::payload::{check_batch_size, parse_json};
use crate::backend::{Backend, Port};
use crate::body::{Reservation, media_type};
use crate::caller::{Caller, key_text_in};
use crate::error::HttpError;
use crate::submit::{record_invalid, submit};

const STRUCTURED: &str = "application/cloudevents+json";
const BATCH: &str = "application/cloudevents-batch+json";

/// Ingests the CloudEvents of a request.
pub(crate) async fn receive(
    backend: &Backend,
    port: Port,
    request: &Parts,
    body: &mut Body,
) -> Result<Response, HttpError> {
    let key_text = key_text_in(request);
    if port == Port::Public && key_text.is_none() {
        let message = "the request has no write key; send it as a Bearer token, or as `writeKey` in \
                       the query";
        let status = StatusCode::UNAUTHORIZED;
        return Err(HttpError::new(status, "write_key_missing", message));
    }
    let caller = Caller::authenticate(backend, port, request, key_text.as_deref()).await?;
    if caller.is_browser() {
        let message = "a browser key cannot send CloudEvents; use a server key, or /v1/track";
        return Err(HttpError::forbidden("server_key_required", message));
    }
    caller.admit(backend, 0)?;
    let (bytes, mut reservation) = backend.server_bodies.read(&request.headers, body).await?;
    let received = events_in(&request.headers, bytes, &mut reservation)?;
    caller.admit(backend, received.len().max(1))?;
    let connection = request.extensions.get::<CallConnection>();
    let _active = connection.map(CallConnection::begin_call);

    let mut outcome = Outcome::new(received.len(), false);
    let (sender, now) = (caller.sender(), backend.node.now());
    let (mut indexes, mut events) = (Vec::new(), Incoming::default());
    for (index, event) in received.into_iter().enumerate() {
        match read(event.clone(), &caller.defaults, now) {
            Ok(event) => {
                indexes.push(index);
                add_to(&mut events, event);
            }
            Err(error) => {
                let known = readable_parts(&event, &caller.defaults);
                record_invalid(backend, &sender, known, Some(event), &error);
                outcome.reject(index, error);
            }
        }
    }
    let results = submit(backend, &sender, events, reservation).await?;
    for (index, result) in indexes.into_iter().zip(results) {
        outcome.add(index, result);
    }
    Ok(outcome.finish(backend.node.metrics()))
}

/// Returns the events of a request in the JSON event format.
fn events_in(
    headers: &HeaderMap,
    bytes: Vec<u8>,
    reservation: &mut Reservation,
) -> Result<Vec<Value>, HttpError> {
    let media_type = media_type(headers);
    let is_structured = media_type.starts_with("application/cloudevents");
    if is_structured && ![STRUCTURED, BATCH].contains(&media_type.as_str()) {
        let message = format!("the Content-Type is not supported; use {STRUCTURED} or {BATCH}");
        let status = StatusCode::UNSUPPORTED_MEDIA_TYPE;
        return Err(HttpError::new(status, "unsupported_media_type", message));
    }
    if !is_structured && headers.contains_key("ce-specversion") {
        let mut event = attributes_in(headers)?;
        if !bytes.is_empty() {
            event.insert("data".to_owned(), parse_json(bytes, reservation)?);
        }
        return Ok(vec![Value::Map(event)]);
    }
    let value = parse_json(bytes, reservation)?;
    let Value::List(events) = value else {
        return Ok(vec![value]);
    };
    check_batch_size(events.len())?;
    Ok(events)
}

/// The attributes of an event in binary mode.
fn attributes_in(headers: &HeaderMap) -> Result<BTreeMap<String, Value>, HttpError> {
    let mut attributes = BTreeMap::new();
    for (header, value) in headers {
        let name = match header.as_str().strip_prefix("ce-") {
            Some(name) => name,
            None if header == CONTENT_TYPE => "datacontenttype",
            None => continue,
        };
        let text = decode_header(value).ok_or_else(|| {
            let message = format!("the header `{header}` is not UTF-8; percent-encode its value");
            HttpError::invalid("not_utf8", message)
        })?;
        attributes.insert(name.to_owned(), Value::Text(text));
    }
    Ok(attributes)
}

/// Removes the quotes that version 1.0.1 of the HTTP binding allows, and then the percent-encoding.
/// Some SDKs do not encode, so a value that cannot be decoded is kept.
fn decode_header(value: &HeaderValue) -> Option<String> {
    let text = str::from_utf8(value.as_bytes()).ok()?;
    let quoted = text.strip_circumfix('"', '"');
    let unescape = |it: &str| it.replace("\\\"", "\"").replace("\\\\", "\\");
    let text = quoted.map_or_else(|| text.to_owned(), unescape);
    Some(percent_decode(&text).unwrap_or(text))
}

/// Returns the event, or the reason for which it is permanently rejected.
fn read(event: Value, defaults: &LineDefaults, now: Timestamp) -> Result<CustomerEvent, HttpError> {
    let kind = event.kind();
    let Value::Map(mut fields) = event else {
        let message = format!("a CloudEvent must be a JSON object, found {kind}");
        return Err(HttpError::invalid("not_an_object", message));
    };
    let time = fields.entry("time".to_owned()).or_default();
    if *time == Value::Null {
        *time = Value::Text(now.to_string());
    }
    // The reader reports a `source` or an `id` that is missing, empty or of another type.
    if let (Some(source), Some(id)) = (id_text(fields.get("source")), id_text(fields.get("id"))) {
        fields.insert("id".to_owned(), Value::Text(event_id(&source, &id)));
        fields.insert("source".to_owned(), Value::text(defaults.source.as_str()));
    }
    let reader = JsonEventReader::new(defaults.clone());
    let mut event = reader.read_cloud_event(fields).map_err(invalid)?;
    if event.customer.workspace != defaults.workspace {
        let message = format!(
            "the event names the workspace `{}`, and the write key is for `{}`; remove the \
             attribute `workspace`, or use a key of that workspace",
            event.customer.workspace, defaults.workspace
        );
        return Err(HttpError::forbidden("workspace_not_allowed", message));
    }
    event.properties.remove(DEFAULT_TRAITS);
    let validated = event.validate(now);
    validated.map_err(|refused| invalid(refused.into()))?;
    Ok(event)
}

/// The workspace, the ids and the name of an invalid event, as far as they are readable.
fn readable_parts(event: &Value, defaults: &LineDefaults) -> wire::CustomerEvent {
    let of_data = |name| id_text(event.field("data")?.field(name));
    let (customer_id, anonymous_id) = match (of_data("customer_id"), of_data(ANONYMOUS_ID)) {
        (None, None) => (id_text(event.field("subject")), None),
        (None, anonymous_id) => (None, anonymous_id),
        (customer_id, _) => (customer_id, None),
    };
    wire::CustomerEvent {
        workspace: defaults.workspace.to_string(),
        source: defaults.source.to_string(),
        customer_id: customer_id.unwrap_or_default(),
        anonymous_id: anonymous_id.unwrap_or_default(),
        id: id_text(event.field("id")).unwrap_or_default(),
        name: id_text(event.field("type")).unwrap_or_default(),
        ..Default::default()
    }
}

/// A text that is not empty, or the digits of an integer.
fn id_text(value: Option<&Value>) -> Option<String> {
    if let Some(number) = value?.as_integer() {
        return Some(number.to_string());
    }
    let text = value?.as_text().filter(|it| !it.is_empty());
    text.map(str::to_owned)
}

/// CloudEvents are unique by `source` and `id`, and one write key can carry many sources.
fn event_id(source: &str, id: &str) -> String {
    let combined = format!("{source}#{id}");
    if EventId::new(&combined).is_ok() {
        return combined;
    }
    HEXLOWER.encode(digest(&SHA256, combined.as_bytes()).as_ref())
}
