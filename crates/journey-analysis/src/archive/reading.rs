//! Describes and reads the archives. Each partition's leader answers from its own.

use std::collections::BTreeSet;

use futures::future::try_join_all;
use journey_archive::ArchivedEvent;
use journey_node::archive::archive_of;
use journey_node::archive::backfill_requests::BackfillRequest;
use journey_node::archive::moved::refresh_layout;
use journey_node::convert::requested_customer;
use journey_node::error::{ServerError, internal};
use journey_node::limits::FORWARD_ANSWER_SIZE_BYTES_MAX;
use journey_node::node::Node;
use journey_node::router::route::Routed;
use journey_node::router::scope::RequestScope;
use journey_partition::PartitionHandle;
use journey_proto::v1 as wire;
use journey_proto::v1::archive_service_client::{ArchiveServiceClient, READ_ARCHIVE};
use journey_transport::CallChannel;
use journey_types::{CustomerEvent, PartitionId, WorkspaceId, slot_of};
use journey_wire::{event_from_archive, timestamp_to_wire};
use tonic::Status;

use super::{owners, page};
use crate::requests::admitted_workspace;

/// Describes the archives of the partitions in scope.
pub async fn describe(
    node: &Node,
    scope: &RequestScope,
    request: &wire::DescribeArchiveRequest,
) -> Result<wire::DescribeArchiveResponse, Status> {
    let workspace = admitted_workspace(scope, &request.workspace)?;
    refresh_layout(node).await?;
    let scatter = node.scatter(scope).await?;
    let here = scatter.here.iter().map(|handle| async {
        let archive = archive_of(node, handle, None).await?;
        Ok::<_, ServerError>(wire::PartitionArchive {
            partition: handle.partition().get(),
            last_index: archive.end().get(),
            complete_since: archive.complete_since().map(timestamp_to_wire),
        })
    });
    let mut partitions = try_join_all(here).await?;
    let call = |channel, request| async { service(channel).describe_archive(request).await };
    for there in scatter.ask(node, request, call).await? {
        partitions.extend(there.partitions);
    }
    partitions.sort_by_key(|it| it.partition);
    let since = partitions.iter().filter_map(|it| it.complete_since);
    Ok(wire::DescribeArchiveResponse {
        complete_since: since.max_by_key(|it| (it.seconds, it.nanos)),
        partitions,
        now: Some(timestamp_to_wire(node.now())),
        filling: labels(node, &workspace),
    })
}

/// Reads one page of archived events.
pub async fn read(
    node: &Node,
    scope: &RequestScope,
    request: &wire::ReadArchiveRequest,
) -> Result<wire::ReadArchiveResponse, Status> {
    let query = page::Query::of(admitted_workspace(scope, &request.workspace)?, request)?;
    let (local, page) = read_page(node, scope, request, &query).await?;
    Ok(query.answer(local, page))
}

/// Reads one page for this node's own use. The response has no events, only the page's position.
pub(crate) async fn read_events(
    node: &Node,
    request: wire::ReadArchiveRequest,
) -> Result<(Vec<CustomerEvent>, wire::ReadArchiveResponse), Status> {
    let scope = RequestScope::default();
    let query = page::Query::of(admitted_workspace(&scope, &request.workspace)?, &request)?;
    let (local, mut page) = read_page(node, &scope, &request, &query).await?;
    let remote = page.events.drain(..).filter_map(|it| it.event);
    let events = local.into_iter().map(|it| Ok(it.event));
    let events: Result<_, _> = events.chain(remote.map(event_from_archive)).collect();
    Ok((events.map_err(internal)?, page))
}

/// Reads one page. Its events are in the first result if this node leads the partition, and in the
/// response otherwise.
pub(super) async fn read_page(
    node: &Node,
    scope: &RequestScope,
    request: &wire::ReadArchiveRequest,
    query: &page::Query,
) -> Result<(Vec<ArchivedEvent>, wire::ReadArchiveResponse), Status> {
    let partition = PartitionId::new(request.partition);
    if request.partition >= node.n_partitions() {
        refresh_layout(node).await?;
    }
    if request.partition >= node.n_partitions() {
        let text = format!(
            "is {partition}, and the cluster has 0 to {}",
            node.n_partitions() - 1
        );
        return Err(ServerError::invalid("partition", text).into());
    }
    match node
        .route(scope, partition, READ_ARCHIVE, || request.clone())
        .await?
    {
        Routed::Local(handle) => {
            let archive = archive_of(node, &handle, query.through).await?;
            if request.as_taken && is_unknown_customer(node, &handle, request).await? {
                return Ok((Vec::new(), query.empty_answer(&archive)));
            }
            let asked = query.clone();
            let read = node.archive_reader.query(move || asked.page_of(&archive));
            let (mut events, page) = read.await?;
            if !request.as_taken {
                owners::restore_owners(node, &handle, &mut events).await?;
            }
            Ok((events, page))
        }
        Routed::Forwarded(response) => Ok((Vec::new(), response)),
    }
}

/// Whether the request is for a customer that was never in this partition.
async fn is_unknown_customer(
    node: &Node,
    handle: &PartitionHandle,
    request: &wire::ReadArchiveRequest,
) -> Result<bool, ServerError> {
    if request.customer_id.is_empty() {
        return Ok(false);
    }
    let customer = requested_customer(&request.workspace, &request.customer_id)?;
    let slot = slot_of(node.cluster_key(), &customer);
    // In this order, because a source stops serving a slot before the layout changes.
    let is_foreign =
        || node.partition_of_slot(slot) != handle.partition() && !handle.moves().has_left(slot);
    if is_foreign() {
        refresh_layout(node).await?;
    }
    Ok(is_foreign())
}

fn service(channel: CallChannel) -> ArchiveServiceClient<CallChannel> {
    ArchiveServiceClient::new(channel).max_decoding_message_size(FORWARD_ANSWER_SIZE_BYTES_MAX)
}

/// The labels of a workspace's aggregates that are being backfilled.
pub(super) fn labels(node: &Node, workspace: &WorkspaceId) -> Vec<String> {
    let (metadata, catalog) = (node.metadata().current(), node.catalog());
    let ids: BTreeSet<_> = BackfillRequest::all(&metadata)
        .flat_map(|it| it.aggregates)
        .collect();
    let specs = catalog.within(workspace).aggregates.values().flatten();
    let pending = specs.filter(|spec| ids.contains(&spec.id));
    pending.map(|spec| spec.label.clone()).collect()
}
