//! A customer's traits, event summaries and event aggregates.

use journey_client::wire::Customer;
use journey_types::Value;
use maud::{Html, html};

use super::list::{readable, traits};
use crate::shell::limits::TRAITS_SHOWN;
use crate::widgets::format::{capitalized, count, instant};
use crate::widgets::table::Table;

pub(super) fn section(customer: &Customer) -> Html {
    let traits = traits(customer);
    let (first, others) = traits.split_at(traits.len().min(TRAITS_SHOWN));
    let list = |traits: &[(String, Value)]| {
        html! { dl.facts { @for (name, value) in traits { dt title=(name) { (capitalized(name)) } dd { (readable(value)) } } } }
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
            (Table::of(&customer.event_summaries)
                .plain("Event", |it| html! { code { (it.label) } })
                .number("Count", |it| count(it.count))
                .text("First", |it| instant(it.first.as_ref()))
                .text("Last", |it| instant(it.last.as_ref())))
        } }
        @if !customer.history.is_empty() { details {
            summary { "Event aggregates" }
            (Table::of(&customer.history)
                .plain("Aggregate", |it| html! { code { (it.label) } })
                .number("Events", |it| count(it.count))
                .number("Sum", |it| html! { (it.sum) })
                .text("Last event", |it| instant(it.last.as_ref())))
        } }
    }
}
