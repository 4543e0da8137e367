//! The atlas: what to pause or restart, to accelerate and to launch, and all journeys side by side.

use axum::Router;
use journey_client::wire::{Atlas, AtlasAdvice, AtlasJourney, GetAtlasRequest};
use maud::{Markup, html};

use crate::address::with_query;
use crate::app::App;
use crate::fault::Fault;
use crate::format::{count, share};
use crate::links;
use crate::live::view;
use crate::page::{Page, Section};
use crate::prose::prose;
use crate::visit::Visit;

const ADDRESS: &str = "/console/atlas";

pub(crate) fn routes() -> Router<App> {
    Router::new().route(ADDRESS, view(show))
}

/// It stays as it is: lines must not change places while somebody copies a command.
async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let from = visit.asked("from");
    let request = GetAtlasRequest {
        page_token: from.to_owned(),
        ..Default::default()
    };
    let atlas = app.client.get_atlas(request).await?;
    let main = whole(&atlas, from.is_empty());
    Ok(Page::new(Section::Atlas, "Atlas", main))
}

fn whole(atlas: &Atlas, is_first_page: bool) -> Markup {
    html! {
        h1 { "Atlas" }
        @if is_first_page {
            p.quiet { "Recommendations, by number of customers affected. The commands shown change nothing." }
            div.rankings {
                (ranking("Pause or restart", &atlas.pause_or_restart))
                (ranking("Accelerate", &atlas.accelerate))
                (ranking("Launch", &atlas.launch))
            }
        }
        h2 { "All journeys" }
        @if atlas.journeys.is_empty() {
            p { "No journeys yet. " a href="/console/write" { "Create a journey" } "." }
        } @else {
            div.scroll { table.stacked.atlas {
                thead { tr {
                    th { "Journey" } th { "Owner" } th.n { "Entered" } th.n { "Active" } th { "Goal" }
                    th { "Busiest step" } th { "Overlaps and dependencies" }
                } }
                tbody { @for journey in &atlas.journeys { (row(journey)) } }
            } }
        }
        @if !atlas.next_page_token.is_empty() {
            p { a href=(with_query(ADDRESS, &[("from", &atlas.next_page_token)])) { "Next page" } }
        }
    }
}

fn ranking(question: &str, lines: &[AtlasAdvice]) -> Markup {
    html! { section {
        h2 { (question) }
        @if lines.is_empty() { p.quiet { "No recommendations." } } @else {
            ol { @for line in lines { li {
                div.sentence { b {
                    (line.action) " "
                    @if line.journey.is_empty() {
                        "a journey for segment " (links::segment(&line.segment))
                    } @else {
                        (links::journey(&line.journey))
                    }
                } }
                (prose(&line.reason))
                // A line would else break inside `--dry-run`.
                pre { @for word in line.command.split_inclusive(' ') { span { (word) } } }
            } } }
        }
    } }
}

fn row(journey: &AtlasJourney) -> Markup {
    let label = |label, text: &str| (!text.is_empty()).then_some(label);
    html! { tr {
        th scope="row" {
            (links::titled_journey(&journey.id, &journey.title))
            @if journey.state != "running" { " " span.tag.warn { (journey.state) } }
        }
        td data-label=[label("Owner", &journey.owner)] { (journey.owner) }
        td.n data-label="Entered" { (count(journey.entered)) }
        td.n data-label="Active" { (count(journey.people)) }
        td data-label=[label("Goal", &journey.goal)] {
            @if !journey.goal.is_empty() {
                (journey.goal) " " span.share.quiet { (share(journey.goal_reached, journey.entered)) }
            }
        }
        td {
            @if journey.at_fullest_step > 0 {
                (count(journey.at_fullest_step)) " at " (links::step(&journey.id, &journey.fullest_step))
            }
            @if journey.parked > 0 { div.bad { (count(journey.parked)) " parked" } }
        }
        td {
            @for relation in journey.overlaps.iter().chain(&journey.dependencies) {
                div { (prose(&relation.text)) }
            }
        }
    } }
}

#[cfg(test)]
mod tests;
