//! The journeys to pause, restart, accelerate or launch, and a comparison of all journeys.

mod curve;
pub(crate) mod touchpoint_map;

use axum::Router;
use journey_client::wire::{Atlas, AtlasAdvice, AtlasJourney, AtlasRelation, GetAtlasRequest};
use maud::{Html, html};

use crate::operations::bulk::{Action, Names};
use crate::operations::parts::next_page;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::view;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::{count, counted, share};
use crate::widgets::links;
use crate::widgets::prose::prose;
use crate::widgets::table::Table;
use crate::widgets::ui::{self, Icon, icon};

const TITLE: &str = "Recommendations";

pub(crate) fn routes() -> Router<App> {
    Router::new()
        .route(routes::RECOMMENDATIONS, view(show))
        .route(routes::TOUCHPOINT_MAP, view(touchpoint_map::show))
}

/// The page is static, so that a button does not move while the user aims at it.
async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let from = visit.query("from");
    let request = GetAtlasRequest {
        page_token: from.to_owned(),
        ..Default::default()
    };
    let (atlas, names) = futures::join!(app.client.get_atlas(request), Names::load(&app));
    let is_operator = visit.may_post(routes::JOURNEY_OPERATION);
    let main = render(&atlas?, &names, from.is_empty(), is_operator);
    Ok(Page::new(Section::Atlas, TITLE, main))
}

fn render(atlas: &Atlas, names: &Names, is_first_page: bool, is_operator: bool) -> Html {
    let ranking = |title: &str, symbol: Icon, empty_text: &str, lines: &[AtlasAdvice]| {
        html! { section.panel {
            h2 { (icon(symbol)) (title) }
            @if lines.is_empty() { p.quiet { (empty_text) } } @else {
                ol { @for line in lines { (recommendation(line, names, is_operator)) } }
            }
        } }
    };
    let journeys = atlas.journeys.iter();
    let (of_employees, of_customers): (Vec<_>, Vec<_>) =
        journeys.partition(|it| it.participants == "employees");
    let subtitle = "Operations for which there is evidence, and all journeys side by side. Each button opens a dry run.";
    let operations = html! { a.button href=(routes::OPERATIONS) { "Past operations" } };
    html! {
        (ui::heading(TITLE, subtitle, &operations))
        @if is_first_page && !(atlas.journeys.is_empty() && atlas.launch.is_empty()) {
            div.recommendations {
                (ranking("Pause or restart", Icon::Pause, "No journey is failing, paused or stuck.", &atlas.pause_or_restart))
                (ranking("Accelerate", Icon::Bolt, "No journey that does better than its holdout has a wait to shorten.", &atlas.accelerate))
                (ranking("Launch", Icon::Send, "No journey or segment is waiting for a launch.", &atlas.launch))
            }
        }
        (touchpoint_map::tiles(&atlas.touchpoint_maps))
        @if atlas.journeys.is_empty() {
            (ui::empty(
                "No journeys yet",
                "This page compares your journeys, and recommends which ones to pause, accelerate or launch.",
                &html! { a.button.first href=(routes::GALLERY) { "Create a journey" } },
            ))
        } @else {
            (table("Customer journeys", &of_customers, names))
            (table("Employee journeys", &of_employees, names))
        }
        (next_page(routes::RECOMMENDATIONS, &atlas.next_page_token))
    }
}

fn table(title: &str, journeys: &[&AtlasJourney], names: &Names) -> Html {
    let table = Table::of(journeys.iter().copied())
        .class("atlas")
        .key("Journey", |it| html! {
            (links::titled_journey(&it.id, &it.title))
            @if it.state != "running" { " " span.tag.warn { (it.state) } }
            @if !it.owner.is_empty() { div.quiet { (it.owner) } }
        })
        .number("Entered", |it| count(it.entered))
        .number("Customers", |it| count(it.people))
        .text("Goal", |it| html! { @if !it.goal.is_empty() {
            (it.goal) " " b.share { (share(it.goal_reached, it.entered)) }
            @if it.entered > 0 { progress aria-hidden="true" value=(it.goal_reached) max=(it.entered) {} }
        } })
        .text("Emotional curve", |it| curve::of_journey(it, names))
        .plain("Busiest step", |it| html! {
            @if it.at_fullest_step > 0 {
                (counted(it.at_fullest_step, "instance")) " at " (names.step_link(&it.id, &it.fullest_step))
            }
            @if it.parked > 0 { div.bad { (count(it.parked)) " parked" } }
        })
        .plain("Overlaps and dependencies", |it| relations(it, names));
    html! { @if !journeys.is_empty() { h2 { (title) } (table) } }
}

/// The label and the URL of a recommendation's button.
fn button(line: &AtlasAdvice, is_operator: bool) -> Option<(&'static str, String)> {
    let Some(action) = Action::named(&line.action) else {
        return match line.action.as_str() {
            "write" => Some(("Create a journey", routes::GALLERY.to_owned())),
            "retry" if !line.step.is_empty() => {
                Some(("Retry", routes::step_retry(&line.journey, &line.step)))
            }
            _ => None,
        };
    };
    let mut proposal = action.proposal(&line.journey, &line.step);
    proposal.segment.clone_from(&line.segment);
    (is_operator || !proposal.needs_operator()).then(|| (action.label(), proposal.url()))
}

fn recommendation(line: &AtlasAdvice, names: &Names, is_operator: bool) -> Html {
    let subject = match line.journey.as_str() {
        "" => line.segment.as_str(),
        journey => names.journey(journey),
    };
    html! { li {
        div {
            h3 {
                @if line.journey.is_empty() { "Segment " (links::segment(&line.segment)) }
                @else { (names.journey_link(&line.journey)) }
            }
            p.sentence.quiet { (prose(&line.reason)) "." }
        }
        @if let Some((label, url)) = button(line, is_operator) {
            a.button href=(url) aria-label={ (label) ": " (subject) } { (label) }
        }
    } }
}

/// The node's sentence, with a link in place of the other journey's id.
fn related(relation: &AtlasRelation, names: &Names) -> Html {
    let id = format!("`{}`", relation.journey);
    match relation.text.rsplit_once(&id) {
        Some((before, after)) => {
            html! { (prose(before)) (names.journey_link(&relation.journey)) (prose(after)) }
        }
        None => prose(&relation.text),
    }
}

fn relations(journey: &AtlasJourney, names: &Names) -> Html {
    let mut relations = journey.overlaps.iter().chain(&journey.dependencies);
    let first = relations.next();
    let others: Vec<_> = relations.collect();
    html! {
        @if let Some(relation) = first { div.sentence { (related(relation, names)) } }
        @if !others.is_empty() { details {
            summary.quiet { (others.len()) " more" }
            @for relation in others { div.sentence { (related(relation, names)) } }
        } }
    }
}

#[cfg(test)]
mod tests;
