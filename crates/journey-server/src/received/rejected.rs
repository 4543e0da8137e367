//! Reads and removes the rejected events of all nodes.

use std::collections::BTreeSet;

use futures::FutureExt as _;
use journey_node::archive::moved::refresh_layout;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::paging::page_size;
use journey_node::received::erasure::{flush, remove_erased, remove_expired};
use journey_node::router::scope::peer_request;
use journey_proto::internal;
use journey_proto::v1 as wire;
use journey_types::CustomerKey;
use prost::Message as _;
use tokio::time::timeout;
use tonic::Status;

use super::nodes::ask_all;
use crate::limits::{
    RECEIVED_EVENTS_TIMEOUT, REJECTED_ERASURE_TIMEOUT, REJECTED_PAGE_SIZE_BYTES_MAX,
    REJECTED_READ_CHECK_TIMEOUT,
};

/// Consecutive rejected events of the whole cluster.
#[derive(Debug, Default)]
pub(super) struct RejectedPage {
    pub(super) events: Vec<wire::ReceivedEvent>,
    /// The id of the last event, if more events follow.
    pub(super) continues_at: Option<String>,
    pub(super) total: u64,
    pub(super) notes: Vec<String>,
}

pub(super) async fn list(
    node: &Node,
    filter: wire::ReceivedEventFilter,
    asked_size: u32,
    page_token: String,
) -> Result<wire::ListRejectedEventsResponse, Status> {
    if !page_token.bytes().all(|it| it.is_ascii_hexdigit()) {
        return Err(ServerError::invalid("page_token", "is not a page token of this list").into());
    }
    let request = internal::ReadRejectedRequest {
        filter: Some(filter),
        before_id: page_token,
        newest_first: true,
        count_max: u32::try_from(page_size(asked_size)?).unwrap_or(u32::MAX),
        ..Default::default()
    };
    let page = read(node, request).await?;
    Ok(wire::ListRejectedEventsResponse {
        events: page.events,
        next_page_token: page.continues_at.unwrap_or_default(),
        total: page.total,
        notes: page.notes,
    })
}

pub(super) async fn get(
    node: &Node,
    filter: wire::ReceivedEventFilter,
    id: String,
) -> Result<wire::ReceivedEvent, Status> {
    let request = internal::ReadRejectedRequest {
        filter: Some(filter),
        ids: vec![id.clone()],
        with_content: true,
        count_max: 1,
        ..Default::default()
    };
    let mut page = read(node, request).await?;
    let missing = ServerError::NotFound {
        kind: "rejected event",
        name: id,
        hint: if page.notes.is_empty() {
            "it was replayed, discarded or has expired, or it is in another workspace"
        } else {
            "it may be stored on a node that does not respond"
        },
    };
    page.events.pop().ok_or_else(|| missing.into())
}

/// Whether any node stores a rejected event that names the customer.
///
/// # Errors
/// `UNAVAILABLE` if no responding node does, and another node does not respond.
pub(crate) async fn names_customer(node: &Node, key: &CustomerKey) -> Result<bool, Status> {
    let request = internal::ReadRejectedRequest {
        filter: Some(wire::ReceivedEventFilter {
            workspace: key.workspace.to_string(),
            customer_id: key.customer.to_string(),
            ..Default::default()
        }),
        ..Default::default()
    };
    let page = read(node, request).await?;
    if page.total == 0 && !page.notes.is_empty() {
        let reason = "there is no such customer, but a node that does not respond may store \
                      rejected events for this id; retry when all nodes are up"
            .to_owned();
        return Err(ServerError::Unavailable { reason }.into());
    }
    Ok(page.total > 0)
}

/// Removes erased customers and deleted workspaces from this node's rejected events and files.
pub(crate) async fn follow_erasures(node: &Node) -> Result<(), Status> {
    remove_expired(node);
    refresh_layout(node).await?;
    let checked = timeout(REJECTED_ERASURE_TIMEOUT, remove_erased(node)).await;
    checked.map_err(|_| Status::unavailable("the check is still running"))??;
    Ok(flush(node).await?)
}

/// Merges the pages of all nodes.
pub(super) async fn read(
    node: &Node,
    mut request: internal::ReadRejectedRequest,
) -> Result<RejectedPage, Status> {
    request.size_bytes_max = REJECTED_PAGE_SIZE_BYTES_MAX;
    let own = read_here(node, &request).map(Ok).boxed();
    let asked = ask_all(node, RECEIVED_EVENTS_TIMEOUT, own, |_, mut peer| {
        let request = peer_request(request.clone(), &[]);
        async move { peer.read_rejected(request).await }.boxed()
    });
    let asked = asked.await?;
    let (mut page, mut ends) = (RejectedPage::default(), BTreeSet::new());
    let mut events = Vec::new();
    for (_, answer) in asked.answers {
        let last = answer.events.last().filter(|_| answer.more);
        ends.extend(last.map(|it| it.id.clone()));
        page.total += answer.total;
        events.extend(answer.events);
    }
    events.sort_by(|a, b| a.id.cmp(&b.id));
    if request.newest_first {
        events.reverse();
    }
    let (n_events, mut size_bytes) = (events.len(), 0);
    for event in events {
        size_bytes += event.encoded_len();
        // After a node's last event, its next events would be missing from the order.
        let is_cut = ends.contains(&event.id);
        let is_full = page.events.len() + 1 >= request.count_max as usize
            || size_bytes >= REJECTED_PAGE_SIZE_BYTES_MAX as usize;
        let has_more = is_cut || page.events.len() + 1 < n_events;
        page.continues_at = has_more.then(|| event.id.clone());
        page.events.push(event);
        if is_cut || is_full {
            break;
        }
    }
    page.notes = asked.notes;
    Ok(page)
}

/// Returns a page of this node's events. Checks for erasures first, because their job can be behind.
pub(crate) async fn read_here(
    node: &Node,
    request: &internal::ReadRejectedRequest,
) -> internal::ReadRejectedResponse {
    remove_expired(node);
    drop(timeout(REJECTED_READ_CHECK_TIMEOUT, remove_erased(node)).await);
    node.rejected_events().read(request)
}

/// Removes events from all nodes. Returns their number, and a note for each node that did not answer.
pub(super) async fn remove(
    node: &Node,
    request: internal::RemoveRejectedRequest,
) -> Result<(u64, Vec<String>), Status> {
    if request.ids.is_empty() {
        return Ok((0, Vec::new()));
    }
    let own = remove_here(node, &request).boxed();
    let asked = ask_all(node, RECEIVED_EVENTS_TIMEOUT, own, |_, mut peer| {
        let request = peer_request(request.clone(), &[]);
        async move { peer.remove_rejected(request).await }.boxed()
    });
    let asked = asked.await?;
    let n_removed = asked.answers.iter().map(|(_, it)| it.removed).sum();
    Ok((n_removed, asked.notes))
}

/// Removes events from this node, durably.
pub(crate) async fn remove_here(
    node: &Node,
    request: &internal::RemoveRejectedRequest,
) -> Result<internal::RemoveRejectedResponse, Status> {
    let ids: BTreeSet<&String> = request.ids.iter().collect();
    let store = node.rejected_events();
    let removed =
        store.remove(&|it| it.workspace() == request.workspace && ids.contains(&it.received.id));
    flush(node).await?;
    Ok(internal::RemoveRejectedResponse { removed })
}
