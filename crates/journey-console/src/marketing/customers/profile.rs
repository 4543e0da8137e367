//! Who a customer is: traits, and what conditions count.

use journey_client::wire::{Customer, HistoryAggregate};
use journey_types::Value;
use maud::{Html, html};

use super::list::{plain, traits};
use crate::shell::limits::TRAITS_SHOWN;
use crate::widgets::format::{capitalized, count, instant};

pub(super) fn section(customer: &Customer) -> Html {
    let traits = traits(customer);
    let (first, others) = traits.split_at(traits.len().min(TRAITS_SHOWN));
    let list = |traits: &[(String, Value)]| {
        html! { dl.facts { @for (name, value) in traits { dt title=(name) { (capitalized(name)) } dd { (plain(value)) } } } }
    };
    html! {
        h2 { "Profile" }
        @if first.is_empty() {
            p { "No traits yet, such as a name or an email address." }
        } @else { (list(first)) }
        @if !others.is_empty() {
            details { summary { (others.len()) " more" } (list(others)) }
        }
        @if !customer.event_summaries.is_empty() { details {
            summary { "Event summaries" }
            div.scroll tabindex="0" { table {
                thead { tr { th { "Event" } th.n { "Count" } th { "First" } th { "Last" } } }
                tbody { @for it in &customer.event_summaries { tr {
                    td { code { (it.label) } }
                    td.n { (count(it.count)) }
                    td { (instant(it.first.as_ref())) }
                    td { (instant(it.last.as_ref())) }
                } } }
            } }
        } }
        @if !customer.history.is_empty() { details {
            summary { "Event aggregates" }
            div.scroll tabindex="0" { table {
                thead { tr { th { "Aggregate" } th.n { "Events" } th.n { "Sum" } th { "Last event" } } }
                tbody { @for counted in &customer.history { (row(counted)) } }
            } }
        } }
    }
}

fn row(counted: &HistoryAggregate) -> Html {
    html! { tr {
        td { code { (counted.label) } }
        td.n { (count(counted.count)) }
        td.n { (counted.sum) }
        td { (instant(counted.last.as_ref())) }
    } }
}
