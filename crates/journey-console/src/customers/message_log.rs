//! The message log of a journey or a customer, and one message with its text.

use journey_client::ClientError;
use journey_client::message_status_name;
use journey_client::wire::{
    CustomerMessage, GetMessageRequest, GetMessageResponse, ListMessagesRequest,
    ListMessagesResponse, MessageStatus,
};
use maud::{Markup, html};
use tokio::time::Instant;

use crate::address::{path, with_query};
use crate::app::App;
use crate::email::{self, EMAIL, Frames};
use crate::fault::Fault;
use crate::format::{instant, message_status};
use crate::limits::{CUSTOMERS_PER_PAGE, SEARCH_FOR_MAX};
use crate::links;
use crate::page::{Page, Section};
use crate::visit::Visit;

const LOG: &str = "/console/message-log";

/// The address of a customer's log.
pub(super) fn address_of(workspace: &str, customer: &str) -> String {
    with_query(LOG, &[("workspace", workspace), ("customer", customer)])
}

/// Every status that a message can have.
fn all_statuses() -> impl Iterator<Item = MessageStatus> {
    (1..).map_while(|number| MessageStatus::try_from(number).ok())
}

pub(super) async fn list(app: App, visit: Visit) -> Result<Page, Fault> {
    let filters = ["workspace", "journey", "customer", "status"].map(|it| (it, visit.asked(it)));
    let [workspace, journey, customer, status] = filters.map(|(_, value)| value);
    let workspace = if workspace.is_empty() {
        "default"
    } else {
        workspace
    };
    let chosen = all_statuses().find(|it| message_status_name(*it) == status);
    if chosen.is_none() && !status.is_empty() {
        return Err(Fault::unusable(
            "Unknown message status. Choose one from the list.",
        ));
    }
    let request = ListMessagesRequest {
        workspace: workspace.to_owned(),
        customer_id: customer.to_owned(),
        journey: journey.to_owned(),
        statuses: chosen.map(i32::from).into_iter().collect(),
        page_size: CUSTOMERS_PER_PAGE,
        page_token: visit.asked("from").to_owned(),
        read: None,
    };
    let page = match journey.is_empty() && customer.is_empty() {
        true => None,
        false => Some(read(&app, request).await?),
    };
    let main = html! {
        h1 { "Message log" }
        form.inline action=(LOG) {
            label { "Journey " input name="journey" value=(journey); }
            label { "Customer " input name="customer" value=(customer); }
            label { "Workspace " input name="workspace" value=(workspace); }
            label { "Status " select name="status" {
                option value="" { "any" }
                @for name in all_statuses().map(message_status_name) {
                    option selected[name == status] { (name) }
                }
            } }
            button { "Filter" }
        }
        @if let Some(page) = &page {
            (table(workspace, page, &with_query(LOG, &filters)))
        } @else { p { "Enter a journey or a customer." } }
        p.quiet {
            "Each customer keeps the last 10 finished messages. A policy with " code { "message_log" }
            " keeps more messages, and their text."
        }
    };
    Ok(Page::new(Section::Messages, "Message log", main))
}

/// Skips the empty pages of a scan, until the time is up.
async fn read(
    app: &App,
    mut request: ListMessagesRequest,
) -> Result<ListMessagesResponse, ClientError> {
    let until = Instant::now() + SEARCH_FOR_MAX;
    loop {
        let page = app.client.list_messages(request.clone()).await?;
        if !page.messages.is_empty() || page.next_page_token.is_empty() || Instant::now() >= until {
            return Ok(page);
        }
        request.page_token = page.next_page_token;
    }
}

fn table(workspace: &str, page: &ListMessagesResponse, address: &str) -> Markup {
    let next = with_query(address, &[("from", &page.next_page_token)]);
    let is_last = page.next_page_token.is_empty();
    html! {
        @if page.messages.is_empty() {
            p { @if is_last { "No messages." } @else { "No messages among the customers scanned so far." } }
        } @else {
            div.scroll tabindex="0" { table.stacked {
                thead { tr {
                    th { "Message" } th { "Customer" } th { "Journey" } th { "Status" } th { "Since" }
                } }
                tbody { @for message in &page.messages { (row(workspace, message)) } }
            } }
        }
        @if !is_last { p { a href=(next) { "Next page" } } }
    }
}

fn row(workspace: &str, message: &CustomerMessage) -> Markup {
    let parts = [
        "console",
        "customers",
        workspace,
        &message.customer_id,
        "messages",
        &message.effect,
    ];
    html! { tr {
        th scope="row" {
            a href=(path(&parts)) { (title(message)) }
            @if !message.channel.is_empty() { " " span.quiet { (message.channel) } }
        }
        td data-label="Customer" { (links::customer(workspace, &message.customer_id)) }
        td data-label="Journey" { (links::journey(&message.journey)) }
        td data-label="Status" { (message_status(message.status())) " " span.quiet { (message.detail) } }
        td data-label="Since" { (instant(message.since.as_ref())) }
    } }
}

fn title(message: &CustomerMessage) -> &str {
    match message.subject.as_str() {
        "" => &message.content,
        subject => subject,
    }
}

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let workspace = visit.part("workspace");
    let request = GetMessageRequest {
        workspace: workspace.to_owned(),
        customer_id: visit.part("id").to_owned(),
        effect: visit.part("effect").to_owned(),
        read: None,
    };
    let found = app.client.get_message(request).await?;
    let message = found.message.clone().unwrap_or_default();
    let main = html! {
        p { a href=(address_of(workspace, &message.customer_id)) { "Message log" } }
        h1 { (title(&message)) }
        dl.facts {
            dt { "Status" }
            dd { (message_status(message.status())) " since " (instant(message.since.as_ref())) }
            @if !message.detail.is_empty() { dt { "Reason" } dd { (message.detail) } }
            dt { "Customer" } dd { (links::customer(workspace, &message.customer_id)) }
            @if !message.address.is_empty() { dt { "To" } dd { (message.address) } }
            dt { "Journey" } dd { (links::journey(&message.journey)) }
            dt { "Content" } dd { (message.content) @if !message.channel.is_empty() { " by " (message.channel) } }
            @if found.expires_at.is_some() { dt { "Kept until" } dd { (instant(found.expires_at.as_ref())) } }
        }
        (text(&found, &message, &app.frames))
    };
    Ok(Page::new(Section::Messages, title(&message), main))
}

fn text(found: &GetMessageResponse, message: &CustomerMessage, frames: &Frames) -> Markup {
    html! {
        @if !message.has_text {
            p { "The text is not stored. A policy with " code { "message_log" } " stores the text of sent messages." }
        } @else if message.channel == EMAIL {
            (email::composed(&found.rendered, frames, "message"))
            p.quiet {
                "Unsubscribe links are samples, and tracking is removed."
                @if found.layout_changed {
                    " A layout, partial or brand has changed since the dispatch. The current one is shown."
                }
            }
        } @else {
            @for (name, text) in &found.rendered { p.letter { span.quiet { (name) ": " } (text) } }
        }
    }
}
