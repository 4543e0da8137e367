//! The pages of journeys: the list, the diagram with its counts, reports, version comparisons and
//! operations.

pub(crate) mod comparison;
mod control;
mod counts;
pub(crate) mod experiments;
mod health;
mod journey;
pub(crate) mod list;
mod marks;
pub(crate) mod parallel_run;
mod purpose;
pub(crate) mod report;
mod step;

use axum::Router;
use axum::routing::get;
use journey_client::parallel_run::is_parallel_run;
use journey_client::wire;
use maud::{Html, html};

use crate::routes;
use crate::shell::app::App;
use crate::shell::live::{change, view};
use crate::widgets::format::instant;

pub(crate) fn routes() -> Router<App> {
    Router::new()
        .route(routes::JOURNEYS, view(list::list))
        .route(routes::JOURNEY, view(journey::journey))
        .route(
            routes::JOURNEY_CONTROL,
            view(control::page).merge(change(control::apply)),
        )
        .merge(parallel_run::routes())
        .route(routes::JOURNEY_REPORT, view(report::page))
        .route(routes::JOURNEY_REPORT_CSV, get(report::csv))
        .route(routes::REPORTS, view(report::overview::page))
        .route(routes::RECIPIENTS, view(report::recipients::page))
        .route(routes::STEP, view(step::customers))
        .route(
            routes::STEP_RETRY,
            view(step::parked).merge(change(step::retry)),
        )
}

/// The title of a journey, or else its id.
fn title_of(journey: &wire::Journey) -> &str {
    match journey.title.as_str() {
        "" => &journey.id,
        title => title,
    }
}

/// The state of a journey, with the user who paused or stopped it.
fn state_tags(journey: &wire::Journey) -> Html {
    let (paused, stopped) = (journey.paused.as_ref(), journey.stopped.as_ref());
    let tag = |word: &str, instruction: &wire::Instruction| {
        html! {
            span.tag.warn { (word) } " "
            span.quiet {
                "since " (instant(instruction.at.as_ref()))
                @if !instruction.by.is_empty() { " by " (instruction.by) }
                @if !instruction.reason.is_empty() { ": " (instruction.reason) }
            } " "
        }
    };
    html! {
        @if let Some(paused) = paused { (tag("paused", paused)) }
        @if let Some(stopped) = stopped { (tag("stopped", stopped)) }
        @if is_parallel_run(journey) {
            span.tag.warn { "parallel run: sends nothing" }
        } @else if paused.is_none() && stopped.is_none() {
            span.tag.good { "running" }
        }
    }
}

#[cfg(test)]
mod tests;
