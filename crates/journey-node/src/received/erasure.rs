//! Removes received events that have expired, or whose customer, address or workspace was erased.
//!
//! A node stores events of any partition, so it asks each partition's leader about the customers. It
//! asks about a record once, and again after each further erasure in that partition.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use journey_customer::identity::Erasure;
use journey_model::Catalog;
use journey_partition::{PartitionError, PartitionHandle};
use journey_proto::internal;
use journey_proto::internal::node_service_client::FIND_ERASED;
use journey_types::{CustomerKey, PartitionId, Timestamp, WorkspaceId, with_sources};
use tonic::Status;

use super::limits::{ERASURE_CHECKS_PER_CALL_MAX, RETENTION};
use super::record::Record;
use crate::convert::requested_customer;
use crate::error::{ServerError, internal};
use crate::identity::erased::is_erased_address;
use crate::node::Node;
use crate::router::route::Routed;
use crate::router::scope::RequestScope;

/// The customers of one partition that records name.
#[derive(Default)]
struct Named {
    unchecked: BTreeSet<CustomerKey>,
    checked: BTreeSet<CustomerKey>,
}

/// Removes the records that are too old or whose workspace was deleted.
pub fn remove_expired(node: &Node) {
    let (catalog, oldest) = (node.catalog(), node.now().minus(RETENTION));
    let deletions = catalog.deletions.iter();
    let deletions: BTreeMap<&str, Option<Timestamp>> = deletions
        .map(|(workspace, it)| (workspace.as_str(), it.finished_at))
        .collect();
    remove(node, &|record| {
        let at = record.received_at();
        let deletion = deletions.get(record.workspace());
        at < oldest || deletion.is_some_and(|end| end.is_none_or(|end| at <= end))
    });
}

/// Removes the records of erased customers from memory. [`flush`] then updates the files.
///
/// # Errors
/// When a partition's leader is unavailable. The other partitions are still checked.
///
/// # Cancel safety
/// Safe. The next call continues with the unfinished partitions.
pub async fn remove_erased(node: &Node) -> Result<(), Status> {
    remove_erased_by(node, None).await
}

/// The numbers of the partitions whose customers this node's records name.
pub fn named_partitions(node: &Node) -> BTreeSet<String> {
    let mut named = BTreeSet::new();
    let mut note = |record: &Record| {
        named.extend(
            record
                .customers(node.cluster_key())
                .iter()
                .map(|key| node.partition_of(key)),
        );
        false
    };
    for record in node.rejected_events().all() {
        note(&record);
    }
    node.live_events().remove(&mut note);
    named.iter().map(ToString::to_string).collect()
}

/// Like [`remove_erased`], with erasure counts that were read earlier. An outdated count only
/// postpones a removal to the next call.
///
/// # Errors
/// As [`remove_erased`].
pub async fn remove_erased_by(
    node: &Node,
    counts: Option<&internal::ErasureCounts>,
) -> Result<(), Status> {
    let mut progress = node.erasure_checks.lock().await;
    let was_resizing = node.layout().resize.is_some();
    let mut named: BTreeMap<PartitionId, Named> = BTreeMap::new();
    let mut newest_id = String::new();
    for record in node.rejected_events().all() {
        for key in record.customers(node.cluster_key()) {
            let partition = node.partition_of(&key);
            let known = progress.get(&partition);
            let named = named.entry(partition).or_default();
            if known.is_some_and(|(_, through)| record.received.id <= *through) {
                named.checked.insert(key)
            } else {
                named.unchecked.insert(key)
            };
        }
        if record.received.id > newest_id {
            newest_id.clone_from(&record.received.id);
        }
    }
    node.live_events().remove(&mut |record| {
        for key in record.customers(node.cluster_key()) {
            let named = named.entry(node.partition_of(&key)).or_default();
            named.unchecked.insert(key);
        }
        false
    });
    let mut outcome = Ok(());
    for (partition, named) in named {
        let n_known = progress.get(&partition).map(|(n_erasures, _)| *n_erasures);
        let n_read = counts.and_then(|it| it.erasures.get(&partition.get()).copied());
        match check(node, partition, named, n_known, n_read).await {
            // A caller can cancel this loop before the progress is cleared.
            Ok(_) if was_resizing => {}
            Ok(n_erasures) => drop(progress.insert(partition, (n_erasures, newest_id.clone()))),
            Err(status) => outcome = Err(status),
        }
    }
    // A check can miss a moving customer, so the next call checks all records again.
    if was_resizing || node.layout().resize.is_some() {
        progress.clear();
    }
    outcome
}

/// Writes the changed files of the rejected events.
///
/// # Errors
/// When the disk fails.
pub async fn flush(node: &Node) -> Result<(), ServerError> {
    let store = Arc::clone(node.rejected_events());
    let flushed = tokio::task::spawn_blocking(move || store.flush()).await;
    let flushed = flushed.map_err(internal)?;
    flushed.map_err(|error| internal(with_sources(&error)))
}

/// Removes the records of one partition's erased customers, and returns its erasure count.
async fn check(
    node: &Node,
    partition: PartitionId,
    named: Named,
    n_known: Option<u64>,
    n_read: Option<u64>,
) -> Result<u64, Status> {
    let scope = RequestScope::default();
    let request = |keys: &[CustomerKey]| internal::FindErasedRequest {
        partition: partition.get(),
        workspaces: keys.iter().map(|it| it.workspace.to_string()).collect(),
        customer_ids: keys.iter().map(|it| it.customer.to_string()).collect(),
    };
    // The count is read first, so that an erasure during the check causes another check.
    let n_erasures = match n_read {
        Some(n_erasures) => n_erasures,
        None => erasure_count(node, partition).await?,
    };
    let mut keys = named.unchecked;
    if n_known != Some(n_erasures) {
        keys.extend(named.checked);
    }
    let keys: Vec<CustomerKey> = keys.into_iter().filter(|_| n_erasures > 0).collect();
    let mut erased = BTreeMap::new();
    for chunk in keys.chunks(ERASURE_CHECKS_PER_CALL_MAX) {
        let found = find_erased(node, &scope, &request(chunk)).await?;
        let times = chunk.iter().zip(found.erased_through_ms);
        erased.extend(times.filter(|(_, through_ms)| *through_ms > 0));
    }
    if !erased.is_empty() {
        remove(node, &|record| {
            let at_ms = record.received_at().unix_ms();
            let mut customers = record.customers(node.cluster_key()).into_iter();
            customers.any(|key| {
                erased
                    .get(&key)
                    .is_some_and(|through_ms| at_ms <= *through_ms)
            })
        });
    }
    Ok(n_erasures)
}

async fn erasure_count(node: &Node, partition: PartitionId) -> Result<u64, Status> {
    let request = internal::FindErasedRequest {
        partition: partition.get(),
        ..Default::default()
    };
    let found = find_erased(node, &RequestScope::default(), &request).await?;
    Ok(found.erasures)
}

fn remove(node: &Node, matches: &dyn Fn(&Record) -> bool) {
    node.rejected_events().remove(matches);
    node.live_events().remove(&mut |record| matches(record));
}

/// Asks a partition's leader which of some customers are erased.
///
/// # Errors
/// When the request is invalid, or the leader is unavailable.
pub async fn find_erased(
    node: &Node,
    scope: &RequestScope,
    request: &internal::FindErasedRequest,
) -> Result<internal::FindErasedResponse, Status> {
    let partition = PartitionId::new(request.partition);
    let attempt = move || async move {
        match node
            .route(scope, partition, FIND_ERASED, || request.clone())
            .await?
        {
            Routed::Local(handle) => {
                let (request, catalog) = (request.clone(), node.catalog());
                let read = move || read_erased(&handle, &request, &catalog);
                Ok(tokio::task::spawn_blocking(read)
                    .await
                    .map_err(internal)??)
            }
            Routed::Forwarded(response) => Ok(response),
        }
    };
    Box::pin(node.read(scope, attempt)).await
}

fn read_erased(
    handle: &PartitionHandle,
    request: &internal::FindErasedRequest,
    catalog: &Catalog,
) -> Result<internal::FindErasedResponse, ServerError> {
    let (erasures, _) = handle.n_erasures().map_err(internal)?;
    let mut erased_through_ms = Vec::new();
    for (workspace, customer_id) in request.workspaces.iter().zip(&request.customer_ids) {
        let key = requested_customer(workspace, customer_id)?;
        let state = match handle.customer_even_if_frozen(&key) {
            Err(PartitionError::SlotMoving { .. }) => None,
            read => read?,
        };
        erased_through_ms.push(match state {
            Some(record) if is_erased_address(&record) => record.stamp.unix_ms(),
            Some(state) => through_ms(state.identity.erasure, &key.workspace, catalog),
            None => 0,
        });
    }
    Ok(internal::FindErasedResponse {
        erasures,
        erased_through_ms,
    })
}

/// The time up to which a customer's events must be removed. An expiry by a retention rule removes
/// none, because it means that the customer was inactive for longer than events are stored here.
fn through_ms(erasure: Erasure, workspace: &WorkspaceId, catalog: &Catalog) -> i64 {
    let is_in_effect = |at: &Timestamp| !catalog.is_deleted_since(workspace, *at);
    let erased_at = erasure.erased_at.filter(is_in_effect);
    if erasure.is_tombstone && !erasure.is_expiry && erased_at.is_some() {
        return i64::MAX;
    }
    let forgotten_at = erasure.forgotten.filter(|_| !erasure.is_expiry);
    let through = erased_at.max(forgotten_at.map(|(_, at)| at));
    through.map_or(0, Timestamp::unix_ms)
}
