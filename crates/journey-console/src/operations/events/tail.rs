//! The latest events of the cluster, updated while the page is open.

use journey_client::received_words::status_word;
use journey_client::wire::{ReceivedEvent, TailEventsRequest};
use journey_types::{Value, json_of_map, read_json};
use maud::{Html, html};

use super::parts::{content, filter_from, head, notes, table};
use crate::operations::parts::comma_separated;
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
    let table = table(tailed.events.iter().rev().take(EVENTS_PER_PAGE as usize))
        .text("Result", result)
        .text("Content", preview);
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
            (table)
        }
    };
    Ok(Page::new(Section::Events, "Live events", main).live())
}

fn preview(received: &ReceivedEvent) -> Html {
    let content = without_context(content(received));
    let preview = &content[..content.floor_char_boundary(EVENT_PREVIEW_SIZE_BYTES_MAX)];
    html! { code { (preview) @if preview.len() < content.len() { "…" } } }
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
            "entered " (comma_separated(received.journeys.iter().map(|id| links::journey(id))))
        }
    }
}
