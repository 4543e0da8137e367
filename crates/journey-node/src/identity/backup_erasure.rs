//! Removes erased customers from backups.

use journey_partition::ErasedCustomer;
use journey_proto::v1 as wire;
use journey_types::{Sequence, StoredFormat, Timestamp};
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
    if node.must_store(StoredFormat::IDENTITIES).is_err() {
        return Ok(());
    }
    let Some(since) = node.backup_source().oldest(place.clone()).await? else {
        return Ok(());
    };
    let mut erased = Vec::new();
    for partition in node.partition_ids() {
        let mut request = wire::RelayRequest {
            erased_of: Some(partition.get()),
            since_ms: since.unix_ms(),
            ..Default::default()
        };
        loop {
            let page = node.relay(&RequestScope::default(), &request).await?.erased;
            request.skip += page.len() as u64;
            for it in &page {
                let customer = requested_customer(&it.workspace, &it.customer_id)?;
                erased.push(ErasedCustomer {
                    partition,
                    customer,
                    disowned_by: it.disowned_by.parse().ok(),
                    through: Sequence::new(it.through),
                    at: Timestamp::from_unix_ms(it.at_ms),
                });
            }
            if page.len() < PAGE_SIZE_MAX {
                break;
            }
        }
    }
    Ok(node.backup_source().erase(place, erased).await?)
}
