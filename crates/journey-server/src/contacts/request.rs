//! Validates the requests of `ContactService` and converts them to commands.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use journey_customer::messaging::{
    ContactAction, ContactCall, EXTERNAL_SENDER_PREFIX, PlannedContact, ReservationId,
};
use journey_model::{Catalog, DocumentKind, Policies};
use journey_node::connectors::Connectors;
use journey_node::convert::requested_customer;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_proto::internal::contact_turn_request::Call;
use journey_types::limits::{AUTHORED_ID_SIZE_BYTES_MAX, ID_SIZE_BYTES_MAX};
use journey_types::{Channel, CustomerId, JourneyId, TimeSpan, WorkspaceId};
use sha2::{Digest as _, Sha256};

/// The sender of a request that names none.
const SENDER_DEFAULT: &str = "api";

/// Maximum number of channels in one request. The rules are applied to each of them.
const CHANNELS_MAX: usize = 8;

/// The channels that need no declaration, because they have a default address.
const CHANNELS_BUILT_IN: [&str; 3] = ["email", "sms", "whatsapp"];

/// The default lifetime of a reservation: enough for a provider's retries or for a call to begin.
const TTL_DEFAULT: TimeSpan = TimeSpan::from_secs(15 * 60);

/// The allowed lifetimes. A lost reservation blocks a place, and consent can change meanwhile.
const TTL_RANGE: RangeInclusive<TimeSpan> = TimeSpan::from_secs(1)..=TimeSpan::from_hours(24);

/// The workspace and the customer id as the caller wrote them.
pub(super) fn customer_of(call: &Call) -> (&str, &str) {
    match call {
        Call::Check(it) => (&it.workspace, &it.customer_id),
        Call::Reserve(it) => (&it.workspace, &it.customer_id),
        Call::Confirm(it) => (&it.workspace, &it.customer_id),
        Call::Release(it) => (&it.workspace, &it.customer_id),
    }
}

/// The reservation id as the caller wrote it; empty if the call has none.
pub(super) fn reservation_id_of(call: &Call) -> &str {
    match call {
        Call::Check(_) | Call::Reserve(_) => "",
        Call::Confirm(it) => &it.reservation_id,
        Call::Release(it) => &it.reservation_id,
    }
}

pub(super) fn parse(
    call: &Call,
    has_started_lookup: bool,
    node: &Node,
) -> Result<ContactCall, ServerError> {
    let (workspace, customer_id) = customer_of(call);
    let key = requested_customer(workspace, customer_id)?;
    let catalog = node.catalog();
    let catalog = catalog.within(&key.workspace);
    let planned = |channels: &[String], purpose: &str, sender: &str| {
        let connectors = node.connectors();
        let channels = read_channels(
            channels,
            &known_channels(&connectors, catalog, &key.workspace),
        )?;
        contact(channels, purpose, sender, &catalog.policies)
    };
    let id = || {
        ReservationId::parse(reservation_id_of(call)).ok_or_else(|| {
            let advice = "is malformed; use the id that the reservation has returned";
            ServerError::invalid("reservation_id", advice)
        })
    };
    let action = match call {
        Call::Check(it) => ContactAction::Check(planned(&it.channels, &it.purpose, &it.sender)?),
        Call::Reserve(it) => {
            let contact = planned(&it.channels, &it.purpose, &it.sender)?;
            ContactAction::Reserve {
                id: derive_id(&key.customer, &contact, &it.idempotency_key)?,
                ttl: it.ttl.as_ref().map_or(Ok(TTL_DEFAULT), ttl)?,
                contact,
            }
        }
        Call::Confirm(_) => ContactAction::Confirm(id()?),
        Call::Release(_) => ContactAction::Release(id()?),
    };
    Ok(ContactCall {
        identifier: key.customer,
        has_started_lookup,
        action,
    })
}

/// The channels that the workspace's policies, contents and connectors name.
fn known_channels<'k>(
    connectors: &'k Connectors,
    catalog: &'k Catalog,
    workspace: &WorkspaceId,
) -> BTreeSet<&'k str> {
    let policies = &catalog.policies;
    let mut channels: Vec<&Channel> = policies.channels.keys().collect();
    channels.extend(policies.purposes.values().flat_map(|it| &it.channels));
    let caps = policies.caps.values();
    channels.extend(caps.flat_map(|it| it.coverage.channels.iter().flatten()));
    let contents = catalog.contents.values().filter(|it| {
        (catalog.owners).serves(DocumentKind::Content, it.id.as_str(), Some(workspace))
    });
    channels.extend(contents.flat_map(|it| it.variants.keys()));
    let connectors = connectors.values().filter(|it| it.workspace == *workspace);
    channels.extend(connectors.flat_map(|it| &it.channels));
    let names = channels.into_iter().map(Channel::as_str);
    names.chain(CHANNELS_BUILT_IN).collect()
}

/// Rejects unknown channels, because a misspelled name would bypass suppressions and caps.
fn read_channels(channels: &[String], known: &BTreeSet<&str>) -> Result<Vec<Channel>, ServerError> {
    if !(1..=CHANNELS_MAX).contains(&channels.len()) {
        let n_channels = channels.len();
        let text = format!("contains {n_channels} channels, 1 to {CHANNELS_MAX} are allowed");
        return Err(ServerError::invalid("channels", text));
    }
    if let Some(name) = channels.iter().find(|it| !known.contains(it.as_str())) {
        let known: Vec<&str> = known.iter().copied().collect();
        let text = format!(
            "`{name:.AUTHORED_ID_SIZE_BYTES_MAX$}` is not a known channel; declare it under \
             `channels` in a policy, or use one of: {}",
            known.join(", ")
        );
        return Err(ServerError::invalid("channels", text));
    }
    let channels: Result<Vec<Channel>, _> = channels.iter().map(Channel::new).collect();
    channels.map_err(|error| ServerError::invalid("channels", error.to_string()))
}

fn contact(
    channels: Vec<Channel>,
    purpose: &str,
    sender: &str,
    policies: &Policies,
) -> Result<PlannedContact, ServerError> {
    // Consent ignores letter case and caps do not, so another spelling would bypass the caps.
    let purposes = policies.message_purposes();
    if !purposes.contains(purpose) {
        let known = Vec::from_iter(purposes);
        let text = format!(
            "must be a purpose that a policy declares; use one of: {}",
            known.join(", ")
        );
        return Err(ServerError::invalid("purpose", text));
    }
    let name = Some(sender).filter(|it| !it.is_empty());
    let sender = format!("{EXTERNAL_SENDER_PREFIX}{}", name.unwrap_or(SENDER_DEFAULT));
    let sender = JourneyId::new(sender).map_err(|_| {
        let size_max = AUTHORED_ID_SIZE_BYTES_MAX - EXTERNAL_SENDER_PREFIX.len();
        let text = format!(
            "must be a name such as `crm` or `sales/outbound`: at most {size_max} lowercase \
             letters, digits and `_`, beginning with a letter"
        );
        ServerError::invalid("sender", text)
    })?;
    Ok(PlannedContact {
        sender,
        purpose: purpose.to_owned(),
        channels,
    })
}

fn ttl(ttl: &pbjson_types::Duration) -> Result<TimeSpan, ServerError> {
    let whole_ms = ttl.seconds.saturating_mul(1_000);
    let ttl = TimeSpan::from_ms(whole_ms.saturating_add(i64::from(ttl.nanos / 1_000_000)));
    if TTL_RANGE.contains(&ttl) {
        Ok(ttl)
    } else {
        Err(ServerError::invalid(
            "ttl",
            "must be from 1 second to 24 hours",
        ))
    }
}

/// Hashes the request, so that a retry finds its reservation. The customer id is included because
/// two identifiers can use the same key and be merged later.
fn derive_id(
    customer: &CustomerId,
    contact: &PlannedContact,
    key: &str,
) -> Result<ReservationId, ServerError> {
    if !(1..=ID_SIZE_BYTES_MAX).contains(&key.len()) {
        let text = format!(
            "must have 1 to {ID_SIZE_BYTES_MAX} bytes; use a value that identifies this contact"
        );
        return Err(ServerError::invalid("idempotency_key", text));
    }
    let parts = [
        key,
        customer.as_str(),
        contact.sender.as_str(),
        contact.purpose.as_str(),
    ];
    let channels = contact.channels.iter().map(Channel::as_str);
    let mut hash = Sha256::new();
    for part in parts.into_iter().chain(channels) {
        hash.update((part.len() as u64).to_le_bytes());
        hash.update(part);
    }
    let digest = hash.finalize();
    let bytes = digest.iter().take(size_of::<u64>());
    let id = bytes.fold(0, |id: u64, byte| (id << 8) | u64::from(*byte));
    Ok(ReservationId(id))
}
