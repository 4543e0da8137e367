//! Reads address records, and converts their suppressions to and from API messages.

use std::sync::Arc;

use journey_customer::{Address, AddressSuppression, CustomerState, SuppressionReason};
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

/// The workspace's record for an address id or an address.
pub(super) async fn find(
    node: &Node,
    workspace: &WorkspaceId,
    text: &str,
) -> Result<Option<(AddressId, Arc<CustomerState>)>, Status> {
    let as_id = text.trim().parse::<AddressId>().ok();
    let as_address = Address::new(text).map(|it| it.id(node.cluster_key(), workspace));
    for id in [as_id, as_address].into_iter().flatten() {
        let Some(state) = read(node, &id.record_key()).await? else {
            continue;
        };
        // An id can name the record of any workspace.
        let record = state.addresses.record.as_ref();
        if record.is_some_and(|it| it.workspace == *workspace) {
            return Ok(Some((id, state)));
        }
    }
    Ok(None)
}

/// Rejects a test message to a phone number that has sent STOP. Other suppressions allow tests.
pub(crate) async fn admit_test_recipient(
    node: &Node,
    workspace: &WorkspaceId,
    channel: &Channel,
    address: &str,
) -> Result<(), Status> {
    if !Address::new(address).is_some_and(|it| it.is_phone()) {
        return Ok(());
    }
    let found = Box::pin(find(node, workspace, address)).await?;
    let record = found.as_ref().and_then(|it| it.1.addresses.record.as_ref());
    let is_opt_out = |it: &AddressSuppression| {
        it.reason == SuppressionReason::OptedOut
            && it.channel.as_ref().is_none_or(|it| it == channel)
    };
    if record.is_some_and(|it| it.restrictions.suppressions.iter().any(is_opt_out)) {
        let reason = format!(
            "the recipient has opted out of `{channel}` with STOP; send START from that number, \
             or use another one"
        );
        return Err(ServerError::Precondition { reason }.into());
    }
    Ok(())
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
        wire::SuppressionReason::Unspecified => None,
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
    Ok(reason_from_wire(reason))
}
