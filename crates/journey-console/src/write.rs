//! The page on which authors write: what their text means stands beside it, and goes live from
//! there.
//!
//! ```text
//!   form ─► Draft ─┬─► the node's check ──────────────► findings, pictures
//!                  └─► Runnable, with published documents ─► messages, tests, simulation
//! ```
//!
//! Never publishes by itself, and runs journeys only in a [`runner::Runner`].

mod draft;
mod dry_run;
pub(crate) mod example;
mod findings;
mod layout;
pub(crate) mod library;
mod meaning;
pub(crate) mod messages;
mod opening;
mod place;
mod publishing;
mod runnable;
mod runner;
mod seen;
mod simulated;
mod simulation;
mod state;
pub(crate) mod test_send;
mod verdicts;

use std::sync::Arc;

use axum::Router;
use axum::extract::{DefaultBodyLimit, State};
use axum::response::{IntoResponse as _, Response};
use axum::routing::post;
use maud::{Markup, html};

use self::draft::Draft;
use self::layout::WriteLayout;
use self::meaning::{Meaning, trouble};
use self::state::WriteState;
use crate::address::with_query;
use crate::app::App;
use crate::fault::Fault;
use crate::limits::WRITTEN_SIZE_BYTES_MAX;
use crate::live::view;
use crate::page::Page;
use crate::visit::Visit;

const WRITE: &str = "/console/write";
const PUBLISH: &str = "/console/write/publish";
const SIMULATE: &str = "/console/write/simulate";
const TEST: &str = "/console/write/test";

pub(crate) fn routes() -> Router<App> {
    let state = Arc::new(WriteState::default());
    let [opening, checking, publishing, simulating, testing] = [(); 5].map(|()| Arc::clone(&state));
    let open = view(move |app, visit| open(Arc::clone(&opening), app, visit));
    let check = async move |State(app): State<App>, visit: Visit, draft: Draft| {
        answer(&checking, &app, &visit, Written::alone(draft)).await
    };
    let publish = async move |State(app): State<App>, visit: Visit, draft: Draft| {
        publish(&publishing, &app, &visit, draft).await
    };
    let simulate = async move |State(app): State<App>, visit: Visit, draft: Draft| {
        simulate(&simulating, &app, &visit, draft).await
    };
    let test = async move |State(app): State<App>, visit: Visit, draft: Draft| {
        send_test(&testing, &app, &visit, draft).await
    };
    Router::new()
        .route(WRITE, open.post(check))
        .route(PUBLISH, post(publish))
        .route(SIMULATE, post(simulate))
        .route(TEST, post(test))
        .layer(DefaultBodyLimit::max(WRITTEN_SIZE_BYTES_MAX))
}

/// The address at which a published document can be changed.
pub(crate) fn address_of(kind: &str, id: &str) -> String {
    match kind {
        "journey" => with_query(WRITE, &[("journey", id)]),
        _ => with_query(WRITE, &[("document", &format!("{kind}:{id}"))]),
    }
}

/// A text, with what there is to say beside its meaning.
struct Written {
    draft: Draft,
    /// The result of publishing or of a test send.
    said: Option<Markup>,
    simulated: Option<Markup>,
}

impl Written {
    const fn alone(draft: Draft) -> Self {
        Self {
            draft,
            said: None,
            simulated: None,
        }
    }
}

async fn open(state: Arc<WriteState>, app: App, visit: Visit) -> Result<Page, Fault> {
    let (name, draft) = opening::open(&app.client, &visit).await?;
    let meaning = Meaning::of(&app, &state, &draft, visit.may_change().then_some(TEST)).await;
    let layout = WriteLayout {
        name: &name,
        written: &Written::alone(draft),
        meaning: &meaning,
        may_change: visit.may_change(),
    };
    Ok(layout.page())
}

/// The same page with what was typed, and what it means.
async fn answer(state: &WriteState, app: &App, visit: &Visit, written: Written) -> Response {
    let test_action = visit.may_change().then_some(TEST);
    let meaning = Meaning::of(app, state, &written.draft, test_action).await;
    let layout = WriteLayout {
        name: "",
        written: &written,
        meaning: &meaning,
        may_change: visit.may_change(),
    };
    let page = layout.page().into_html(None, visit.may_change());
    page.into_response()
}

async fn publish(state: &WriteState, app: &App, visit: &Visit, mut draft: Draft) -> Response {
    let said = if visit.may_change() {
        let ignores_tests = visit.asked("tests") == "ignore";
        publishing::publish(&app.client, state, &mut draft, ignores_tests).await
    } else {
        // Not as a page of its own: the text would be lost with it.
        trouble(Fault::not_allowed().text())
    };
    let written = Written {
        said: Some(said),
        ..Written::alone(draft)
    };
    answer(state, app, visit, written).await
}

async fn send_test(state: &WriteState, app: &App, visit: &Visit, draft: Draft) -> Response {
    let sent = async {
        if !visit.may_change() {
            return Err(Fault::not_allowed().text().to_owned());
        }
        let previews = meaning::previews(app, state, &draft).await?;
        draft.test.send(&app.client, &previews).await
    };
    let said = match sent.await {
        Ok(text) => html! { p.good role="status" { (text) } },
        Err(reason) => trouble(&reason),
    };
    let written = Written {
        said: Some(said),
        ..Written::alone(draft)
    };
    answer(state, app, visit, written).await
}

async fn simulate(state: &WriteState, app: &App, visit: &Visit, mut draft: Draft) -> Response {
    let simulated = match draft.events.take() {
        Some(events) => simulation::simulated(state, app, &draft, events).await,
        None => trouble("Choose an event file first."),
    };
    let written = Written {
        simulated: Some(simulated),
        ..Written::alone(draft)
    };
    answer(state, app, visit, written).await
}

#[cfg(test)]
mod tests;
