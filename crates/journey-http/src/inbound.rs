//! Messages from customers: STOP and START change the address record, and every message becomes
//! the event `message_received` of the customers who have the address.
//!
//! The event comes last, so a journey that answers it already sees the opt-out or its end.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use journey_customer::kernel::RelayBody;
use journey_customer::messaging::{Address, AddressChange, AddressRequest};
use journey_delivery::{CONNECTOR_SOURCE, Inbound, Keyword, Medium};
use journey_node::connectors::ConfiguredConnector;
use journey_node::node::Node;
use journey_proto::v1 as wire;
use journey_types::{
    AddressId, Channel, ChannelKind, CustomerEvent, CustomerId, CustomerKey, EventId, EventName,
    Fingerprint, IdentifierKind, InvalidId, SourceName, Value,
};
use journey_wire::event_to_wire;
use tonic::Status;

use crate::backend::Backend;
use crate::error::HttpError;
use crate::message::read;
use crate::submit::submit;
use crate::webhooks::{respond, sender_of};

const MESSAGE_RECEIVED: &str = "message_received";

/// Interval between polls of an address record that is notifying its customers. A notification
/// takes a few commits.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Returns when the message is durable and, for a keyword, in effect for every customer.
pub(crate) async fn receive(
    backend: &Backend,
    name: &str,
    connector: &ConfiguredConnector,
    item: Inbound,
) -> Result<(), HttpError> {
    let node = &backend.node;
    let address = Address::new(&item.address);
    let address = address.ok_or_else(|| HttpError::invalid("invalid_sender", "it is empty"))?;
    let invalid = |error: InvalidId| HttpError::invalid("invalid_message", error.to_string());
    let channels = channels_of(node, connector, item.medium).map_err(invalid)?;
    let source = SourceName::new(CONNECTOR_SOURCE).map_err(invalid)?;
    let event_id = EventId::new(item.id.as_str()).map_err(invalid)?;

    let kind = match item.medium {
        Medium::Sms => ChannelKind::Sms,
        Medium::WhatsApp => ChannelKind::WhatsApp,
    };
    let ids = address.ids(node.cluster_key(), &connector.workspace, Some(kind));
    let is_opt_out = item.keyword == Some(Keyword::Stop);
    let mut customers = BTreeSet::new();
    for (idx, id) in ids.into_iter().enumerate() {
        // One record is enough for STOP. An imported opt-out can be stored under any spelling.
        let is_change = (is_opt_out && idx == 0) || item.keyword == Some(Keyword::Start);
        let mut changes = Vec::new();
        for channel in channels.iter().filter(|_| is_change) {
            let of_channel = EventId::new(format!("{event_id}~{channel}")).map_err(invalid)?;
            changes.push(AddressRequest {
                id,
                workspace: connector.workspace.clone(),
                address: (idx == 0).then(|| address.as_str().to_owned()),
                change: AddressChange::Keyword {
                    channel: channel.clone(),
                    is_opt_out,
                    message: Fingerprint::of(node.cluster_key(), &source, &of_channel),
                },
            });
        }
        let holders = Box::pin(holders_after(Arc::clone(node), id, changes));
        customers.extend(read(backend, holders).await?.unwrap_or_default());
    }
    // An opt-out creates no customer.
    if customers.is_empty() && !is_opt_out && address.is_phone() {
        let id = [IdentifierKind::Phone.prefix(), address.as_str()].concat();
        customers.insert(CustomerId::new(id).map_err(invalid)?);
    }

    let channel = channels.first().map_or("", Channel::as_str);
    let event_name = EventName::new(MESSAGE_RECEIVED).map_err(invalid)?;
    let properties = properties_of(item, &address, channel);
    let event_of = |customer| {
        event_to_wire(&CustomerEvent {
            customer: CustomerKey {
                workspace: connector.workspace.clone(),
                customer,
            },
            source: source.clone(),
            id: event_id.clone(),
            name: event_name.clone(),
            occurred_at: node.now(),
            channel: Some(channel.to_owned()),
            device: None,
            properties: properties.clone(),
        })
    };
    ingest(backend, name, customers.into_iter().map(event_of).collect()).await
}

/// The connector's channels on the medium, which share a sender, and the medium's main channel,
/// through which STOP reaches the channels of other connectors.
fn channels_of(
    node: &Node,
    connector: &ConfiguredConnector,
    medium: Medium,
) -> Result<Vec<Channel>, InvalidId> {
    let catalog = node.catalog();
    let policies = &catalog.within(&connector.workspace).policies;
    let channels = connector.channels.iter();
    let channels = channels.filter(|it| Medium::of(policies.kind_of(it.as_str())) == medium);
    let mut channels: Vec<Channel> = channels.cloned().collect();
    let main = Channel::new(medium.channel())?;
    if !channels.contains(&main) {
        channels.push(main);
    }
    Ok(channels)
}

/// Applies the changes, waits until the address's customers have them, and returns those customers.
async fn holders_after(
    node: Arc<Node>,
    id: AddressId,
    changes: Vec<AddressRequest>,
) -> Result<Vec<CustomerId>, Status> {
    let (key, has_changes) = (id.record_key(), !changes.is_empty());
    for change in changes {
        node.ask(&key, RelayBody::ToAddress(Box::new(change)))
            .await?;
    }
    loop {
        let record = node.identifier(&key).await?.state;
        if !has_changes || record.identity.outgoing.is_empty() {
            return Ok(record.addresses.current_holders().cloned().collect());
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

fn properties_of(item: Inbound, address: &Address, channel: &str) -> BTreeMap<String, Value> {
    let mut properties = item.properties;
    let own = [
        ("address", address.as_str()),
        ("channel", channel),
        ("keyword", item.keyword.map_or("", Keyword::name)),
    ];
    properties.extend(own.map(|(name, text)| (name.to_owned(), Value::text(text))));
    properties
}

async fn ingest(
    backend: &Backend,
    connector: &str,
    events: Vec<wire::CustomerEvent>,
) -> Result<(), HttpError> {
    let size_bytes = events.iter().map(prost::Message::encoded_len).sum();
    let reservation = backend.callback_bodies.reserve(size_bytes)?;
    respond(&submit(backend, &sender_of(connector), events.into(), reservation).await?).map(drop)
}
