//! The service for operations: what operators ask of many customers at once.
//!
//! ```text
//!   directives ─► draft ─► preview: carried out on copies, page by page
//!   edited files ─┘   └─► start: documents of the metadata ─► adopted by every partition ─► each customer's next turn
//! ```

mod canary;
mod directives;
mod edit;
mod list;
mod preview;
mod start;

use std::sync::Arc;

use journey_proto::v1 as wire;
use journey_proto::v1::operation_service_server::OperationService;
use journey_types::StoredFormat;
use tonic::{Request, Response, Status};

pub use self::canary::guard_canaries;
pub(crate) use self::start::{Asker, documents_of, make_room};
use crate::access::caller_of;
use crate::node::Node;
use crate::router::Hop;

/// The gRPC service.
#[derive(Debug, Clone)]
pub struct OperationApi {
    node: Arc<Node>,
}

impl OperationApi {
    /// The service of a node.
    #[must_use]
    pub const fn new(node: Arc<Node>) -> Self {
        Self { node }
    }
}

#[tonic::async_trait]
impl OperationService for OperationApi {
    async fn preview_operation(
        &self,
        request: Request<wire::PreviewOperationRequest>,
    ) -> Result<Response<wire::OperationEffect>, Status> {
        let hop = Hop::of(request.metadata())?;
        let page = preview::preview(&self.node, &hop, request.get_ref());
        page.await.map(Response::new)
    }

    async fn start_operation(
        &self,
        request: Request<wire::StartOperationRequest>,
    ) -> Result<Response<wire::StartOperationResponse>, Status> {
        self.node.must_store(StoredFormat::OPERATIONS)?;
        self.node.audit("StartOperation", &request).await?;
        let hop = Hop::of(request.metadata())?;
        let started = start::start(&self.node, &hop.workspaces, request.get_ref());
        started.await.map(Response::new)
    }

    async fn list_operations(
        &self,
        request: Request<wire::ListOperationsRequest>,
    ) -> Result<Response<wire::ListOperationsResponse>, Status> {
        let hop = Hop::of(request.metadata())?;
        let number = request.get_ref().number;
        let read = self
            .node
            .read(&hop, || list::list(&self.node, &hop, number));
        let operations = read.await?;
        Ok(Response::new(wire::ListOperationsResponse { operations }))
    }

    async fn cancel_operation(
        &self,
        request: Request<wire::CancelOperationRequest>,
    ) -> Result<Response<wire::Operation>, Status> {
        self.node.audit("CancelOperation", &request).await?;
        let hop = Hop::of(request.metadata())?;
        let wire::CancelOperationRequest { number, by } = request.into_inner();
        start::cancel(&self.node, &hop.workspaces, number, &by).await?;
        let read = self
            .node
            .read(&hop, || list::list(&self.node, &hop, number));
        let found = read.await?.pop();
        Ok(Response::new(
            found.ok_or_else(|| list::no_operation(number))?,
        ))
    }

    async fn plan_edit(
        &self,
        request: Request<wire::PlanEditRequest>,
    ) -> Result<Response<wire::PlanEditResponse>, Status> {
        let hop = Hop::of(request.metadata())?;
        edit::plan(&self.node, &hop, request.get_ref())
            .await
            .map(Response::new)
    }

    async fn publish_edit(
        &self,
        request: Request<wire::PublishEditRequest>,
    ) -> Result<Response<wire::PublishEditResponse>, Status> {
        self.node.must_store(StoredFormat::OPERATIONS)?;
        self.node.admit_documents()?;
        self.node.audit("PublishEdit", &request).await?;
        let (hop, caller) = (Hop::of(request.metadata())?, caller_of(&request));
        let published =
            edit::publish_edit(&self.node, (&caller, &hop.workspaces), request.get_ref());
        Ok(Response::new(published.await?))
    }
}
