//! Lists the signed-in customer's inbox, and marks its messages by raising their events.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::http::StatusCode;
use axum::response::Response;
use journey_customer::messaging::inbox::{InboxMark, SOURCE};
use journey_node::outgoing::InboxReader;
use journey_proto::v1 as wire;
use journey_types::{JourneyId, Value};
use journey_wire::timestamp_from_wire;
use serde_json::json;

use super::SignedIn;
use crate::error::{HttpError, json_response};
use crate::message::read;

/// Answers `GET /v1/me/inbox`.
pub(super) async fn list(me: SignedIn<'_>) -> Result<Response, HttpError> {
    let inbox = read_inbox(&me, InboxReader::Customer).await?;
    let shown = inbox.messages.iter().filter(|it| it.archived_at.is_none());
    let messages: Vec<_> = shown.map(public_fields).collect();
    let body = json!({ "messages": messages, "unreadCount": inbox.unread_count });
    Ok(json_response(StatusCode::OK, &body))
}

/// Answers `POST /v1/me/inbox/read`, `click` and `archive`. An id that is not in the customer's own
/// inbox is ignored, because a message can expire while a page shows it.
pub(super) async fn mark(me: SignedIn<'_>, mark: InboxMark) -> Result<Response, HttpError> {
    let ids = match me.body.get("ids") {
        Some(Value::List(ids)) if ids.iter().all(|it| it.as_text().is_some()) => ids,
        Some(_) | None => {
            let message = "the body lacks `ids`, a list of message ids as text";
            return Err(HttpError::invalid("missing_field", message));
        }
    };
    // Staff can read the event of a click, so its `url` must not be a working consent link.
    let inbox = read_inbox(&me, InboxReader::Staff).await?;
    let is_named = |message: &&wire::InboxMessage| {
        ids.iter()
            .any(|it| it.as_text() == Some(message.id.as_str()))
    };
    let mut events = Vec::new();
    // Oldest first, as the customer received them.
    for message in inbox.messages.iter().rev().filter(is_named) {
        for mark in new_marks(message, mark) {
            events.push(wire::CustomerEvent {
                // The merged customer takes the event at once, so the next read shows the change.
                customer_id: inbox.customer_id.clone(),
                source: SOURCE.to_owned(),
                id: format!("{}.{}", message.id, mark.event_name()),
                channel: message.channel.clone(),
                ..me.event(mark.event_name(), &properties(message, mark))
            });
        }
    }
    me.raise(events).await
}

/// An unknown or erased customer has an empty inbox. So has a merged anonymous id or device id,
/// because the next visitor of a shared browser has the same id.
async fn read_inbox(
    me: &SignedIn<'_>,
    reader: InboxReader,
) -> Result<wire::CustomerInbox, HttpError> {
    let (node, key) = (Arc::clone(&me.backend.node), me.customer.clone());
    let call = async move {
        let state = node.person(&key).await?.state;
        Ok(if state.key != key && key.customer.kind().changes_hands() {
            wire::CustomerInbox::default()
        } else {
            node.inbox(state.without_unproved().as_ref().unwrap_or(&state), reader)
        })
    };
    let inbox = read(me.backend, Box::pin(call)).await;
    Ok(inbox.map_err(|_| super::unavailable())?.unwrap_or_default())
}

/// Lists the fields by name, so that a new field of the API does not reach browsers by accident.
fn public_fields(message: &wire::InboxMessage) -> serde_json::Value {
    let optional = |text: &String| Some(text.clone()).filter(|it| !it.is_empty());
    let [delivered_at, expires_at, read_at] =
        [&message.delivered_at, &message.expires_at, &message.read_at]
            .map(|at| at.as_ref().map(|it| timestamp_from_wire(it).to_string()));
    json!({
        "id": message.id,
        "channel": message.channel,
        "title": message.title,
        "body": message.body,
        "publicReason": message.public_reason,
        "link": optional(&message.link),
        "image": optional(&message.image),
        "deliveredAt": delivered_at,
        "expiresAt": expires_at,
        "readAt": read_at,
    })
}

/// The events that an action raises. A click on an unread message is also an open.
fn new_marks(message: &wire::InboxMessage, action: InboxMark) -> Vec<InboxMark> {
    let is_new = |mark: &InboxMark| match mark {
        InboxMark::Read => message.read_at.is_none(),
        InboxMark::Clicked => !message.link.is_empty(),
        InboxMark::Archived => message.archived_at.is_none(),
    };
    let implied = (action == InboxMark::Clicked).then_some(InboxMark::Read);
    implied.into_iter().chain([action]).filter(is_new).collect()
}

/// The same properties as in the events of email tracking.
fn properties(message: &wire::InboxMessage, mark: InboxMark) -> BTreeMap<String, Value> {
    let mut texts = vec![("effect_id", &message.effect_id)];
    // Attribution credits every event with these properties, and archiving is not engagement.
    if mark != InboxMark::Archived {
        texts.extend([("journey", &message.journey), ("content", &message.content)]);
    }
    // The link of a transactional message may be a secret, and the archive outlasts the inbox.
    let may_be_secret =
        || JourneyId::new(&message.journey).is_ok_and(|it| it.is_transactional_service());
    if mark == InboxMark::Clicked && !may_be_secret() {
        texts.push(("url", &message.link));
    }
    let property = |(name, text): (&str, &String)| (name.to_owned(), Value::text(text.as_str()));
    texts.into_iter().map(property).collect()
}
