//! Segment's tracking API: one call or a batch of calls, as the SDKs of Segment and RudderStack send
//! them. `Content-Type` is ignored, because SDKs label JSON as text or as a form.

mod browser;
mod call;
pub(crate) mod cloud_events;
pub(crate) mod customer_io;
pub(crate) mod customer_token;
mod invalid;
pub(crate) mod outcome;
pub(crate) mod payload;
pub(crate) mod settings;

use axum::body::Body;
use axum::http::request::Parts;
use axum::response::Response;
use journey_node::ingest::batch::Incoming;
use journey_server::CallConnection;
use journey_types::Value;

use self::call::{CallReader, add_to};
use self::outcome::Outcome;
use self::payload::Payload;
use crate::backend::{Backend, Port};
use crate::body::Reservation;
use crate::caller::{Caller, key_text_in};
use crate::error::HttpError;
use crate::submit::submit;

/// Ingests the calls of a request. `call_type` is that of the path, and `None` for a batch.
pub(crate) async fn receive(
    backend: &Backend,
    port: Port,
    request: &Parts,
    body: &mut Body,
    call_type: Option<&'static str>,
) -> Result<Response, HttpError> {
    // A key outside the body is checked first, so that a rejected request is never parsed.
    let mut caller = None;
    if let Some(key_text) = key_text_in(request) {
        let found = Caller::authenticate(backend, port, request, Some(&key_text)).await?;
        found.admit(backend, 0)?;
        caller = Some(found);
    }
    let is_server = port == Port::Console || caller.as_ref().is_some_and(|it| !it.is_browser());
    let budget = if is_server {
        &backend.server_bodies
    } else {
        &backend.public_bodies
    };
    let (bytes, mut reservation) = budget.read(&request.headers, body).await?;
    let payload = Payload::parse(bytes.clone(), call_type, &mut reservation)?;
    let caller = match caller {
        Some(caller) => caller,
        None => Caller::authenticate(backend, port, request, payload.key_text.as_deref()).await?,
    };
    ingest(backend, request, &caller, payload, bytes, reservation).await
}

/// Ingests the calls of an authenticated caller. `payload` was parsed from `bytes`.
async fn ingest(
    backend: &Backend,
    request: &Parts,
    caller: &Caller,
    payload: Payload,
    bytes: Vec<u8>,
    reservation: Reservation,
) -> Result<Response, HttpError> {
    let call_type = payload.call_type;
    caller.admit(backend, payload.calls.len().max(1))?;
    // Until here the connection counted as idle, so slow clients are the first to be evicted.
    let connection = request.extensions.get::<CallConnection>();
    let _active = connection.map(CallConnection::begin_call);

    let mut outcome = Outcome::new(payload.calls.len(), caller.is_browser());
    let is_mobile = |call: &Value| call.field("channel").and_then(Value::as_text) == Some("mobile");
    outcome.repeats_after_error =
        call_type.is_none() && (caller.is_browser() || payload.calls.iter().any(is_mobile));
    let mut reader = CallReader::new(&backend.node, caller);
    let (mut indexes, mut events) = (Vec::new(), Incoming::default());
    let mut rejected = Vec::new();
    for (index, call) in payload.calls.into_iter().enumerate() {
        match reader.read(call, &payload.shared) {
            Ok(event) => {
                indexes.push(index);
                add_to(&mut events, event);
            }
            Err(error) => rejected.push((index, error)),
        }
    }
    invalid::record_calls(backend, caller, bytes, call_type, &rejected);
    for (index, error) in rejected {
        outcome.reject(index, error);
    }
    let results = submit(backend, &caller.sender(), events, reservation).await?;
    for (index, result) in indexes.into_iter().zip(results) {
        outcome.add(index, result);
    }
    Ok(outcome.finish(backend.node.metrics()))
}
