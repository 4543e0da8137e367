//! The buttons that replay or discard incidents, and the confirmation with its dry run.

use std::collections::BTreeSet;

use journey_client::wire::{SetAsideFilter, SetAsideReport, SetAsideRequest};
use journey_types::EffectId;
use maud::{Html, ToHtml, html};

use super::action::Action;
use super::selection;
use crate::operations::parts::comma_separated;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::CUSTOMERS_NAMED_MAX;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Sent;
use crate::widgets::format::{count, counted, with_capital};
use crate::widgets::links;

fn buttons(actions: &[Action], scope: &str) -> Html {
    html! { @for action in actions {
        button formaction=(action.route) { (with_capital(action.verb())) (scope) "…" }
    } }
}

/// A table with the buttons for its selected rows and for all matches of its filter.
pub(super) fn bulk_forms(actions: &[Action], filter: &SetAsideFilter, table: &dyn ToHtml) -> Html {
    html! {
        form.tools method="post" action=(actions[0].route) {
            (selection::all_matches(filter))
            span { "All" (selection::describe(filter)) ", on every page:" }
            (buttons(actions, " all"))
        }
        // Live updates must not move the rows while the user selects some.
        form method="post" action=(actions[0].route) data-keep {
            (table)
            p.chosen.tools { (buttons(actions, " selected")) }
        }
    }
}

/// The buttons for one incident.
pub(super) fn form(actions: &[Action], id: &str) -> Html {
    html! { form.tools method="post" action=(actions[0].route) {
        input type="hidden" name="id" value=(id);
        (buttons(actions, ""))
    } }
}

pub(super) async fn show(action: Action, app: App, sent: Sent) -> Result<Html, Fault> {
    let mut request = selection::from_form(&sent)?;
    request.dry_run = true;
    let report = action.call(&app.client, request.clone()).await?;
    let main = render(action, &request, &report);
    let page = Page::new(Section::DeadLetters, title(action, &report), main);
    Ok(page.for_user(sent.visit.user()).into_html(None, true))
}

/// `Replay 12 dead letters?`
fn title(action: Action, report: &SetAsideReport) -> String {
    let more_than = if report.more { "more than " } else { "" };
    let matched = counted(report.matched, action.kind.noun());
    format!("{} {more_than}{matched}?", with_capital(action.verb()))
}

pub(super) fn render(action: Action, request: &SetAsideRequest, report: &SetAsideReport) -> Html {
    html! {
        p { a href=(action.kind.list_route()) { "Back to list" } }
        @if report.matched == 0 {
            h1 { "No matches" }
            p { "No selected " (action.kind.noun()) " exists any more." }
        } @else {
            h1 { (title(action, report)) }
            @if let Some(filter) = &request.filter {
                p {
                    "All" (selection::describe(filter))
                    @if selection::matches_all(filter) { ", without a filter" } "."
                }
            }
            p { (customers(report)) }
            p { (action.consequence) }
            form method="post" action=(action.confirmed_route) {
                @if report.more {
                    @for id in &request.ids { input type="hidden" name="id" value=(id); }
                    @if let Some(filter) = &request.filter { (selection::all_matches(filter)) }
                } @else {
                    // The ids of the dry run exclude incidents that occur before the user confirms.
                    @for result in &report.results { input type="hidden" name="id" value=(result.id); }
                }
                @if action.is_dead_letter_replay() {
                    p { label {
                        input type="checkbox" name="withdrawn" value="yes";
                        "Include messages that were withdrawn because the customer's journey ended"
                    } }
                }
                p { button.first[!action.is_discard].danger[action.is_discard] { "Yes, " (action.verb()) } }
            }
        }
    }
}

/// The affected customers. Each id contains its customer.
fn customers(report: &SetAsideReport) -> Html {
    let ids = report.results.iter().map(|it| it.id.parse::<EffectId>());
    let customers = BTreeSet::from_iter(ids.flatten().map(|id| id.customer));
    let named = customers.iter().take(CUSTOMERS_NAMED_MAX);
    let named = named.map(|key| links::customer(key.workspace.as_str(), key.customer.as_str()));
    let n_more = customers.len().saturating_sub(CUSTOMERS_NAMED_MAX);
    html! {
        "Affects " (counted(customers.len() as u64, "customer")) ": " (comma_separated(named))
        @if n_more > 0 { " and " (count(n_more as u64)) " more" }
    }
}
