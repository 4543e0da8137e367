//! The list of quarantined commands and parked customers, and the page of one command.

use journey_client::read_map;
use journey_client::wire::{
    GetQuarantinedRequest, ParkedCustomer, QuarantinedCommand, SetAsideFilter,
};
use maud::{Html, ToHtml as _, html};

use super::selection::{self, Kind, checkbox};
use super::{action, confirmation};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::instant;
use crate::widgets::links;
use crate::widgets::table::Table;

const HELP: &str = "docs/channels/delivery.md#quarantine";

/// The page is static, because the node scans all customers with a dead letter for it.
pub(super) async fn list(app: App, visit: Visit) -> Result<Page, Fault> {
    let filter = SetAsideFilter {
        // A command has no destination, and may belong to no journey.
        destination: String::new(),
        journey: String::new(),
        ..selection::filter_from(|name| visit.query(name))
    };
    let request = selection::list_request(&visit, &filter);
    let page = app.client.list_quarantined(request).await?;
    let can_select = visit.may_post(routes::QUARANTINE_REPLAY);
    let rows = (!page.commands.is_empty()).then(|| table(&page.commands, &filter, can_select));
    let main = html! {
        p { a href=(routes::DEAD_LETTERS) { "Dead letters" } }
        h1 { "Quarantine" }
        p {
            "Events and other commands that the node failed to process. Their customers continued "
            "without them. Each one is a bug in journeyd. Please report it with its reason."
        }
        (Kind::Command.usage(page.held.unwrap_or_default()))
        (parked(&page.parked))
        (Kind::Command.list(&filter, rows, &page.next_page_token))
    };
    Ok(Page::new(Section::DeadLetters, "Quarantine", main).help(HELP))
}

fn parked(customers: &[ParkedCustomer]) -> Html {
    html! { @if !customers.is_empty() {
        h2 { "Parked customers" }
        p { "After three failures in a minute, a customer accepts no input until you release them." }
        ul.plain { @for parked in customers { li {
            (links::customer(&parked.workspace, &parked.customer_id))
            " since " (instant(parked.since.as_ref())) ": " span.bad { (parked.reason) } " "
            form.inline method="post" action=(routes::customer_release(&parked.workspace, &parked.customer_id)) {
                button { "Release " (parked.customer_id) }
            }
        } } }
    } }
}

fn table(commands: &[QuarantinedCommand], filter: &SetAsideFilter, can_select: bool) -> Html {
    let table = Table::of(commands)
        .when(can_select, |table| {
            table.checkboxes(|it| checkbox(&it.id, &it.customer_id))
        })
        .text(
            "Reason",
            |it| html! { a href=(routes::quarantined_command(&it.id)) { (it.reason) } },
        )
        .text("Command", describe)
        .text("Customer", |it| {
            links::customer(&it.workspace, &it.customer_id)
        })
        .text("Since", |it| instant(it.since.as_ref()));
    if can_select {
        confirmation::bulk_forms(&action::QUARANTINE, filter, &table)
    } else {
        table.to_html()
    }
}

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let id = visit.param("id").to_owned();
    let found = app.client.get_quarantined(GetQuarantinedRequest { id });
    let main = render(&found.await?.command.unwrap_or_default());
    Ok(Page::new(Section::DeadLetters, "Quarantined command", main).help(HELP))
}

fn describe(command: &QuarantinedCommand) -> String {
    if !command.event_name.is_empty() {
        format!("event {}", command.event_name)
    } else if !command.journey.is_empty() {
        format!("entry into {}", command.journey)
    } else {
        command.kind.clone()
    }
}

fn render(command: &QuarantinedCommand) -> Html {
    let fields = [
        (&command.properties, &command.properties_json),
        (&command.input, &command.input_json),
    ];
    let fields = fields.map(|(fields, exact)| read_map(fields.clone(), exact));
    // Other commands are retried automatically if they are still due.
    let is_replayable = !command.event_id.is_empty() || !command.enroll_id.is_empty();
    let mut actions = Vec::from(action::QUARANTINE);
    actions.retain(|action| action.is_discard || is_replayable);
    html! {
        p { a href=(routes::QUARANTINE) { "Back to list" } }
        h1 { "Quarantined: " (describe(command)) }
        p.bad { "Processing failed: " (command.reason) }
        (confirmation::form(&actions, &command.id))
        dl.facts {
            dt { "Customer" } dd { (links::customer(&command.workspace, &command.customer_id)) }
            dt { "Quarantined at" } dd { (instant(command.since.as_ref())) }
            @if !command.event_id.is_empty() {
                dt { "Event id" } dd { (command.event_id) }
                dt { "Source" } dd { (command.event_source) }
                dt { "Occurred at" } dd { (instant(command.occurred_at.as_ref())) }
            }
            @if !command.enroll_id.is_empty() {
                dt { "Entry" } dd { (command.enroll_id) " into " (links::journey(&command.journey)) }
            }
            dt { "Id" } dd { code { (command.id) } }
        }
        @for fields in fields {
            @match fields {
                Ok(fields) => @if !fields.is_empty() {
                    h2 { "Payload" }
                    dl.facts { @for (name, value) in &fields { dt { (name) } dd { (value) } } }
                },
                Err(fault) => p.bad { "The payload cannot be read: " (fault) },
            }
        }
    }
}
