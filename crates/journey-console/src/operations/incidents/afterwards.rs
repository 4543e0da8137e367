//! What became of dead letters that were dispatched again: from what happened to their customers.

use futures::future::try_join_all;
use journey_client::wire::{GetTimelineRequest, TimelineEntry};
use journey_client::{Client, ClientError};
use journey_types::EffectId;
use maud::{Html, html};

use super::letter::address_of;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::FOLLOWED_MAX;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::instant;
use crate::widgets::links;
use crate::widgets::prose::with_instants;

/// An effect, with what is known to have happened to it, the latest last.
pub(super) type Fate = (EffectId, Vec<TimelineEntry>);

async fn fate(client: &Client, id: EffectId) -> Result<Fate, ClientError> {
    let request = GetTimelineRequest {
        workspace: id.customer.workspace.to_string(),
        customer_id: id.customer.customer.to_string(),
        ..Default::default()
    };
    let mut happened = client.get_timeline(request).await?.entries;
    let effect = id.sequence.to_string();
    happened.retain(|entry| effect_of(entry) == effect);
    Ok((id, happened))
}

fn parsed(id: &str) -> Result<EffectId, Fault> {
    id.parse()
        .map_err(|_| Fault::not_found(format!("`{id}` is not a valid dead letter id.")))
}

/// Instead of a dead letter that is none any more.
pub(super) async fn of_one(client: &Client, id: &str) -> Result<Html, Fault> {
    let (id, happened) = fate(client, parsed(id)?).await?;
    Ok(html! {
        p { a href=(routes::DEAD_LETTERS) { "Back to list" } }
        h1 { "Dead letter removed" }
        p { "It was replayed, was discarded or expired after 14 days. Customer: " (customer(&id)) "." }
        @if !happened.is_empty() {
            h2 { "Timeline" }
            ul { @for entry in &happened { li { (instant(entry.at.as_ref())) ": " (in_short(entry)) } } }
        }
    })
}

/// Follows those that were just replayed.
pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let ids = visit.query("ids").split(',').take(FOLLOWED_MAX);
    let ids = ids.map(parsed).collect::<Result<Vec<_>, _>>()?;
    let fates = try_join_all(ids.into_iter().map(|id| fate(&app.client, id))).await?;
    Ok(Page::new(Section::DeadLetters, "Replayed", render(&fates)).live())
}

pub(super) fn render(fates: &[Fate]) -> Html {
    html! {
        p { a href=(routes::DEAD_LETTERS) { "Back to list" } }
        h1 { "Replayed" }
        p { "Live status of the replayed dead letters. A large replay shows only the first ones." }
        div.scroll tabindex="0" { table.stacked {
            thead { tr { th { "Customer" } th { "Latest status" } th { "Time" } th { "Dead letter" } } }
            tbody { @for (id, happened) in fates { tr {
                th scope="row" { (customer(id)) }
                @if let Some(last) = happened.last() {
                    td { (in_short(last)) (standing(last)) }
                    td { (instant(last.at.as_ref())) }
                } @else {
                    td { "no longer in the recent timeline" }
                    td {}
                }
                td { a href=(address_of(&id.to_string())) { "Details" } }
            } } }
        } }
    }
}

fn customer(id: &EffectId) -> Html {
    links::customer(
        id.customer.workspace.as_str(),
        id.customer.customer.as_str(),
    )
}

/// What happened, on a page that says to which effect.
fn in_short(entry: &TimelineEntry) -> Html {
    let names = ["effect", "dead letter"].map(|kind| format!("{kind} {} ", effect_of(entry)));
    let text = names.iter().find_map(|name| entry.text.strip_prefix(name));
    with_instants(text.unwrap_or(&entry.text))
}

/// The current status, if the last entry does not show it.
fn standing(last: &TimelineEntry) -> &'static str {
    match last.fields.get("how") {
        Some(how) if how == journey_customer::messaging::Closing::Replayed.as_str() => {
            ", waiting for a worker"
        }
        _ => "",
    }
}

fn effect_of(entry: &TimelineEntry) -> &str {
    entry.fields.get("effect").map_or("", String::as_str)
}
