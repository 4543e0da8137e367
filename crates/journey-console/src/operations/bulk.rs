//! Bulk operations: a form, a dry run as the confirmation, and a list with progress.
//!
//! ```text
//!   form ──┐
//!   atlas ─┼─► Proposal, in the URL ─► confirmation: dry run, reason ─► start ─► operation page
//!   button ┘
//! ```

mod action;
mod confirm;
mod count;
mod detail;
mod form;
mod input;
mod list;
mod names;
mod proposal;
mod start;
mod words;

use std::sync::Arc;

use axum::Router;
use axum::routing::get;
use journey_client::wire;
use journey_types::Timestamp;
use maud::{Html, html};

pub(crate) use self::action::Action;
pub(crate) use self::count::{Counts, PAGE_INTERVAL};
pub(crate) use self::input::instant as parse_local_time;
pub(crate) use self::names::Names;
pub(crate) use self::proposal::Proposal;
pub(crate) use self::start::{Requester, start};
use crate::routes;
use crate::shell::app::App;
use crate::shell::live::{change, view};
use crate::shell::visit::Visit;
use crate::widgets::ui::icon;

/// Each caller has its own routes, so callers never share a count.
pub(crate) fn routes() -> Router<App> {
    let counts = Arc::new(Counts::default());
    let confirmation = move |app, visit| confirm::page(app, visit, Arc::clone(&counts));
    Router::new()
        .route(routes::OPERATIONS, view(list::page))
        .route(routes::NEW_OPERATION, get(confirm::open))
        .route(
            routes::OPERATION_DRY_RUN,
            view(confirmation).merge(change(start::confirmed)),
        )
        .route(routes::OPERATION, view(detail::page))
        .route(
            routes::OPERATION_CANCEL,
            view(detail::cancellation).merge(change(detail::cancel)),
        )
        .route(
            routes::JOURNEY_OPERATION,
            view(form::page).merge(change(input::review)),
        )
}

/// The page of an operation.
pub(crate) fn address_of(number: u32) -> String {
    routes::operation(&number.to_string())
}

/// The time by this node's clock.
pub(crate) fn now() -> Timestamp {
    Timestamp::from_unix_ms(jiff::Timestamp::now().as_millisecond())
}

fn journey_address(journey: &str) -> String {
    routes::journey(journey)
}

fn button(action: Action, journey: &str, step: &str) -> Html {
    html! { a.button href=(action.address(journey, step)) { (icon(action.icon())) (action.label()) } }
}

/// The buttons that apply to a journey in any state.
pub(crate) fn buttons(journey_id: &str, visit: &Visit) -> Html {
    html! { @if visit.may_change() {
        @for action in [Action::Accelerate, Action::Reschedule, Action::Launch] {
            (button(action, journey_id, ""))
        }
        a.button href={ (journey_address(journey_id)) "/control" } { "More operations" }
    } }
}

/// The buttons that depend on a journey's state: Pause, Resume and Promote canary.
pub(crate) fn state_buttons(journey: &wire::Journey, visit: &Visit) -> Html {
    let actions = [Action::Pause, Action::Resume, Action::Promote];
    html! { @if visit.may_change() {
        @for action in actions.into_iter().filter(|it| it.applies_to(journey)) {
            (button(action, &journey.id, ""))
        }
    } }
}

/// The buttons for the customers at one step.
pub(crate) fn step_buttons(journey: &str, step: &str, visit: &Visit) -> Html {
    html! { @if visit.may_change() {
        @for action in [Action::Accelerate, Action::Reschedule, Action::Pause] {
            (button(action, journey, step))
        }
    } }
}

#[cfg(test)]
mod tests;
