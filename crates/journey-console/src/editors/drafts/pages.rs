//! The routes that all editors share: open a published document, undo, redo and discard.

use axum::Router;
use axum::extract::State;
use axum::response::Redirect;
use axum::routing::get;
use maud::html;

use super::editor::{Editor, address, name_of};
use super::toolbar::revision_field;
use super::{
    OpenDraft, delete, explained, last_change, list, open, open_unchanged, published, revision_of,
};
use crate::marketing::broadcasts::{self, wizard::Step};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::{Done, change, view};
use crate::shell::page::{Page, Section};
use crate::shell::visit::{Sent, Visit};

pub(crate) fn routes() -> Router<App> {
    let first_editor = async |State(app): State<App>, visit: Visit| {
        let draft = open(&app, &visit).await;
        draft.map(|draft| Redirect::to(&list::first_url(&draft)))
    };
    Router::new()
        .route(routes::DRAFTS, view(list::page))
        .route(routes::EDIT_DOCUMENT, change(edit))
        .route(routes::DRAFT, get(first_editor))
        .route(routes::DRAFT_INCLUDE, change(include))
        .route(routes::DRAFT_UNDO, change(undo))
        .route(routes::DRAFT_REDO, change(redo))
        .route(
            routes::DRAFT_DISCARD,
            view(confirm_discard).merge(change(discard)),
        )
}

async fn edit(app: App, sent: Sent) -> Result<Done, Fault> {
    let (kind, id) = (sent.visit.query("kind"), sent.visit.query("id"));
    if kind == "content"
        && broadcasts::is_broadcast(id)
        && let Some(done) = broadcasts::edit::open_step(&app, id, Step::Message).await?
    {
        return Ok(done);
    }
    let (draft, is_new) = match published::open_draft(&app.client, kind, id).await {
        Err(error) if error.is_failed_precondition() => {
            let text = format!(
                "A draft could not be created, so this editor saves in your browser. {}",
                Fault::from(error).text()
            );
            return Ok(Done::failure(
                crate::editors::yaml::address_of(kind, id),
                text,
            ));
        }
        opened => opened?,
    };
    let next = address(&draft.id, Editor::of(kind, id));
    if is_new {
        return Ok(Done::quiet(next));
    }
    if journey_edit::documents(&draft.text).is_err() {
        return Ok(Done::quiet(address(&draft.id, Editor::Yaml)));
    }
    Ok(Done::success(next, "You are continuing an existing draft."))
}

async fn include(app: App, sent: Sent) -> Result<Done, Fault> {
    let (kind, id) = (sent.visit.query("kind"), sent.visit.query("id"));
    let draft = open_unchanged(&app, &sent).await?;
    let base = published::base_of(published::read(&app.client, kind, id, 0).await?);
    let added = published::add(&app.client, draft, base).await;
    let draft = explained(&app, &sent.visit, added).await?;
    Ok(Done::quiet(address(&draft.id, Editor::of(kind, id))))
}

async fn undo(app: App, sent: Sent) -> Result<Done, Fault> {
    let draft = open_unchanged(&app, &sent).await?;
    let undone = app.client.undo_draft(revision_of(&draft)).await;
    Ok(back(&explained(&app, &sent.visit, undone).await?, &sent))
}

async fn redo(app: App, sent: Sent) -> Result<Done, Fault> {
    let draft = open_unchanged(&app, &sent).await?;
    let redone = app.client.redo_draft(revision_of(&draft)).await;
    Ok(back(&explained(&app, &sent.visit, redone).await?, &sent))
}

/// Returns to the editor of the form, if the draft still has a document for it.
fn back(draft: &OpenDraft, sent: &Sent) -> Done {
    let documents = journey_edit::documents(&draft.text).unwrap_or_default();
    let editors = documents.iter().map(|it| Editor::of(&it.kind, &it.id));
    let mut editors = editors.chain([Editor::Yaml, Editor::Review]);
    let found = editors.find(|it| it.parts() == (sent.field("editor"), sent.field("document")));
    Done::quiet(found.map_or_else(|| list::first_url(draft), |it| address(&draft.id, it)))
}

async fn confirm_discard(app: App, visit: Visit) -> Result<Page, Fault> {
    let draft = open(&app, &visit).await?;
    let title = format!("Discard the draft “{}”?", name_of(&draft));
    let main = html! {
        h1 { (title) }
        form.panel.fields method="post" {
            (revision_field(&draft))
            p {
                "The draft is deleted for everyone and cannot be restored. "
                "Published journeys, messages and segments do not change."
            }
            @if !draft.updated_by.is_empty() { p.quiet { (last_change(&draft)) "." } }
            div.actions {
                button.danger { "Discard draft" }
                a.button href=(list::first_url(&draft)) { "Keep editing" }
            }
        }
    };
    Ok(Page::new(Section::Drafts, title, main))
}

async fn discard(app: App, sent: Sent) -> Result<Done, Fault> {
    if super::find(&app, &sent.visit).await?.is_some() {
        delete(&app, &open_unchanged(&app, &sent).await?).await?;
    }
    Ok(Done::success(routes::DRAFTS, "The draft was discarded."))
}
