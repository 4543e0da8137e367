//! Receipt webhooks of email providers: verify, resolve each message token, and ingest the events.

use std::sync::Arc;

use axum::body::Body;
use axum::http::StatusCode;
use axum::http::request::Parts;
use axum::response::Response;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use journey_delivery::{Provider, Receipt, SnsError, SnsMessage, SnsTopic, read_receipts};
use journey_node::warning_gate::WarningGate;
use journey_proto::v1 as wire;
use journey_server::CallConnection;
use journey_types::{Value, WorkspaceId};
use journey_wire::event_to_wire;
use tokio::time::timeout;

use super::mailgun::UsedSignatures;
use super::verifier::{Proof, Verifier, unauthorized};
use super::{respond, sender_of};
use crate::backend::Backend;
use crate::body::{BodyBudget, Reservation};
use crate::error::HttpError;
use crate::limits::{RECEIPT_BODIES, RECEIPT_FIRST_LOOKUP_TIMEOUT, RECEIPT_LOOKUPS_MAX};
use crate::message::message_of;
use crate::submit::submit;
use crate::tracking::payload::parse_json;

/// An endpoint for the receipts of one provider.
#[derive(Debug)]
pub struct ReceiptWebhook {
    provider: Provider,
    verifier: ReceiptVerifier,
    workspace: WorkspaceId,
    bodies: BodyBudget,
    used_signatures: UsedSignatures,
    warnings: WarningGate,
}

/// How a provider's requests are authenticated.
#[derive(Debug)]
pub enum ReceiptVerifier {
    /// By a secret or a public key.
    Key(Verifier),
    /// By the certificate of Amazon SNS.
    Sns(Box<SnsTopic>),
}

impl ReceiptWebhook {
    /// Only messages of `workspace` are affected.
    #[must_use]
    pub fn new(provider: Provider, verifier: ReceiptVerifier, workspace: WorkspaceId) -> Arc<Self> {
        Arc::new(Self {
            provider,
            verifier,
            workspace,
            bodies: BodyBudget::new(RECEIPT_BODIES),
            used_signatures: UsedSignatures::default(),
            warnings: WarningGate::default(),
        })
    }

    /// Answers a request. `url_secret` is the part of the path after the endpoint's name.
    pub(super) async fn receive(
        &self,
        backend: &Backend,
        request: &Parts,
        body: &mut Body,
        name: &str,
        url_secret: Option<&str>,
    ) -> Result<Response, HttpError> {
        let result = self.apply(backend, request, body, name, url_secret).await;
        // With a wrong secret, bounces would be lost unnoticed.
        if let Err(error) = &result
            && self.warnings.opens(backend.node.now())
        {
            let (webhook, reason) = (name, &error.code);
            tracing::warn!(webhook, reason, "receipt request rejected");
        }
        result
    }

    async fn apply(
        &self,
        backend: &Backend,
        request: &Parts,
        body: &mut Body,
        name: &str,
        url_secret: Option<&str>,
    ) -> Result<Response, HttpError> {
        let proof = match &self.verifier {
            ReceiptVerifier::Key(verifier) => verifier.proof_in(&request.headers, url_secret)?,
            ReceiptVerifier::Sns(_) => Proof::default(),
        };
        let (bytes, mut reservation) = self.bodies.read(&request.headers, body).await?;
        let now = backend.node.now();
        let json = match &self.verifier {
            ReceiptVerifier::Sns(topic) => {
                let envelope = parse_json(bytes, &mut reservation)?;
                published(topic, name, &envelope, &mut reservation).await?
            }
            ReceiptVerifier::Key(verifier) if self.provider == Provider::Mailgun => {
                let json = parse_json(bytes, &mut reservation)?;
                self.used_signatures.verify(verifier, &json, now)?;
                json
            }
            ReceiptVerifier::Key(verifier) => {
                verifier.verify(&proof, &bytes, now)?;
                parse_json(bytes, &mut reservation)?
            }
        };
        let connection = request.extensions.get::<CallConnection>();
        let _active = connection.map(CallConnection::begin_call);

        let receipts = read_receipts(self.provider, &json);
        Box::pin(self.store(backend, name, &receipts, reservation)).await
    }

    /// Stores the receipts of available customers first, so that a slot move or a partition without
    /// a leader does not block them.
    async fn store(
        &self,
        backend: &Backend,
        name: &str,
        receipts: &[Receipt],
        reservation: Reservation,
    ) -> Result<Response, HttpError> {
        let sender = sender_of(name);
        let (mut events, deferred) = self.available_events(backend, receipts).await;
        let mut results = Vec::new();
        if !deferred.is_empty() {
            let size_bytes = events.iter().map(prost::Message::encoded_len).sum();
            let reserved = self.bodies.reserve(size_bytes)?;
            results = submit(backend, &sender, events.into(), reserved).await?;
            let lookups: Vec<_> = (deferred.into_iter())
                .map(|at| self.event_of(backend, &receipts[at]))
                .collect();
            let found = stream::iter(lookups).buffered(RECEIPT_LOOKUPS_MAX);
            let found: Vec<_> = found.try_collect().await?;
            events = found.into_iter().flatten().collect();
        }
        let n_receipts = receipts.len();
        let n_ignored = n_receipts - results.len() - events.len();
        tracing::debug!(webhook = name, n_receipts, n_ignored, "receipts received");
        results.extend(submit(backend, &sender, events.into(), reservation).await?);
        respond(&results)
    }

    /// Returns the events whose lookups succeed in time, and the positions of the other receipts.
    async fn available_events(
        &self,
        backend: &Backend,
        receipts: &[Receipt],
    ) -> (Vec<wire::CustomerEvent>, Vec<usize>) {
        let lookups: Vec<_> = (0..receipts.len())
            .map(|at| async move {
                let lookup = self.event_of(backend, &receipts[at]);
                (at, timeout(RECEIPT_FIRST_LOOKUP_TIMEOUT, lookup).await)
            })
            .collect();
        // In an ordered buffer, one slow lookup would keep later ones from starting.
        let found = stream::iter(lookups).buffer_unordered(RECEIPT_LOOKUPS_MAX);
        let mut found: Vec<_> = found.collect().await;
        found.sort_by_key(|(at, _)| *at);
        let mut events: Vec<wire::CustomerEvent> = Vec::new();
        let mut deferred = Vec::new();
        for (at, result) in found {
            match result {
                Ok(Ok(event)) => events.extend(event),
                Ok(Err(_)) | Err(_) => deferred.push(at),
            }
        }
        (events, deferred)
    }

    /// `None` if the receipt is not about a message of this workspace.
    async fn event_of(
        &self,
        backend: &Backend,
        receipt: &Receipt,
    ) -> Result<Option<wire::CustomerEvent>, HttpError> {
        let Some(token) = &receipt.message_token else {
            return Ok(None);
        };
        let Some(message) = message_of(backend, &self.workspace, token).await? else {
            return Ok(None);
        };
        let event = receipt.event(message, backend.node.now());
        let event = event.map_err(|_| HttpError::unavailable("INTERNAL"))?;
        Ok(Some(event_to_wire(&event)))
    }
}

/// The JSON that was published to the topic. It is null for any other verified message, such as
/// the plain text with which SES validates a topic.
async fn published(
    topic: &SnsTopic,
    webhook: &str,
    envelope: &Value,
    reservation: &mut Reservation,
) -> Result<Value, HttpError> {
    match topic.receive(envelope).await {
        Ok(SnsMessage::Notification(text)) => match parse_json(text.into(), reservation) {
            Err(error) if error.status == StatusCode::BAD_REQUEST => {}
            parsed => return parsed,
        },
        Ok(SnsMessage::Subscribed) => tracing::info!(webhook, "SNS subscription confirmed"),
        Ok(SnsMessage::Unsubscribed) => {
            tracing::warn!(
                webhook,
                "SNS subscription deleted; receipts no longer arrive"
            );
        }
        Err(SnsError::Unverified(reason)) => return Err(unauthorized("signature_invalid", reason)),
        Err(error @ SnsError::Unavailable(_)) => {
            // The response omits the cause, which can contain internal addresses.
            tracing::debug!(webhook, %error, "SNS message not verified");
            let message = "the node cannot fetch the certificate or the SubscribeURL from SNS; \
                           check its outbound access";
            let status = StatusCode::SERVICE_UNAVAILABLE;
            return Err(HttpError::new(status, "sns_unavailable", message));
        }
    }
    Ok(Value::Null)
}
