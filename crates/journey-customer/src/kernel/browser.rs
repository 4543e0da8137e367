//! The limits on events from a browser key, which is public.
//!
//! The tracking API enforces the limits that depend only on the event and the catalog. `decide`
//! enforces the one that depends on the customer's state.

use journey_model::Catalog;
use journey_types::{
    CustomerEvent, DEVICE_REGISTERED, DEVICE_REMOVED, IDENTIFY, JOINING_EVENTS, Value, trait_key,
};

use super::event_names;
use super::rejection::Rejection;
use crate::messaging::inbox::ARCHIVED;
use crate::messaging::{ADDRESS_TRAITS, CONSENT_EVENTS};
use crate::profile::ALSO_KNOWN_AS;

/// The events that report on a message or change the suppression list.
const DELIVERY_EVENTS: [&str; 10] = [
    "message_received",
    "message_delivered",
    "message_bounced",
    "message_complained",
    "message_failed",
    event_names::OPENED,
    event_names::CLICKED,
    event_names::MACHINE_OPENED,
    event_names::MACHINE_CLICKED,
    "suppression_lifted",
];

/// Whether the event is about consent, suppression or delivery, in any letter case.
#[must_use]
pub fn is_server_only(event: &CustomerEvent) -> bool {
    let mut names = CONSENT_EVENTS
        .iter()
        .chain(&[ARCHIVED])
        .chain(&DELIVERY_EVENTS);
    names.any(|name| name.eq_ignore_ascii_case(event.name.as_str()))
}

/// Removes `context.consent`, which would otherwise count as the customer's choice.
pub fn remove_consent(event: &mut CustomerEvent) {
    if let Some(Value::Map(context)) = event.properties.get_mut("context") {
        context.remove("consent");
    }
}

/// The first trait that the event sets or removes and that is an address or names other customers.
/// `catalog` is that of the event's workspace.
#[must_use]
pub fn protected_trait<'e>(event: &'e CustomerEvent, catalog: &Catalog) -> Option<&'e str> {
    if event.name.as_str() != IDENTIFY {
        return None;
    }
    let is_read_by_policy = |name: &str| {
        let rules = catalog.policies.channels.values();
        rules.filter_map(|it| it.address.as_ref()).any(|address| {
            let traits = &address.dependencies().traits;
            traits.contains(&*trait_key(name)) || traits.contains("*")
        })
    };
    let mut names = event.properties.keys().map(String::as_str);
    names.find(|&name| {
        ADDRESS_TRAITS.contains(&name) || name == ALSO_KNOWN_AS || is_read_by_policy(name)
    })
}

/// Whether the event registers or removes a push device by its token.
#[must_use]
pub fn changes_device(event: &CustomerEvent, catalog: &Catalog) -> bool {
    let mut rules = catalog.policies.channels.values();
    let has = |name: &str| event.properties.contains_key(name);
    [DEVICE_REGISTERED, DEVICE_REMOVED].contains(&event.name.as_str())
        && (has("token") || has("endpoint"))
        && rules.any(|it| it.has_devices)
}

/// Whether anyone could have sent the event. With a customer token, an event is addressed to the
/// token's customer instead of the anonymous id.
pub(crate) fn is_unproven(event: &CustomerEvent) -> bool {
    event.source.is_browser() && event.customer.customer.is_anonymous()
}

/// Rejects an unproven event that would change traits. Call it only for a merged anonymous id.
pub(super) fn reject_trait_change(event: &CustomerEvent) -> Result<(), Rejection> {
    if !is_unproven(event) || !JOINING_EVENTS.contains(&event.name.as_str()) {
        return Ok(());
    }
    let reason = "token_required: this anonymous id belongs to a known customer, so the call needs \
                  a customer token in context.journeyd.token";
    Err(Rejection::EventRefused {
        reason: reason.to_owned(),
    })
}
