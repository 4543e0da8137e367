//! Process mining: the process map, heat maps and anomalies.
//!
//! ```text
//!   Query ─► the archive, with the permissions of the caller ─► analysis ─► cache ─► page
//! ```

mod analysis;
mod anomalies;
mod heat_maps;
mod process_map;
mod query;

use std::sync::Arc;

use axum::Router;
use maud::{Html, html};

use self::query::Query;
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::view;
use crate::shell::page::{Page, Section};

/// Each caller has its own routes, so callers never share a cached result.
pub(crate) fn routes() -> Router<App> {
    let (state, cache) = (Arc::default(), Arc::default());
    let process_map = move |app, visit| process_map::show(Arc::clone(&state), app, visit);
    let heat_maps = move |app, visit| heat_maps::show(Arc::clone(&cache), app, visit);
    Router::new()
        .route(routes::PROCESS_MAP, view(process_map))
        .route(routes::HEAT_MAP, view(heat_maps))
        .route(routes::ANOMALIES, view(anomalies::show))
}

/// The page keeps the form and the links, so that the user can correct the query.
fn error_page(current: &str, query: &Query, fault: &Fault) -> Page {
    let main = html! {
        (heading(current, query.workspace()))
        (query.form())
        p.trouble role="alert" { (fault.text()) }
    };
    Page::new(Section::Discovery, "Process mining", main)
}

fn heading(current: &str, workspace: &str) -> Html {
    html! {
        h1 { "Process mining" }
        nav.tools aria-label="Process mining" {
            @for (route, name) in [(routes::PROCESS_MAP, "Process map"), (routes::HEAT_MAP, "Heat maps"), (routes::ANOMALIES, "Anomalies")] {
                a href=(with_query(route, &[("workspace", workspace)]))
                    aria-current=[(route == current).then_some("page")] { (name) }
            }
        }
    }
}
