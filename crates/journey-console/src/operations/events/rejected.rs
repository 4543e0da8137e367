//! Lists, shows, replays and discards rejected events.

use journey_client::Pages;
use journey_client::received_words::{change_text, sender_text};
use journey_client::wire::{
    ChangeRejectedEventsRequest, ChangeRejectedEventsResponse, GetRejectedEventRequest,
    ListRejectedEventsRequest, ReceivedEvent, ReceivedEventFilter,
};
use maud::{Html, html};
use tokio::time::Instant;

use super::parts::{
    address_of, content, customer, filter_from, head, name_of, notes, origin_cells, pairs,
};
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::{EVENTS_PER_PAGE, INCIDENT_WAIT_MAX};
use crate::shell::live::Done;
use crate::shell::page::{Page, Section};
use crate::shell::visit::{Sent, Visit};
use crate::widgets::format::{counted, instant};
use crate::widgets::prose::prose;

#[derive(Debug, Clone, Copy)]
enum Change {
    Replay,
    Discard,
}

pub(super) async fn list(app: App, visit: Visit) -> Result<Page, Fault> {
    let filter = filter_from(|name| visit.query(name));
    let request = ListRejectedEventsRequest {
        filter: Some(filter.clone()),
        page_size: EVENTS_PER_PAGE,
        page_token: visit.query("from").to_owned(),
    };
    let page = app.client.list_rejected_events(request).await?;
    let next = with_query(routes::REJECTED_EVENTS, &pairs(&filter));
    let next = with_query(next, &[("from", &page.next_page_token)]);
    let total = counted(page.total, "rejected event");
    // Only ids can exclude later events, and the ids on other pages are not known.
    let (subject, selected) = if page.events.len() as u64 == page.total {
        (total.clone(), page.events.as_slice())
    } else {
        (
            format!("{total}, and all matching events that arrive before you confirm"),
            [].as_slice(),
        )
    };
    let main = html! {
        (head(routes::REJECTED_EVENTS, &filter, html! {}))
        (notes(&page.notes))
        @if page.total == 0 {
            p { "No rejected events. Events that are rejected over HTTP are stored here for 7 days." }
        } @else {
            p { (total) ", newest first." }
            @if visit.may_change() {
                div {
                    (action(Change::Replay, "Replay all", &subject, &filter, selected))
                    (action(Change::Discard, "Discard all", &subject, &filter, selected))
                }
            }
            div.scroll tabindex="0" { table.stacked.events {
                thead { tr {
                    @for name in ["Event", "Received", "Sender", "Customer", "Reason", "Replayable"] { th { (name) } }
                } }
                tbody { @for received in &page.events { (row(received)) } }
            } }
        }
        @if !page.next_page_token.is_empty() { p { a href=(next) rel="next" { "Next page" } } }
    };
    Ok(Page::new(Section::Events, "Rejected events", main)
        .help("docs/journeys/troubleshooting.md#replay-rejected-events"))
}

fn row(received: &ReceivedEvent) -> Html {
    html! { tr {
        th scope="row" { a href=(address_of(received)) { (name_of(received)) } }
        (origin_cells(received))
        td data-label="Reason" { span.bad { (received.reason) } br; (prose(&received.message)) }
        td data-label="Replayable" { @if received.replayable { "Yes" } @else { "No" } }
    } }
}

/// A form that asks for confirmation. Without a selection, it applies to all events of the filter.
fn action(
    kind: Change,
    label: &str,
    subject: &str,
    filter: &ReceivedEventFilter,
    selected: &[ReceivedEvent],
) -> Html {
    let (address, verb, consequence) = match kind {
        Change::Replay => (
            routes::EVENTS_REPLAY,
            "replay",
            "Accepted events can trigger journeys and messages.",
        ),
        Change::Discard => (routes::EVENTS_DISCARD, "discard", "This cannot be undone."),
    };
    html! { details {
        summary { (label) }
        form method="post" action=(address) {
            @for (name, value) in pairs(filter) { input type="hidden" name=(name) value=(value); }
            @for received in selected { input type="hidden" name="id" value=(received.id); }
            p { "This will " (verb) " " (subject) ". " (consequence) }
            button { "Yes, " (verb) }
        }
    } }
}

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let filter = ReceivedEventFilter {
        workspace: visit.query("workspace").to_owned(),
        ..Default::default()
    };
    let request = GetRejectedEventRequest {
        workspace: filter.workspace.clone(),
        id: visit.param("id").to_owned(),
    };
    let found = app.client.get_rejected_event(request).await?;
    let received = found.event.unwrap_or_default();
    let event = received.event.clone().unwrap_or_default();
    let selected = std::slice::from_ref(&received);
    let main = html! {
        p { a href=(with_query(routes::REJECTED_EVENTS, &pairs(&filter))) { "Back to list" } }
        h1 { "Rejected: " (name_of(&received)) }
        p.bad { (prose(&received.message)) }
        @if !received.replayable {
            p { "This event cannot be replayed. Fix its sender, and send the event again." }
        }
        @if visit.may_change() {
            div {
                @if received.replayable { (action(Change::Replay, "Replay", "this event", &filter, selected)) }
                (action(Change::Discard, "Discard", "this event", &filter, selected))
            }
        }
        dl.facts {
            dt { "Reason" } dd { code { (received.reason) } }
            dt { "Sender" } dd { (sender_text(&received)) }
            dt { "Customer" } dd { (customer(&received)) }
            dt { "Received at" } dd { (instant(received.received_at.as_ref())) }
            @if event.occurred_at.is_some() { dt { "Occurred at" } dd { (instant(event.occurred_at.as_ref())) } }
            @if !event.id.is_empty() { dt { "Event id" } dd { (event.id) } }
            dt { "Id" } dd { code { (received.id) } }
        }
        @if !content(&received).is_empty() {
            h2 { @if received.payload.is_empty() { "Properties" } @else { "Payload" } }
            pre.letter { (content(&received)) }
        }
    };
    Ok(Page::new(Section::Events, "Rejected event", main)
        .help("docs/journeys/troubleshooting.md#replay-rejected-events"))
}

pub(super) async fn replay(app: App, sent: Sent) -> Result<Done, Fault> {
    apply(Change::Replay, &app, &sent).await
}

pub(super) async fn discard(app: App, sent: Sent) -> Result<Done, Fault> {
    apply(Change::Discard, &app, &sent).await
}

async fn apply(kind: Change, app: &App, sent: &Sent) -> Result<Done, Fault> {
    let filter = filter_from(|name| sent.field(name));
    let deadline = Instant::now() + INCIDENT_WAIT_MAX;
    let request = ChangeRejectedEventsRequest {
        filter: Some(filter.clone()),
        ids: sent.all("id").map(str::to_owned).collect(),
        dry_run: false,
        page_token: String::new(),
    };
    let pages = Pages::new(request, |it| async move {
        match kind {
            Change::Replay => app.client.replay_rejected_events(it).await,
            Change::Discard => app.client.discard_rejected_events(it).await,
        }
    });
    let sum = pages.until(|_| deadline <= Instant::now()).await?;
    Ok(outcome(kind, &filter, &sum))
}

fn outcome(kind: Change, filter: &ReceivedEventFilter, sum: &ChangeRejectedEventsResponse) -> Done {
    let done = match kind {
        Change::Replay => "replayed",
        Change::Discard => "discarded",
    };
    let (mut text, next) = (
        change_text(sum, done) + ".",
        with_query(routes::REJECTED_EVENTS, &pairs(filter)),
    );
    if !sum.next_page_token.is_empty() {
        text.push_str(" More events remain. Repeat the action, or use journeyctl.");
    }
    for note in &sum.notes {
        text.extend([" Note: ", note.as_str(), "."]);
    }
    let is_complete =
        sum.done == sum.matched && sum.next_page_token.is_empty() && sum.notes.is_empty();
    if is_complete {
        Done::success(next, text)
    } else {
        Done::failure(next, text)
    }
}

#[cfg(test)]
mod tests;
