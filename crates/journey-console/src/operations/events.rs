//! The live event view and the rejected events.

mod parts;
mod rejected;
mod tail;

use axum::Router;

use crate::routes;
use crate::shell::app::App;
use crate::shell::live::{change, view};

pub(crate) fn routes() -> Router<App> {
    Router::new()
        .route(routes::EVENTS, view(tail::show))
        .route(routes::REJECTED_EVENTS, view(rejected::list))
        .route(routes::REJECTED_EVENT, view(rejected::show))
        .route(routes::EVENTS_REPLAY, change(rejected::replay))
        .route(routes::EVENTS_DISCARD, change(rejected::discard))
}
