//! Quarantined commands and parked customers.

use journey_client::wire::{
    ListQuarantinedResponse, ListSetAsideRequest, ParkedCustomer, QuarantinedCommand,
    SetAsideFilter,
};
use maud::{Html, html};

use super::command::{address_of, what};
use super::operation::IncidentOperation;
use super::{choice, confirmation, held};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::INCIDENTS_PER_PAGE;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::instant;
use crate::widgets::links;

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let filter = SetAsideFilter {
        // They go nowhere, and may belong to no journey.
        destination: String::new(),
        journey: String::new(),
        ..choice::asked(&visit)
    };
    let request = ListSetAsideRequest {
        filter: Some(filter.clone()),
        page_size: INCIDENTS_PER_PAGE,
        page_token: visit.query("from").to_owned(),
    };
    let page = app.client.list_quarantined(request).await?;
    let main = render(&page, &filter, visit.may_change());
    // Not followed: the node goes through everybody who has a dead letter to find these.
    Ok(Page::new(Section::DeadLetters, "Quarantine", main)
        .help("docs/channels/delivery.md#quarantine"))
}

pub(super) fn render(
    page: &ListQuarantinedResponse,
    filter: &SetAsideFilter,
    may_change: bool,
) -> Html {
    let more = choice::address(routes::QUARANTINE, filter, &page.next_page_token);
    html! {
        p { a href=(routes::DEAD_LETTERS) { "Dead letters" } }
        h1 { "Quarantine" }
        p {
            "Events and other commands that the node failed to process. Their customers continued "
            "without them. Each one is a bug in journeyd. Please report it with its reason."
        }
        (held(page.held.unwrap_or_default(), "quarantined command"))
        (parked(&page.parked, may_change))
        form.tools action=(routes::QUARANTINE) role="search" {
            label { "Customer" input name="customer" value=(filter.customer_id); }
            label { "Workspace" input name="workspace" value=(filter.workspace) placeholder="default"; }
            button { "Filter" }
        }
        @if page.commands.is_empty() {
            @if choice::is_everything(filter) {
                p { "No quarantined commands. No action is needed." }
            } @else {
                p { "No quarantined commands" (choice::words(filter)) ". " a href=(routes::QUARANTINE) { "Show all" } }
            }
        } @else {
            @let list = table(&page.commands, may_change);
            (confirmation::chooser([IncidentOperation::ReplayCommands, IncidentOperation::DiscardCommands], filter, may_change, list))
        }
        @if !page.next_page_token.is_empty() { p { a href=(more) rel="next" { "Next page" } } }
    }
}

/// Customers who stand still, and the way to let them go on.
fn parked(customers: &[ParkedCustomer], may_change: bool) -> Html {
    html! {
        @if !customers.is_empty() {
            h2 { "Parked customers" }
            p { "After three failures in a minute, a customer accepts no input until you release them." }
            ul.plain { @for parked in customers { li {
                (links::customer(&parked.workspace, &parked.customer_id))
                " since " (instant(parked.since.as_ref())) ": " span.bad { (parked.reason) } " "
                @if may_change {
                    @let address = links::customer_address(&parked.workspace, &parked.customer_id);
                    form.inline method="post" action=(format!("{address}/release")) {
                        button { "Release " (parked.customer_id) }
                    }
                }
            } } }
        }
    }
}

fn table(commands: &[QuarantinedCommand], may_change: bool) -> Html {
    html! {
        div.scroll tabindex="0" { table.stacked {
            thead { tr {
                @if may_change { th { "Select" } }
                th { "Reason" } th { "Command" } th { "Customer" } th { "Since" }
            } }
            tbody { @for command in commands { tr {
                @if may_change { (confirmation::tick(&command.id, &command.customer_id)) }
                td data-label="Reason" { a href=(address_of(&command.id)) { (command.reason) } }
                td data-label="Command" { (what(command)) }
                td data-label="Customer" { (links::customer(&command.workspace, &command.customer_id)) }
                td data-label="Since" { (instant(command.since.as_ref())) }
            } } }
        } }
    }
}
