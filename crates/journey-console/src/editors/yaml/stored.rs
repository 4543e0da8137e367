//! Saves and copies the text as a draft on the cluster, and starts its review.

use journey_client::{ClientError, wire};
use maud::{Html, html};

use super::draft::Draft;
use super::findings;
use crate::editors::drafts::{self, OpenDraft, published};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::visit::Visit;

/// The draft that the editor shows, and why the typed text is not saved in it.
pub(super) struct Stored {
    pub(super) draft: OpenDraft,
    pub(super) conflict: Option<Html>,
}

/// Saves the typed text. After a conflict the form keeps its revision, so it can never overwrite.
pub(super) async fn save(app: &App, visit: &Visit, typed: &Draft) -> Result<Stored, Fault> {
    let id = visit.param("draft").to_owned();
    if !visit.may_post(routes::CANVAS_SAVE) {
        let (draft, conflict) = (drafts::open(app, visit).await?, None);
        let revision = typed.revision;
        let draft = OpenDraft { revision, ..draft };
        return Ok(Stored { draft, conflict });
    }
    let request = wire::SaveDraftRequest {
        id: id.clone(),
        revision: typed.revision,
        text: typed.text.clone(),
        bases: Vec::new(),
    };
    match app.client.save_draft(request).await {
        Err(error) if error.is_conflict() || error.is_not_found() => {}
        saved => {
            let (draft, conflict) = (saved?, None);
            return Ok(Stored { draft, conflict });
        }
    }
    let newer = drafts::find(app, visit).await?;
    let conflict = html! { div.callout.bad data-conflict role="alert" {
        p {
            strong { "Your text is not saved. " }
            @if let Some(newer) = &newer { (drafts::last_change(newer)) "." }
            @else { "This draft has been published or discarded." }
        }
        div.actions {
            button formaction=(routes::draft_yaml_copy(&id)) { "Save a copy" }
            @if newer.is_some() {
                a.button data-discard href=(routes::draft_yaml(&id)) { "Load the latest version" }
            }
        }
    } };
    let draft = OpenDraft {
        id,
        revision: typed.revision,
        text: typed.text.clone(),
        ..newer.unwrap_or_default()
    };
    let conflict = Some(conflict);
    Ok(Stored { draft, conflict })
}

/// Saves the typed text as a new draft with the same bases, and returns its URL.
pub(super) async fn copy(app: &App, visit: &Visit, typed: &Draft) -> Result<String, Fault> {
    let original = drafts::find(app, visit).await?.unwrap_or_default();
    let copy = create(app, &typed.text, original.bases, unique_key()).await?;
    Ok(routes::draft_yaml(&copy.id))
}

/// Stores the text of the browser's editor as a draft and returns the URL of its review.
/// Returns `None` if the text has errors.
pub(super) async fn review_url(app: &App, typed: &Draft) -> Result<Option<String>, ClientError> {
    let files = typed.files();
    let checked = app
        .client
        .check_journeys(wire::CheckJourneysRequest { files });
    let checked = checked.await?;
    if findings::has_errors(&checked.diagnostics) {
        return Ok(None);
    }
    let mut bases = Vec::new();
    for wire::DocumentSummary { kind, id, .. } in checked.documents {
        if let Some(version) = typed.seen.version_of(&kind, &id) {
            // The version may have been retired since the editor opened it.
            let read = published::find(&app.client, &kind, &id, version).await?;
            let source = read.map(|it| it.source).unwrap_or_default();
            bases.push(wire::DraftBase {
                kind,
                id,
                version,
                source,
            });
        }
    }
    // The text was written without knowledge of any draft, so it must not change one.
    let key = if bases.is_empty() {
        format!("text {:08x}", crc32fast::hash(typed.text.as_bytes()))
    } else {
        String::new()
    };
    let mut draft = create(app, &typed.text, bases.clone(), key).await?;
    if draft.text != typed.text {
        draft = create(app, &typed.text, bases, unique_key()).await?;
    }
    Ok(Some(routes::draft_review(&draft.id)))
}

async fn create(
    app: &App,
    text: &str,
    bases: Vec<wire::DraftBase>,
    request_id: String,
) -> Result<OpenDraft, ClientError> {
    let request = wire::CreateDraftRequest {
        text: text.to_owned(),
        bases,
        request_id,
    };
    let created = app.client.create_draft(request).await?;
    Ok(created.draft.unwrap_or_default())
}

fn unique_key() -> String {
    format!("copy {}", jiff::Timestamp::now().as_nanosecond())
}
