//! Bulk operations: a form, a dry run as the confirmation, and a list with progress.
//!
//! ```text
//!   form, recommendation or button ─► Proposal, in the URL ─► confirmation ─► operation page
//! ```

mod action;
mod confirm;
mod count;
mod descriptions;
mod detail;
mod form;
mod input;
mod list;
mod names;
mod proposal;
mod start;

use std::sync::Arc;

use axum::Router;
use axum::routing::get;
use journey_client::wire;
use journey_types::Timestamp;
use maud::{Html, html};

pub(crate) use self::action::Action;
pub(crate) use self::count::{Counts, PAGE_INTERVAL};
pub(crate) use self::input::parse_local_time;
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
fn url_of(number: u32) -> String {
    routes::operation(&number.to_string())
}

/// The time by this node's clock.
pub(crate) fn now() -> Timestamp {
    Timestamp::from_unix_ms(jiff::Timestamp::now().as_millisecond())
}

/// The buttons of the actions that the user may start.
fn action_buttons(actions: &[Action], journey: &str, step: &str, visit: &Visit) -> Html {
    let is_operator = visit.may_post(routes::JOURNEY_OPERATION);
    html! { @for action in actions {
        @if is_operator || !action.proposal(journey, step).needs_operator() {
            a.button href=(action.url(journey, step)) { (icon(action.icon())) (action.label()) }
        }
    } }
}

/// The buttons that apply to a journey in any state.
pub(crate) fn buttons(journey: &str, visit: &Visit) -> Html {
    let actions = [Action::Accelerate, Action::Reschedule, Action::Launch];
    html! {
        (action_buttons(&actions, journey, "", visit))
        a.button href=(routes::journey_control(journey)) { "More operations" }
    }
}

/// The buttons that depend on a journey's state: Pause, Resume and Promote canary.
pub(crate) fn state_buttons(journey: &wire::Journey, visit: &Visit) -> Html {
    let mut actions = vec![Action::Pause, Action::Resume, Action::Promote];
    actions.retain(|it| it.applies_to(journey));
    action_buttons(&actions, &journey.id, "", visit)
}

/// The buttons for the customers at one step.
pub(crate) fn step_buttons(journey: &str, step: &str, visit: &Visit) -> Html {
    let actions = [Action::Accelerate, Action::Reschedule, Action::Pause];
    action_buttons(&actions, journey, step, visit)
}

#[cfg(test)]
mod tests;
