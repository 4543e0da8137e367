//! Removes erased customers from backups.

use journey_partition::ErasedCustomer;
use journey_proto::internal::{ErasedIdentifier, RelayRequest};
use journey_types::{PartitionId, Sequence, Timestamp};
use tonic::Status;

use crate::convert::requested_customer;
use crate::limits::PAGE_SIZE_MAX;
use crate::node::Node;
use crate::router::scope::RequestScope;

/// Removes all erased customers from the backups in `place`, or in the default location.
///
/// # Errors
/// When a partition cannot be read, or the backups cannot be rewritten.
pub async fn erase_from_place(node: &Node, place: Option<String>) -> Result<(), Status> {
    let Some(since) = node.backup_source().oldest(place.clone()).await? else {
        return Ok(());
    };
    let mut erased = Vec::new();
    let scope = RequestScope::default();
    let mut partitions = node.walk(&scope, 0);
    while let Some(partition) = partitions.next_partition().await? {
        for it in erased_in(node, partition, since).await? {
            erased.push(ErasedCustomer {
                partition,
                customer: requested_customer(&it.workspace, &it.customer_id)?,
                disowned_by: it.disowned_by.parse().ok(),
                through: Sequence::new(it.through),
                at: Timestamp::from_unix_ms(it.at_ms),
            });
        }
    }
    Ok(node.backup_source().erase(place, erased).await?)
}

/// Reads a partition's erasures since a time. Pages are addressed by offset, and a move removes
/// entries, so each page must overlap the previous one.
async fn erased_in(
    node: &Node,
    partition: PartitionId,
    since: Timestamp,
) -> Result<Vec<ErasedIdentifier>, Status> {
    let mut request = RelayRequest {
        erased_of: Some(partition.get()),
        since_ms: since.unix_ms(),
        ..Default::default()
    };
    let mut erased: Vec<ErasedIdentifier> = Vec::new();
    loop {
        let page = node.relay(&RequestScope::default(), &request).await?.erased;
        if erased.last().is_some_and(|last| !page.contains(last)) {
            (request.skip, erased) = (0, Vec::new());
            continue;
        }
        let is_last = page.len() < PAGE_SIZE_MAX;
        erased.extend(page);
        if is_last {
            return Ok(erased);
        }
        request.skip += PAGE_SIZE_MAX as u64 - 1;
    }
}
