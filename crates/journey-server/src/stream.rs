//! The services of the outbound stream, and the health findings about its consumers.

use std::sync::Arc;
use std::time::Duration;

use journey_node::archive::moved::n_founded_partitions;
use journey_node::convert::workspace_id;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_node::stream::consumers::{self, ConsumerKey};
use journey_node::stream::limits::{POLL_INTERVAL, READ_RECORDS_MAX, READ_WAIT_MAX};
use journey_node::stream::{Cursor, Query, lag, partition, read, record_types, seek};
use journey_proto::internal::partition_streams_server::PartitionStreams;
use journey_proto::internal::{PartitionRecords, ReadPartitionRequest, StreamIndexes};
use journey_proto::v1 as wire;
use journey_proto::v1::stream_consumer::State;
use journey_proto::v1::stream_service_server::StreamService;
use journey_types::WorkspaceId;
use journey_wire::FindingSubject;
use tokio::time::{Instant, sleep};
use tonic::{Request, Response, Status};

use crate::audit::audit;

/// Implements `StreamService` and the internal `PartitionStreams`.
#[derive(Debug, Clone)]
pub(crate) struct StreamApi(pub(crate) Arc<Node>);

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl StreamService for StreamApi {
    async fn read_stream(
        &self,
        request: Request<wire::ReadStreamRequest>,
    ) -> Result<Response<wire::ReadStreamResponse>, Status> {
        let workspace = admitted(&request, &request.get_ref().workspace)?;
        let response = read_waiting(&self.0, workspace, request.into_inner());
        response.await.map(Response::new)
    }

    async fn commit_stream_cursor(
        &self,
        request: Request<wire::CommitStreamCursorRequest>,
    ) -> Result<Response<wire::CommitStreamCursorResponse>, Status> {
        let message = request.get_ref();
        let workspace = admitted(&request, &message.workspace)?;
        let key = ConsumerKey::of_client(&workspace, &message.consumer)?;
        let cursor = parse_cursor(&self.0, &message.cursor)?;
        consumers::commit(&self.0, &key, &cursor, "").await?;
        Ok(Response::new(wire::CommitStreamCursorResponse {}))
    }

    async fn create_stream_consumer(
        &self,
        request: Request<wire::MoveStreamConsumerRequest>,
    ) -> Result<Response<wire::CreateStreamConsumerResponse>, Status> {
        let message = request.get_ref();
        let workspace = admitted(&request, &message.workspace)?;
        let key = ConsumerKey::of_client(&workspace, &message.consumer)?;
        // Programs call this at every start, which must not fill the audit log.
        if consumers::committed(&self.0, &key).await.is_ok() {
            return Ok(Response::new(wire::CreateStreamConsumerResponse::default()));
        }
        audit(&self.0, &request).await?;
        let created = consumers::create(&self.0, &key, message.start.unwrap_or_default()).await?;
        Ok(Response::new(wire::CreateStreamConsumerResponse {
            created,
        }))
    }

    async fn reset_stream_consumer(
        &self,
        request: Request<wire::MoveStreamConsumerRequest>,
    ) -> Result<Response<wire::ResetStreamConsumerResponse>, Status> {
        let message = request.get_ref();
        let key = ConsumerKey::new(&admitted(&request, &message.workspace)?, &message.consumer);
        audit(&self.0, &request).await?;
        consumers::reset(&self.0, &key, message.start.unwrap_or_default()).await?;
        Ok(Response::new(wire::ResetStreamConsumerResponse {}))
    }

    async fn delete_stream_consumer(
        &self,
        request: Request<wire::DeleteStreamConsumerRequest>,
    ) -> Result<Response<wire::DeleteStreamConsumerResponse>, Status> {
        let message = request.get_ref();
        let key = ConsumerKey::new(&admitted(&request, &message.workspace)?, &message.consumer);
        audit(&self.0, &request).await?;
        consumers::delete(&self.0, &key).await?;
        Ok(Response::new(wire::DeleteStreamConsumerResponse {}))
    }

    async fn list_stream_consumers(
        &self,
        request: Request<wire::ListStreamConsumersRequest>,
    ) -> Result<Response<wire::ListStreamConsumersResponse>, Status> {
        let workspace = admitted(&request, &request.get_ref().workspace)?;
        self.0
            .metadata()
            .latest()
            .await
            .map_err(ServerError::from)?;
        let consumers = lag::measure(&self.0, Some(&workspace)).await?;
        Ok(Response::new(wire::ListStreamConsumersResponse {
            consumers,
        }))
    }
}

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl PartitionStreams for StreamApi {
    async fn seek(
        &self,
        request: Request<wire::StreamStart>,
    ) -> Result<Response<StreamIndexes>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let indexes = partition::indexes(&self.0, &scope, request.into_inner());
        indexes.await.map(Response::new)
    }

    async fn read_partition(
        &self,
        request: Request<ReadPartitionRequest>,
    ) -> Result<Response<PartitionRecords>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let records = partition::records(&self.0, &scope, request.get_ref());
        records.await.map(Response::new)
    }
}

/// Reads, and polls until there are records or the request's wait has ended.
async fn read_waiting(
    node: &Node,
    workspace: WorkspaceId,
    request: wire::ReadStreamRequest,
) -> Result<wire::ReadStreamResponse, Status> {
    record_types(&request.types).map_err(|reason| ServerError::invalid("types", reason))?;
    let mut cursor = match (
        request.cursor.as_str(),
        request.consumer.as_str(),
        request.start,
    ) {
        ("", "", start) => seek(node, start.unwrap_or_default()).await?,
        (cursor, "", None) => parse_cursor(node, cursor)?,
        ("", name, None) => {
            consumers::committed(node, &ConsumerKey::of_client(&workspace, name)?).await?
        }
        _ => {
            let rule = "set only one of cursor, consumer and start";
            return Err(ServerError::invalid("cursor", rule).into());
        }
    };
    let query = Query {
        workspace,
        types: request.types,
        allow_partial: request.allow_partial,
        limit: match request.limit {
            0 => READ_RECORDS_MAX,
            limit => limit.min(READ_RECORDS_MAX),
        },
    };
    let wait = Duration::from_secs(request.wait_seconds.into()).min(READ_WAIT_MAX);
    let deadline = Instant::now() + wait;
    loop {
        let page = read(node, &query, cursor).await?;
        let is_over = Instant::now() >= deadline || node.stopping().is_cancelled();
        if is_over || page.has_more || !page.records.is_empty() {
            return Ok(wire::ReadStreamResponse {
                records: page.records,
                cursor: page.cursor.to_string(),
                more: page.has_more,
                partitions_missing: page.partitions_missing,
            });
        }
        cursor = page.cursor;
        sleep(POLL_INTERVAL).await;
    }
}

fn admitted<M>(request: &Request<M>, workspace: &str) -> Result<WorkspaceId, ServerError> {
    let workspace = workspace_id(workspace)
        .map_err(|error| ServerError::invalid("workspace", error.to_string()))?;
    let scope = RequestScope::of(request.metadata())?;
    scope.workspaces.admit(&workspace)?;
    Ok(workspace)
}

fn parse_cursor(node: &Node, text: &str) -> Result<Cursor, ServerError> {
    let rule = "is not a stream cursor of this cluster; pass the cursor of a response unchanged";
    let cursor = Cursor::parse(text, n_founded_partitions(node));
    cursor.ok_or_else(|| ServerError::invalid("cursor", rule))
}

/// The findings about consumers, as of this node's last measurement.
pub(crate) fn consumer_findings(node: &Node) -> Vec<wire::Finding> {
    let consumers = node.stream_consumers.lock();
    consumers.iter().filter_map(finding).collect()
}

fn finding(consumer: &wire::StreamConsumer) -> Option<wire::Finding> {
    let problem = match consumer.state() {
        State::Unspecified | State::Ok => return None,
        State::Lagging => format!("is {:.0} s behind", consumer.lag_seconds),
        State::Gap => "has missed records".to_owned(),
        State::StreamDisabled => "gets no records, because stream.retention is 0".to_owned(),
    };
    let (name, workspace) = (&consumer.name, &consumer.workspace);
    let mut text = format!("the consumer `{name}` of workspace {workspace} {problem}");
    if !consumer.failure.is_empty() {
        text.push_str(&format!("; its last request failed ({})", consumer.failure));
    }
    let advice =
        "repair or start the consumer, or delete it with `journeyctl stream consumer delete`";
    let severity = wire::ClusterHealth::Degraded;
    Some(FindingSubject::Stream.finding(severity, "stream".to_owned(), text, advice))
}
