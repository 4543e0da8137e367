//! The service for operations: bulk changes that operators apply to customers.
//!
//! ```text
//!   directives ─► draft ─► preview: carried out on copies, page by page
//!   edited files ─┘   └─► start: documents of the metadata ─► adopted by every partition ─► each customer's next turn
//! ```

mod directives;
pub(crate) mod edit;
pub(crate) mod list;
mod preview;
pub(crate) mod retention;
mod start;

pub(crate) use edit::catalog_with;

use std::sync::Arc;

use journey_node::archive::upgrade_backfill::wait_for_suppressions;
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_proto::v1::operation_service_server::OperationService;
use tonic::{Request, Response, Status};

use crate::access::caller_of;
use crate::archive::history_gaps;
use crate::audit::audit;

/// Implements `OperationService`.
#[derive(Debug, Clone)]
pub(crate) struct OperationApi {
    node: Arc<Node>,
}

impl OperationApi {
    pub(crate) const fn new(node: Arc<Node>) -> Self {
        Self { node }
    }
}

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl OperationService for OperationApi {
    async fn preview_operation(
        &self,
        request: Request<wire::PreviewOperationRequest>,
    ) -> Result<Response<wire::OperationEffect>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let mut page = preview::preview(&self.node, &scope, request.get_ref()).await?;
        let directives = &request.get_ref().directives;
        crate::message_links::rejection::check_launches(
            &self.node,
            &self.node.catalog(),
            directives,
        )?;
        page.warnings = crate::message_links::of_launches(&self.node, directives);
        let gaps = history_gaps::of_launches(&self.node, directives);
        page.warnings.extend(Box::pin(gaps).await);
        Ok(Response::new(page))
    }

    async fn start_operation(
        &self,
        request: Request<wire::StartOperationRequest>,
    ) -> Result<Response<wire::StartOperationResponse>, Status> {
        audit(&self.node, &request).await?;
        let scope = RequestScope::of(request.metadata())?;
        let is_launch = |directive: &wire::Directive| {
            matches!(directive.verb, Some(wire::directive::Verb::Launch(_)))
        };
        if request.get_ref().directives.iter().any(is_launch) {
            wait_for_suppressions(&self.node).await?;
        }
        let started = start::start(&self.node, &scope.workspaces, request.get_ref());
        started.await.map(Response::new)
    }

    async fn list_operations(
        &self,
        request: Request<wire::ListOperationsRequest>,
    ) -> Result<Response<wire::ListOperationsResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let (node, request) = (&*self.node, request.get_ref());
        let read = |scope| async move { list::list(node, &scope, request.number).await };
        let read = node.read_partial(&scope, request.allow_partial, read);
        let (mut operations, partitions_missing) = read.await?;
        // An operation must not appear finished because a partition is missing.
        for operation in &mut operations {
            operation.partitions_behind += u32::try_from(partitions_missing.len()).unwrap_or(1);
        }
        Ok(Response::new(wire::ListOperationsResponse {
            operations,
            partitions_missing,
        }))
    }

    async fn cancel_operation(
        &self,
        request: Request<wire::CancelOperationRequest>,
    ) -> Result<Response<wire::Operation>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let wire::CancelOperationRequest { number, by } = request.into_inner();
        start::cancel(&self.node, &scope.workspaces, number, &by).await?;
        let read = self
            .node
            .read(&scope, || list::list(&self.node, &scope, number));
        let found = read.await?.pop();
        Ok(Response::new(
            found.ok_or_else(|| list::no_operation(number))?,
        ))
    }

    async fn plan_edit(
        &self,
        request: Request<wire::PlanEditRequest>,
    ) -> Result<Response<wire::PlanEditResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        edit::plan(&self.node, &caller_of(&request), &scope, request.get_ref())
            .await
            .map(Response::new)
    }

    async fn publish_edit(
        &self,
        request: Request<wire::PublishEditRequest>,
    ) -> Result<Response<wire::PublishEditResponse>, Status> {
        self.node.admit_documents()?;
        audit(&self.node, &request).await?;
        let (scope, caller) = (RequestScope::of(request.metadata())?, caller_of(&request));
        let published =
            edit::publish_edit(&self.node, &caller, &scope.workspaces, request.get_ref());
        Ok(Response::new(published.await?))
    }
}
