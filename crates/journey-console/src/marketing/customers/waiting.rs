//! The status of a customer's messages, and the messages that a policy has deferred.

use std::collections::BTreeMap;

use journey_client::wire::{Customer, CustomerMessage, ExplainCustomerResponse, TimelineEntry};
use journey_client::wire_to_timestamp;
use journey_customer::kernel::describe_reason;
use journey_types::Timestamp;
use maud::{Html, html};

use super::message_log::{log_url, status_tag, title};
use super::timeline_table::field;
use crate::operations::bulk::Names;
use crate::shell::limits::CUSTOMER_MESSAGES_MAX;
use crate::widgets::format::{channel_label, count, instant};
use crate::widgets::prose::with_instants;
use crate::widgets::table::Table;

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
            (Table::of(messages.into_iter().rev().take(CUSTOMER_MESSAGES_MAX))
                .key("Message", |(journey, it)| message_name(journey, it, names))
                .text("Status", |(_, it)| status_with_times(it))
                .text("Reason", |(_, it)| &it.detail))
            p { a href=(log_url(&customer.workspace, &customer.customer_id)) { "Message log" } }
        }
        @if customer.open_effects > 0 {
            p.quiet {
                "Messages, calls and tasks in progress: " (count(customer.open_effects.into())) "."
            }
        }
        @if !deferred.is_empty() {
            h2 { "Deferred messages" }
            (Table::of(deferred)
                .key("Message", |it| deferred_name(it, names))
                .text("Reason", deferral_reason)
                .text("Until", |it| with_instants(field(it, "until"))))
        }
    }
}

fn message_name(journey: &str, message: &CustomerMessage, names: &Names) -> Html {
    html! {
        (title(message, names))
        @if !message.channel.is_empty() { " (" (channel_label(&message.channel)) ")" }
        br; span.quiet { (names.journey_link(journey)) }
    }
}

fn status_with_times(message: &CustomerMessage) -> Html {
    html! {
        (status_tag(message))
        span.quiet {
            " " (instant(message.since.as_ref()))
            @if message.until.is_some() { ", until " (instant(message.until.as_ref())) }
        }
    }
}

fn deferred_name(entry: &TimelineEntry, names: &Names) -> Html {
    html! {
        // A digest item is named by its step.
        (names.message(field(entry, "content"))) (names.step(&entry.journey, field(entry, "step")))
        br; span.quiet { (names.journey_link(&entry.journey)) ", " (instant(entry.at.as_ref())) }
    }
}

fn deferral_reason(entry: &TimelineEntry) -> String {
    match ["reason", "cap", "struggle"].map(|name| field(entry, name)) {
        ["", "", ""] => "waiting for the end of a pause".to_owned(),
        ["", "", struggle] => format!("waiting for the end of a struggle: {struggle}"),
        ["", cap, _] => format!("waiting for the digest of cap {cap}"),
        [reason, ..] => describe_reason(reason),
    }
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
