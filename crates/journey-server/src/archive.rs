//! The service of the event archive.

mod backfill_requests;
mod history;
pub(crate) mod history_gaps;

use std::sync::Arc;

use journey_analysis::archive::analysis;
use journey_analysis::archive::reading::{describe, read};
use journey_analysis::requests::admitted_workspace;
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_proto::v1::archive_service_server::ArchiveService;
use tonic::{Request, Response, Status};

pub(crate) use self::backfill_requests::{backfill_notes, request_backfills};

/// Implements `ArchiveService` and the internal `PartitionHistory`.
#[derive(Debug, Clone)]
pub(crate) struct ArchiveApi(pub(crate) Arc<Node>);

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl ArchiveService for ArchiveApi {
    type AnalyzeArchiveStream = analysis::Chunks;

    async fn analyze_archive(
        &self,
        request: Request<wire::AnalyzeArchiveRequest>,
    ) -> Result<Response<analysis::Chunks>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        admitted_workspace(&scope, &request.get_ref().workspace)?;
        let chunks = analysis::coordinate(&self.0, request.into_inner());
        Ok(Response::new(chunks))
    }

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
        crate::audit::audit(&self.0, &request).await?;
        let attempt = || read(&self.0, &scope, request.get_ref());
        self.0.read(&scope, attempt).await.map(Response::new)
    }
}
