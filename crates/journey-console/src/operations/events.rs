//! The live event view and the rejected events.

mod parts;
mod rejected;
mod tail;

use axum::Router;

use self::rejected::Change;
use crate::routes;
use crate::shell::app::App;
use crate::shell::live::{change, view};

pub(crate) fn routes() -> Router<App> {
    let replay = |app, sent| rejected::apply(Change::Replay, app, sent);
    let discard = |app, sent| rejected::apply(Change::Discard, app, sent);
    Router::new()
        .route(routes::EVENTS, view(tail::show))
        .route(routes::REJECTED_EVENTS, view(rejected::list))
        .route(routes::REJECTED_EVENT, view(rejected::show))
        .route(routes::EVENTS_REPLAY, change(replay))
        .route(routes::EVENTS_DISCARD, change(discard))
}
