//! Watermarks of producers that number their events. Every partition stores them, so a restore that
//! sets a partition back sets the producer back too.

pub mod convert;
pub mod lag;

use std::collections::BTreeMap;

use futures::future::{join, join_all};
use journey_partition::Refusal;
use journey_proto::v1 as wire;
use journey_proto::v1::producer_service_client::ProducerServiceClient;
use journey_types::{Advance, PartitionId};
use tonic::Status;

use self::convert::{advance_from_wire, position_from_wire, producer_to_wire};
use crate::error::ServerError;
use crate::node::{Node, within};
use crate::router::scope::RequestScope;

/// The partition that keeps the records which producers have rejected.
const KEEPER: PartitionId = PartitionId::new(0);

/// Stores the watermarks in every partition of the scope.
///
/// # Errors
/// When the request is invalid, or a partition rejects it or is unavailable.
pub async fn advance(
    node: &Node,
    scope: &RequestScope,
    mut request: wire::AdvanceRequest,
) -> Result<(), Status> {
    if request.forget && !scope.is_forwarded && node.layout().resize.is_some() {
        // A move in progress would bring the producer back to its target.
        let reason = "a producer cannot be removed while the cluster is being resized; repeat the command after the resize";
        let reason = reason.to_owned();
        return Err(ServerError::Precondition { reason }.into());
    }
    // The keeper first: behind any other watermark a refused event would pass for a repeat, and
    // never be listed.
    if !request.set_aside.is_empty() && scope.means(KEEPER) {
        let only_keeper = RequestScope {
            only: Some([KEEPER].into()),
            ..scope.clone()
        };
        advance_at_once(node, &only_keeper, &request).await?;
        if scope.only == only_keeper.only {
            return Ok(());
        }
    }
    request.set_aside.clear();
    let mut added = node.walk(scope, node.n_partitions()).with_target();
    advance_at_once(node, scope, &request).await?;
    // A new partition starts with the watermarks that its source had at the freeze.
    while let Some(partition) = added.next_partition().await? {
        let only = RequestScope {
            only: Some([partition].into()),
            ..scope.clone()
        };
        advance_at_once(node, &only, &request).await?;
    }
    Ok(())
}

/// An advance is idempotent, so it is retried like a read. A partition rejects it while a step of a
/// slot move is in flight.
async fn advance_at_once(
    node: &Node,
    scope: &RequestScope,
    request: &wire::AdvanceRequest,
) -> Result<(), Status> {
    Box::pin(node.read(scope, || try_advance(node, scope, request))).await
}

async fn try_advance(
    node: &Node,
    scope: &RequestScope,
    request: &wire::AdvanceRequest,
) -> Result<(), Status> {
    let advance: Advance = advance_from_wire(request)?;
    let scatter = node.scatter_now(scope).await?;
    let here = scatter.here.iter();
    let here = here.map(|partition| within(node.answer_max(), partition.advance(advance.clone())));
    let call = |channel, request| async move {
        let mut service = ProducerServiceClient::new(channel);
        service.advance(request).await
    };
    let (here, there) = join(join_all(here), scatter.ask(node, request, call)).await;
    for answer in here {
        if let Err(refusal) = answer.unwrap_or(Err(Refusal::OutcomeUnknown)) {
            let reason = refusal.to_string();
            return Err(if refusal.is_retryable() {
                ServerError::Unavailable { reason }.into()
            } else {
                ServerError::Precondition { reason }.into()
            });
        }
    }
    there.map(drop)
}

/// Lists the named producer, or all producers if `name` is empty. Each has the lowest watermarks
/// among the partitions of the scope.
///
/// # Errors
/// When a leader is unavailable.
pub async fn list(
    node: &Node,
    scope: &RequestScope,
    name: &str,
) -> Result<Vec<wire::Producer>, Status> {
    node.read(scope, || async {
        let scatter = node.scatter_now(scope).await?;
        let mut found = BTreeMap::new();
        for partition in &scatter.here {
            let own: Vec<wire::Producer> = partition.read_producers(|all| {
                let meant = all.0.iter();
                let meant = meant.filter(|(id, _)| name.is_empty() || id.as_str() == name);
                meant.map(|(id, it)| producer_to_wire(id, it)).collect()
            });
            own.into_iter().for_each(|it| merge(&mut found, it));
        }
        let request = wire::ListProducersRequest {
            producer: name.to_owned(),
        };
        let call = |channel, request| async move {
            let mut service = ProducerServiceClient::new(channel);
            service.list_producers(request).await
        };
        let others: Vec<wire::ListProducersResponse> = scatter.ask(node, &request, call).await?;
        let others = others.into_iter().flat_map(|it| it.producers);
        others.for_each(|it| merge(&mut found, it));
        Ok(found.into_values().collect())
    })
    .await
}

/// A source partition that some partitions lack has sent nothing yet: its first advance was cut
/// short.
fn merge(found: &mut BTreeMap<String, wire::Producer>, other: wire::Producer) {
    let own = found.entry(other.name.clone()).or_default();
    own.name = other.name;
    own.set_aside_total += other.set_aside_total;
    own.set_aside.extend(other.set_aside);
    own.watermarks.extend(other.watermarks);
    own.watermarks
        .sort_by_key(|it| (it.track, position_from_wire(it.next)));
    own.watermarks.dedup_by_key(|it| it.track);
}
