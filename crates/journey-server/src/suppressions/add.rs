//! Validates new suppressions and sends them to their address records.

use std::collections::BTreeSet;

use futures::{StreamExt as _, TryStreamExt as _, stream};
use journey_customer::kernel::RelayBody;
use journey_customer::messaging::{
    Address, AddressChange, AddressRequest, AddressSuppression, ConsentScope, SuppressionReason,
};
use journey_model::{Catalog, Policies};
use journey_node::node::Node;
use journey_proto::v1 as wire;
use journey_types::{Channel, ChannelKind, Timestamp, WorkspaceId};
use journey_wire::timestamp_from_wire;
use tonic::Status;

use super::limits::{ADDRESS_SIZE_BYTES_MAX, RECORDS_AT_ONCE};
use super::records::requested_reason;

/// Channels that are valid before a document names them, so that an import can come first.
const USUAL_CHANNELS: [&str; 4] = ["email", "push", "sms", "whatsapp"];

/// An invalid suppression is reported and does not stop the others.
pub(super) async fn add(
    node: &Node,
    workspace: &WorkspaceId,
    suppressions: &[wire::NewSuppression],
) -> Result<wire::AddSuppressionsResponse, Status> {
    let catalog = node.catalog();
    let catalog = catalog.within(workspace);
    let channels = known_channels(catalog);
    let now = node.now();
    let mut response = wire::AddSuppressionsResponse::default();
    let mut changes = Vec::new();
    for (index, new) in (0..).zip(suppressions) {
        match validate(new, &channels, &catalog.policies, now) {
            Ok((address, change)) => {
                response.unsubscribed += u32::from(matches!(change, AddressChange::OptOut { .. }));
                let id = address.id(node.cluster_key(), workspace);
                let body = RelayBody::ToAddress(Box::new(AddressRequest {
                    id,
                    workspace: workspace.clone(),
                    address: Some(address.as_str().to_owned()),
                    change,
                }));
                changes.push(async move { node.ask(&id.record_key(), body).await });
                response.accepted += 1;
            }
            Err(message) => {
                let rejected = wire::RejectedSuppression { index, message };
                response.rejected.push(rejected);
            }
        }
    }
    let changes = stream::iter(changes).buffer_unordered(RECORDS_AT_ONCE);
    changes.try_collect::<()>().await?;
    Ok(response)
}

fn known_channels(catalog: &Catalog) -> BTreeSet<String> {
    let names = catalog
        .channels()
        .map(Channel::as_str)
        .chain(USUAL_CHANNELS);
    names.map(str::to_owned).collect()
}

fn validate(
    new: &wire::NewSuppression,
    channels: &BTreeSet<String>,
    policies: &Policies,
    now: Timestamp,
) -> Result<(Address, AddressChange), String> {
    let channel = channel_named(&new.channel, channels)?;
    let kind = channel.as_ref().map(|it| policies.kind_of(it.as_str()));
    let address = address_on(&new.address, kind)?;
    let since = new.since.as_ref().map(timestamp_from_wire);
    let since = since.map_or(now, |since| since.min(now));
    // An email has no STOP keyword, so its opt-out is an unsubscribe.
    let is_unsubscribe = new.reason() == wire::SuppressionReason::Unsubscribed
        || (new.reason() == wire::SuppressionReason::OptedOut && address.is_email());
    let change = if is_unsubscribe {
        let scope = ConsentScope {
            purpose: None,
            channel,
            is_implicit: false,
        };
        AddressChange::OptOut {
            scopes: vec![scope],
            at: since,
            unless_shared: false,
        }
    } else {
        AddressChange::Suppress(AddressSuppression {
            channel,
            reason: requested_reason(new.reason)?.unwrap_or(SuppressionReason::Manual),
            since,
        })
    };
    Ok((address, change))
}

/// Rejects an unknown channel, because a suppression with a misspelled channel would block nothing.
fn channel_named(name: &str, channels: &BTreeSet<String>) -> Result<Option<Channel>, String> {
    let name = name.trim().to_lowercase().replace('-', "");
    if name.is_empty() || (name == "all" && !channels.contains(&name)) {
        return Ok(None);
    }
    let channel = Channel::new(name).map_err(|error| error.to_string())?;
    if channels.contains(channel.as_str()) {
        return Ok(Some(channel));
    }
    let known = channels.iter().map(String::as_str).collect::<Vec<_>>();
    Err(format!(
        "the channel `{channel}` is unknown; use one of {}, or none for all channels",
        known.join(", ")
    ))
}

fn address_on(text: &str, kind: Option<ChannelKind>) -> Result<Address, String> {
    if text.len() > ADDRESS_SIZE_BYTES_MAX {
        return Err(format!(
            "the address is longer than {ADDRESS_SIZE_BYTES_MAX} bytes"
        ));
    }
    let address = Address::new(text).ok_or("the address is empty")?;
    if address.as_str().starts_with("*@") {
        return Err(format!(
            "`{}` names a whole domain, which cannot be suppressed; list each address",
            text.trim()
        ));
    }
    let is_separator = |it: char| it.is_whitespace() || it.is_control() || ",;|<>\"".contains(it);
    // In a list such as `Ann <a@example.com>, Ben <b@example.com>`, normalization keeps the last.
    let is_list = text.matches('<').count() > 1 || address.as_str().matches('@').count() > 1;
    let is_single = !is_list && !address.as_str().contains(is_separator);
    let (fits, expected) = match kind {
        None => (
            address.is_email() || address.is_phone(),
            "an e-mail address or a phone number; for another kind of address, such as a push token, name its channel",
        ),
        Some(ChannelKind::Email) => (address.is_email(), "an e-mail address"),
        Some(ChannelKind::Sms | ChannelKind::WhatsApp) => {
            (address.is_phone(), "a phone number, such as +14155550123")
        }
        Some(_) => (true, "a single address without spaces"),
    };
    if fits && is_single {
        return Ok(address);
    }
    Err(format!("`{}` is not {expected}", text.trim()))
}

#[cfg(test)]
mod tests;
