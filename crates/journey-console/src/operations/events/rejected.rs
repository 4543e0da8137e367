//! Lists, shows, replays and discards rejected events.

use journey_client::Pages;
use journey_client::received_words::{change_text, sender_text};
use journey_client::wire::{
    ChangeRejectedEventsRequest, ChangeRejectedEventsResponse, GetRejectedEventRequest,
    ListRejectedEventsRequest, ReceivedEvent, ReceivedEventFilter,
};
use maud::{Html, html};
use tokio::time::Instant;

use super::parts::{content, customer, filter_from, head, name_of, notes, pairs, table};
use crate::operations::parts::{done, hidden_fields, next_page};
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

const HELP: &str = "docs/journeys/troubleshooting.md#replay-rejected-events";

#[derive(Debug, Clone, Copy)]
pub(super) enum Change {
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
    let total = counted(page.total, "rejected event");
    // Only ids can exclude later events, and the ids on other pages are not known.
    let (subject, selected) = if page.events.len() as u64 == page.total {
        (total.clone(), page.events.as_slice())
    } else {
        let subject = format!("{total}, and all matching events that arrive before you confirm");
        (subject, [].as_slice())
    };
    let table = table(page.events.iter())
        .text(
            "Reason",
            |it| html! { span.bad { (it.reason) } br; (prose(&it.message)) },
        )
        .text("Replayable", |it| if it.replayable { "Yes" } else { "No" });
    let main = html! {
        (head(routes::REJECTED_EVENTS, &filter, html! {}))
        (notes(&page.notes))
        @if page.total == 0 {
            p { "No rejected events. Events that are rejected over HTTP are stored here for 7 days." }
        } @else {
            p { (total) ", newest first." }
            @if visit.may_post(routes::EVENTS_DISCARD) {
                div {
                    (action(Change::Replay, "Replay all", &subject, &filter, selected))
                    (action(Change::Discard, "Discard all", &subject, &filter, selected))
                }
            }
            (table)
        }
        (next_page(&with_query(routes::REJECTED_EVENTS, &pairs(&filter)), &page.next_page_token))
    };
    Ok(Page::new(Section::Events, "Rejected events", main).help(HELP))
}

/// A form that asks for confirmation. Without a selection, it applies to all events of the filter.
fn action(
    kind: Change,
    label: &str,
    subject: &str,
    filter: &ReceivedEventFilter,
    selected: &[ReceivedEvent],
) -> Html {
    let (route, verb, consequence) = match kind {
        Change::Replay => (
            routes::EVENTS_REPLAY,
            "replay",
            "Accepted events can trigger journeys and messages.",
        ),
        Change::Discard => (routes::EVENTS_DISCARD, "discard", "This cannot be undone."),
    };
    html! { details {
        summary { (label) }
        form method="post" action=(route) {
            (hidden_fields(&pairs(filter)))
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
        @if visit.may_post(routes::EVENTS_DISCARD) {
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
    Ok(Page::new(Section::Events, "Rejected event", main).help(HELP))
}

pub(super) async fn apply(kind: Change, app: App, sent: Sent) -> Result<Done, Fault> {
    let (client, filter) = (&app.client, filter_from(|name| sent.field(name)));
    let deadline = Instant::now() + INCIDENT_WAIT_MAX;
    let request = ChangeRejectedEventsRequest {
        filter: Some(filter.clone()),
        ids: sent.all("id").map(str::to_owned).collect(),
        dry_run: false,
        page_token: String::new(),
    };
    let pages = Pages::new(request, |it| async move {
        match kind {
            Change::Replay => client.replay_rejected_events(it).await,
            Change::Discard => client.discard_rejected_events(it).await,
        }
    });
    let sum = pages.until(|_| deadline <= Instant::now()).await?;
    Ok(outcome(kind, &filter, &sum))
}

fn outcome(kind: Change, filter: &ReceivedEventFilter, sum: &ChangeRejectedEventsResponse) -> Done {
    let verb = match kind {
        Change::Replay => "replayed",
        Change::Discard => "discarded",
    };
    let mut text = change_text(sum, verb) + ".";
    if !sum.next_page_token.is_empty() {
        text.push_str(" More events remain. Repeat the action, or use journeyctl.");
    }
    for note in &sum.notes {
        text.extend([" Note: ", note.as_str(), "."]);
    }
    let is_complete =
        sum.done == sum.matched && sum.next_page_token.is_empty() && sum.notes.is_empty();
    let next = with_query(routes::REJECTED_EVENTS, &pairs(filter));
    done(is_complete, next, text)
}

#[cfg(test)]
mod tests;
