//! The archived journeys, segments and contents, and the forms that archive, restore and delete one.

use axum::Router;
use journey_client::wire::{
    ChangeDocumentsRequest, Document, GetDocumentRequest, ListDocumentsRequest,
};
use maud::html;

use crate::editors::drafts;
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::{Done, change, view};
use crate::shell::page::{Page, Section};
use crate::shell::visit::{Sent, Visit};
use crate::widgets::format::instant;
use crate::widgets::links;
use crate::widgets::table::Table;

pub(crate) fn routes() -> Router<App> {
    Router::new()
        .route(routes::ARCHIVED, view(list))
        .route(routes::ARCHIVE_DOCUMENT, view(choices).merge(change(apply)))
}

async fn list(app: App, visit: Visit) -> Result<Page, Fault> {
    let request = ListDocumentsRequest {
        page_token: visit.query("from").to_owned(),
        ..Default::default()
    };
    let response = app.client.list_archived_documents(request).await?;
    let next = with_query(routes::ARCHIVED, &[("from", &response.next_page_token)]);
    let table = Table::of(&response.documents)
        .key(
            "Document",
            |it| html! { @if it.kind == "journey" { (links::journey(&it.id)) } @else { (it.id) } },
        )
        .text("Kind", |it| &it.kind)
        .text("Archived", |it| instant(it.published_at.as_ref()))
        .when(visit.may_post(routes::ARCHIVE_DOCUMENT), |table| {
            table.plain("Actions", |it| {
                html! {
                    a href=(routes::archive_document(&it.kind, &it.id)) { "Restore · Delete" }
                }
            })
        });
    let main = html! {
        h1 { "Archived" }
        @if response.documents.is_empty() {
            p { "No journey, segment or content is archived." }
        } @else {
            (table)
        }
        @if !response.next_page_token.is_empty() { p { a href=(next) { "Next page" } } }
    };
    Ok(Page::new(Section::Journeys, "Archived", main)
        .help("docs/journeys/live-journeys.md#archive-and-delete"))
}

/// The title of a document, or else its id.
fn name_of(document: &Document) -> String {
    let parsed = journey_edit::document(&document.source, &document.kind, &document.id);
    parsed.map_or_else(|_| document.id.clone(), |it| drafts::document_name(&it))
}

async fn choices(app: App, visit: Visit) -> Result<Page, Fault> {
    let (kind, id) = (visit.param("kind"), visit.param("id"));
    let request = GetDocumentRequest {
        kind: kind.to_owned(),
        id: id.to_owned(),
        version: 0,
    };
    let document = app.client.get_document(request).await?.document;
    let document = document.unwrap_or_default();
    let is_journey = kind == "journey";
    let title = format!("Manage {kind} {}", name_of(&document));
    let main = html! {
        p { a href=(routes::ARCHIVED) { "All archived documents" } }
        h1 { (title) }
        form.choice method="post" {
            @if document.archived {
                input type="hidden" name="choice" value="restore";
                h2 { "Restore" }
                p {
                    "Publishes the " (kind) " again."
                    @if is_journey { " Customers can enter, unless it is paused or stopped." }
                }
                p { button { "Restore" } }
            } @else {
                input type="hidden" name="choice" value="archive";
                h2 { "Archive" }
                p {
                    "Removes the " (kind) " from the lists. You can restore it later."
                    @if is_journey {
                        " The journey accepts no entries and keeps its reports."
                        " If it is paused, its pending entries wait until you restore and resume it."
                    }
                }
                p { button { "Archive" } }
            }
        }
        form.choice method="post" {
            input type="hidden" name="choice" value="delete";
            h2 { "Delete" }
            p {
                "Deletes the " (kind)
                @if is_journey { " with its reports, queued messages and pending entries" }
                ". This cannot be undone."
            }
            p.inline {
                label { input type="checkbox" required; "Delete permanently" }
                button.danger { "Delete" }
            }
        }
    };
    Ok(Page::new(Section::Journeys, title, main)
        .help("docs/journeys/live-journeys.md#archive-and-delete"))
}

async fn apply(app: App, sent: Sent) -> Result<Done, Fault> {
    let (kind, id) = (sent.visit.param("kind"), sent.visit.param("id"));
    let request = ChangeDocumentsRequest {
        kind: kind.to_owned(),
        ids: vec![id.to_owned()],
        approve: false,
    };
    let (response, done) = match sent.field("choice") {
        "archive" => (app.client.archive_documents(request).await, "archived"),
        "restore" => (app.client.restore_documents(request).await, "restored"),
        "delete" => (app.client.delete_documents(request).await, "deleted"),
        _ => {
            return Err(Fault::bad_request(
                "The form has no valid action. Reload the page.",
            ));
        }
    };
    Ok(match response {
        Ok(_) => Done::success(routes::ARCHIVED, format!("The {kind} {id} is {done}.")),
        Err(error) => Done::failure(
            routes::archive_document(kind, id),
            Fault::from(error).text(),
        ),
    })
}
