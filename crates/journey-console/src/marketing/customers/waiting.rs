//! The status of a customer's messages, and the messages that a policy has deferred.

use std::collections::BTreeMap;

use journey_client::wire::{Customer, CustomerMessage, ExplainCustomerResponse, TimelineEntry};
use journey_client::wire_to_timestamp;
use journey_customer::kernel::describe_reason;
use journey_types::Timestamp;
use maud::{Html, html};

use super::message_log::{address_of, title};
use super::timeline_table::field;
use crate::operations::bulk::Names;
use crate::shell::limits::CUSTOMER_MESSAGES_MAX;
use crate::widgets::format::{channel_label, count, instant, message_status};
use crate::widgets::prose::with_instants;

pub(super) fn section(
    customer: &Customer,
    explained: &ExplainCustomerResponse,
    names: &Names,
) -> Html {
    let mut messages: Vec<(&str, &CustomerMessage)> = Vec::new();
    for journey in &explained.journeys {
        messages.extend(journey.messages.iter().map(|it| (&*journey.journey, it)));
    }
    messages.sort_by_key(|(_, it)| it.since.as_ref().map(wire_to_timestamp));
    let deferred = deferred(customer, explained);
    html! {
        @if !messages.is_empty() {
            h2 { "Messages" }
            div.scroll tabindex="0" { table.stacked {
                thead { tr { th { "Message" } th { "Status" } th { "Reason" } } }
                tbody { @for (journey, it) in messages.iter().rev().take(CUSTOMER_MESSAGES_MAX) { (message_row(journey, it, names)) } }
            } }
            p { a href=(address_of(&customer.workspace, &customer.customer_id)) { "Message log" } }
        }
        @if customer.open_effects > 0 {
            p.quiet {
                "Messages, calls and tasks in progress: " (count(customer.open_effects.into())) "."
            }
        }
        @if !deferred.is_empty() {
            h2 { "Deferred messages" }
            div.scroll tabindex="0" { table.stacked {
                thead { tr { th { "Message" } th { "Reason" } th { "Until" } } }
                tbody { @for entry in deferred { (deferred_row(entry, names)) } }
            } }
        }
    }
}

fn message_row(journey: &str, message: &CustomerMessage, names: &Names) -> Html {
    html! { tr {
        th scope="row" {
            (title(message, names))
            @if !message.channel.is_empty() { " (" (channel_label(&message.channel)) ")" }
            br; span.quiet { (names.journey_link(journey)) }
        }
        td data-label="Status" {
            (message_status(message.status()))
            span.quiet {
                " " (instant(message.since.as_ref()))
                @if message.until.is_some() { ", until " (instant(message.until.as_ref())) }
            }
        }
        @if message.detail.is_empty() { td {} }
        @else { td data-label="Reason" { (message.detail) } }
    } }
}

fn deferred_row(entry: &TimelineEntry, names: &Names) -> Html {
    let reason = match ["reason", "cap", "struggle"].map(|name| field(entry, name)) {
        ["", "", ""] => "waiting for the end of a pause".to_owned(),
        ["", "", struggle] => format!("waiting for the end of a struggle: {struggle}"),
        ["", cap, _] => format!("waiting for the digest of cap {cap}"),
        [reason, ..] => describe_reason(reason),
    };
    let until = field(entry, "until");
    html! { tr {
        th scope="row" {
            // A digest item is named by its step.
            (names.message(field(entry, "content"))) (names.step(&entry.journey, field(entry, "step")))
            br; span.quiet { (names.journey_link(&entry.journey)) ", " (instant(entry.at.as_ref())) }
        }
        td data-label="Reason" { (reason) }
        @if until.is_empty() { td {} } @else { td data-label="Until" { (with_instants(until)) } }
    } }
}

/// The deferrals that are still in effect. A deferred message is not granted yet, so it has no
/// status.
fn deferred<'e>(
    customer: &Customer,
    explained: &'e ExplainCustomerResponse,
) -> Vec<&'e TimelineEntry> {
    let mut by_instance: BTreeMap<u64, &TimelineEntry> = BTreeMap::new();
    for entry in explained.journeys.iter().flat_map(|it| &it.entries) {
        match entry.kind.as_str() {
            "deferred" => by_instance.insert(entry.instance, entry),
            "sent" | "refused" | "ended" => by_instance.remove(&entry.instance),
            _ => None,
        };
    }
    // At its end a deferral is decided again, and the timeline may have dropped the result.
    let seen_until = customer.updated_at.as_ref().map(wire_to_timestamp);
    let mut deferred: Vec<_> = by_instance.into_values().collect();
    deferred.retain(|entry| {
        let until = Timestamp::parse(field(entry, "until"));
        until.is_none() || until > seen_until
    });
    deferred.sort_by_key(|entry| entry.at.as_ref().map(wire_to_timestamp));
    deferred
}
