//! Replays or discards one page of rejected events.
//!
//! A replay ingests the stored event, which already has the source and the restrictions of its key.
//! Input that a key was not allowed to send is stored without such an event.

use std::sync::Arc;
use std::time::Duration;

use journey_customer::kernel::browser::protected_trait;
use journey_model::Catalog;
use journey_node::error::ServerError;
use journey_node::ingest::ingest;
use journey_node::ingest::results::failed_as;
use journey_node::limits::{EVENTS_PER_BATCH_MAX, RETRY_AFTER_DEFAULT};
use journey_node::node::Node;
use journey_node::received::Sample;
use journey_node::received::record::ERASED;
use journey_node::received::store::first_id_at;
use journey_node::router::scope::RequestScope;
use journey_proto::internal;
use journey_proto::v1 as wire;
use journey_proto::v1::event_result::Status as EventStatus;
use journey_wire::event_from_archive;
use tokio::time::{Instant, sleep};
use tonic::Status;

use super::rejected::{read, remove};
use crate::limits::{REPLAY_CLOCK_SKEW_MAX, REPLAY_RETRY_WINDOW};

/// The reason code of the events that a replay does not attempt.
const NOT_REPLAYABLE: &str = "NOT_REPLAYABLE";

type Report = wire::ChangeRejectedEventsResponse;

pub(super) async fn replay(
    node: &Arc<Node>,
    sender: &wire::Sender,
    request: wire::ChangeRejectedEventsRequest,
) -> Result<Report, Status> {
    let (selected, mut report) = select(node, &request, true).await?;
    let (catalog, mut ids, mut events) = (node.catalog(), Vec::new(), Vec::new());
    for received in selected {
        let event = received.event.filter(|_| received.replayable);
        if let Some(event) = event.filter(|it| is_within_scope(it, &catalog)) {
            ids.push(received.id);
            events.push(event);
        } else {
            *report.failed.entry(NOT_REPLAYABLE.to_owned()).or_default() += 1;
        }
    }
    if request.dry_run {
        report.done = events.len() as u64;
        return Ok(report);
    }
    let sample = Sample::take(node, sender, events.iter());
    let results = ingest_in_order(node, &events).await;
    if let Some(sample) = sample {
        sample.finish(node, &results);
    }
    let mut settled = Vec::new();
    for (id, result) in ids.into_iter().zip(results) {
        let is_done = [EventStatus::Accepted, EventStatus::Duplicate].contains(&result.status());
        if is_done || result.reason == ERASED {
            settled.push(id);
        }
        if is_done {
            report.done += 1
        } else {
            *report.failed.entry(result.reason).or_default() += 1
        }
    }
    remove_selected(node, &request, settled, &mut report).await?;
    Ok(report)
}

pub(super) async fn discard(
    node: &Node,
    request: wire::ChangeRejectedEventsRequest,
) -> Result<Report, Status> {
    let (selected, mut report) = select(node, &request, false).await?;
    let ids = selected.into_iter().map(|it| it.id).collect();
    report.done = if request.dry_run {
        report.matched
    } else {
        remove_selected(node, &request, ids, &mut report).await?
    };
    Ok(report)
}

/// Reads the next page. The page token also has an end, so that a flood cannot prolong the work.
async fn select(
    node: &Node,
    request: &wire::ChangeRejectedEventsRequest,
    with_content: bool,
) -> Result<(Vec<wire::ReceivedEvent>, Report), Status> {
    if request.ids.len() > EVENTS_PER_BATCH_MAX {
        let text = format!("contains more than {EVENTS_PER_BATCH_MAX} ids; use several calls");
        return Err(ServerError::invalid("ids", text).into());
    }
    let end = first_id_at(node.now().plus(REPLAY_CLOCK_SKEW_MAX));
    let (after_id, before_id) = match request.page_token.as_str() {
        "" => ("", end.as_str()),
        token => token.split_once('-').ok_or_else(|| {
            ServerError::invalid("page_token", "is not a page token of this call")
        })?,
    };
    let asked = internal::ReadRejectedRequest {
        filter: request.filter.clone(),
        ids: request.ids.clone(),
        after_id: after_id.to_owned(),
        before_id: before_id.to_owned(),
        with_content,
        count_max: u32::try_from(EVENTS_PER_BATCH_MAX).unwrap_or(u32::MAX),
        ..Default::default()
    };
    let page = read(node, asked).await?;
    let next = page.continues_at.map(|id| format!("{id}-{before_id}"));
    let report = Report {
        matched: page.events.len() as u64,
        next_page_token: next.unwrap_or_default(),
        notes: page.notes,
        ..Default::default()
    };
    Ok((page.events, report))
}

async fn remove_selected(
    node: &Node,
    request: &wire::ChangeRejectedEventsRequest,
    ids: Vec<String>,
    report: &mut Report,
) -> Result<u64, Status> {
    let workspace = request.filter.clone().unwrap_or_default().workspace;
    let removed = remove(node, internal::RemoveRejectedRequest { workspace, ids });
    let (n_removed, notes) = removed.await?;
    report.notes.extend(notes);
    report.notes.sort();
    report.notes.dedup();
    Ok(n_removed)
}

/// Whether the event's key could still send it. A policy that was published since the rejection can
/// have made a trait an address, which a browser key sets only with a customer token.
fn is_within_scope(event: &wire::CustomerEvent, catalog: &Catalog) -> bool {
    event_from_archive(event.clone()).is_ok_and(|event| {
        let is_unproven = event.source.is_browser() && event.customer.customer.is_anonymous();
        !is_unproven || protected_trait(&event, catalog.within(&event.customer.workspace)).is_none()
    })
}

/// Ingests the events, and resends those that fail temporarily, such as the events that exceed one
/// customer's mailbox.
async fn ingest_in_order(
    node: &Arc<Node>,
    events: &[wire::CustomerEvent],
) -> Vec<wire::EventResult> {
    let (deadline, scope) = (
        Instant::now() + REPLAY_RETRY_WINDOW,
        RequestScope::default(),
    );
    let mut results = vec![wire::EventResult::default(); events.len()];
    let mut pending: Vec<usize> = (0..events.len()).collect();
    while !pending.is_empty() {
        let request = wire::IngestRequest {
            events: pending.iter().map(|idx| events[*idx].clone()).collect(),
            mode: wire::IngestMode::Live.into(),
        };
        let n_sent = pending.len();
        let answered = ingest(node, &scope, request, true).await;
        let answered = answered.unwrap_or_else(|status| vec![failed_as(&status); n_sent]);
        for (idx, result) in pending.iter().zip(answered) {
            results[*idx] = result;
        }
        pending.retain(|idx| results[*idx].retry);
        if pending.len() == n_sent {
            let delay = Duration::from_millis(results[pending[0]].retry_after_ms.into());
            let delay = delay.max(RETRY_AFTER_DEFAULT);
            if Instant::now() + delay >= deadline {
                break;
            }
            sleep(delay).await;
        }
    }
    results
}
