//! The filter and the table columns that the event pages share.

use journey_client::received_words::{customer_text, sender_text};
use journey_client::wire::{ReceivedEvent, ReceivedEventFilter};
use maud::{Html, html};

use crate::routes;
use crate::shell::address::with_query;
use crate::widgets::format::instant;
use crate::widgets::links;
use crate::widgets::table::Table;

/// Reads a filter from a query or a form.
pub(super) fn filter_from<'v>(value: impl Fn(&str) -> &'v str) -> ReceivedEventFilter {
    let text = |name: &str| value(name).trim().to_owned();
    ReceivedEventFilter {
        workspace: text("workspace"),
        sender: text("sender"),
        name: text("event"),
        customer_id: text("customer"),
        reason: text("reason"),
    }
}

/// The fields of a filter by their names in a query or a form.
pub(super) fn pairs(filter: &ReceivedEventFilter) -> [(&'static str, &str); 5] {
    [
        ("sender", &filter.sender),
        ("event", &filter.name),
        ("customer", &filter.customer_id),
        ("reason", &filter.reason),
        ("workspace", &filter.workspace),
    ]
}

/// The heading, the links between the two pages, and the filter form.
pub(super) fn head(current: &str, filter: &ReceivedEventFilter, more_fields: Html) -> Html {
    let labels = ["Sender", "Event", "Customer", "Reason", "Workspace"];
    html! {
        h1 { "Events" }
        nav.tools aria-label="Event views" {
            @for (route, name) in [(routes::EVENTS, "Live"), (routes::REJECTED_EVENTS, "Rejected events")] {
                @let is_current = (route == current).then_some("page");
                a href=(with_query(route, &pairs(filter))) aria-current=[is_current] { (name) }
            }
        }
        form.tools action=(current) role="search" data-keep {
            @for (label, (name, value)) in labels.into_iter().zip(pairs(filter)) {
                @let placeholder = (name == "workspace").then_some("default");
                label { (label) input name=(name) value=(value) size="12" placeholder=[placeholder]; }
            }
            (more_fields)
            button { "Filter" }
        }
    }
}

/// A paragraph for each node whose events are missing.
pub(super) fn notes(notes: &[String]) -> Html {
    html! { @for note in notes { p.warn { "Note: " (note) "." } } }
}

fn workspace_of(received: &ReceivedEvent) -> &str {
    received.event.as_ref().map_or("", |it| &it.workspace)
}

/// The event's name, or a placeholder for input without one.
pub(super) fn name_of(received: &ReceivedEvent) -> &str {
    let name = received.event.as_ref().map(|it| it.name.as_str());
    name.filter(|it| !it.is_empty()).unwrap_or("(no name)")
}

/// A link to the event's customer. The customer of a rejected event may not exist.
pub(super) fn customer(received: &ReceivedEvent) -> Html {
    let id = customer_text(received);
    html! {
        @if id.is_empty() { "–" }
        @else if received.reason.is_empty() { (links::customer(workspace_of(received), &id)) }
        @else { (id) }
    }
}

/// The first columns of a table of events. Only a stored event has an id and a page.
pub(super) fn table<'e>(
    events: impl Iterator<Item = &'e ReceivedEvent>,
) -> Table<&'e ReceivedEvent> {
    let url = |it: &ReceivedEvent| {
        with_query(
            routes::rejected_event(&it.id),
            &[("workspace", workspace_of(it))],
        )
    };
    Table::of(events)
        .class("events")
        .key("Event", |it| html! { @if it.id.is_empty() { (name_of(it)) } @else { a href=(url(it)) { (name_of(it)) } } })
        .text("Received", |it| instant(it.received_at.as_ref()))
        .text("Sender", sender_text)
        .text("Customer", customer)
}

/// The event's properties, or else the input that was rejected.
pub(super) fn content(received: &ReceivedEvent) -> &str {
    match &received.event {
        Some(event) if !event.properties_json.is_empty() => &event.properties_json,
        Some(_) | None => &received.payload,
    }
}
