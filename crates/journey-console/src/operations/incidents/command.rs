//! One quarantined command with its event.

use journey_client::read_map;
use journey_client::wire::{GetQuarantinedRequest, QuarantinedCommand};
use maud::{Html, html};

use super::confirmation;
use super::operation::IncidentOperation;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::instant;
use crate::widgets::links;

pub(super) fn address_of(id: &str) -> String {
    routes::quarantined_command(id)
}

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let id = visit.param("id").to_owned();
    let found = app
        .client
        .get_quarantined(GetQuarantinedRequest { id })
        .await?;
    let main = render(&found.command.unwrap_or_default(), visit.may_change());
    Ok(Page::new(Section::DeadLetters, "Quarantined command", main)
        .help("docs/channels/delivery.md#quarantine"))
}

/// What was to be decided.
pub(super) fn what(command: &QuarantinedCommand) -> String {
    if !command.event_name.is_empty() {
        format!("event {}", command.event_name)
    } else if !command.journey.is_empty() {
        format!("entry into {}", command.journey)
    } else {
        command.kind.clone()
    }
}

pub(super) fn render(command: &QuarantinedCommand, may_change: bool) -> Html {
    let fields = [
        (&command.properties, &command.properties_json),
        (&command.input, &command.input_json),
    ];
    let fields = fields.map(|(fields, exact)| read_map(fields.clone(), exact));
    // Others come again by themselves where they are still due.
    let is_replayable = !command.event_id.is_empty() || !command.enroll_id.is_empty();
    let operations = if is_replayable {
        &[
            IncidentOperation::ReplayCommands,
            IncidentOperation::DiscardCommands,
        ][..]
    } else {
        &[IncidentOperation::DiscardCommands]
    };
    html! {
        p { a href=(routes::QUARANTINE) { "Back to list" } }
        h1 { "Quarantined: " (what(command)) }
        p.bad { "Processing failed: " (command.reason) }
        @if may_change { (confirmation::buttons(operations, &command.id)) }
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
