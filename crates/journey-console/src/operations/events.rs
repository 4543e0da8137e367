//! The live event view and the rejected events.

mod parts;
mod rejected;
mod tail;

use axum::Router;

use self::parts::{DISCARD, LIVE, REJECTED, REPLAY};
use crate::shell::app::App;
use crate::shell::live::{change, view};

pub(crate) fn routes() -> Router<App> {
    Router::new()
        .route(LIVE, view(tail::show))
        .route(REJECTED, view(rejected::list))
        .route("/console/events/rejected/{id}", view(rejected::show))
        .route(REPLAY, change(rejected::replay))
        .route(DISCARD, change(rejected::discard))
}
