//! Events as they are sent.

use journey_proto::v1 as wire;
use journey_types::{
    CustomerEvent, CustomerId, CustomerKey, EventId, EventName, InvalidId, SourceName, WorkspaceId,
};

use crate::{
    ExactFault, exact_map, read_map, struct_from_map, timestamp_from_wire, timestamp_to_wire,
};

/// An event that no node of this release has written.
#[derive(Debug, thiserror::Error)]
pub enum EventUnreadable {
    /// One of its ids.
    #[error(transparent)]
    Id(#[from] InvalidId),
    /// Its properties.
    #[error(transparent)]
    Properties(#[from] ExactFault),
}

/// An event as it is sent.
#[must_use]
pub fn event_to_wire(event: &CustomerEvent) -> wire::CustomerEvent {
    wire::CustomerEvent {
        workspace: event.customer.workspace.to_string(),
        customer_id: event.customer.customer.to_string(),
        source: event.source.to_string(),
        id: event.id.to_string(),
        name: event.name.to_string(),
        occurred_at: Some(timestamp_to_wire(event.occurred_at)),
        channel: event.channel.clone().unwrap_or_default(),
        device: event.device.clone().unwrap_or_default(),
        properties: (!event.properties.is_empty()).then(|| struct_from_map(&event.properties)),
        // An anonymous customer has a customer id of its own.
        anonymous_id: String::new(),
        properties_json: exact_map(&event.properties),
    }
}

/// An event as a node gives it out: it was checked, and every field is filled in.
///
/// # Errors
/// What does not fit all the same.
pub fn event_from_archive(sent: wire::CustomerEvent) -> Result<CustomerEvent, EventUnreadable> {
    Ok(CustomerEvent {
        customer: customer_of(&sent)?,
        source: SourceName::new(&sent.source)?,
        id: EventId::new(&sent.id)?,
        name: EventName::new(&sent.name)?,
        occurred_at: timestamp_from_wire(&sent.occurred_at.unwrap_or_default()),
        channel: Some(sent.channel).filter(|it| !it.is_empty()),
        device: Some(sent.device).filter(|it| !it.is_empty()),
        properties: read_map(sent.properties, &sent.properties_json)?,
    })
}

/// Whose event it is, for the way to its partition: the customer id, or else the anonymous one.
///
/// # Errors
/// The id that does not fit, in words.
pub fn customer_of(event: &wire::CustomerEvent) -> Result<CustomerKey, InvalidId> {
    let customer = if event.customer_id.is_empty() && !event.anonymous_id.is_empty() {
        CustomerId::anonymous(&event.anonymous_id)?
    } else {
        CustomerId::new(&event.customer_id)?
    };
    let workspace = if event.workspace.is_empty() {
        WorkspaceId::default_workspace()
    } else {
        WorkspaceId::new(&event.workspace)?
    };
    Ok(CustomerKey {
        workspace,
        customer,
    })
}
