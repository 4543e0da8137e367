//! Reads address records, and converts their suppressions to and from API messages.

use std::sync::Arc;

use journey_customer::kernel::CustomerState;
use journey_customer::messaging::{Address, AddressSuppression, SuppressionReason};
use journey_node::address_mask::{AddressMask, MASKED_PREFIX};
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_proto::v1 as wire;
use journey_types::{AddressId, Channel, CustomerKey, WorkspaceId};
use journey_wire::timestamp_to_wire;
use tonic::{Code, Status};

/// The state that is stored under a key, if there is one.
pub(super) async fn read(
    node: &Node,
    key: &CustomerKey,
) -> Result<Option<Arc<CustomerState>>, Status> {
    match node.identifier(key).await {
        Ok(found) => Ok(Some(found.state)),
        Err(status) if status.code() == Code::NotFound => Ok(None),
        Err(status) => Err(status),
    }
}

/// The workspace's records for an address id, masked or not, or for an address: one for each
/// spelling of a phone number.
pub(super) async fn find(
    node: &Node,
    workspace: &WorkspaceId,
    text: &str,
) -> Result<Vec<(AddressId, Arc<CustomerState>)>, Status> {
    let bare_id = text.trim().trim_start_matches(MASKED_PREFIX);
    let as_id = bare_id.parse::<AddressId>().ok();
    let as_address = Address::new(text).map(|it| it.ids(node.cluster_key(), workspace, None));
    let ids = as_id.into_iter().chain(as_address.unwrap_or_default());
    let found = read_records(node, workspace, ids.collect()).await?;
    let Some(masked) = as_id.filter(|_| found.is_empty()) else {
        return Ok(found);
    };
    let unmasked = AddressMask::find(node)
        .await?
        .map(|mask| mask.unmask(masked));
    read_records(node, workspace, Vec::from_iter(unmasked)).await
}

async fn read_records(
    node: &Node,
    workspace: &WorkspaceId,
    ids: Vec<AddressId>,
) -> Result<Vec<(AddressId, Arc<CustomerState>)>, Status> {
    let mut found = Vec::new();
    for id in ids {
        let Some(state) = read(node, &id.record_key()).await? else {
            continue;
        };
        // An id can name the record of any workspace.
        let record = state.addresses.record.as_ref();
        if record.is_some_and(|it| it.workspace == *workspace) {
            found.push((id, state));
        }
    }
    Ok(found)
}

/// Rejects a test message to an address that is suppressed on the channel.
pub(crate) async fn admit_test_recipient(
    node: &Node,
    workspace: &WorkspaceId,
    channel: &Channel,
    address: &str,
) -> Result<(), Status> {
    let found = Box::pin(find(node, workspace, address)).await?;
    let resolved = node.catalog().within(workspace).policies.resolve(channel);
    let mut records = found.iter().filter_map(|it| it.1.addresses.record.as_ref());
    let Some(record) = records.find(|it| it.restrictions.suppresses(resolved)) else {
        return Ok(());
    };
    let mut suppressions = record.restrictions.suppressions.iter();
    let reason = if suppressions.any(|it| it.reason == SuppressionReason::OptedOut) {
        format!(
            "the recipient has opted out of `{channel}` with STOP; send START from that number, \
             or use another one"
        )
    } else {
        format!(
            "the recipient is on the suppression list for `{channel}`; use another address, or \
             remove this one with `journeyctl suppression remove`"
        )
    };
    Err(ServerError::Precondition { reason }.into())
}

/// Names a test's recipient in the audit log, which cannot be erased. The start of the masked address
/// id distinguishes recipients, but does not reveal them.
pub(crate) async fn test_recipient_label(
    node: &Node,
    workspace: &WorkspaceId,
    address: &str,
) -> Result<String, ServerError> {
    let mask = AddressMask::of(node).await?;
    let id = Address::new(address).map(|address| address.id(node.cluster_key(), workspace));
    let masked = id.map(|id| mask.mask(id).to_string());
    Ok(format!("recipient {:.8}", masked.unwrap_or_default()))
}

pub(super) fn suppression_to_wire(suppression: &AddressSuppression) -> wire::AddressSuppression {
    let channel = suppression.channel.as_ref();
    let reason = match suppression.reason {
        SuppressionReason::Bounced => wire::SuppressionReason::Bounced,
        SuppressionReason::Manual => wire::SuppressionReason::Manual,
        SuppressionReason::Complained => wire::SuppressionReason::Complained,
        SuppressionReason::OptedOut => wire::SuppressionReason::OptedOut,
    };
    wire::AddressSuppression {
        channel: channel.map(ToString::to_string).unwrap_or_default(),
        reason: reason.into(),
        since: Some(timestamp_to_wire(suppression.since)),
    }
}

pub(super) const fn reason_from_wire(reason: wire::SuppressionReason) -> Option<SuppressionReason> {
    match reason {
        wire::SuppressionReason::Unspecified | wire::SuppressionReason::Unsubscribed => None,
        wire::SuppressionReason::Bounced => Some(SuppressionReason::Bounced),
        wire::SuppressionReason::Manual => Some(SuppressionReason::Manual),
        wire::SuppressionReason::Complained => Some(SuppressionReason::Complained),
        wire::SuppressionReason::OptedOut => Some(SuppressionReason::OptedOut),
    }
}

/// Rejects an unknown number, which would otherwise be read as "any reason".
pub(super) fn requested_reason(number: i32) -> Result<Option<SuppressionReason>, String> {
    let reason = wire::SuppressionReason::try_from(number);
    let reason = reason.map_err(|_| format!("{number} is not a suppression reason"))?;
    if reason == wire::SuppressionReason::Unsubscribed {
        let message = "an unsubscribe is an opt-out and not a suppression; see \
                       `journeyctl customer consent`";
        return Err(message.to_owned());
    }
    Ok(reason_from_wire(reason))
}
