//! `ListMessages` and `GetMessage`: the message log, read from each customer's recent messages
//! and message history.

use std::borrow::Cow;

use futures::future::BoxFuture;
use journey_analysis::customer::explain::messages::{MessageView, statuses};
use journey_analysis::requests::{admitted_workspace, published_id, selects};
use journey_content::{Composition, MessageLinks, Rendered, readable};
use journey_customer::kernel::CustomerState;
use journey_customer::messaging::{LogEntry, OutboxRow, TrackedMessage};
use journey_model::{Catalog, DocumentKind, SERVICE_PURPOSE};
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::paging::{Page, not_of_this_list, page_size, token_parts, token_text};
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_transport::CallChannel;
use journey_types::{EffectKey, JourneyId, WorkspaceId};
use journey_wire::{message_status_to_wire, timestamp_to_wire};
use tonic::{Request, Response, Status};

use super::service;
use crate::pages::{self, Found, Selection, Source};

/// One page of a customer's log. The token is the place of the page's last message in the order,
/// so a new message does not shift the later pages.
pub(super) fn of_customer(
    node: &Node,
    state: &CustomerState,
    request: &wire::ListMessagesRequest,
) -> Result<wire::ListMessagesResponse, ServerError> {
    let catalog = node.catalog();
    let view = view(node, &catalog, state);
    check_filters(request)?;
    let mut messages = matching(node, view, request);
    if !request.journey.is_empty() && messages.is_empty() {
        check_journey(&catalog, &state.key.workspace, &request.journey)?;
    }
    if let Some((_, last)) = token_parts(&request.page_token)? {
        let (since, effect) = last.split_once(':').ok_or_else(not_of_this_list)?;
        let since: i64 = since.parse().map_err(|_| not_of_this_list())?;
        messages.retain(|it| place(it) < (since, effect.len(), effect));
    }
    let mut page = Page::new(page_size(request.page_size)?);
    let is_whole = messages.into_iter().all(|it| page.push(it));
    let last = page.last().filter(|_| !is_whole).map(place);
    let token = last.map(|(since, _, effect)| token_text(0, &format!("{since}:{effect}")));
    Ok(wire::ListMessagesResponse {
        messages: page.into_items(),
        next_page_token: token.unwrap_or_default(),
    })
}

/// One page of a journey's log.
pub(super) async fn of_journey(
    node: &Node,
    scope: &RequestScope,
    request: &wire::ListMessagesRequest,
) -> Result<wire::ListMessagesResponse, Status> {
    let workspace = admitted_workspace(scope, &request.workspace)?;
    check_filters(request)?;
    check_journey(&node.catalog(), &workspace, &request.journey)?;
    let selection = JourneyLog {
        node,
        request,
        workspace,
    };
    let (groups, next_page_token) = pages::page(
        node,
        scope,
        &selection,
        request.page_size,
        &request.page_token,
    )
    .await?;
    Ok(wire::ListMessagesResponse {
        messages: groups.into_iter().flat_map(|it| it.messages).collect(),
        next_page_token,
    })
}

/// One message, composed as at its dispatch but with sample links and without tracking.
pub(super) fn get(
    node: &Node,
    state: &CustomerState,
    effect: &str,
) -> Result<wire::GetMessageResponse, ServerError> {
    let catalog = node.catalog();
    let view = view(node, &catalog, state);
    let found = statuses(view).find(|(key, _)| key.to_string() == effect);
    let (key, message) = found.ok_or_else(|| ServerError::NotFound {
        kind: "message",
        name: effect.to_owned(),
        hint: "it may have left the message log; `journeyctl message list` shows the log",
    })?;
    let text = Text::of(node, view, key, &message);
    let (entry, is_stored) = (text.as_ref().and_then(|text| text.entry), text.is_some());
    let shown = text.or_else(|| {
        let plan = view.catalog.newest_plan(&message.journey);
        Some(Text {
            rendered: Cow::Owned(node.render_sent(state, &message)?),
            address: None,
            needs_unsubscribe: plan.is_some_and(|plan| plan.policy.purpose != SERVICE_PURPOSE),
            entry: None,
        })
    });
    let is_rendered_again = !is_stored && shown.is_some();
    let rendered = shown.zip(message.channel.as_ref()).map(|(text, channel)| {
        let links = node.public_url().map(|_| MessageLinks::sample());
        view.catalog.compose(Composition {
            channel,
            rendered: &text.rendered,
            links: links.as_ref(),
            needs_unsubscribe: links.is_some() && text.needs_unsubscribe,
        })
    });
    let is_email = message
        .channel
        .as_ref()
        .is_some_and(|it| view.catalog.policies.is_email(it));
    Ok(wire::GetMessageResponse {
        message: Some(to_wire(node, view, key, &message)),
        rendered: rendered.unwrap_or_default(),
        expires_at: entry.map(|it| timestamp_to_wire(it.until)),
        layout_changed: is_email && entry.is_some_and(|it| has_newer_layout(node, view, it)),
        is_rendered_again,
    })
}

fn view<'v>(node: &Node, catalog: &'v Catalog, state: &'v CustomerState) -> MessageView<'v> {
    MessageView {
        state,
        catalog: catalog.within(&state.key.workspace),
        now: node.now(),
    }
}

pub(super) fn check_journey(
    catalog: &Catalog,
    workspace: &WorkspaceId,
    journey: &str,
) -> Result<(), ServerError> {
    // Transactional messages stay in the log after their content is deleted.
    if !JourneyId::new(journey).is_ok_and(|it| it.is_transactional()) {
        published_id(&catalog.serving(workspace), journey)?;
    }
    Ok(())
}

fn check_filters(request: &wire::ListMessagesRequest) -> Result<(), ServerError> {
    if request.customer_id.is_empty() && request.journey.is_empty() {
        return Err(ServerError::invalid(
            "journey",
            "is empty; set a journey or a customer",
        ));
    }
    // The accessor skips unknown numbers.
    let known = request
        .statuses()
        .filter(|it| *it != wire::MessageStatus::Unspecified);
    if known.count() < request.statuses.len() {
        return Err(ServerError::invalid(
            "statuses",
            "contains an unknown status",
        ));
    }
    Ok(())
}

/// The customer's messages that match the filters, with the newest status first.
fn matching(
    node: &Node,
    view: MessageView<'_>,
    request: &wire::ListMessagesRequest,
) -> Vec<wire::CustomerMessage> {
    let is_match = |message: &TrackedMessage| {
        let status = i32::from(message_status_to_wire(message.status));
        (request.journey.is_empty() || selects(&request.journey, &message.journey))
            && (request.statuses.is_empty() || request.statuses.contains(&status))
    };
    let messages = statuses(view).filter(|(_, it)| is_match(it));
    let mut messages: Vec<_> = messages
        .map(|(key, it)| to_wire(node, view, key, &it))
        .collect();
    messages.sort_by(|one, other| place(other).cmp(&place(one)));
    messages
}

/// The sort key of a message. The length makes effect 10 newer than effect 9.
fn place(message: &wire::CustomerMessage) -> (i64, usize, &str) {
    let since = message
        .since
        .as_ref()
        .map(journey_wire::timestamp_from_wire);
    (
        since.unwrap_or_default().unix_ms(),
        message.effect.len(),
        &message.effect,
    )
}

fn to_wire(
    node: &Node,
    view: MessageView<'_>,
    key: EffectKey,
    message: &TrackedMessage,
) -> wire::CustomerMessage {
    let (text, details) = (Text::of(node, view, key, message), message.details());
    let text = text.as_ref();
    wire::CustomerMessage {
        customer_id: view.state.key.customer.to_string(),
        journey: message.journey.to_string(),
        address: text
            .and_then(|it| it.address)
            .unwrap_or(&details.address)
            .to_owned(),
        subject: text
            .and_then(Text::subject)
            .unwrap_or_else(|| message.subject()),
        has_text: text.is_some(),
        content_version: details.content_version.get(),
        sent_at: details.sent_at.map(timestamp_to_wire),
        delivered_at: details.delivered_at.map(timestamp_to_wire),
        opened_at: details.opened_at.map(timestamp_to_wire),
        clicked_at: details.clicked_at.map(timestamp_to_wire),
        ..view.to_wire(key, message)
    }
}

/// The fields of a logged message, or those that an unsent one would get now.
struct Text<'t> {
    rendered: Cow<'t, Rendered>,
    address: Option<&'t str>,
    needs_unsubscribe: bool,
    /// `None` if the text comes from the outbox or from a dead letter.
    entry: Option<&'t LogEntry>,
}

impl<'t> Text<'t> {
    fn of(
        node: &Node,
        view: MessageView<'t>,
        key: EffectKey,
        message: &'t TrackedMessage,
    ) -> Option<Self> {
        // A parked customer, or one on a held cluster, deletes an expired entry late.
        let entry = message.log.as_deref();
        if let Some(entry) = entry.filter(|it| it.until >= view.now && !it.rendered.is_empty()) {
            return Some(Self {
                rendered: Cow::Borrowed(&entry.rendered),
                address: entry.address.as_deref(),
                needs_unsubscribe: !entry.is_service,
                entry: Some(entry),
            });
        }
        let dead_letter = view
            .state
            .incidents
            .dead_letters
            .get(&key)
            .map(|it| &it.row);
        let row: &OutboxRow = view
            .state
            .outbox
            .get(&key)
            .map(|it| &**it)
            .or(dead_letter)?;
        let (state, catalog) = (view.state, node.catalog());
        let learned = node.learned_for(&state.key);
        let rendered = state.text_of(row, &catalog, node.cluster_key(), &learned, view.now)?;
        Some(Self {
            rendered: Cow::Owned(rendered),
            address: row.recipient_address(),
            needs_unsubscribe: row.purpose != SERVICE_PURPOSE,
            entry: None,
        })
    }

    fn subject(&self) -> Option<String> {
        let mut fields = ["subject", "title"].into_iter();
        let (name, text) = fields.find_map(|it| self.rendered.get_key_value(it))?;
        readable(&[(name.clone(), text.clone())].into()).remove(name)
    }
}

/// Only the newest version of a layout is kept, so the log cannot restore an earlier one.
fn has_newer_layout(node: &Node, view: MessageView<'_>, entry: &LogEntry) -> bool {
    let (metadata, workspace) = (node.metadata().current(), Some(&view.state.key.workspace));
    let kinds = [
        DocumentKind::Layout,
        DocumentKind::Partial,
        DocumentKind::Brand,
    ];
    let mut newer = metadata
        .documents()
        .filter(|it| it.revision > entry.revision.get());
    newer.any(|document| {
        let kind = DocumentKind::from_word(&document.kind).filter(|it| kinds.contains(it));
        kind.is_some_and(|it| view.catalog.owners.serves(it, &document.id, workspace))
    })
}

struct JourneyLog<'r> {
    node: &'r Node,
    request: &'r wire::ListMessagesRequest,
    workspace: WorkspaceId,
}

impl Selection for JourneyLog<'_> {
    /// The messages of one customer; at least one.
    type Item = wire::ListMessagesResponse;

    fn workspace(&self) -> &WorkspaceId {
        &self.workspace
    }

    fn needs_messages(&self) -> bool {
        true
    }

    fn select(&self, source: &Source<'_>, state: &CustomerState) -> Option<Self::Item> {
        let view = MessageView {
            state,
            catalog: source.catalog,
            now: self.node.now(),
        };
        let messages = matching(self.node, view, self.request);
        (!messages.is_empty()).then(|| group(messages))
    }

    fn customer_id(item: &Self::Item) -> &str {
        item.messages.first().map_or("", |it| &it.customer_id)
    }

    fn forward(
        &self,
        channel: CallChannel,
        page: Request<(u32, String)>,
    ) -> BoxFuture<'_, Result<Response<Found<Self::Item>>, Status>> {
        let request = page.map(|(page_size, page_token)| wire::ListMessagesRequest {
            page_size,
            page_token,
            ..self.request.clone()
        });
        Box::pin(async move {
            Ok(service(channel).list_messages(request).await?.map(|page| {
                let groups = page
                    .messages
                    .chunk_by(|one, other| one.customer_id == other.customer_id);
                (
                    groups.map(|it| group(it.to_vec())).collect(),
                    page.next_page_token,
                )
            }))
        })
    }
}

const fn group(messages: Vec<wire::CustomerMessage>) -> wire::ListMessagesResponse {
    wire::ListMessagesResponse {
        messages,
        next_page_token: String::new(),
    }
}
