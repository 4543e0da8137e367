//! The atlas: what to pause or restart, to accelerate and to launch, and all journeys side by side.

mod curve;
pub(crate) mod touchpoint_map;

use axum::Router;
use journey_client::wire::{Atlas, AtlasAdvice, AtlasJourney, AtlasRelation, GetAtlasRequest};
use maud::{Html, html};

use crate::operations::bulk::{Action, Names, Proposal};
use crate::routes;
use crate::shell::address::{path, with_query};
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::view;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::{count, counted, share};
use crate::widgets::links;
use crate::widgets::prose::prose;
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
    let main = whole(&atlas?, &names, from.is_empty(), visit.may_change());
    Ok(Page::new(Section::Atlas, TITLE, main))
}

fn whole(atlas: &Atlas, names: &Names, is_first_page: bool, may_change: bool) -> Html {
    let ranking = |title: &str, symbol: Icon, none: &str, lines: &[AtlasAdvice]| {
        html! { section.panel {
            h2 { (icon(symbol)) (title) }
            @if lines.is_empty() { p.quiet { (none) } } @else {
                ol { @for line in lines { (recommendation(line, names, may_change)) } }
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
        @if !atlas.next_page_token.is_empty() {
            p { a href=(with_query(routes::RECOMMENDATIONS, &[("from", &atlas.next_page_token)])) { "Next page" } }
        }
    }
}

fn table(title: &str, journeys: &[&AtlasJourney], names: &Names) -> Html {
    html! { @if !journeys.is_empty() {
        h2 { (title) }
        div.scroll tabindex="0" { table.stacked.atlas {
            thead { tr {
                th scope="col" { "Journey" } th.n scope="col" { "Entered" } th.n scope="col" { "Customers" }
                th scope="col" { "Goal" } th scope="col" { "Emotional curve" } th scope="col" { "Busiest step" }
                th scope="col" { "Overlaps and dependencies" }
            } }
            tbody { @for journey in journeys { (row(journey, names)) } }
        } }
    } }
}

/// The label and the address of a recommendation's button.
fn button(line: &AtlasAdvice) -> Option<(&'static str, String)> {
    let Some(action) = Action::named(&line.action) else {
        let retry = [
            "console",
            "journeys",
            &line.journey,
            "steps",
            &line.step,
            "retry",
        ];
        return match line.action.as_str() {
            "write" => Some(("Create a journey", routes::GALLERY.to_owned())),
            "retry" if !line.step.is_empty() => Some(("Retry", path(&retry))),
            _ => None,
        };
    };
    let proposal = Proposal {
        step: line.step.clone(),
        segment: line.segment.clone(),
        ..Proposal::new(&line.journey, action.default_verb())
    };
    Some((action.label(), proposal.address()))
}

fn recommendation(line: &AtlasAdvice, names: &Names, may_change: bool) -> Html {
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
        @if let Some((label, address)) = button(line).filter(|_| may_change) {
            a.button href=(address) aria-label={ (label) ": " (subject) } { (label) }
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

fn row(journey: &AtlasJourney, names: &Names) -> Html {
    let has_goal = !journey.goal.is_empty();
    let mut relations = journey.overlaps.iter().chain(&journey.dependencies);
    let first = relations.next();
    let others: Vec<_> = relations.collect();
    html! { tr {
        th scope="row" {
            (links::titled_journey(&journey.id, &journey.title))
            @if journey.state != "running" { " " span.tag.warn { (journey.state) } }
            @if !journey.owner.is_empty() { div.quiet { (journey.owner) } }
        }
        td.n data-label="Entered" { (count(journey.entered)) }
        td.n data-label="Customers" { (count(journey.people)) }
        td data-label=[has_goal.then_some("Goal")] { @if has_goal {
            (journey.goal) " " b.share { (share(journey.goal_reached, journey.entered)) }
            @if journey.entered > 0 {
                progress aria-hidden="true" value=(journey.goal_reached) max=(journey.entered) {}
            }
        } }
        td data-label="Emotional curve" { (curve::of_journey(journey, names)) }
        td {
            @if journey.at_fullest_step > 0 {
                (counted(journey.at_fullest_step, "instance")) " at "
                a href=(routes::step(&journey.id, &journey.fullest_step)) {
                    (names.step(&journey.id, &journey.fullest_step))
                }
            }
            @if journey.parked > 0 { div.bad { (count(journey.parked)) " parked" } }
        }
        td {
            @if let Some(relation) = first { div.sentence { (related(relation, names)) } }
            @if !others.is_empty() { details {
                summary.quiet { (others.len()) " more" }
                @for relation in others { div.sentence { (related(relation, names)) } }
            } }
        }
    } }
}

#[cfg(test)]
mod tests;
