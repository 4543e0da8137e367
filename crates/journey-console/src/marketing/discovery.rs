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
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::view;
use crate::shell::page::{Page, Section};

const MAP: &str = "/console/discovery";
const ZONES: &str = "/console/discovery/zones";
const CHANGES: &str = "/console/discovery/changes";

/// Each caller has routes of its own, so nobody is shown what another has read.
pub(crate) fn routes() -> Router<App> {
    let (maps, zones) = (
        Arc::new(map::State::default()),
        Arc::new(zones::State::default()),
    );
    Router::new()
        .route(
            MAP,
            view(move |app, visit| map::show(Arc::clone(&maps), app, visit)),
        )
        .route(
            ZONES,
            view(move |app, visit| zones::show(Arc::clone(&zones), app, visit)),
        )
        .route(CHANGES, view(changes::show))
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
            @for (address, name) in [(MAP, "Process map"), (ZONES, "Heat maps"), (CHANGES, "Anomalies")] {
                a href=(with_query(address, &[("workspace", workspace)]))
                    aria-current=[(address == current).then_some("page")] { (name) }
            }
        }
    }
}
