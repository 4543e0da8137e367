//! Policies: what they hold back, the rules themselves, and global variables that journeys read.

mod bad_outcomes;
mod global_holdout;
mod global_variables;
mod held_back;
pub(crate) mod rules;

use axum::Router;
use futures::join;
use maud::html;

use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::{change, view};
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::download::file;

pub(crate) fn routes() -> Router<App> {
    Router::new()
        .route(routes::POLICIES, view(show))
        .route(routes::GLOBAL_HOLDOUT, view(global_holdout::show))
        .route(routes::BAD_OUTCOMES, view(bad_outcomes::show))
        .route(routes::SKIPPED_DOWNLOAD, file(held_back::download))
        .route(routes::GLOBAL_VARIABLES, change(global_variables::set))
}

/// Each part stands for itself: one that cannot be had now says so.
async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let (held_back, facts, published) = join!(
        held_back::today(&app.client),
        global_variables::facts(&app.client),
        rules::published(&app.client),
    );
    let main = html! {
        h1 { "Policies" }
        h2 { "Held messages" }
        @match &held_back {
            Ok(skip_reasons) => (held_back::section(skip_reasons)),
            Err(error) => p.trouble { (error) }
        }
        h2 { "Global variables" }
        @match &facts {
            Ok(facts) => (global_variables::section(facts, visit.may_change())),
            Err(error) => p.trouble { (error) }
        }
        h2 { "Rules" }
        @match &published {
            Ok(published) => (rules::section(published)),
            Err(error) => p.trouble { (error) }
        }
    };
    Ok(Page::new(Section::Policies, "Policies", main).live())
}

#[cfg(test)]
mod tests;
