//! Drafts on the cluster, as the editors use them. Every editor changes the same YAML text.
//!
//! ```text
//!   edit_button, create ─► draft ─► canvas, message editor, segment builder, YAML ─► review
//! ```
//!
//! A form carries the revision that it shows, so a change never overwrites a newer one.

mod editor;
mod list;
pub(crate) mod pages;
pub(crate) mod published;
mod toolbar;

use std::collections::BTreeSet;

use journey_client::{ClientError, Pages, wire};

pub(crate) use self::editor::{Editor, address, document_name, document_names, kind_name, name_of};
pub(crate) use self::toolbar::{edit_button, include_button, revision_field, toolbar};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::LISTED_AT_ONCE;
use crate::shell::visit::{Sent, Visit};
use crate::widgets::format::span;

/// A draft at one revision.
pub(crate) type OpenDraft = wire::Draft;

/// Reads the draft that the path or the query names as `draft`.
pub(crate) async fn open(app: &App, visit: &Visit) -> Result<OpenDraft, Fault> {
    find(app, visit).await?.ok_or_else(gone)
}

/// Like [`open`], but `None` if the draft was published or discarded.
pub(crate) async fn find(app: &App, visit: &Visit) -> Result<Option<OpenDraft>, ClientError> {
    let id = match visit.param("draft") {
        "" => visit.query("draft").to_owned(),
        id => id.to_owned(),
    };
    match app.client.get_draft(wire::GetDraftRequest { id }).await {
        Err(error) if error.is_not_found() => Ok(None),
        read => read.map(Some),
    }
}

/// Reads the draft, and rejects a form that shows an earlier revision.
pub(crate) async fn open_unchanged(app: &App, sent: &Sent) -> Result<OpenDraft, Fault> {
    let draft = open(app, &sent.visit).await?;
    if sent.field("revision").parse() == Ok(draft.revision) {
        Ok(draft)
    } else {
        Err(stale(&draft))
    }
}

/// Creates a draft of new documents.
pub(crate) async fn create(app: &App, text: String) -> Result<OpenDraft, Fault> {
    let caller = app.client.get_caller(wire::GetCallerRequest {}).await?;
    let request = wire::CreateDraftRequest {
        text: in_workspace(text, &caller.workspaces)?,
        ..Default::default()
    };
    let created = app.client.create_draft(request).await?;
    Ok(created.draft.unwrap_or_default())
}

/// Saves a change of the draft's text, unless the form shows an earlier revision.
pub(crate) async fn change(
    app: &App,
    sent: &Sent,
    edit: impl FnOnce(&str) -> Result<String, Fault> + Send,
) -> Result<OpenDraft, Fault> {
    let draft = open_unchanged(app, sent).await?;
    let text = edit(&draft.text)?;
    explained(app, &sent.visit, save(app, draft, text).await?).await
}

/// Changes a published document in its draft, which is created if there is none. Also returns
/// whether the draft is new.
pub(crate) async fn change_published(
    app: &App,
    kind: &str,
    id: &str,
    edit: impl FnOnce(&str) -> Result<String, Fault> + Send,
) -> Result<(OpenDraft, bool), Fault> {
    let (draft, is_new) = published::open_draft(&app.client, kind, id).await?;
    let text = edit(&draft.text)?;
    Ok((save(app, draft, text).await??, is_new))
}

/// The outer error is an invalid text, and the inner one is the node's.
async fn save(
    app: &App,
    draft: OpenDraft,
    text: String,
) -> Result<Result<OpenDraft, ClientError>, Fault> {
    if text == draft.text {
        return Ok(Ok(draft));
    }
    let request = wire::SaveDraftRequest {
        text: in_workspace(text, &draft.workspaces)?,
        id: draft.id,
        revision: draft.revision,
        bases: Vec::new(),
    };
    Ok(app.client.save_draft(request).await)
}

/// Deletes the draft, unless it has changed since it was read.
pub(crate) async fn delete(app: &App, draft: &OpenDraft) -> Result<(), Fault> {
    delete_revision(app, revision_of(draft)).await
}

/// As [`delete`], after the draft was published. The audit log shows only the publish.
pub(crate) async fn delete_published(app: &App, draft: &OpenDraft) -> Result<(), Fault> {
    let revision = wire::DraftRevision {
        published: true,
        ..revision_of(draft)
    };
    delete_revision(app, revision).await
}

async fn delete_revision(app: &App, revision: wire::DraftRevision) -> Result<(), Fault> {
    match app.client.delete_draft(revision).await {
        Ok(_) => Ok(()),
        Err(error) if error.is_conflict() => Err(Fault::conflict(
            "The draft was not deleted, because somebody has just changed it.",
        )),
        Err(error) => Err(error.into()),
    }
}

/// All drafts that the caller can see, without the sources of their bases.
pub(crate) async fn all(app: &App) -> Result<Vec<OpenDraft>, Fault> {
    let request = wire::ListDraftsRequest {
        page_size: LISTED_AT_ONCE,
        page_token: String::new(),
    };
    let pages = Pages::new(request, |it| app.client.list_drafts(it));
    Ok(pages.all().await?.drafts)
}

/// The ids of one kind that are published, archived or used in a draft.
pub(crate) async fn taken_ids(app: &App, kind: &str) -> Result<BTreeSet<String>, Fault> {
    let mut ids = published::ids(&app.client, kind).await?;
    for draft in all(app).await? {
        let documents = journey_edit::documents(&draft.text).unwrap_or_default();
        let documents = documents.into_iter().filter(|it| it.kind == kind);
        ids.extend(documents.map(|it| it.id));
    }
    Ok(ids)
}

/// Who made the last change and when, as in `Ann changed this draft 2 minutes ago`.
pub(crate) fn last_change(draft: &OpenDraft) -> String {
    let at = draft.updated_at.as_ref().map_or(0, |at| at.seconds);
    let age = u64::try_from(jiff::Timestamp::now().as_second() - at).unwrap_or(0);
    match draft.updated_by.as_str() {
        "" => format!("This draft was changed elsewhere {} ago", span(age)),
        name => format!("{name} changed this draft {} ago", span(age)),
    }
}

fn stale(draft: &OpenDraft) -> Fault {
    let text = format!("{}, so your change was not made.", last_change(draft));
    let latest = routes::draft(&draft.id);
    Fault::conflict(text).with_link("Load the latest version", latest)
}

fn gone() -> Fault {
    Fault::not_found("This draft has been published or discarded.")
        .with_link("All drafts", routes::DRAFTS)
}

/// Replaces the error of a change that lost a race with the name and time of the other change.
async fn explained<T>(
    app: &App,
    visit: &Visit,
    result: Result<T, ClientError>,
) -> Result<T, Fault> {
    match result {
        Err(error) if error.is_conflict() || error.is_not_found() => {
            Err(stale(&open(app, visit).await?))
        }
        result => Ok(result?),
    }
}

fn revision_of(draft: &OpenDraft) -> wire::DraftRevision {
    wire::DraftRevision {
        id: draft.id.clone(),
        revision: draft.revision,
        published: false,
    }
}

/// Adds `workspace` to the documents that lack it. A tenant can publish no other documents.
fn in_workspace(mut text: String, workspaces: &[String]) -> Result<String, Fault> {
    let Some(first) = workspaces.first() else {
        return Ok(text);
    };
    let documents = journey_edit::documents(&text)?;
    let named = documents.iter().find_map(|it| it.value.get("workspace"));
    let workspace = named.cloned().unwrap_or_else(|| first.as_str().into());
    for mut document in documents {
        if document.value.get("workspace").is_none() {
            let later = ["title", "entry", "steps", "variants", "when"];
            (document.value).set_before("workspace", workspace.clone(), &later);
            text = journey_edit::replace(&text, &document.kind, &document.id, &document.value)?;
        }
    }
    Ok(text)
}
