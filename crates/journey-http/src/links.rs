//! The hosted pages behind the links in a message: unsubscribe, preference center, double opt-in
//! and the browser view. Sign-up forms are served with them, because proxies forward only `/m/`.
//!
//! Mail gateways fetch every link, so only a POST changes consent. A change is an ordinary consent
//! event, and a page reports it only after the customer's state shows it.
//!
//! ```text
//!   signed link ─► message ─► customer ─► (POST: changes ─► events ─► customer again) ─► page
//! ```

mod browser_view;
mod choices;
mod forms;
mod languages;
mod other_recipient;
mod page;
mod restricted;
mod words;

use std::sync::Arc;

use axum::body::Body;
use axum::http::request::Parts;
use axum::http::{HeaderMap, Method, StatusCode};
use axum::response::Response;
use data_encoding::HEXLOWER;
use journey_customer::kernel::{CustomerState, OWN_SOURCE};
use journey_customer::messaging::ConsentReader;
use journey_model::SignupForm;
use journey_node::link_keys::VerifiedLink;
use journey_node::outgoing::{LinkScope, OTHER_RECIPIENT_MARK, SIGNUP_PATH};
use journey_proto::v1 as wire;
use journey_types::{Link, LinkKind, Value};
use ring::digest::{SHA256, digest};
use serde_json::json;

use self::choices::{Action, Answer, Change, Choices};
use self::page::{Notice, Page};
use self::words::Words;
use crate::backend::Backend;
use crate::body::{self, Reservation};
use crate::error::HttpError;
use crate::message::{self, ResolvedMessage};
use crate::submit::submit;

/// A verified link that is about consent.
struct ConsentLink {
    link: Link,
    action: Action,
    scope: LinkScope,
}

/// Answers a GET, HEAD or POST for a path under `/m/`.
pub(crate) async fn respond(backend: &Backend, request: &Parts, body: &mut Body) -> Response {
    let path = request.uri.path();
    let verified = backend.node.link_keys().verify(path);
    let served = match verified {
        None if path.starts_with(SignupForm::PATH) => {
            Box::pin(forms::serve(backend, request, body)).await
        }
        None if path.starts_with(SIGNUP_PATH) => Box::pin(forms::confirm(backend, request)).await,
        None => None,
        Some(VerifiedLink {
            link,
            is_restricted: true,
        }) => Box::pin(restricted::serve(backend, link, request, body)).await,
        Some(VerifiedLink { link, .. }) if link.kind == LinkKind::Browser => {
            Some(browser_view::serve(backend, &link).await)
        }
        Some(VerifiedLink { link, .. }) => match ConsentLink::of(link) {
            Some(link) => Some(link.serve(backend, request, body).await),
            None => None,
        },
    };
    let notice = match served {
        None => Notice::Invalid,
        Some(Ok(Some(response))) => return response,
        Some(Ok(None)) => Notice::Inactive,
        Some(Err(error)) if error.status == StatusCode::PAYLOAD_TOO_LARGE => Notice::TooLarge,
        Some(Err(error)) if body::is_encoding_error(&error) => Notice::Unreadable(error.status),
        Some(Err(error)) => {
            tracing::debug!(reason = error.code, "hosted page is unavailable");
            Notice::Unavailable
        }
    };
    body::discard(body).await;
    notice.response(Words::choose(None, &request.headers))
}

/// The page for a node that is starting or stopping.
pub(crate) fn unavailable(headers: &HeaderMap) -> Response {
    Notice::Unavailable.response(Words::choose(None, headers))
}

impl ConsentLink {
    fn of(link: Link) -> Option<Self> {
        let action = match link.kind {
            LinkKind::Unsubscribe => Action::Unsubscribe,
            LinkKind::Preferences => Action::Preferences,
            LinkKind::Confirm => Action::Confirm,
            LinkKind::Browser | LinkKind::Open | LinkKind::Click => return None,
        };
        let scope = LinkScope::from_payload(link.payload.trim_start_matches(OTHER_RECIPIENT_MARK))?;
        Some(Self {
            link,
            action,
            scope,
        })
    }

    /// Returns `None` if the customer no longer exists, or no longer has the address to confirm.
    async fn serve(
        &self,
        backend: &Backend,
        request: &Parts,
        body: &mut Body,
    ) -> Result<Option<Response>, HttpError> {
        let posted = if request.method == Method::POST {
            Some(backend.public_bodies.read(&request.headers, body).await?)
        } else {
            None
        };
        self.apply(backend, request, posted).await
    }

    /// Applies a posted form, and returns the page as [`Self::serve`] does.
    async fn apply(
        &self,
        backend: &Backend,
        request: &Parts,
        posted: Option<(Vec<u8>, Reservation)>,
    ) -> Result<Option<Response>, HttpError> {
        if self.link.payload.starts_with(OTHER_RECIPIENT_MARK) {
            if self.action == Action::Confirm {
                return Ok(None);
            }
            return other_recipient::serve(backend, request, &self.link.message_token, &self.scope)
                .await;
        }
        let Some(message) = message::resolve(backend, &self.link.message_token).await? else {
            return Ok(None);
        };
        let Some(mut state) = read_customer(backend, &message).await? else {
            return Ok(None);
        };
        let (catalog, workspace) = (backend.node.catalog(), &message.customer.workspace);
        let choices = Choices {
            consent: ConsentReader::new(&catalog, backend.node.cluster_key(), workspace),
            policies: &catalog.within(workspace).policies,
            scope: &self.scope,
            address_id: message.address_id,
        };
        if self.action == Action::Confirm && !choices.may_opt_in(&state) {
            return Ok(None);
        }
        if let Some((form, reservation)) = posted {
            let changes = choices.changes(self.action, &form, &state);
            if !changes.is_empty() {
                let events = changes.iter().map(|it| event(it, &message, &state));
                store(backend, events.collect(), reservation).await?;
                let Some(changed) = read_customer(backend, &message).await? else {
                    return Ok(None);
                };
                if !choices.changes(self.action, &form, &changed).is_empty() {
                    return Err(HttpError::unavailable("NOT_APPLIED"));
                }
                state = changed;
            }
        }
        let locale = state.profile.traits.get("locale").and_then(Value::as_text);
        let page = Page::new(
            &backend.node,
            Some(catalog.within(workspace)),
            locale,
            &request.headers,
        );
        if self.action == Action::Preferences {
            let is_saved = request.method == Method::POST;
            return Ok(Some(page.preferences(&choices.topics(&state), is_saved)));
        }
        let is_done = choices.changes(self.action, &[], &state).is_empty();
        let preferences = self.preferences_url(backend);
        let scope = LinkScope {
            channel: choices.policies.resolve(&self.scope.channel).main(),
            purposes: self.scope.purposes.clone(),
        };
        Ok(Some(if self.action == Action::Confirm {
            page.confirm(&scope, is_done, &preferences)
        } else {
            page.unsubscribe(&scope, is_done, &preferences)
        }))
    }

    /// A relative URL, which also works under the path prefix of a proxy.
    fn preferences_url(&self, backend: &Backend) -> String {
        let link = Link {
            kind: LinkKind::Preferences,
            ..self.link.clone()
        };
        format!("../..{}", backend.node.link_keys().sign(&link))
    }
}

/// Follows merges, and waits for the events that are on their way to the merged customer.
async fn read_customer(
    backend: &Backend,
    message: &ResolvedMessage,
) -> Result<Option<Arc<CustomerState>>, HttpError> {
    let (node, key) = (Arc::clone(&backend.node), message.customer.clone());
    let call = async move { node.person(&key).await.map(|it| it.state) };
    message::read(backend, Box::pin(call)).await
}

fn event(change: &Change, message: &ResolvedMessage, state: &CustomerState) -> wire::CustomerEvent {
    let mut properties = serde_json::Map::new();
    if let Some(purpose) = &change.purpose {
        // In a text, a comma would separate two purposes.
        let value = if purpose.contains(',') {
            json!([purpose])
        } else {
            json!(purpose)
        };
        properties.insert("purpose".to_owned(), value);
    }
    let texts = [
        ("channel", change.channel.as_ref().map(|it| it.to_string())),
        (
            "effect_id",
            message.effect_id.as_ref().map(|it| it.to_string()),
        ),
        ("address_id", message.address_id.map(|it| it.to_string())),
    ];
    for (name, text) in texts {
        properties.extend(text.map(|text| (name.to_owned(), json!(text))));
    }
    let name = match change.answer {
        Answer::Unsubscribe => "unsubscribed",
        Answer::Grant | Answer::Deny => {
            properties.insert("granted".to_owned(), json!(change.answer == Answer::Grant));
            "consent"
        }
    };
    let properties_json = serde_json::Value::Object(properties).to_string();
    // Both requests of a double click read the same state, so the second event is a duplicate. The
    // same choice after a change of mind has a later sequence number, and counts.
    let (person, sequence) = (&state.key.customer, state.last_sequence);
    let identity = format!("{person}\n{sequence}\n{name}\n{properties_json}");
    wire::CustomerEvent {
        workspace: message.customer.workspace.to_string(),
        customer_id: message.customer.customer.to_string(),
        source: OWN_SOURCE.to_owned(),
        id: HEXLOWER.encode(digest(&SHA256, identity.as_bytes()).as_ref()),
        name: name.to_owned(),
        properties_json,
        ..Default::default()
    }
}

/// The caller reads the outcome from the customer's state. A rejected event is listed with the other
/// rejected events.
async fn store(
    backend: &Backend,
    events: Vec<wire::CustomerEvent>,
    reservation: Reservation,
) -> Result<(), HttpError> {
    let sender = wire::Sender {
        kind: wire::SenderKind::Link.into(),
        ..Default::default()
    };
    submit(backend, &sender, events.into(), reservation)
        .await
        .map(drop)
}
