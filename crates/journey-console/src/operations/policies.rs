//! The policies page: deferred and skipped messages, global variables and the rules.

mod global_variables;
mod reports;
pub(crate) mod rules;
mod skip_reasons;

use axum::Router;
use futures::join;
use journey_client::wire::ListContextRequest;
use maud::html;

use crate::operations::parts::or_error;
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
        .route(routes::GLOBAL_HOLDOUT, view(reports::global_holdout))
        .route(routes::BAD_OUTCOMES, view(reports::bad_outcomes))
        .route(routes::SKIPPED_DOWNLOAD, file(skip_reasons::download))
        .route(routes::GLOBAL_VARIABLES, change(global_variables::set))
}

async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let (skipped, variables, published) = join!(
        skip_reasons::load(&app.client),
        app.client.list_context(ListContextRequest::default()),
        rules::load(&app.client),
    );
    let main = html! {
        h1 { "Policies" }
        h2 { "Held messages" }
        (or_error(skipped, |it| skip_reasons::section(&it)))
        h2 { "Global variables" }
        (or_error(variables, |it| global_variables::section(&it.facts, &visit)))
        h2 { "Rules" }
        (or_error(published, |it| rules::section(&it, &visit)))
    };
    Ok(Page::new(Section::Policies, "Policies", main).live())
}

#[cfg(test)]
mod tests;
