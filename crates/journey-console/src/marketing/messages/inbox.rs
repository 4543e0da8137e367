//! The development inbox: a live list, and each email with working links.

use journey_client::wire::{GetInboxEmailRequest, InboxEmail, ListInboxEmailsRequest};
use maud::html;

use super::tabs::head;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::email::EmailBody;
use crate::widgets::format::{counted, instant};
use crate::widgets::links;
use crate::widgets::table::Table;

pub(super) async fn list(app: App, visit: Visit) -> Result<Page, Fault> {
    let search = visit.query("search");
    let request = ListInboxEmailsRequest {
        search: search.to_owned(),
    };
    let listed = app.client.list_inbox_emails(request).await?;
    let main = html! {
        (head(routes::INBOX, &html! {}))
        @if listed.enabled {
            form.inline action=(routes::INBOX) data-keep {
                label { "Recipient or subject" input type="search" name="search" value=(search); }
                button { "Filter" }
            }
            p.quiet {
                (counted(listed.total, "email"))
                @if listed.total > listed.emails.len() as u64 {
                    ", of which the newest " (listed.emails.len()) " are shown"
                }
            }
            @if !listed.emails.is_empty() { (table(&listed.emails)) }
        } @else {
            p {
                "This node has no inbox. To catch emails during development, run "
                code { "journeyd demo" } " or " code { "journeyd start --dev-inbox" } ". With "
                code { "journeyd dev" } ", the first node has the inbox."
            }
        }
    };
    Ok(Page::new(Section::Messages, "Development inbox", main)
        .help("docs/journeys/testing.md#development-inbox")
        .live())
}

fn table(emails: &[InboxEmail]) -> Table<&InboxEmail> {
    Table::of(emails)
        .class("inbox")
        .key("Subject", |email| {
            html! {
                a href=(routes::inbox_email(&email.id.to_string())) { (subject(email)) }
            }
        })
        .plain("To", |email| &email.recipient)
        .plain("Received", |email| instant(email.received_at.as_ref()))
}

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let id = visit.param("id").parse();
    let id = id.map_err(|_| Fault::not_found("The id of an email is a number."))?;
    let found = app.client.get_inbox_email(GetInboxEmailRequest { id });
    let found = found.await?;
    let email = found.email.unwrap_or_default();
    let body = EmailBody {
        html: &email.html,
        text: &email.text,
    };
    let main = html! {
        p { a href=(routes::INBOX) { "Back to inbox" } }
        h1 { (subject(&email)) }
        dl.facts {
            dt { "From" } dd { (email.sender) }
            dt { "To" } dd { (email.recipient) }
            dt { "Received" } dd { (instant(email.received_at.as_ref())) }
            @for file in &email.attachments {
                dt { "Attachment" } dd { (file.filename) " (" (file.content_type) ", " (file.content.len()) " bytes)" }
            }
            @if !found.customer_id.is_empty() {
                dt { "Customer" } dd { (links::customer(&found.workspace, &found.customer_id)) }
            }
        }
        details {
            summary { "Headers" }
            dl.facts { @for header in &email.headers { dt { (header.name) } dd { (header.value) } } }
        }
        (body.view(&app.frames, "email"))
    };
    Ok(Page::new(Section::Messages, subject(&email), main)
        .help("docs/journeys/testing.md#development-inbox"))
}

fn subject(email: &InboxEmail) -> &str {
    match email.subject.as_str() {
        "" => "(no subject)",
        subject => subject,
    }
}
