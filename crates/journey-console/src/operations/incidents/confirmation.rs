//! Asks before anything is done, with what the node says would be.

use axum::response::{IntoResponse as _, Response};
use journey_client::wire::{SetAsideFilter, SetAsideReport, SetAsideRequest};
use journey_types::EffectId;
use maud::{Html, html};

use super::choice;
use super::operation::IncidentOperation;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::CUSTOMERS_NAMED_MAX;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Sent;
use crate::widgets::format::{count, counted};
use crate::widgets::links;

/// A list of which some can be chosen, and what can be done to these or to all that its filter finds.
pub(super) fn chooser(
    operations: [IncidentOperation; 2],
    filter: &SetAsideFilter,
    may_change: bool,
    list: Html,
) -> Html {
    if !may_change {
        return list;
    }
    let all = SetAsideRequest {
        filter: Some(filter.clone()),
        ..Default::default()
    };
    html! {
        form.tools method="post" {
            (choice::hidden(&all))
            span { "All" (choice::words(filter)) ", on every page:" }
            @for operation in operations { button formaction=(operation.address()) { (capital(operation.verb())) " all…" } }
        }
        // While somebody chooses, the list must not change below the hand.
        form method="post" data-keep {
            (list)
            p.chosen.tools { @for operation in operations {
                button formaction=(operation.address()) { (capital(operation.verb())) " selected…" }
            } }
        }
    }
}

/// The cell in which one of a list is chosen.
pub(super) fn tick(id: &str, customer: &str) -> Html {
    html! { td.pick {
        input type="checkbox" name="id" value=(id) aria-label=(format!("Select row for {customer}"));
    } }
}

/// What can be done to a single one.
pub(super) fn buttons(operations: &[IncidentOperation], id: &str) -> Html {
    html! {
        form.tools method="post" {
            input type="hidden" name="id" value=(id);
            @for operation in operations { button formaction=(operation.address()) { (capital(operation.verb())) "…" } }
        }
    }
}

fn capital(verb: &str) -> String {
    let (first, rest) = verb.split_at(1);
    first.to_uppercase() + rest
}

pub(super) async fn ask(operation: IncidentOperation, app: App, sent: Sent) -> Response {
    match try_ask(operation, &app, &sent).await {
        Ok(page) => page.into_html(None, true).into_response(),
        Err(fault) => fault.into_response(),
    }
}

async fn try_ask(operation: IncidentOperation, app: &App, sent: &Sent) -> Result<Page, Fault> {
    let request = choice::sent(sent)?;
    let dry = SetAsideRequest {
        dry_run: true,
        ..request.clone()
    };
    let report = operation.call(&app.client, dry).await?;
    let main = render(operation, request, &report);
    Ok(Page::new(
        Section::DeadLetters,
        title(operation, &report),
        main,
    ))
}

/// `Replay 12 dead letters?`
fn title(operation: IncidentOperation, report: &SetAsideReport) -> String {
    let more_than = if report.more { "more than " } else { "" };
    let things = counted(report.matched, operation.noun());
    format!("{} {more_than}{things}?", capital(operation.verb()))
}

pub(super) fn render(
    operation: IncidentOperation,
    mut request: SetAsideRequest,
    report: &SetAsideReport,
) -> Html {
    let filter = request.filter.clone();
    if !report.more {
        // What is shown is what is done, whatever comes until then.
        request.filter = None;
        request.ids = report.results.iter().map(|it| it.id.clone()).collect();
    }
    html! {
        p { a href=(operation.list()) { "Back to list" } }
        @if report.matched == 0 {
            h1 { "No matches" }
            p { "No selected " (operation.noun()) " exists any more." }
        } @else {
            h1 { (title(operation, report)) }
            @if let Some(filter) = &filter {
                p {
                    "All" (choice::words(filter))
                    @if choice::is_everything(filter) { ", without a filter" } "."
                }
            }
            p { (customers(report)) }
            p { (operation.consequence()) }
            form method="post" action=(operation.sure_address()) {
                (choice::hidden(&request))
                @if operation == IncidentOperation::ReplayLetters {
                    p { label {
                        input type="checkbox" name="withdrawn" value="yes";
                        "Include messages that were withdrawn because the customer's journey ended"
                    } }
                }
                p { button.first[!operation.is_final()].danger[operation.is_final()] { "Yes, " (operation.verb()) } }
            }
        }
    }
}

/// Whose they are: the id of each says so.
fn customers(report: &SetAsideReport) -> Html {
    let ids = report
        .results
        .iter()
        .filter_map(|it| it.id.parse::<EffectId>().ok());
    let mut customers: Vec<_> = ids.map(|id| id.customer).collect();
    customers.sort_unstable();
    customers.dedup();
    html! {
        "Affects " (counted(customers.len() as u64, "customer")) ": "
        @for (idx, key) in customers.iter().take(CUSTOMERS_NAMED_MAX).enumerate() {
            @if idx > 0 { ", " }
            (links::customer(key.workspace.as_str(), key.customer.as_str()))
        }
        @if customers.len() > CUSTOMERS_NAMED_MAX {
            " and " (count((customers.len() - CUSTOMERS_NAMED_MAX) as u64)) " more"
        }
    }
}
