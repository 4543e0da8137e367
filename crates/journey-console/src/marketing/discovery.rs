//! What people really do: the map, heat maps of pages, and what is different today.
//!
//! ```text
//!   Question ─► the archive, as the caller may read it ─► Analysis ─► kept for a minute ─► page
//! ```

mod changes;
mod map;
mod question;
mod reading;
mod zones;

use std::sync::Arc;

use axum::Router;
use maud::{Html, html};

use self::question::Question;
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::view;
use crate::shell::page::{Page, Section};

/// Each caller has routes of its own, so nobody is shown what another has read.
pub(crate) fn routes() -> Router<App> {
    let (maps, zones) = (
        Arc::new(map::State::default()),
        Arc::new(zones::State::default()),
    );
    Router::new()
        .route(
            routes::PROCESS_MAP,
            view(move |app, visit| map::show(Arc::clone(&maps), app, visit)),
        )
        .route(
            routes::HEAT_MAP,
            view(move |app, visit| zones::show(Arc::clone(&zones), app, visit)),
        )
        .route(routes::ANOMALIES, view(changes::show))
}

/// Whoever may not read the archive, or has mistyped, still has the form and the other pages.
fn refused(current: &str, question: &Question, fault: &Fault) -> Page {
    let main = html! {
        (heading(current, question.workspace()))
        (question.form())
        p.trouble role="alert" { (fault.text()) }
    };
    Page::new(Section::Discovery, "Process mining", main)
}

fn heading(current: &str, workspace: &str) -> Html {
    html! {
        h1 { "Process mining" }
        nav.tools aria-label="Process mining" {
            @for (address, name) in [(routes::PROCESS_MAP, "Process map"), (routes::HEAT_MAP, "Heat maps"), (routes::ANOMALIES, "Anomalies")] {
                a href=(with_query(address, &[("workspace", workspace)]))
                    aria-current=[(address == current).then_some("page")] { (name) }
            }
        }
    }
}
