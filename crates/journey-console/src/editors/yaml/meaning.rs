//! What a text means: mistakes, pictures, messages and tests, each as a part of the page.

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

/// The parts; `None` where there is nothing to say before the mistakes are mended.
#[derive(Debug)]
pub(super) struct Meaning {
    pub(super) findings: Html,
    pub(super) pictures: Option<Html>,
    pub(super) messages: Option<Html>,
    pub(super) tests: Option<Html>,
}

impl Meaning {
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
            Err(error) => return Self::unknown(trouble(&error_text(error))),
        };
        let known = Self::unknown(findings::list(&draft.text, &checked));
        let pictures = pictures(state, &draft.text);
        if findings::are_mistakes(&checked.diagnostics) {
            let pictures = pictures.await;
            return Self { pictures, ..known };
        }
        let cards = Cards {
            frames: &app.frames,
            test_action,
        };
        let (pictures, (messages, tests)) =
            join(pictures, played(app, state, draft, &checked, cards)).await;
        Self {
            pictures,
            messages: Some(messages),
            tests: Some(tests),
            ..known
        }
    }

    /// For a user who may not check a text.
    pub(super) async fn unchecked(state: &WriteState, text: &str) -> Self {
        let findings =
            html! { p.quiet { "Not checked. This needs the role " code { "author" } "." } };
        Self {
            pictures: pictures(state, text).await,
            ..Self::unknown(findings)
        }
    }

    pub(super) const fn unknown(findings: Html) -> Self {
        Self {
            findings,
            pictures: None,
            messages: None,
            tests: None,
        }
    }
}

pub(super) fn error_text(error: ClientError) -> String {
    Fault::from(error).text().to_owned()
}

/// Why something is not shown.
pub(super) fn trouble(reason: &str) -> Html {
    html! { p.bad { (prose(reason)) } }
}

/// Every journey that can be read, as a picture.
async fn pictures(state: &WriteState, text: &str) -> Option<Html> {
    let text = text.to_owned();
    let pictures = state.dry_runs.run(move |_| draw_all(&text));
    pictures
        .await
        .unwrap_or_else(|reason| Some(trouble(&reason)))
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

/// Messages and tests of a text without mistakes.
async fn played(
    app: &App,
    state: &WriteState,
    draft: &Draft,
    checked: &CheckJourneysResponse,
    cards: Cards<'_>,
) -> (Html, Html) {
    let around = state
        .library
        .around(&app.client, &draft.text, &checked.documents);
    let (around, (reader, unlike)) = join(around, draft.example.reader(&app.client)).await;
    let outcome = match around {
        Ok(around) => {
            let text = draft.text.clone();
            let work = move |is_over| dry_run(&text, around, &reader, &is_over);
            state.dry_runs.run(work).await.flatten()
        }
        Err(error) => Err(error_text(error)),
    };
    let told = unlike.map(|reason| trouble(&reason));
    match outcome {
        Ok(DryRun { messages, verdicts }) => (
            html! { (told.unwrap_or_default()) (cards.all(&messages)) },
            verdicts.map_or_else(|reason| trouble(&reason), |it| verdicts::list(&it)),
        ),
        Err(reason) => (trouble(&reason), trouble(&reason)),
    }
}
