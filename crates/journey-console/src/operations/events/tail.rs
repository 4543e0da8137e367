//! The latest events of the cluster, updated while the page is open.

use journey_client::received_words::status_word;
use journey_client::wire::{ReceivedEvent, TailEventsRequest};
use journey_types::{Value, json_of_map, read_json};
use maud::{Html, html};

use super::parts::{address_of, content, filter_from, head, name_of, notes, origin_cells};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::{EVENT_PREVIEW_SIZE_BYTES_MAX, EVENTS_PER_PAGE};
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::counted;
use crate::widgets::links;
use crate::widgets::prose::prose;

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let filter = filter_from(|name| visit.query(name));
    let rejected_only = !visit.query("rejected").is_empty();
    let request = TailEventsRequest {
        filter: Some(filter.clone()),
        rejected_only,
        cursor: String::new(),
    };
    let tailed = app.client.tail_events(request).await?;
    let checkbox = html! {
        label { input type="checkbox" name="rejected" value="yes" checked[rejected_only]; "Only rejected" }
    };
    let main = html! {
        (head(routes::EVENTS, &filter, checkbox))
        div {
            (notes(&tailed.notes))
            @if tailed.skipped > 0 {
                p.quiet { "Not shown because of the rate: " (counted(tailed.skipped, "event")) ". Narrow the filter to see all." }
            }
        }
        @if tailed.events.is_empty() {
            p { "Waiting for events. This page shows the events that arrive while it is open." }
        } @else {
            div.scroll tabindex="0" { table.stacked.events {
                thead { tr {
                    @for name in ["Event", "Received", "Sender", "Customer", "Result", "Content"] { th { (name) } }
                } }
                tbody { @for received in tailed.events.iter().rev().take(EVENTS_PER_PAGE as usize) { (row(received)) } }
            } }
        }
    };
    Ok(Page::new(Section::Events, "Live events", main).live())
}

fn row(received: &ReceivedEvent) -> Html {
    let content = without_context(content(received));
    let preview = &content[..content.floor_char_boundary(EVENT_PREVIEW_SIZE_BYTES_MAX)];
    html! { tr {
        th scope="row" {
            @if received.id.is_empty() { (name_of(received)) }
            @else { a href=(address_of(received)) { (name_of(received)) } }
        }
        (origin_cells(received))
        td data-label="Result" { (result(received)) }
        td data-label="Content" { code { (preview) @if preview.len() < content.len() { "…" } } }
    } }
}

/// Omits `context`, which SDKs add to every call. It would fill the preview.
fn without_context(json: &str) -> String {
    let Ok(Value::Map(mut fields)) = read_json(json) else {
        return json.to_owned();
    };
    fields.remove("context");
    json_of_map(&fields)
}

fn result(received: &ReceivedEvent) -> Html {
    html! {
        @if !received.reason.is_empty() {
            span.bad { "rejected (" (received.reason) ")" } br; (prose(&received.message))
        } @else if received.journeys.is_empty() {
            (status_word(received.status()))
            @if received.journeys_unknown { ", journeys unknown" }
        } @else {
            "entered "
            @for (idx, journey) in received.journeys.iter().enumerate() {
                @if idx > 0 { ", " }
                (links::journey(journey))
            }
        }
    }
}
