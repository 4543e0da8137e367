//! What was set aside so that everything else can go on: effects that failed too often, and commands
//! that failed in the node itself.
//!
//! ```text
//!   list or one of them ─► chosen, or all that a filter finds ─► what would be done ─► what became of each
//! ```

mod afterwards;
mod choice;
mod command;
mod commands;
mod confirmation;
mod letter;
mod letters;
mod operation;

use axum::Router;
use axum::extract::State;
use axum::routing::post;
use journey_client::wire::SetAsideSum;
use maud::{Html, html};

use self::operation::IncidentOperation;
use crate::routes;
use crate::shell::app::App;
use crate::shell::live::{change, view};
use crate::shell::visit::Sent;
use crate::widgets::format::{count, counted, size};

pub(crate) fn routes() -> Router<App> {
    let mut routes = Router::new()
        .route(routes::DEAD_LETTERS, view(letters::show))
        .route(routes::DEAD_LETTER, view(letter::show))
        .route(routes::REPLAY_RESULTS, view(afterwards::show))
        .route(routes::QUARANTINE, view(commands::show))
        .route(routes::QUARANTINED_COMMAND, view(command::show));
    for operation in IncidentOperation::ALL {
        let ask = async move |State(app): State<App>, sent: Sent| {
            confirmation::ask(operation, app, sent).await
        };
        routes = routes.route(&operation.address(), post(ask)).route(
            &operation.sure_address(),
            change(move |app, sent| operation.carry_out(app, sent)),
        );
    }
    routes
}

/// How much is held, and how much may be.
fn held(sum: SetAsideSum, noun: &str) -> Html {
    html! {
        p {
            (counted(sum.count, noun)) " in all workspaces: " (size(sum.size_bytes)) " of " (size(sum.size_bytes_max))
            " " meter min="0" max=(sum.size_bytes_max) value=(sum.size_bytes) {
                (count(sum.size_bytes)) " of " (count(sum.size_bytes_max)) " bytes"
            }
        }
    }
}

#[cfg(test)]
mod tests;
