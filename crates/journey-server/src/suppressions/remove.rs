//! Removes the suppressions of addresses that match a filter.

use futures::{StreamExt as _, TryStreamExt as _, stream};
use journey_customer::kernel::RelayBody;
use journey_customer::messaging::{AddressChange, AddressRequest, AddressSuppression};
use journey_node::node::Node;
use journey_proto::v1 as wire;
use tonic::Status;

use super::filter::Filter;
use super::limits::RECORDS_AT_ONCE;
use super::records::{find, suppression_to_wire};

/// Returns one result for each address, in their order.
pub(super) async fn remove(
    node: &Node,
    filter: &Filter,
    addresses: &[String],
) -> Result<Vec<wire::SuppressionRemoval>, Status> {
    let removals = addresses.iter().map(|it| remove_one(node, filter, it));
    let removals = stream::iter(removals.collect::<Vec<_>>());
    removals.buffered(RECORDS_AT_ONCE).try_collect().await
}

async fn remove_one(
    node: &Node,
    filter: &Filter,
    address: &str,
) -> Result<wire::SuppressionRemoval, Status> {
    let mut result = wire::SuppressionRemoval::default();
    for (id, state) in find(node, &filter.workspace, address).await? {
        let record = state.addresses.record.as_ref();
        let all = record.map_or(&[][..], |it| &it.restrictions.suppressions);
        for suppression in all {
            if !is_removable(suppression, all, filter) {
                result.remaining.push(suppression_to_wire(suppression));
                continue;
            }
            let body = RelayBody::ToAddress(Box::new(AddressRequest {
                id,
                workspace: filter.workspace.clone(),
                address: None,
                // With the reason, a complaint that has replaced a bounce since the read is kept.
                change: AddressChange::Lift {
                    channel: suppression.channel.clone(),
                    reason: Some(suppression.reason),
                },
            }));
            node.ask(&id.record_key(), body).await?;
            result.removed.push(suppression_to_wire(suppression));
        }
    }
    Ok(result)
}

/// Lifting a suppression of all channels also lifts the others with its reason, so they must match
/// the filter too.
fn is_removable(one: &AddressSuppression, all: &[AddressSuppression], filter: &Filter) -> bool {
    let mut same_reason = all.iter().filter(|it| it.reason == one.reason);
    filter.matches(one) && (one.channel.is_some() || same_reason.all(|it| filter.matches(it)))
}
