//! Dead letters, which have used up their retries, and quarantined commands, which failed in the node.
//!
//! ```text
//!   list or details ─► selection, by id or by filter ─► confirmation with a dry run ─► results
//! ```

mod action;
mod confirmation;
mod dead_letters;
mod quarantine;
mod replay_results;
mod selection;

use axum::Router;
use axum::extract::State;
use axum::routing::post;

use crate::routes;
use crate::shell::app::App;
use crate::shell::live::{change, view};
use crate::shell::visit::Sent;

pub(crate) fn routes() -> Router<App> {
    let mut router = Router::new()
        .route(routes::DEAD_LETTERS, view(dead_letters::list))
        .route(routes::DEAD_LETTER, view(dead_letters::show))
        .route(routes::REPLAY_RESULTS, view(replay_results::show))
        .route(routes::QUARANTINE, view(quarantine::list))
        .route(routes::QUARANTINED_COMMAND, view(quarantine::show));
    for action in action::DEAD_LETTERS.into_iter().chain(action::QUARANTINE) {
        let confirm =
            move |State(app): State<App>, sent: Sent| confirmation::show(action, app, sent);
        let apply = change(move |app, sent| action.apply(app, sent));
        router = router.route(action.route, post(confirm));
        router = router.route(action.confirmed_route, apply);
    }
    router
}

#[cfg(test)]
mod tests;
