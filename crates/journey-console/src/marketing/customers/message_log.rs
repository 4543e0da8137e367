//! The message log of a journey or a customer, and one message with its text.

use journey_client::message_status_name;
use journey_client::wire::{
    CustomerMessage, GetMessageRequest, GetMessageResponse, ListMessagesRequest,
    ListMessagesResponse, MessageStatus,
};
use journey_client::{ClientError, Pages};
use journey_types::ChannelKind;
use maud::{Html, html};
use tokio::time::Instant;

use super::timeline;
use crate::marketing::messages::versions;
use crate::operations::bulk::Names;
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::{CUSTOMERS_PER_PAGE, SEARCH_FOR_MAX};
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::email::{self, Frames};
use crate::widgets::format::{channel_label, instant, message_status};
use crate::widgets::links;
use crate::widgets::table::Table;

/// The label of the status `suppressed`, which also covers missing consent and caps. In the console,
/// “suppressed” means an address on the suppression list.
const SKIPPED: &str = "skipped";

pub(super) fn status_tag(message: &CustomerMessage) -> Html {
    if message.status() == MessageStatus::Suppressed {
        html! { span.tag { (SKIPPED) } }
    } else {
        message_status(message.status())
    }
}

/// The URL of a customer's log.
pub(super) fn log_url(workspace: &str, customer: &str) -> String {
    with_query(
        routes::MESSAGE_LOG,
        &[("workspace", workspace), ("customer", customer)],
    )
}

/// Every status that a message can have.
fn all_statuses() -> impl Iterator<Item = MessageStatus> {
    (1..).map_while(|number| MessageStatus::try_from(number).ok())
}

pub(super) async fn list(app: App, visit: Visit) -> Result<Page, Fault> {
    let filters = ["workspace", "journey", "customer", "status"].map(|it| (it, visit.query(it)));
    let [workspace, journey, customer, status] = filters.map(|(_, value)| value);
    let workspace = if workspace.is_empty() {
        "default"
    } else {
        workspace
    };
    let chosen = all_statuses().find(|it| message_status_name(*it) == status);
    if chosen.is_none() && !status.is_empty() {
        return Err(Fault::bad_request(
            "Unknown message status. Choose one from the list.",
        ));
    }
    let request = ListMessagesRequest {
        workspace: workspace.to_owned(),
        customer_id: customer.to_owned(),
        journey: journey.to_owned(),
        statuses: chosen.map(i32::from).into_iter().collect(),
        page_size: CUSTOMERS_PER_PAGE,
        page_token: visit.query("from").to_owned(),
        read: None,
    };
    let page = if journey.is_empty() && customer.is_empty() {
        None
    } else {
        Some(read(&app, request).await?)
    };
    let (names, journeys) = futures::join!(Names::load(&app), timeline::journeys(&app.client));
    // A transactional message has no journey document, but can be selected by a link.
    let journeys = journeys
        .ok()
        .filter(|all| journey.is_empty() || all.iter().any(|it| it == journey));
    let choice = timeline::journey_choice("journey", journey, "any", journeys.as_deref(), &names);
    let main = html! {
        h1 { "Message log" }
        form.inline action=(routes::MESSAGE_LOG) {
            label { "Journey " (choice) }
            label { "Customer " input name="customer" value=(customer); }
            label { "Workspace " input name="workspace" value=(workspace); }
            label { "Status " select name="status" {
                option value="" { "any" }
                @for it in all_statuses() {
                    @let name = message_status_name(it);
                    option value=(name) selected[name == status] { @if it == MessageStatus::Suppressed { (SKIPPED) } @else { (name) } }
                }
            } }
            button { "Filter" }
        }
        @if let Some(page) = &page {
            (table(workspace, page, &with_query(routes::MESSAGE_LOG, &filters), &names))
        } @else { p { "Select a journey or enter a customer." } }
        p.quiet {
            "Messages are listed for as long as reports are kept. A policy with " code { "message_log" }
            " also keeps their text."
        }
    };
    Ok(Page::new(Section::Messages, "Message log", main)
        .help("docs/journeys/troubleshooting.md#message-log"))
}

/// Skips the empty pages of a scan, until the time is up.
async fn read(
    app: &App,
    request: ListMessagesRequest,
) -> Result<ListMessagesResponse, ClientError> {
    let until = Instant::now() + SEARCH_FOR_MAX;
    let pages = Pages::new(request, |it| app.client.list_messages(it));
    pages
        .until(|it| !it.messages.is_empty() || Instant::now() >= until)
        .await
}

fn table(workspace: &str, page: &ListMessagesResponse, url: &str, names: &Names) -> Html {
    let next = with_query(url, &[("from", &page.next_page_token)]);
    let is_last = page.next_page_token.is_empty();
    html! {
        @if page.messages.is_empty() {
            p { @if is_last { "No messages." } @else { "No messages among the customers scanned so far." } }
        } @else {
            (Table::of(&page.messages)
                .key("Message", |it| html! {
                    a href=(routes::customer_message(workspace, &it.customer_id, &it.effect)) { (title(it, names)) }
                    @if !it.channel.is_empty() { " " span.quiet { (channel_label(&it.channel)) } }
                })
                .text("Customer", |it| links::customer(workspace, &it.customer_id))
                .text("Journey", |it| names.journey_link(&it.journey))
                .text("Status", |it| html! { (status_tag(it)) " " span.quiet { (it.detail) } })
                .text("Since", |it| instant(it.since.as_ref())))
        }
        @if !is_last { p { a href=(next) { "Next page" } } }
    }
}

pub(super) fn title(message: &CustomerMessage, names: &Names) -> String {
    match message.subject.as_str() {
        "" => names.message(&message.content),
        subject => subject.to_owned(),
    }
}

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let workspace = visit.param("workspace");
    let request = GetMessageRequest {
        workspace: workspace.to_owned(),
        customer_id: visit.param("id").to_owned(),
        effect: visit.param("effect").to_owned(),
        read: None,
    };
    let found = app.client.get_message(request).await?;
    let message = found.message.clone().unwrap_or_default();
    let names = Names::load(&app).await;
    let kind = app
        .published
        .kind_of(&app.client, workspace, &message.channel)
        .await;
    let times = [
        ("Sent", &message.sent_at),
        ("Delivered", &message.delivered_at),
        ("Opened", &message.opened_at),
        ("Clicked", &message.clicked_at),
    ];
    let main = html! {
        p { a href=(log_url(workspace, &message.customer_id)) { "Message log" } }
        h1 { (title(&message, &names)) }
        dl.facts {
            dt { "Status" }
            dd { (status_tag(&message)) " since " (instant(message.since.as_ref())) }
            @if !message.detail.is_empty() { dt { "Reason" } dd { (message.detail) } }
            dt { "Customer" } dd { (links::customer(workspace, &message.customer_id)) }
            @if !message.address.is_empty() { dt { "To" } dd { (message.address) } }
            dt { "Journey" } dd { (names.journey_link(&message.journey)) }
            @if !message.channel.is_empty() { dt { "Channel" } dd { (channel_label(&message.channel)) } }
            @if message.content_version > 0 {
                @let version = message.content_version.to_string();
                dt { "Content" } dd { a href=(versions::address_of(&message.content, &version)) { "Version " (version) } }
            }
            @for (label, at) in times {
                @if at.is_some() { dt { (label) } dd { (instant(at.as_ref())) } }
            }
            @if found.expires_at.is_some() { dt { "Kept until" } dd { (instant(found.expires_at.as_ref())) } }
        }
        (text(&found, &message, kind, &app.frames))
    };
    Ok(Page::new(Section::Messages, title(&message, &names), main)
        .help("docs/journeys/troubleshooting.md#message-log"))
}

fn text(
    found: &GetMessageResponse,
    message: &CustomerMessage,
    kind: ChannelKind,
    frames: &Frames,
) -> Html {
    html! {
        @if found.is_rendered_again {
            p.quiet { "This is the version that was sent, with the customer’s current profile." }
        }
        @if !message.has_text && !found.is_rendered_again {
            p { "The text is not stored. A policy with " code { "message_log" } " stores the text of sent messages." }
        } @else if kind == ChannelKind::Email {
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
