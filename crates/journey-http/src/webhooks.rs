//! Inbound webhooks: verifies a request, maps it to events with a published document, and ingests
//! them. `receipts` handles the webhooks of email providers, which need no document.
//!
//! A sender retries after any status but 2xx. A request that cannot be mapped therefore gets an
//! error, so that a corrected document can still receive it. The exception is a sender that keeps
//! the order of its requests, because one error would hold back all opt-outs behind it.

mod form;
mod mailgun;
mod receipts;
mod verifier;

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::body::Body;
use axum::http::request::Parts;
use axum::http::{HeaderMap, Method, StatusCode};
use axum::response::Response;
use journey_model::{Catalog, DocumentKind, InboundWebhook, LineDefaults, WebhookRequest};
use journey_proto::v1 as wire;
use journey_proto::v1::event_result::Status;
use journey_server::CallConnection;
use journey_types::{CustomerId, InboundWebhookId};
use journey_wire::event_to_wire;
use serde_json::json;

pub use self::receipts::{ReceiptVerifier, ReceiptWebhook};
pub use self::verifier::{HmacHeader, SignatureScheme, Verifier};
use crate::backend::Backend;
use crate::error::{HttpError, json_response};
use crate::submit::{record_invalid, submit};
use crate::tracking::payload::parse_json;

/// The headers that a document cannot read, because they carry credentials.
const HIDDEN_HEADERS: [&str; 3] = ["authorization", "cookie", "proxy-authorization"];

/// The endpoints of a node, by the name in their path.
pub type WebhookEndpoints = BTreeMap<String, WebhookEndpoint>;

/// An inbound webhook.
#[derive(Debug, Clone)]
pub enum WebhookEndpoint {
    /// A document maps its requests to events.
    Mapped(Box<MappedWebhook>),
    /// It receives the receipts of an email provider.
    Receipts(Arc<ReceiptWebhook>),
}

/// The operator's part of a webhook that has a document.
#[derive(Debug, Clone)]
pub struct MappedWebhook {
    /// Authenticates requests.
    pub verifier: Verifier,
    /// The document that maps requests to events.
    pub document: InboundWebhookId,
    /// The workspace and the source of the events.
    pub defaults: LineDefaults,
}

/// Answers a request for the endpoint `name`. `url_secret` is the rest of the path.
pub(crate) async fn receive(
    backend: &Backend,
    request: &Parts,
    body: &mut Body,
    name: &str,
    url_secret: Option<&str>,
) -> Result<Response, HttpError> {
    let connector = backend.node.connectors().get(name).cloned();
    let stored = connector
        .as_ref()
        .and_then(|it| it.receipt_endpoint.as_deref()?.downcast_ref());
    let endpoint = backend.webhooks.get(name).or(stored).ok_or_else(|| {
        let message = "this node has no such webhook; add it under [inbound-webhooks] in the \
                       node's configuration";
        HttpError::new(StatusCode::NOT_FOUND, "not_found", message)
    })?;
    let endpoint = match endpoint {
        WebhookEndpoint::Mapped(endpoint) => endpoint,
        WebhookEndpoint::Receipts(_) if request.method != Method::POST => {
            let message = "this webhook accepts only POST requests";
            let status = StatusCode::METHOD_NOT_ALLOWED;
            return Err(HttpError::new(status, "method_not_allowed", message));
        }
        WebhookEndpoint::Receipts(endpoint) => {
            return Box::pin(endpoint.receive(backend, request, body, name, url_secret)).await;
        }
    };
    let proof = endpoint.verifier.proof_in(&request.headers, url_secret)?;
    let (bytes, mut reservation) = backend.public_bodies.read(&request.headers, body).await?;
    let now = backend.node.now();
    endpoint.verifier.verify(&proof, &bytes, now)?;
    // Mailchimp accepts a new URL only if such a probe gets status 200.
    if request.method == Method::GET || bytes.is_empty() {
        return respond(&[]);
    }
    // Until here the connection counted as idle, so slow clients are the first to be evicted.
    let connection = request.extensions.get::<CallConnection>();
    let _active = connection.map(CallConnection::begin_call);

    let sender = sender_of(name);
    // Only verified requests are recorded, or anyone could fill the list of rejected events.
    let reject = |error: HttpError, customer: Option<CustomerId>| {
        let known = wire::CustomerEvent {
            workspace: endpoint.defaults.workspace.to_string(),
            source: endpoint.defaults.source.to_string(),
            customer_id: customer.map(|it| it.to_string()).unwrap_or_default(),
            ..Default::default()
        };
        record_invalid(backend, &sender, known, None, &error);
        error
    };
    let catalog = backend.node.catalog();
    let document = endpoint.document_in(&catalog);
    let document = document.map_err(|error| reject(error, None))?;
    let parsed = if form::is_form(&request.headers, &bytes) {
        form::parse(&bytes, &mut reservation)
    } else {
        parse_json(bytes, &mut reservation)
    };
    let json = parsed.map_err(|error| match error.status {
        StatusCode::TOO_MANY_REQUESTS => error,
        _ => reject(error, None),
    })?;
    let verified = WebhookRequest::new(&readable(&request.headers, url_secret), json, now);
    let events = document.events(&verified, &endpoint.defaults);
    let response = match events {
        Ok(events) => {
            let events: Vec<_> = events.iter().map(event_to_wire).collect();
            respond(&submit(backend, &sender, events.into(), reservation).await?)
        }
        Err(error) => {
            let problem = unprocessable(error.problem.reason, &error.problem.message);
            Err(reject(problem, error.customer))
        }
    };
    response.or_else(|error| acknowledge_if_blocking(&endpoint.verifier, error))
}

/// Answers a permanent rejection, which is already recorded, with status 200 if it would block the
/// sender's queue.
fn acknowledge_if_blocking(verifier: &Verifier, error: HttpError) -> Result<Response, HttpError> {
    if !verifier.sender_keeps_order() {
        return Err(error);
    }
    let body = json!({ "success": false, "code": error.code, "message": error.message });
    Ok(json_response(StatusCode::OK, &body))
}

pub(crate) fn sender_of(webhook: &str) -> wire::Sender {
    wire::Sender {
        kind: wire::SenderKind::Webhook.into(),
        name: webhook.to_owned(),
        id: String::new(),
    }
}

impl MappedWebhook {
    /// A document of another workspace does not count, or its author could read these requests.
    fn document_in<'c>(&self, catalog: &'c Catalog) -> Result<&'c InboundWebhook, HttpError> {
        let (id, workspace) = (self.document.as_str(), Some(&self.defaults.workspace));
        let kind = DocumentKind::InboundWebhook;
        let document = catalog.inbound_webhooks.get(id);
        let document = document.filter(|_| catalog.owners.serves(kind, id, workspace));
        document.ok_or_else(|| {
            let message = format!(
                "the document `{kind}: {id}` is not published for this webhook's workspace; \
                 publish it with `journeyctl journey publish`"
            );
            HttpError::new(StatusCode::SERVICE_UNAVAILABLE, "document_missing", message)
        })
    }
}

/// The headers that a document can read. A proxy can copy a secret URL into any header.
fn readable<'h>(headers: &'h HeaderMap, url_secret: Option<&str>) -> Vec<(&'h str, &'h str)> {
    let texts = headers.iter().filter_map(|(name, value)| {
        let (name, value) = (name.as_str(), str::from_utf8(value.as_bytes()).ok()?);
        let has_secret = url_secret.is_some_and(|secret| value.contains(secret));
        (!has_secret && !HIDDEN_HEADERS.contains(&name)).then_some((name, value))
    });
    texts.collect()
}

/// Status 200 needs every event to be durable, unless its customer is erased. A request that no
/// rule matches has no events.
pub(crate) fn respond(results: &[wire::EventResult]) -> Result<Response, HttpError> {
    let (mut n_accepted, mut n_duplicates) = (0_u32, 0_u32);
    for result in results {
        match result.status() {
            Status::Accepted => n_accepted += 1,
            Status::Duplicate => n_duplicates += 1,
            // No retry can succeed, and senders disable an endpoint that keeps failing.
            Status::Rejected if result.reason == "ERASED" => {}
            Status::Rejected | Status::Unspecified => {
                return Err(unprocessable(&result.reason, &result.message));
            }
        }
    }
    let body = json!({ "success": true, "accepted": n_accepted, "duplicates": n_duplicates });
    Ok(json_response(StatusCode::OK, &body))
}

fn unprocessable(code: &str, message: &str) -> HttpError {
    HttpError::new(StatusCode::UNPROCESSABLE_ENTITY, code, message)
}
