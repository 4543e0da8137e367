//! The archived journeys, segments and contents, and the forms that archive, restore and delete one.

use axum::Router;
use journey_client::wire::{
    ChangeDocumentsRequest, Document, GetDocumentRequest, ListDocumentsRequest,
};
use maud::{Html, html};

use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::{Done, change, view};
use crate::shell::page::{Page, Section};
use crate::shell::visit::{Sent, Visit};
use crate::widgets::format::instant;
use crate::widgets::links;

pub(crate) fn routes() -> Router<App> {
    Router::new().route(routes::ARCHIVED, view(list)).route(
        routes::ARCHIVE_DOCUMENT,
        view(choices).merge(change(carry_out)),
    )
}

/// The page on which a document is archived, restored or deleted.
pub(crate) fn address_of(kind: &str, id: &str) -> String {
    routes::archive_document(kind, id)
}

async fn list(app: App, visit: Visit) -> Result<Page, Fault> {
    let request = ListDocumentsRequest {
        page_token: visit.query("from").to_owned(),
        ..Default::default()
    };
    let answer = app.client.list_archived_documents(request).await?;
    let next = with_query(routes::ARCHIVED, &[("from", &answer.next_page_token)]);
    let main = html! {
        h1 { "Archived" }
        @if answer.documents.is_empty() {
            p { "No journey, segment or content is archived." }
        } @else {
            div.scroll tabindex="0" { table.stacked {
                thead { tr { th { "Document" } th { "Kind" } th { "Archived" } th { "Actions" } } }
                tbody { @for document in &answer.documents { (row(document, visit.may_change())) } }
            } }
        }
        @if !answer.next_page_token.is_empty() { p { a href=(next) { "Next page" } } }
    };
    Ok(Page::new(Section::Journeys, "Archived", main)
        .help("docs/journeys/live-journeys.md#archive-and-delete"))
}

fn row(document: &Document, may_change: bool) -> Html {
    let Document { kind, id, .. } = document;
    html! { tr {
        th scope="row" { @if kind == "journey" { (links::journey(id)) } @else { (id) } }
        td data-label="Kind" { (kind) }
        td data-label="Archived" { (instant(document.published_at.as_ref())) }
        td { @if may_change { a href=(address_of(kind, id)) { "Restore · Delete" } } }
    } }
}

async fn choices(app: App, visit: Visit) -> Result<Page, Fault> {
    if !visit.may_change() {
        return Err(Fault::not_allowed());
    }
    let (kind, id) = (visit.param("kind"), visit.param("id"));
    let request = GetDocumentRequest {
        kind: kind.to_owned(),
        id: id.to_owned(),
        version: 0,
    };
    let document = app.client.get_document(request).await?.document;
    let is_journey = kind == "journey";
    let main = html! {
        p { a href=(routes::ARCHIVED) { "All archived documents" } }
        h1 { "Manage " (kind) " " (id) }
        form.choice method="post" {
            @if document.is_some_and(|it| it.archived) {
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
    Ok(
        Page::new(Section::Journeys, format!("Manage {kind} {id}"), main)
            .help("docs/journeys/live-journeys.md#archive-and-delete"),
    )
}

async fn carry_out(app: App, sent: Sent) -> Result<Done, Fault> {
    let (kind, id) = (sent.visit.param("kind"), sent.visit.param("id"));
    let request = ChangeDocumentsRequest {
        kind: kind.to_owned(),
        ids: vec![id.to_owned()],
        approve: false,
    };
    let (answer, done) = match sent.field("choice") {
        "archive" => (app.client.archive_documents(request).await, "archived"),
        "restore" => (app.client.restore_documents(request).await, "restored"),
        "delete" => (app.client.delete_documents(request).await, "deleted"),
        _ => {
            return Err(Fault::bad_request(
                "The form has no valid action. Reload the page.",
            ));
        }
    };
    Ok(match answer {
        Ok(_) => Done::success(routes::ARCHIVED, format!("The {kind} {id} is {done}.")),
        Err(error) => Done::failure(address_of(kind, id), error.to_string()),
    })
}
