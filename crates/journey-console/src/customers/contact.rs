//! What may be said to a customer: answers to questions of consent, addresses that are not used any
//! more, and how much the caps still let through.

use std::collections::BTreeSet;

use journey_client::wire::{CapUse, Consent, Customer, Suppression};
use journey_model::Policies;
use journey_types::TimeSpan;
use maud::{Markup, html};

use super::changes;
use crate::format::{counted, instant};

pub(super) fn section(
    customer: &Customer,
    policies: Option<&Policies>,
    may_change: bool,
) -> Markup {
    html! {
        h2 { "Consent" }
        (consents(customer, policies))
        @if may_change { (form(customer, policies)) }
        @if !customer.suppressed.is_empty() {
            h3 { "Suppressed addresses" }
            ul { @for address in &customer.suppressed { li { (suppressed(address)) } } }
        }
        @if !customer.devices.is_empty() {
            h3 { "Devices" }
            ul { @for device in &customer.devices { li {
                (device.channel) " " b { (device.platform) } " " code { (device.id) }
                ", registered " (instant(device.registered_at.as_ref()))
            } } }
        }
        @if !customer.caps.is_empty() {
            h3 { "Frequency caps" }
            ul { @for cap in &customer.caps { li { (cap_use(cap)) } } }
        }
    }
}

/// The answers, and what holds of purposes without one.
fn consents(customer: &Customer, policies: Option<&Policies>) -> Markup {
    let is_answered = |purpose: &str| customer.consents.iter().any(|it| it.purpose == purpose);
    let purposes = policies.into_iter().flat_map(|policies| &policies.purposes);
    let unanswered: Vec<_> = purposes
        .filter(|(purpose, _)| !is_answered(purpose))
        .collect();
    html! {
        @if customer.consents.is_empty() && unanswered.is_empty() {
            p { "No consent recorded. The policy default of each purpose applies." }
        } @else {
            div.scroll tabindex="0" { table {
                thead { tr { th { "Purpose" } th { "Allowed" } th { "Set by" } } }
                tbody {
                    @for consent in &customer.consents { (answered(consent)) }
                    @for (purpose, rule) in unanswered { tr {
                        td { (purpose) }
                        td { (yes_or_no(rule.is_granted)) }
                        td.quiet { "policy default" }
                    } }
                }
            } }
        }
    }
}

fn answered(consent: &Consent) -> Markup {
    html! { tr {
        td {
            @if consent.purpose.is_empty() { "all except service" } @else { (consent.purpose) }
            @if !consent.channel.is_empty() { " by " (consent.channel) }
        }
        td { (yes_or_no(consent.granted)) }
        td {
            @if consent.answered_at.as_ref().map(journey_client::wire_to_timestamp) == Some(journey_model::ImportPlan::UNDATED) {
                "imported without a date"
            } @else { "customer, " (instant(consent.answered_at.as_ref())) }
        }
    } }
}

fn yes_or_no(is_granted: bool) -> Markup {
    match is_granted {
        true => html! { b.good { "yes" } },
        false => html! { b.bad { "no" } },
    }
}

/// Takes an answer down that the customer has given somewhere else.
fn form(customer: &Customer, policies: Option<&Policies>) -> Markup {
    let purposes = policies.map(|policies| policies.purposes.keys());
    let known = customer.consents.iter().map(|consent| &consent.purpose);
    let purposes: BTreeSet<&String> = purposes.into_iter().flatten().chain(known).collect();
    let channels = policies
        .into_iter()
        .flat_map(|policies| policies.channels.keys());
    let action = changes::address(&customer.workspace, &customer.customer_id, "consent");
    html! {
        form.answer method="post" action=(action) data-keep {
            label { "Purpose " input name="purpose" list="purposes" required; }
            label { "Channel " input name="channel" list="channels" placeholder="all channels"; }
            button name="granted" value="yes" { "Opt in" }
            button name="granted" value="no" { "Opt out" }
            datalist #purposes { @for purpose in purposes { option value=(purpose) {} } }
            datalist #channels { @for channel in channels { option value=(channel) {} } }
        }
    }
}

fn suppressed(address: &Suppression) -> Markup {
    let why = match address.cause.as_str() {
        "bounced" => "hard bounce",
        "complained" => "spam complaint",
        other => other,
    };
    html! {
        (address.channel) " " b { (address.address) } ": " (why)
        ", since " (instant(address.since.as_ref()))
    }
}

fn cap_use(cap: &CapUse) -> Markup {
    let per = TimeSpan::from_ms(i64::try_from(cap.per_ms).unwrap_or(i64::MAX));
    let is_full = cap.used >= cap.max;
    html! {
        b { (cap.cap) }
        @if !cap.scope.is_empty() { " (" (cap.scope) ")" }
        ": " span.warn[is_full] { (cap.used) " of " (counted(cap.max, "message")) } " in " (per)
        @if cap.reserved > 0 { " (" (cap.reserved) " reserved by other tools)" }
        @if let Some(free_at) = &cap.free_at {
            "; next message allowed " (instant(Some(free_at)))
        } @else if is_full {
            "; next message allowed some time after the last one is dispatched"
        }
    }
}
