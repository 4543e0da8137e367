//! The analysis of a text: its problems, diagrams, messages and tests, each as a part of the page.

use futures::future::join;
use journey_client::ClientError;
use journey_client::wire::{CheckJourneysRequest, CheckJourneysResponse};
use journey_dry_run::Preview;
use maud::{Html, html};

use super::draft::Draft;
use super::dry_run::{DryRun, dry_run};
use super::messages::Cards;
use super::runnable::Runnable;
use super::state::WriteState;
use super::{findings, verdicts};
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::widgets::graph::draw_all;
use crate::widgets::prose::prose;

/// A part is `None` while errors in the text prevent it.
#[derive(Debug)]
pub(super) struct Analysis {
    pub(super) findings: Html,
    pub(super) diagrams: Option<Html>,
    pub(super) messages: Option<Html>,
    pub(super) tests: Option<Html>,
}

impl Analysis {
    /// Checks and dry-runs a text. Emails get a test button if there is a `test_action`.
    pub(super) async fn of(
        app: &App,
        state: &WriteState,
        draft: &Draft,
        test_action: Option<&str>,
    ) -> Self {
        let request = CheckJourneysRequest {
            files: draft.files(),
        };
        let checked = match app.client.check_journeys(request).await {
            Ok(checked) => checked,
            Err(error) => return Self::unknown(error_message(&error_text(error))),
        };
        let known = Self::unknown(findings::list(&draft.text, &checked));
        let diagrams = diagrams(state, &draft.text);
        if findings::has_errors(&checked.diagnostics) {
            let diagrams = diagrams.await;
            return Self { diagrams, ..known };
        }
        let cards = Cards {
            frames: &app.frames,
            test_action,
        };
        let (diagrams, (messages, tests)) = join(
            diagrams,
            messages_and_tests(app, state, draft, &checked, cards),
        )
        .await;
        Self {
            diagrams,
            messages: Some(messages),
            tests: Some(tests),
            ..known
        }
    }

    /// For a user who may not check a text.
    pub(super) async fn unchecked(state: &WriteState, text: &str) -> Self {
        let findings = html! { p.quiet { "Not checked. Only authors can validate a text." } };
        Self {
            diagrams: diagrams(state, text).await,
            ..Self::unknown(findings)
        }
    }

    pub(super) const fn unknown(findings: Html) -> Self {
        Self {
            findings,
            diagrams: None,
            messages: None,
            tests: None,
        }
    }
}

pub(super) fn error_text(error: ClientError) -> String {
    Fault::from(error).text().to_owned()
}

/// The error that replaces a part.
pub(super) fn error_message(reason: &str) -> Html {
    html! { p.bad { (prose(reason)) } }
}

/// The diagrams of the journeys that can be parsed.
async fn diagrams(state: &WriteState, text: &str) -> Option<Html> {
    let text = text.to_owned();
    let diagrams = state.dry_runs.run(move |_| draw_all(&text));
    diagrams
        .await
        .unwrap_or_else(|reason| Some(error_message(&reason)))
}

/// The messages of a text for the chosen customer, or why they cannot be rendered.
pub(super) async fn previews(
    app: &App,
    state: &WriteState,
    draft: &Draft,
) -> Result<Vec<Preview>, String> {
    let request = CheckJourneysRequest {
        files: draft.files(),
    };
    let checked = app.client.check_journeys(request).await;
    let documents = checked.map_err(error_text)?.documents;
    let around = state.library.around(&app.client, &draft.text, &documents);
    let around = around.await.map_err(error_text)?;
    let (reader, problem) = draft.example.reader(&app.client).await;
    problem.map_or(Ok(()), Err)?;
    let text = draft.text.clone();
    let work = move |_| {
        let runnable = Runnable::new(&text, around);
        runnable.map(|it| journey_dry_run::previews(&it.compiled, &reader))
    };
    state.dry_runs.run(work).await.flatten()
}

/// The message previews and the test results of a text without errors.
async fn messages_and_tests(
    app: &App,
    state: &WriteState,
    draft: &Draft,
    checked: &CheckJourneysResponse,
    cards: Cards<'_>,
) -> (Html, Html) {
    let around = state
        .library
        .around(&app.client, &draft.text, &checked.documents);
    let (around, (reader, customer_error)) = join(around, draft.example.reader(&app.client)).await;
    let outcome = match around {
        Ok(around) => {
            let text = draft.text.clone();
            let work = move |is_over| dry_run(&text, around, &reader, &is_over);
            state.dry_runs.run(work).await.flatten()
        }
        Err(error) => Err(error_text(error)),
    };
    let customer_error = customer_error.map(|reason| error_message(&reason));
    match outcome {
        Ok(DryRun { messages, verdicts }) => (
            html! { (customer_error.unwrap_or_default()) (cards.all(&messages)) },
            verdicts.map_or_else(|reason| error_message(&reason), |it| verdicts::list(&it)),
        ),
        Err(reason) => (error_message(&reason), error_message(&reason)),
    }
}
