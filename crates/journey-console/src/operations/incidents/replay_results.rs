//! The results of replayed dead letters, from their customers' timelines.

use futures::future::try_join_all;
use journey_client::wire::{GetTimelineRequest, TimelineEntry};
use journey_client::{Client, ClientError};
use journey_customer::messaging::Closing;
use journey_types::EffectId;
use maud::{Html, html};

use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::FOLLOWED_MAX;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::instant;
use crate::widgets::links;
use crate::widgets::prose::with_instants;
use crate::widgets::table::Table;

/// The timeline entries of an effect, oldest first.
async fn history(client: &Client, id: &EffectId) -> Result<Vec<TimelineEntry>, ClientError> {
    let request = GetTimelineRequest {
        workspace: id.customer.workspace.to_string(),
        customer_id: id.customer.customer.to_string(),
        ..Default::default()
    };
    let mut entries = client.get_timeline(request).await?.entries;
    let effect = id.sequence.to_string();
    entries.retain(|entry| effect_of(entry) == effect);
    Ok(entries)
}

fn parse_id(id: &str) -> Result<EffectId, Fault> {
    id.parse()
        .map_err(|_| Fault::not_found(format!("`{id}` is not a valid dead letter id.")))
}

/// The page of a dead letter that no longer exists.
pub(super) async fn removed(client: &Client, visit: &Visit) -> Result<Html, Fault> {
    let id = parse_id(visit.param("id"))?;
    let entries = if visit.may_get(routes::TIMELINE) {
        history(client, &id).await?
    } else {
        Vec::new()
    };
    Ok(html! {
        p { a href=(routes::DEAD_LETTERS) { "Back to list" } }
        h1 { "Dead letter removed" }
        p { "It was replayed, was discarded or expired after 14 days. Customer: " (customer(&id)) "." }
        @if !entries.is_empty() {
            h2 { "Timeline" }
            ul { @for entry in &entries { li { (instant(entry.at.as_ref())) ": " (summary(entry)) } } }
        }
    })
}

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let ids = visit.query("ids").split(',').take(FOLLOWED_MAX);
    let ids = ids.map(parse_id).collect::<Result<Vec<_>, _>>()?;
    let histories = try_join_all(ids.iter().map(|id| history(&app.client, id))).await?;
    let table = Table::of(ids.iter().zip(histories.iter().map(|it| it.last())))
        .key("Customer", |(id, _)| customer(id))
        .plain("Latest status", |(_, last)| status(last))
        .plain("Time", |(_, last)| {
            instant(last.and_then(|it| it.at.as_ref()))
        })
        .plain(
            "Dead letter",
            |(id, _)| html! { a href=(routes::dead_letter(&id.to_string())) { "Details" } },
        );
    let main = html! {
        p { a href=(routes::DEAD_LETTERS) { "Back to list" } }
        h1 { "Replayed" }
        p { "Live status of the replayed dead letters. A large replay shows only the first ones." }
        (table)
    };
    Ok(Page::new(Section::DeadLetters, "Replayed", main).live())
}

fn customer(id: &EffectId) -> Html {
    let key = &id.customer;
    links::customer(key.workspace.as_str(), key.customer.as_str())
}

/// The text of an entry, without the effect's number.
fn summary(entry: &TimelineEntry) -> Html {
    let names = ["effect", "dead letter"].map(|kind| format!("{kind} {} ", effect_of(entry)));
    let text = names.iter().find_map(|name| entry.text.strip_prefix(name));
    with_instants(text.unwrap_or(&entry.text))
}

fn status(last: Option<&TimelineEntry>) -> Html {
    let Some(last) = last else {
        return html! { "no longer in the recent timeline" };
    };
    let closing = last.fields.get("how").map(String::as_str);
    html! { (summary(last)) @if closing == Some(Closing::Replayed.as_str()) { ", waiting for a worker" } }
}

fn effect_of(entry: &TimelineEntry) -> &str {
    entry.fields.get("effect").map_or("", String::as_str)
}
