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
use journey_edit::broadcast::{PREFIX, name_of};

use crate::routes;
use crate::shell::address::path;
use crate::shell::app::App;
use crate::shell::live::{change, view};

pub(crate) fn routes() -> Router<App> {
    let step = |name: &str| format!("/console/drafts/{{draft}}/broadcast/{name}");
    let schedule = view(settings::schedule).merge(change(settings::save_schedule));
    Router::new()
        .route(routes::BROADCASTS, view(list::page))
        .route(
            routes::BROADCAST,
            view(results::page).merge(change(results::control)),
        )
        .route(routes::BROADCAST_DUPLICATE, change(create::duplicate))
        .route(routes::BROADCAST_EDIT, change(edit::open))
        .route(routes::BROADCAST_RESEND, change(create::resend))
        .route(
            routes::NEW_BROADCAST,
            view(create::page).merge(change(create::create)),
        )
        .route(
            &step("audience"),
            view(audience::page).merge(change(audience::save)),
        )
        .route(&step("count"), post(audience::count))
        .route(&step("schedule"), schedule)
        .route(
            &step("goal"),
            view(settings::goal).merge(change(settings::save_goal)),
        )
        .route(
            &step("review"),
            view(review::page).merge(change(review::send)),
        )
        .route(&step("proofread"), post(proofread::next_page))
        .route(&step("exclude"), change(proofread::exclude))
        .route(&step("copy"), view(proofread::copy))
        .route(&step("approve"), change(review::approve))
        .route(&step("duplicate"), change(create::duplicate_draft))
        .route(&step("discard"), change(create::discard))
}

/// Whether a journey is a broadcast.
pub(crate) fn is_broadcast(journey_id: &str) -> bool {
    journey_id.starts_with(PREFIX)
}

/// The page of a published broadcast.
pub(crate) fn address_of(journey_id: &str) -> String {
    routes::broadcast(name_of(journey_id))
}

/// The first step of the wizard.
pub(crate) fn draft_address(draft_id: &str) -> String {
    step_address(draft_id, "audience")
}

fn step_address(draft_id: &str, step: &str) -> String {
    path(&["console", "drafts", draft_id, "broadcast", step])
}
