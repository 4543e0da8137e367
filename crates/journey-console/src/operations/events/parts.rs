//! The addresses, the filter and the table cells that the event pages share.

use journey_client::received_words::{customer_text, sender_text};
use journey_client::wire::{ReceivedEvent, ReceivedEventFilter};
use maud::{Html, html};

use crate::routes;
use crate::shell::address::with_query;
use crate::widgets::format::instant;
use crate::widgets::links;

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
        ("sender", filter.sender.as_str()),
        ("event", filter.name.as_str()),
        ("customer", filter.customer_id.as_str()),
        ("reason", filter.reason.as_str()),
        ("workspace", filter.workspace.as_str()),
    ]
}

/// The heading, the links between the two pages, and the filter form.
pub(super) fn head(current: &str, filter: &ReceivedEventFilter, more_fields: Html) -> Html {
    let labels = ["Sender", "Event", "Customer", "Reason", "Workspace"];
    html! {
        h1 { "Events" }
        nav.tools aria-label="Event views" {
            @for (address, name) in [(routes::EVENTS, "Live"), (routes::REJECTED_EVENTS, "Rejected events")] {
                @let is_current = (address == current).then_some("page");
                a href=(with_query(address, &pairs(filter))) aria-current=[is_current] { (name) }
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

/// The page of a stored rejected event.
pub(super) fn address_of(received: &ReceivedEvent) -> String {
    let workspace = received
        .event
        .as_ref()
        .map_or("", |it| it.workspace.as_str());
    let address = routes::rejected_event(&received.id);
    with_query(address, &[("workspace", workspace)])
}

/// The event's name, or a placeholder for input without one.
pub(super) fn name_of(received: &ReceivedEvent) -> &str {
    let name = received.event.as_ref().map(|it| it.name.as_str());
    name.filter(|it| !it.is_empty()).unwrap_or("(no name)")
}

/// A link to the event's customer. The customer of a rejected event may not exist.
pub(super) fn customer(received: &ReceivedEvent) -> Html {
    let workspace = received
        .event
        .as_ref()
        .map_or("", |it| it.workspace.as_str());
    let id = customer_text(received);
    html! {
        @if id.is_empty() { "–" }
        @else if received.reason.is_empty() { (links::customer(workspace, &id)) }
        @else { (id) }
    }
}

/// The cells for the time, the sender and the customer.
pub(super) fn origin_cells(received: &ReceivedEvent) -> Html {
    html! {
        td data-label="Received" { (instant(received.received_at.as_ref())) }
        td data-label="Sender" { (sender_text(received)) }
        td data-label="Customer" { (customer(received)) }
    }
}

/// The event's properties, or else the input that was rejected.
pub(super) fn content(received: &ReceivedEvent) -> &str {
    let properties = received
        .event
        .as_ref()
        .map(|it| it.properties_json.as_str());
    properties
        .filter(|it| !it.is_empty())
        .unwrap_or(&received.payload)
}
