//! A customer's consent and remaining frequency caps in wire form.

use journey_customer::kernel::CustomerState;
use journey_customer::messaging::{ConsentStatus, Contact, cap_uses};
use journey_model::Catalog;
use journey_proto::v1 as wire;
use journey_types::Timestamp;
use journey_wire::timestamp_to_wire;

pub(super) fn consents_to_wire(contact: &Contact) -> Vec<wire::Consent> {
    let consents = contact.effective_answers();
    let consents = consents.map(|(scope, answer)| wire::Consent {
        purpose: scope.purpose.clone().unwrap_or_default(),
        channel: scope
            .channel
            .as_ref()
            .map_or_else(String::new, ToString::to_string),
        granted: answer.is_granted,
        answered_at: Some(timestamp_to_wire(answer.answered_at)),
    });
    consents.collect()
}

pub(super) fn status_to_wire(status: ConsentStatus) -> wire::ConsentStatus {
    wire::ConsentStatus {
        purpose: status.purpose,
        channel: status.channel.map(|it| it.to_string()).unwrap_or_default(),
        granted: status.is_granted,
        source: status.source.as_str().to_owned(),
        since: status.since.map(timestamp_to_wire),
    }
}

pub(super) fn suppressed_to_wire(state: &CustomerState) -> Vec<wire::Suppression> {
    let suppressed = state.suppressions().into_iter();
    let suppressed = suppressed.map(|(channel, it)| wire::Suppression {
        channel: channel.map(|it| it.to_string()).unwrap_or_default(),
        address: it.address.unwrap_or_default(),
        cause: it.cause,
        since: Some(timestamp_to_wire(it.since)),
    });
    suppressed.collect()
}

pub(super) fn devices_to_wire(contact: &Contact) -> Vec<wire::CustomerDevice> {
    let devices = contact.registered_devices();
    let devices = devices.map(|(device, registered_at)| wire::CustomerDevice {
        id: device.id.to_string(),
        channel: device.channel.to_string(),
        platform: device.platform.clone(),
        registered_at: Some(timestamp_to_wire(registered_at)),
    });
    devices.collect()
}

pub(super) fn caps_to_wire(
    state: &CustomerState,
    catalog: &Catalog,
    now: Timestamp,
) -> Vec<wire::CapUse> {
    // Another node's clock may have been a little ahead.
    let uses = cap_uses(state, catalog, now.max(state.stamp)).into_iter();
    let uses = uses.map(|used| wire::CapUse {
        cap: used.cap.to_string(),
        scope: used.scope,
        used: u32::try_from(used.n_used).unwrap_or(u32::MAX),
        reserved: u32::try_from(used.n_reserved).unwrap_or(u32::MAX),
        max: used.max,
        per_ms: used.per.ms().unsigned_abs(),
        free_at: used.free_at.map(timestamp_to_wire),
    });
    uses.collect()
}
