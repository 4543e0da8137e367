//! Finds the customer of a sign-up, sends the confirmation email and records the subscription.

use std::sync::Arc;

use journey_customer::kernel::{CustomerState, OWN_SOURCE};
use journey_customer::messaging::{ConsentReader, SendRequest};
use journey_model::SignupForm;
use journey_node::outgoing::SIGNUP_TOKEN_KEY;
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_proto::v1::event_result::Status;
use journey_types::{CustomerKey, DEFAULT_TRAITS, MessageStatus, Timestamp};
use serde_json::json;
use tonic::Code;

use super::confirmation;
use super::mailbox::Mailbox;
use super::owner::Owner;
use super::signup::Signup;
use super::subscription::{Event, Subscription};
use super::view::View;
use crate::backend::Backend;
use crate::error::HttpError;
use crate::message::{self, identifier};
use crate::submit::submit;

/// The customer that a sign-up is about.
pub(super) struct Subscriber<'s> {
    backend: &'s Backend,
    form: &'s SignupForm,
    signup: &'s Signup,
    key: CustomerKey,
    owner: Owner,
}

impl<'s> Subscriber<'s> {
    pub(super) async fn find(
        backend: &'s Backend,
        form: &'s SignupForm,
        signup: &'s Signup,
    ) -> Result<Self, HttpError> {
        let owner = Owner::find(backend, &form.workspace, &signup.address).await?;
        Ok(Self {
            backend,
            form,
            signup,
            key: owner.key.clone(),
            owner,
        })
    }

    /// Handles a submission, unless the mailbox has reached its limit. An attempt counts toward that
    /// limit from before its email is sent, so that concurrent submissions cannot exceed it.
    pub(super) async fn submit(&self, view: &View<'_>) -> Result<(), HttpError> {
        let mailbox = Mailbox::of(self.backend, &self.key.workspace, &self.signup.address);
        let state = self.state().await?;
        let has_failed = |attempt| self.has_failed(&state, attempt);
        let Some(attempt) = mailbox.admit(has_failed).await? else {
            return Ok(());
        };
        let accepted = self.request(view, attempt).await;
        if !matches!(accepted, Ok(true)) {
            mailbox.refund(attempt).await?;
        }
        accepted.map(drop)
    }

    /// Sends the confirmation email. Without double opt-in, subscribes an address that is new.
    /// Returns false if the customer's state rejects the request.
    async fn request(&self, view: &View<'_>, attempt: u64) -> Result<bool, HttpError> {
        let needs_owner = self.form.has_double_opt_in || self.owner.has_record;
        if needs_owner || identifier(self.backend, self.key.clone()).await?.is_some() {
            return self.send_confirmation(attempt).await;
        }
        self.store(view, &CustomerState::new(self.key.clone()), None)
            .await
    }

    /// Whether the email of an attempt has ended without reaching the mailbox. The emails to an alias
    /// of the address belong to another customer, and count as arrived.
    fn has_failed(&self, state: &CustomerState, attempt: u64) -> bool {
        use MessageStatus::{Bounced, Failed, Suppressed, Withdrawn};

        let node = &self.backend.node;
        let id = SendRequest::id_of(node.cluster_key(), &self.key, &idempotency_key(attempt));
        let tried = state.send_attempts(id, node.now());
        !tried.is_empty()
            && tried.iter().all(|(_, message, _)| {
                matches!(message.status, Bounced | Failed | Suppressed | Withdrawn)
            })
    }

    /// The customer's state, which is empty if the customer is new or erased.
    async fn state(&self) -> Result<Arc<CustomerState>, HttpError> {
        let (node, key) = (Arc::clone(&self.backend.node), self.key.clone());
        let read = async move { node.person(&key).await.map(|found| found.state) };
        let state = message::read(self.backend, Box::pin(read)).await?;
        Ok(state.unwrap_or_else(|| Arc::new(CustomerState::new(self.key.clone()))))
    }

    /// Subscribes the owner of the address. Returns false if the link is no longer active.
    pub(super) async fn confirm(&self, view: &View<'_>) -> Result<bool, HttpError> {
        let (node, signup) = (&self.backend.node, self.signup);
        if self.owner.erased_at.is_some_and(|at| at > signup.at) {
            return Ok(false);
        }
        self.owner.readmit(self.backend).await?;
        let state = self.state().await?;
        let address = signup.address.id(node.cluster_key(), &self.key.workspace);
        // The link proves only its own address, and cannot undo an opt-out since the submission.
        let has_other_address = state.profile.traits.contains_key(SignupForm::EMAIL)
            && !state.addresses.book.current.contains_key(&address);
        let has_opted_out = state.contact.consents.iter().any(|(scope, answer)| {
            let purpose = scope.purpose.as_ref();
            let is_covered = purpose.is_none_or(|it| signup.purposes.contains(it));
            is_covered && !answer.is_granted && answer.answered_at > signup.at
        });
        let is_active = !has_other_address && !has_opted_out;
        Ok(is_active && self.store(view, &state, Some(node.now())).await?)
    }

    async fn send_confirmation(&self, attempt: u64) -> Result<bool, HttpError> {
        let (node, form) = (Arc::clone(&self.backend.node), self.signup.form.clone());
        let token = self.signup.encrypt(&node.link_keys().form_key());
        let token = token.ok_or_else(|| HttpError::unavailable("INTERNAL"))?;
        let traits = confirmation::default_traits(&node.catalog(), self.form, self.signup);
        let request = wire::SendMessageRequest {
            workspace: self.key.workspace.to_string(),
            customer_id: self.owner.recipient().customer.to_string(),
            content: self.form.confirmation.to_string(),
            idempotency_key: idempotency_key(attempt),
            data_json: json!({ SIGNUP_TOKEN_KEY: token, DEFAULT_TRAITS: traits }).to_string(),
            to: self.signup.address.as_str().to_owned(),
            ..Default::default()
        };
        let send = async move {
            match journey_server::send_message(&node, RequestScope::default(), &request).await {
                // These depend on the customer, so the response hides them.
                Err(it)
                    if matches!(it.code(), Code::FailedPrecondition | Code::InvalidArgument) =>
                {
                    tracing::warn!(form, reason = it.message(), "confirmation was rejected");
                    Ok(false)
                }
                sent => sent.map(|_| true),
            }
        };
        let accepted = message::read(self.backend, Box::pin(send)).await?;
        accepted.ok_or_else(|| HttpError::unavailable("NO_CONFIRMATION"))
    }

    /// Records the subscription. Returns whether no event was rejected.
    async fn store(
        &self,
        view: &View<'_>,
        state: &CustomerState,
        confirmed_at: Option<Timestamp>,
    ) -> Result<bool, HttpError> {
        let (node, catalog) = (&self.backend.node, self.backend.node.catalog());
        let subscription = Subscription {
            view,
            signup: self.signup,
            state,
            consent: ConsentReader::new(&catalog, node.cluster_key(), &self.key.workspace),
            confirmed_at,
        };
        let events = subscription.events();
        let event = |event: &Event| wire::CustomerEvent {
            workspace: self.key.workspace.to_string(),
            customer_id: self.key.customer.to_string(),
            source: OWN_SOURCE.to_owned(),
            id: event.id.clone(),
            name: event.name.to_owned(),
            properties_json: event.properties.to_string(),
            ..Default::default()
        };
        let events: Vec<_> = events.iter().map(event).collect();
        let size_bytes = events.iter().map(prost::Message::encoded_len).sum();
        let reservation = self.backend.public_bodies.reserve(size_bytes)?;
        let mut sender = wire::Sender::default();
        sender.set_kind(wire::SenderKind::Link);
        let results = submit(self.backend, &sender, events.into(), reservation).await?;
        Ok(results.iter().all(|it| it.status() != Status::Rejected))
    }
}

fn idempotency_key(attempt: u64) -> String {
    format!("form-{attempt:016x}")
}
