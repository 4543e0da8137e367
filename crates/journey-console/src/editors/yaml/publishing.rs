//! Publishes a text without a review, for clusters that cannot store drafts yet. Errors, failed
//! tests, lost safeguards and versions that the author has not seen stop the publish.

use futures::try_join;
use journey_client::wire::{
    CheckJourneysRequest, Document, DocumentSummary, PublishJourneysRequest,
    PublishJourneysResponse, PublishRisk,
};
use journey_client::{Client, ClientError};
use journey_dry_run::Verdict;
use maud::{Html, html};

use super::analysis::error_text;
use super::draft::Draft;
use super::seen::Seen;
use super::state::WriteState;
use super::{address_of, findings, library};
use crate::routes;
use crate::shell::address::with_query;
use crate::widgets::format::{counted, instant};
use crate::widgets::links;
use crate::widgets::prose::prose;

/// Publishes the text and returns the result. Only a successful publish updates the seen versions.
pub(super) async fn publish(
    client: &Client,
    state: &WriteState,
    draft: &mut Draft,
    accepts_risks: bool,
) -> Html {
    match attempt(client, state, draft, accepts_risks).await {
        Ok(result) => result,
        Err(error) if error.is_retryable() => html! {
            p.bad { strong { "Publishing did not finish." } " " (prose(&error_text(error))) }
            p { "Publish again. Documents that are already live stay unchanged." }
        },
        Err(error) => {
            html! { p.bad { strong { "Nothing was published." } " " (prose(&error_text(error))) } }
        }
    }
}

async fn attempt(
    client: &Client,
    state: &WriteState,
    draft: &mut Draft,
    accepts_risks: bool,
) -> Result<Html, ClientError> {
    let request = CheckJourneysRequest {
        files: draft.files(),
    };
    let (checked, newest) = try_join!(client.check_journeys(request), library::newest(client))?;
    if findings::has_errors(&checked.diagnostics) {
        return Ok(html! {
            p.bad {
                strong { "Nothing was published." } " Fix the listed errors first."
            }
        });
    }
    let unseen = unseen(draft, &checked.documents, &newest);
    if !unseen.is_empty() {
        return Ok(confirm_overwrite(&unseen));
    }
    if !accepts_risks {
        let tested = state.run_tests(client, &draft.text, &checked.documents);
        let problem = test_problem(tested.await?);
        if problem.is_some() || !checked.risks.is_empty() {
            return Ok(confirm_risks(
                &problem.unwrap_or_default(),
                &checked.risks,
                draft,
            ));
        }
    }
    let request = PublishJourneysRequest {
        files: draft.files(),
    };
    let published = client.publish_journeys(request).await?;
    for document in &published.documents {
        draft
            .seen
            .note(&document.kind, &document.id, document.version);
    }
    Ok(live(&published))
}

/// The published versions that the text would replace, and that its author has not seen.
pub(super) fn unseen<'d>(
    draft: &Draft,
    written: &[DocumentSummary],
    newest: &'d [Document],
) -> Vec<&'d Document> {
    let replaces = |document: &Document| {
        written.iter().any(|written| {
            (&written.kind, &written.id) == (&document.kind, &document.id)
                && written.hash != document.hash
        })
    };
    let is_known = |document: &Document| draft.seen.has(document) || draft.over.has(document);
    let unseen = newest.iter().filter(|it| replaces(it) && !is_known(it));
    unseen.collect()
}

/// Why the tests stop the publish, if they do.
fn test_problem(tested: Result<Vec<Verdict>, String>) -> Option<String> {
    let verdicts = match tested {
        Ok(verdicts) => verdicts,
        Err(reason) => return Some(format!("The tests did not run: {reason}")),
    };
    let n_failed = verdicts.iter().filter(|it| !it.has_passed()).count();
    (n_failed > 0).then(|| {
        format!(
            "{} failed. See Tests for details.",
            counted(n_failed as u64, "test")
        )
    })
}

/// Lets the author publish anyway. The button repeats an earlier decision to overwrite.
fn confirm_risks(problem: &str, risks: &[PublishRisk], draft: &Draft) -> Html {
    let action = with_query(routes::YAML_PUBLISH, &[("tests", "ignore")]);
    html! {
        p.bad { strong { "Nothing was published." } " " (prose(problem)) }
        (crate::editors::risks::callout(risks))
        button formaction=(action) name="over" value=(draft.over) { "Publish anyway" }
    }
}

/// Lists the versions that would be overwritten, and lets the author confirm.
fn confirm_overwrite(unseen: &[&Document]) -> Html {
    let seen: Seen = unseen.iter().copied().collect();
    html! {
        p.bad {
            strong { "Nothing was published." } " Your draft would overwrite versions that you have not seen:"
        }
        ul { @for document in unseen { li {
            (document.kind) " " strong { (document.id) } ", version " (document.version)
            ", published " (instant(document.published_at.as_ref()))
            @if !document.file.is_empty() { " from " (document.file) }
            " — "
            a href=(address_of(&document.kind, &document.id)) target="_blank" { "view" }
        } } }
        button formaction=(routes::YAML_PUBLISH) name="over" value=(seen) { "Overwrite" }
    }
}

fn live(published: &PublishJourneysResponse) -> Html {
    let is_new = published
        .documents
        .iter()
        .any(|document| !document.unchanged);
    html! {
        p data-published { strong.good {
            @if is_new { "Published and live on all nodes." }
            @else { "No changes to publish." }
        } }
        ul { @for document in &published.documents { li {
            (document.kind) " "
            @if document.kind == "journey" { (links::journey(&document.id)) }
            @else { strong { (document.id) } }
            ": "
            @if document.unchanged { "unchanged, version " } @else { "now version " }
            (document.version)
        } } }
        @if !published.notes.is_empty() {
            ul { @for note in &published.notes { li { (prose(note)) } } }
        }
        @for warning in &published.diagnostics {
            p.warn { "Line " (warning.line) ": " (prose(&warning.message)) }
        }
    }
}
