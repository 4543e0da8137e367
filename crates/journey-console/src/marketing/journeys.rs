//! Journeys: the list, each as a picture with its people, versions side by side, what works better,
//! and pausing or closing them.

pub(crate) mod comparison;
mod control;
mod counts;
pub(crate) mod experiments;
mod health;
mod journey;
pub(crate) mod list;
mod marks;
mod parallel_run;
mod purpose;
pub(crate) mod report;
mod step;

use axum::Router;
use axum::routing::{get, post};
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
            view(control::choices).merge(change(control::say)),
        )
        .route(routes::PARALLEL_RUN, post(parallel_run::next_page))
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

/// The page of a journey.
fn address_of(journey: &str) -> String {
    routes::journey(journey)
}

/// Whether a journey runs, and who said otherwise.
fn standing(journey: &wire::Journey) -> Html {
    let (paused, stopped) = (journey.paused.as_ref(), journey.stopped.as_ref());
    let said = |word: &str, instruction: &wire::Instruction| {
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
        @if let Some(paused) = paused { (said("paused", paused)) }
        @if let Some(stopped) = stopped { (said("stopped", stopped)) }
        @if is_parallel_run(journey) {
            span.tag.warn { "parallel run: sends nothing" }
        } @else if paused.is_none() && stopped.is_none() {
            span.tag.good { "running" }
        }
    }
}

/// `1 person`, `3 people`.
fn people(n: u64) -> String {
    match n {
        1 => "1 customer".to_owned(),
        n => format!("{} customers", crate::widgets::format::count(n)),
    }
}

#[cfg(test)]
mod tests;
