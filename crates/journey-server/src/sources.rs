//! `SourceService`: reports the configured sources and the nodes that read them.

use std::sync::Arc;

use journey_node::error::ServerError;
use journey_node::ingest::batch::checked;
use journey_node::limits::FORWARD_ANSWER_SIZE_BYTES_MAX;
use journey_node::node::Node;
use journey_node::producers::advance;
use journey_node::producers::convert::watermark_to_wire;
use journey_node::router::scope::{RequestScope, peer_request};
use journey_node::routes::Leader;
use journey_node::sources::hosted::HostedSource;
use journey_node::sources::report;
use journey_node::sources::sink::ClusterSink;
use journey_proto::v1 as wire;
use journey_proto::v1::resume_source_request::From as ResumeFrom;
use journey_proto::v1::source_service_client::SourceServiceClient;
use journey_proto::v1::source_service_server::SourceService;
use journey_sources::{SourceError, Start, inspect, resume};
use journey_types::NodeId;
use journey_wire::event_to_wire;
use tonic::{Request, Response, Status};

use crate::limits::RECORD_PROBLEMS_MAX;

/// Implements `SourceService`.
#[derive(Debug, Clone)]
pub(crate) struct SourceApi(pub(crate) Arc<Node>);

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl SourceService for SourceApi {
    async fn list_sources(
        &self,
        request: Request<wire::ListSourcesRequest>,
    ) -> Result<Response<wire::ListSourcesResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let name = request.into_inner().name;
        Ok(Response::new(if scope.is_forwarded {
            report::own(&self.0, &name)
        } else {
            report::of_cluster(&self.0, &name).await?
        }))
    }

    async fn resume_source(
        &self,
        request: Request<wire::ResumeSourceRequest>,
    ) -> Result<Response<wire::ResumeSourceResponse>, Status> {
        let node = &self.0;
        let scope = RequestScope::of(request.metadata())?;
        let request = request.into_inner();
        let from = match request.from() {
            ResumeFrom::Earliest => Start::Earliest,
            ResumeFrom::Latest => Start::Latest,
            ResumeFrom::Same => Start::Same,
            ResumeFrom::Unspecified => {
                let text = "is missing: earliest, latest or same";
                return Err(ServerError::invalid("from", text).into());
            }
        };
        let mut others = Vec::new();
        if !scope.is_forwarded {
            let source = report::one(node, &request.name).await?.0;
            if let Some(reason) = report::difference(&source.nodes) {
                return Err(ServerError::Precondition { reason }.into());
            }
            others = others_of(node, &source);
        }
        if let Some(source) = node.sources().get(&request.name) {
            let sink = ClusterSink::new(node, &source.options);
            let moved = resume(&source.options, &sink, from, request.anew).await;
            let moved = moved.map_err(refused)?.into_iter();
            let watermarks = moved.map(watermark_to_wire).collect();
            return Ok(Response::new(wire::ResumeSourceResponse { watermarks }));
        }
        let other = others.first().ok_or_else(|| nowhere(&request.name))?;
        let call = |channel| {
            let request = peer_request(request.clone(), &[]);
            async move {
                SourceServiceClient::new(channel)
                    .resume_source(request)
                    .await
            }
        };
        let answered = node.try_forward(other, &[].into(), &call).await?;
        Ok(Response::new(answered))
    }

    async fn read_source_record(
        &self,
        request: Request<wire::ReadSourceRecordRequest>,
    ) -> Result<Response<wire::SourceRecord>, Status> {
        let node = &self.0;
        let scope = RequestScope::of(request.metadata())?;
        let request = request.into_inner();
        let mut read = match node.sources().get(&request.name) {
            Some(source) => record(node, source, &request.place).await,
            None => Err(nowhere(&request.name).into()),
        };
        if read.is_err() && !scope.is_forwarded {
            // Each node may have a directory of its own.
            let source = report::one(node, &request.name).await?.0;
            let call = |channel| {
                let request = peer_request(request.clone(), &[]);
                let service = SourceServiceClient::new(channel);
                let mut service = service.max_decoding_message_size(FORWARD_ANSWER_SIZE_BYTES_MAX);
                async move { service.read_source_record(request).await }
            };
            for other in others_of(node, &source) {
                read = node.try_forward(&other, &[].into(), &call).await;
                if read.is_ok() {
                    break;
                }
            }
        }
        read.map(Response::new)
    }

    async fn forget_source(
        &self,
        request: Request<wire::ForgetSourceRequest>,
    ) -> Result<Response<wire::ForgetSourceResponse>, Status> {
        let node = &self.0;
        let name = request.into_inner().name;
        let (source, gaps) = report::one(node, &name).await?;
        let has_it = source.nodes.first().map(|on| {
            let node = on.node;
            format!("node {node} has it configured; remove it from the configuration first")
        });
        if let Some(failure_reason) = has_it.or_else(|| gaps.into_iter().next()) {
            let reason =
                format!("`{name}` would be read from its beginning again: {failure_reason}");
            return Err(ServerError::Precondition { reason }.into());
        }
        let request = wire::AdvanceRequest {
            producer: name,
            forget: true,
            ..wire::AdvanceRequest::default()
        };
        advance(node, &RequestScope::default(), request).await?;
        Ok(Response::new(wire::ForgetSourceResponse {}))
    }
}

async fn record(
    node: &Node,
    source: &HostedSource,
    place: &str,
) -> Result<wire::SourceRecord, Status> {
    let (now, catalog) = (node.now(), node.catalog());
    let inspected = inspect(&source.options, place, now).await;
    let inspected = inspected.map_err(refused)?;
    let problems = inspected
        .events
        .into_iter()
        .filter_map(|event| match event {
            Err(problem) => Some(problem.to_string()),
            Ok(event) => {
                let (code, message) = checked(event_to_wire(&event), now, &catalog).err()?;
                Some(format!("{code}: {message}"))
            }
        });
    Ok(wire::SourceRecord {
        content: inspected.content,
        problems: problems.take(RECORD_PROBLEMS_MAX).collect(),
    })
}

/// The other nodes that have the source.
fn others_of(node: &Node, source: &wire::Source) -> Vec<Leader> {
    let routes = node.routes().table();
    let others = source.nodes.iter().filter_map(|on| {
        let node = NodeId::new(on.node);
        let address = routes.addresses.get(&node)?.clone();
        Some(Leader { node, address })
    });
    others.collect()
}

fn nowhere(name: &str) -> ServerError {
    ServerError::Precondition {
        reason: format!("no reachable node has `{name}` in its configuration"),
    }
}

fn refused(error: SourceError) -> ServerError {
    ServerError::Precondition {
        reason: error.to_string(),
    }
}
