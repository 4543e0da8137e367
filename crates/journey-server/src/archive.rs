//! The service of the event archive. Each partition's leader answers from its own.

mod backfill_requests;
mod history;
mod owners;
mod page;

use std::sync::Arc;

use futures::future::try_join_all;
use journey_node::archive::archive_of;
use journey_node::archive::moved::refresh_layout;
use journey_node::convert::{requested_customer, workspace_id};
use journey_node::error::ServerError;
use journey_node::limits::FORWARD_ANSWER_SIZE_BYTES_MAX;
use journey_node::node::Node;
use journey_node::router::scope::{RequestScope, peer_request};
use journey_node::routes::Target;
use journey_partition::PartitionHandle;
use journey_proto::v1 as wire;
use journey_proto::v1::archive_service_client::ArchiveServiceClient;
use journey_proto::v1::archive_service_server::ArchiveService;
use journey_transport::CallChannel;
use journey_types::{PartitionId, WorkspaceId, slot_of};
use journey_wire::timestamp_to_wire;
use tonic::{Request, Response, Status};

pub(crate) use self::backfill_requests::{backfill_notes, request_backfills};

/// Implements `ArchiveService` and the internal `PartitionHistory`.
#[derive(Debug, Clone)]
pub(crate) struct ArchiveApi(pub(crate) Arc<Node>);

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl ArchiveService for ArchiveApi {
    async fn describe_archive(
        &self,
        request: Request<wire::DescribeArchiveRequest>,
    ) -> Result<Response<wire::DescribeArchiveResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let attempt = || describe(&self.0, &scope, request.get_ref());
        self.0.read(&scope, attempt).await.map(Response::new)
    }

    async fn read_archive(
        &self,
        request: Request<wire::ReadArchiveRequest>,
    ) -> Result<Response<wire::ReadArchiveResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let attempt = || read(&self.0, &scope, request.get_ref());
        self.0.read(&scope, attempt).await.map(Response::new)
    }
}

async fn describe(
    node: &Node,
    scope: &RequestScope,
    request: &wire::DescribeArchiveRequest,
) -> Result<wire::DescribeArchiveResponse, Status> {
    let workspace = admitted(scope, &request.workspace)?;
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
        filling: backfill_requests::labels(node, &workspace),
    })
}

pub(crate) async fn read(
    node: &Node,
    scope: &RequestScope,
    request: &wire::ReadArchiveRequest,
) -> Result<wire::ReadArchiveResponse, Status> {
    let query = page::Query::of(admitted(scope, &request.workspace)?, request)?;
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
    match node.reader_of(scope, partition).await? {
        Target::Here(handle) => {
            let archive = archive_of(node, &handle, query.through).await?;
            if request.as_taken && never_had(node, &handle, request).await? {
                return Ok(query.empty_answer(&archive));
            }
            let asked = query.clone();
            let read = node.archive_reader.read(move || asked.page_of(&archive));
            let (mut events, page) = read.await?;
            if !request.as_taken {
                owners::give_back(node, &handle, &mut events).await?;
            }
            Ok(query.answer(events, page))
        }
        Target::There(leader) => {
            let call = |channel| async {
                service(channel)
                    .read_archive(peer_request(request.clone(), &[]))
                    .await
            };
            node.forward(partition, leader, call).await
        }
        Target::Nowhere => Err(node.not_leader(partition).into()),
    }
}

/// Whether the request is for a customer that was never in this partition.
async fn never_had(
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
        || node.partition_of_slot(slot) != handle.partition() && handle.moves().serves(slot);
    if is_foreign() {
        refresh_layout(node).await?;
    }
    Ok(is_foreign())
}

fn admitted(scope: &RequestScope, workspace: &str) -> Result<WorkspaceId, ServerError> {
    let workspace = workspace_id(workspace);
    let workspace =
        workspace.map_err(|error| ServerError::invalid("workspace", error.to_string()))?;
    scope.workspaces.admit(&workspace)?;
    Ok(workspace)
}

fn service(channel: CallChannel) -> ArchiveServiceClient<CallChannel> {
    ArchiveServiceClient::new(channel).max_decoding_message_size(FORWARD_ANSWER_SIZE_BYTES_MAX)
}
