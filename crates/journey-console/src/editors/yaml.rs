//! The YAML editor, with its problems, previews and tests beside it. It shows a draft on the cluster, or at
//! `/console/write` a text that only the browser keeps.
//!
//! ```text
//!   form ─► Draft ─┬─► the node's check ──────────────► problems, diagrams
//!                  └─► Runnable, with published documents ─► messages, tests, simulation
//! ```
//!
//! Never publishes by itself, and runs journeys only in a [`runner::Runner`].

mod analysis;
pub(crate) mod draft;
mod dry_run;
pub(crate) mod example;
mod findings;
mod layout;
pub(crate) mod library;
pub(crate) mod messages;
mod opening;
mod place;
mod publishing;
mod runnable;
mod runner;
mod seen;
mod simulated;
mod simulation;
pub(crate) mod state;
mod stored;
pub(crate) mod test_send;
pub(crate) mod verdicts;

use std::sync::Arc;

use axum::Router;
use axum::extract::{DefaultBodyLimit, State};
use axum::response::{IntoResponse as _, Redirect, Response};
use axum::routing::{MethodRouter, post};
use maud::{Html, html};

use self::analysis::{Analysis, error_message, error_text};
use self::draft::Draft;
use self::layout::EditorPage;
use self::state::WriteState;
use self::stored::Stored;
use crate::editors::drafts;
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::WRITTEN_SIZE_BYTES_MAX;
use crate::shell::live::view;
use crate::shell::page::Page;
use crate::shell::visit::Visit;

/// The action of a button. Every action also saves and validates the text.
#[derive(Clone, Copy)]
enum Action {
    Validate,
    Simulate,
    SendTest,
    Review,
    Publish,
    Copy,
}

pub(crate) fn routes() -> Router<App> {
    let state = Arc::new(WriteState::default());
    let on = |action: Action| -> MethodRouter<App> {
        let state = Arc::clone(&state);
        post(
            async move |State(app): State<App>, visit: Visit, draft: Draft| {
                Box::pin(submit(&state, &app, &visit, draft, action)).await
            },
        )
    };
    let editor = || {
        let state = Arc::clone(&state);
        view(move |app, visit| open(Arc::clone(&state), app, visit)).merge(on(Action::Validate))
    };
    Router::new()
        .route(routes::YAML, editor())
        .route(routes::YAML_SIMULATE, on(Action::Simulate))
        .route(routes::YAML_TEST, on(Action::SendTest))
        .route(routes::DRAFT_YAML, editor())
        .route(routes::DRAFT_YAML_SIMULATE, on(Action::Simulate))
        .route(routes::DRAFT_YAML_TEST, on(Action::SendTest))
        .route(routes::YAML_PUBLISH, on(Action::Publish))
        .route(routes::YAML_REVIEW, on(Action::Review))
        .route(routes::DRAFT_YAML_COPY, on(Action::Copy))
        .layer(DefaultBodyLimit::max(WRITTEN_SIZE_BYTES_MAX))
}

/// The URL of the editor for a published document.
pub(crate) fn address_of(kind: &str, id: &str) -> String {
    match kind {
        "journey" => with_query(routes::YAML, &[("journey", id)]),
        _ => with_query(routes::YAML, &[("document", &format!("{kind}:{id}"))]),
    }
}

/// The text in the editor, with the results of the last action.
struct Written {
    draft: Draft,
    /// The result of publishing or of a test send.
    outcome: Option<Html>,
    simulated: Option<Html>,
    /// The draft on the cluster, if the editor shows one.
    stored: Option<Stored>,
}

impl Written {
    /// The URL of an action: `route` for a text in the browser, and `of_draft` for a stored draft.
    fn url(&self, route: &str, of_draft: fn(&str) -> String) -> String {
        let stored = self.stored.as_ref();
        stored.map_or_else(|| route.to_owned(), |stored| of_draft(&stored.draft.id))
    }

    const fn alone(draft: Draft) -> Self {
        Self {
            draft,
            outcome: None,
            simulated: None,
            stored: None,
        }
    }
}

async fn open(state: Arc<WriteState>, app: App, visit: Visit) -> Result<Page, Fault> {
    if visit.param("draft").is_empty() {
        let (name, draft) = opening::open(&app.client, &visit).await?;
        return Ok(page(&state, &app, &visit, &name, &Written::alone(draft)).await);
    }
    let (draft, conflict) = (drafts::open(&app, &visit).await?, None);
    let mut written = Written::alone(Draft::default());
    written.draft.text.clone_from(&draft.text);
    written.stored = Some(Stored { draft, conflict });
    Ok(page(&state, &app, &visit, "", &written).await)
}

async fn page(state: &WriteState, app: &App, visit: &Visit, name: &str, written: &Written) -> Page {
    let may_check = visit.may_get(routes::DRAFT_REVIEW);
    let may_test = may_check && visit.may_post(routes::YAML_TEST);
    let analysis = if may_check {
        let test_url = written.url(routes::YAML_TEST, routes::draft_yaml_test);
        let test_url = may_test.then_some(test_url.as_str());
        Analysis::of(app, state, &written.draft, test_url).await
    } else {
        Analysis::unchecked(state, &written.draft.text).await
    };
    let layout = EditorPage {
        name,
        written,
        analysis: &analysis,
        may_check,
        may_save: visit.may_post(routes::CANVAS_SAVE),
        may_test,
        may_read_customers: visit.may_get(routes::CUSTOMERS),
    };
    layout.page()
}

/// Responds with the same page and the typed text, so that no failure loses the text.
async fn submit(
    state: &WriteState,
    app: &App,
    visit: &Visit,
    draft: Draft,
    action: Action,
) -> Result<Response, Fault> {
    let mut written = Written::alone(draft);
    if !visit.param("draft").is_empty() && !matches!(action, Action::Copy) {
        written.stored = Some(stored::save(app, visit, &written.draft).await?);
    }
    let draft = &mut written.draft;
    match action {
        Action::Validate => {}
        Action::Simulate => {
            written.simulated = Some(match draft.events.take() {
                Some(events) => simulation::simulated(state, app, draft, events).await,
                None => error_message("Choose an event file first."),
            });
        }
        Action::Copy => {
            let url = stored::copy(app, visit, draft).await?;
            return Ok(Redirect::to(&url).into_response());
        }
        Action::SendTest => written.outcome = Some(send_test(state, app, draft).await),
        Action::Review => match stored::review_url(app, draft).await {
            Ok(Some(url)) => return Ok(Redirect::to(&url).into_response()),
            Ok(None) => written.outcome = Some(error_message("Fix the listed errors first.")),
            Err(error) => {
                let reason = error_text(error);
                written.outcome = Some(html! {
                    (error_message(&format!("The text cannot be stored as a draft for the review. {reason}")))
                    button formaction=(routes::YAML_PUBLISH) { "Publish without review" }
                });
            }
        },
        Action::Publish => {
            let accepts_risks = visit.query("tests") == "ignore";
            let outcome = publishing::publish(&app.client, state, draft, accepts_risks);
            written.outcome = Some(outcome.await);
        }
    }
    let page = page(state, app, visit, "", &written).await;
    let html = page
        .for_user(visit.user())
        .into_html(None, visit.may_change());
    Ok(html.into_response())
}

async fn send_test(state: &WriteState, app: &App, draft: &Draft) -> Html {
    let sent = async {
        let previews = analysis::previews(app, state, draft).await?;
        draft.test.send(&app.client, &previews).await
    };
    match sent.await {
        Ok(text) => html! { p.good role="status" { (text) } },
        Err(reason) => error_message(&reason),
    }
}

#[cfg(test)]
mod tests;
