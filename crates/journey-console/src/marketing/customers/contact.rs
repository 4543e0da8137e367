//! A customer's suppressed addresses, devices and frequency caps.

use journey_client::wire::{CapUse, Customer, Suppression};
use journey_types::TimeSpan;
use maud::{Html, html};

use crate::widgets::format::{counted, instant};

pub(super) fn section(customer: &Customer) -> Html {
    html! {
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

fn suppressed(address: &Suppression) -> Html {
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

fn cap_use(cap: &CapUse) -> Html {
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
