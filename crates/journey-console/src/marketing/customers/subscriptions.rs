//! A customer's subscription status for each topic and channel, as a message would find it now.

use std::collections::BTreeSet;

use journey_client::ConsentRow;
use journey_client::wire::{ConsentStatus, Customer};
use journey_model::Policies;
use maud::{Html, html};

use crate::routes;
use crate::shell::visit::Visit;
use crate::widgets::format::{capitalized, channel_label, instant};

/// A status in words.
struct Words {
    label: &'static str,
    tone: &'static str,
    reason: &'static str,
    /// Whether another opt-in would change nothing.
    has_consent: bool,
}

impl Words {
    fn of(status: &ConsentStatus) -> Self {
        let (label, tone) = match (status.source.as_str(), status.granted) {
            (_, true) => ("Subscribed", "good"),
            ("default", false) => ("Not subscribed", ""),
            ("suppression", false) => ("Suppressed", "bad"),
            ("pause", false) => ("Paused", "warn"),
            (_, false) => ("Unsubscribed", "bad"),
        };
        let reason = match (status.source.as_str(), status.granted) {
            ("default", true) => "This topic needs no opt-in.",
            ("default", false) => "The customer has not opted in.",
            ("explicit", true) => "The customer opted in.",
            ("explicit", false) => "The customer opted out.",
            ("implicit", _) => "The customer answered a cookie banner.",
            ("address", _) => "This address opted out, possibly on another profile.",
            ("suppression", _) => "The address is on the suppression list.",
            ("pause", _) => "The customer paused their messages.",
            _ => "",
        };
        Self {
            label,
            tone,
            reason,
            has_consent: status.granted || matches!(&*status.source, "suppression" | "pause"),
        }
    }
}

/// Such as `Product news (Email)`.
fn scope(row: &ConsentRow) -> String {
    match (capitalized(&row.purpose), row.status.channel.as_str()) {
        (topic, "") => topic,
        (topic, channel) => format!("{topic} ({})", channel_label(channel)),
    }
}

/// The statuses in a cell of the customer list.
pub(super) fn summary(customer: &Customer) -> Html {
    html! { @for row in ConsentRow::all(customer) {
        div { span.quiet { (scope(&row)) ": " } (Words::of(&row.status).label) }
    } }
}

pub(super) fn section(customer: &Customer, policies: Option<&Policies>, visit: &Visit) -> Html {
    let rows = ConsentRow::all(customer);
    let action = routes::customer_consent(&customer.workspace, &customer.customer_id);
    html! {
        h2 { "Subscriptions" }
        @if rows.is_empty() {
            p { "There are no topics yet, and the customer has made no choice." }
        } @else {
            ul.subscriptions { @for row in &rows { (item(row, &action)) } }
        }
        @if visit.may_post(&action) {
            details { summary { "Another topic or channel" } (form(customer, policies, &action)) }
        }
    }
}

fn item(row: &ConsentRow, action: &str) -> Html {
    let (status, words) = (&row.status, Words::of(&row.status));
    let (verb, granted) = if words.has_consent {
        ("Unsubscribe", "no")
    } else {
        ("Subscribe", "yes")
    };
    html! { li {
        div {
            b { (scope(row)) } " " span class={ "tag " (words.tone) } { (words.label) }
            small.hint { (words.reason) " " (instant(status.since.as_ref())) }
        }
        // An empty purpose stands for several topics, which an answer cannot name.
        @if !status.purpose.is_empty() {
            form method="post" action=(action) {
                input type="hidden" name="purpose" value=(status.purpose);
                input type="hidden" name="channel" value=(status.channel);
                button name="granted" value=(granted) aria-label={ (verb) ": " (scope(row)) } { (verb) }
            }
        }
    } }
}

/// Records a choice for any topic and channel, or for all channels at once.
fn form(customer: &Customer, policies: Option<&Policies>, action: &str) -> Html {
    let purposes = policies.map(|policies| policies.purposes.keys());
    let known = customer.consents.iter().map(|consent| &consent.purpose);
    let purposes: BTreeSet<&String> = purposes.into_iter().flatten().chain(known).collect();
    let channels = policies.into_iter().flat_map(|it| it.channels.keys());
    html! {
        form.answer method="post" action=(action) data-keep {
            label { "Topic " input name="purpose" list="purposes" required; }
            label { "Channel " input name="channel" list="channels" placeholder="all channels"; }
            button name="granted" value="yes" { "Opt in" }
            button name="granted" value="no" { "Opt out" }
            datalist #purposes { @for purpose in purposes { option value=(purpose) {} } }
            datalist #channels { @for channel in channels { option value=(channel) {} } }
        }
    }
}
