//! Broadcasts: a wizard on a draft, and the list and results of the published ones.
//!
//! `journey_edit::broadcast` writes the documents, and `journey_client::broadcast` sends them.

mod audience;
mod create;
pub(crate) mod edit;
mod facts;
mod list;
mod proofread;
mod results;
mod review;
mod settings;
pub(crate) mod wizard;

use axum::Router;
use axum::routing::post;
use journey_edit::broadcast::{Broadcast, PREFIX, name_of};

use crate::routes;
use crate::shell::app::App;
use crate::shell::live::{change, view};
use crate::shell::visit::Visit;

pub(crate) fn routes() -> Router<App> {
    let broadcast = view(results::page).merge(change(results::control));
    let new = view(create::page).merge(change(create::create));
    let audience = view(audience::page).merge(change(audience::save));
    let schedule = view(settings::schedule).merge(change(settings::save_schedule));
    let goal = view(settings::goal).merge(change(settings::save_goal));
    let review = view(review::page).merge(change(review::send));
    Router::new()
        .route(routes::BROADCASTS, view(list::page))
        .route(routes::BROADCAST, broadcast)
        .route(routes::BROADCAST_DUPLICATE, change(create::duplicate))
        .route(routes::BROADCAST_EDIT, change(edit::open))
        .route(routes::BROADCAST_RESEND, change(create::resend))
        .route(routes::NEW_BROADCAST, new)
        .route(routes::WIZARD_AUDIENCE, audience)
        .route(routes::WIZARD_COUNT, post(audience::count))
        .route(routes::WIZARD_SCHEDULE, schedule)
        .route(routes::WIZARD_GOAL, goal)
        .route(routes::WIZARD_REVIEW, review)
        .route(routes::WIZARD_PROOFREAD, post(proofread::next_page))
        .route(routes::WIZARD_EXCLUDE, change(proofread::exclude))
        .route(routes::WIZARD_COPY, view(proofread::copy))
        .route(routes::WIZARD_APPROVE, change(review::approve))
        .route(routes::WIZARD_DUPLICATE, change(create::duplicate_draft))
        .route(routes::WIZARD_DISCARD, change(create::discard))
}

/// Whether a journey is a broadcast.
pub(crate) fn is_broadcast(journey_id: &str) -> bool {
    journey_id.starts_with(PREFIX)
}

/// Whether the user may launch and stop a broadcast. An author can only schedule and pause one.
fn may_operate(visit: &Visit) -> bool {
    visit.may_post(routes::JOURNEY_OPERATION)
}

/// The settings in a journey's source. `None` if it has settings that a broadcast does not have.
fn settings_in(source: &str, id: &str) -> Option<Broadcast> {
    let journey = journey_edit::document(source, "journey", id).ok()?.value;
    Some(Broadcast::of(&journey)).filter(|settings| settings.describes(&journey))
}

/// The page of a published broadcast.
pub(crate) fn address_of(journey_id: &str) -> String {
    routes::broadcast(name_of(journey_id))
}

/// The first step of the wizard.
pub(crate) fn draft_address(draft_id: &str) -> String {
    routes::wizard_audience(draft_id)
}
