//! Publishes a text, unless it has mistakes or would write over what its author has not seen.

use futures::try_join;
use journey_client::wire::{
    CheckJourneysRequest, Document, DocumentSummary, PublishJourneysRequest,
    PublishJourneysResponse,
};
use journey_client::{Client, ClientError};
use maud::{Markup, html};

use super::draft::Draft;
use super::seen::Seen;
use super::{PUBLISH, address_of, findings, library};
use crate::format::instant;
use crate::links;
use crate::prose::prose;

/// Publishes what was written and answers in words. What the author knows of what is published
/// changes only when it went well.
pub(super) async fn publish(client: &Client, draft: &mut Draft) -> Markup {
    match attempt(client, draft).await {
        Ok(answer) => answer,
        Err(error) if error.is_retryable() => html! {
            p.bad { strong { "Publishing did not finish." } " " (prose(&error.to_string())) }
            p { "Publish again. Documents that are already live stay unchanged." }
        },
        Err(error) => {
            html! { p.bad { strong { "Nothing was published." } " " (prose(&error.to_string())) } }
        }
    }
}

async fn attempt(client: &Client, draft: &mut Draft) -> Result<Markup, ClientError> {
    let request = CheckJourneysRequest {
        files: draft.files(),
    };
    let (checked, newest) = try_join!(client.check_journeys(request), library::newest(client))?;
    if findings::are_mistakes(&checked.diagnostics) {
        return Ok(html! {
            p.bad {
                strong { "Nothing was published." } " Fix the listed errors first."
            }
        });
    }
    let unseen = unseen(draft, &checked.documents, &newest);
    if !unseen.is_empty() {
        return Ok(ask_about(&unseen));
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

/// Published documents that the text would replace and its author does not know.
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

/// Says who would be written over, and lets the author do so.
fn ask_about(unseen: &[&Document]) -> Markup {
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
        button formaction=(PUBLISH) name="over" value=(seen) { "Overwrite" }
    }
}

fn live(published: &PublishJourneysResponse) -> Markup {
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
        @for doubt in &published.diagnostics {
            p.warn { "Line " (doubt.line) ": " (prose(&doubt.message)) }
        }
    }
}
