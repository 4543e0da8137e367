//! Merges two customers: finds the other one, compares both, and asks for a confirmation.

use std::collections::{BTreeMap, BTreeSet};

use journey_client::wire::{Customer, FindCustomersRequest, MergeRequest};
use journey_types::CustomerId;
use maud::{Html, html};

use super::{list, names, one, subscriptions};
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::page::{Page, Section};
use crate::shell::visit::{Sent, Visit};
use crate::widgets::format::{capitalized, count, identifier, instant};
use crate::widgets::table::Table;
use crate::widgets::ui::heading;

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let customer = one::read(&app, &visit).await?;
    let (workspace, id) = (&customer.workspace, &customer.customer_id);
    let (url, query) = (routes::customer_merge(workspace, id), visit.query("other"));
    let mut found = Vec::new();
    if !query.trim().is_empty() {
        let request = FindCustomersRequest {
            workspace: workspace.clone(),
            query: query.to_owned(),
        };
        found = app.client.find_customers(request).await?.customers;
    }
    let is_own = found.iter().any(|it| it.customer_id == *id);
    found.retain(|it| it.customer_id != *id);
    // An id selects its customer, even if other customers have it as an address.
    let chosen = found
        .iter()
        .find(|it| it.customer_id == query || found.len() == 1);
    let title = format!("Merge {}", names::name(&customer));
    let main = html! { div.import {
        (heading(&title, "Combine two profiles of the same person into one.", &html! {}))
        form.inline action=(url) {
            label { "Other customer " input name="other" value=(query) placeholder="Id, email or phone" required autocomplete="off"; }
            button { "Find" }
            a.button href=(routes::customer(workspace, id)) { "Cancel" }
        }
        @if let Some(other) = chosen {
            (comparison(&customer, other))
            (confirmation(&customer, other))
        } @else if !found.is_empty() {
            h2 { "Choose a customer" }
            (Table::of(&found)
                .key("Customer", list::link_with_address)
                .text("Id", |it| &it.customer_id)
                .text("Last updated", |it| instant(it.updated_at.as_ref()))
                .plain("Action", |it| html! {
                    a href=(with_query(&url, &[("other", &it.customer_id)])) { "Compare with " (identifier(&it.customer_id)) }
                }))
        } @else if is_own {
            p.callout.warn { "“" (query) "” already belongs to this customer, and to no other. Enter the other profile’s id or address." }
        } @else if !query.is_empty() {
            p.callout.warn { "No customer in this workspace has the id or address “" (query) "”. Enter it in full." }
        }
    } };
    Ok(Page::new(Section::Customers, title, main).help("docs/data/identity.md#merges"))
}

fn comparison(customer: &Customer, other: &Customer) -> Html {
    let both = [customer, other];
    let row = |label: &str, cell: fn(&Customer) -> Html| (label.to_owned(), both.map(cell));
    let choices = both.map(subscriptions::summary);
    let choices_differ = choices[0].clone().into_string() != choices[1].clone().into_string();
    let mut rows = vec![
        row("Customer", list::link),
        row(
            "Identifiers",
            |it| html! { (names::identifiers(it).join(", ")) },
        ),
        (
            "Subscriptions".to_owned(),
            choices.map(|choice| html! { (choice) (differs_tag(choices_differ)) }),
        ),
        row(
            "Active journeys",
            |it| html! { (count(it.instances.into())) },
        ),
        row("Last updated", |it| instant(it.updated_at.as_ref())),
    ];
    let traits = both.map(|it| BTreeMap::from_iter(list::traits(it)));
    let names: BTreeSet<&String> = traits.iter().flat_map(BTreeMap::keys).collect();
    for name in names {
        let values = traits.each_ref().map(|traits| traits.get(name));
        let differs = matches!(values, [Some(own), Some(other)] if own != other);
        let cells = values.map(|value| {
            html! { @if let Some(value) = value {
                (list::readable(value)) (differs_tag(differs))
            } }
        });
        rows.push((capitalized(name), cells));
    }
    html! {
        h2 { "Compare" }
        (Table::of(&rows)
            .key("Field", |(label, _)| label)
            .text("This customer", |(_, cells)| &cells[0])
            .text("Other customer", |(_, cells)| &cells[1]))
    }
}

fn differs_tag(differs: bool) -> Html {
    html! { @if differs { " " span.tag.warn { "differs" } } }
}

fn confirmation(customer: &Customer, other: &Customer) -> Html {
    let ids = [customer, other].map(|it| CustomerId::new(&it.customer_id));
    let is_weaker = matches!(&ids, [Ok(own), Ok(other)] if own.is_weaker_than(other));
    let survivor = if is_weaker { other } else { customer };
    html! { form.panel.fields method="post" {
        input type="hidden" name="other" value=(other.customer_id);
        ul {
            li { "The merged customer has the id " b { (identifier(&survivor.customer_id)) } ". All other identifiers lead to it." }
            li { "Where a trait or a consent choice differs, the newer one is kept. Values from one import can be equally old, so check the merged profile." }
            li { "The events and journeys of both customers are combined." }
            li { "For 30 days, " code { "journeyctl customer split" } " can undo the merge." }
        }
        div.actions { button.first { "Merge customers" } }
    } }
}

pub(super) async fn merge(app: App, sent: Sent) -> Result<Done, Fault> {
    let workspace = sent.visit.param("workspace");
    let request = MergeRequest {
        workspace: workspace.to_owned(),
        customer_id: sent.visit.param("id").to_owned(),
        other_id: sent.field("other").to_owned(),
    };
    let merged = app.client.merge(request).await?;
    let next = routes::customer(workspace, &merged.customer_id);
    Ok(Done::success(next, "The customers were merged."))
}
