//! Resolves the current owners of archived events. A split returns the events since the merge to
//! their original identifier.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_archive::ArchivedEvent;
use journey_customer::kernel::CustomerState;
use journey_node::error::internal;
use journey_node::node::Node;
use journey_partition::PartitionHandle;
use journey_types::CustomerKey;
use tonic::Status;

/// Reassigns events to their original identifier if it has since been split off.
pub(super) async fn restore_owners(
    node: &Node,
    handle: &PartitionHandle,
    events: &mut [ArchivedEvent],
) -> Result<(), Status> {
    let mut by_taker: BTreeMap<CustomerKey, Vec<&mut ArchivedEvent>> = BTreeMap::new();
    for archived in events.iter_mut().filter(|it| it.sent_for.is_some()) {
        let taker = archived.event.customer.clone();
        by_taker.entry(taker).or_default().push(archived);
    }
    for (taker, events) in by_taker {
        let Some(person) = person_of(node, handle, &taker).await? else {
            continue;
        };
        for archived in events {
            let sequence = archived.sequence;
            let has_left = archived.sent_for.take_if(|id| {
                if person.key == taker {
                    !person.keeps(id, sequence)
                } else {
                    !person.owns_past_of(id.as_str())
                }
            });
            if let Some(id) = has_left {
                archived.event.customer.customer = id;
            }
        }
    }
    Ok(())
}

/// The current owner of a customer's data. `None` during a transfer or after an erasure.
async fn person_of(
    node: &Node,
    handle: &PartitionHandle,
    taker: &CustomerKey,
) -> Result<Option<Arc<CustomerState>>, Status> {
    let mut found = match handle.customer(taker) {
        Err(_) if !handle.serves(taker) => state_of(node, taker).await?,
        read => read.map_err(internal)?,
    };
    // Terminates because every link leads to a stronger identifier.
    while let Some(stronger) = found.as_ref().and_then(|it| it.merged_into()) {
        found = state_of(node, &taker.beside(stronger)).await?;
    }
    Ok(found.filter(|it| {
        let is_leaving = it.identity.link.is_some();
        it.is_person() && !is_leaving && it.owns_past_of(taker.customer.as_str())
    }))
}

/// Reads an identifier from the partition that owns it.
async fn state_of(node: &Node, key: &CustomerKey) -> Result<Option<Arc<CustomerState>>, Status> {
    match node.identifier(key).await {
        Err(status) if status.code() == tonic::Code::NotFound => Ok(None),
        read => Ok(Some(read?.state)),
    }
}
