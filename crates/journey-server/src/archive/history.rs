//! The internal service through which a partition reaches customers that have moved away from it.

use journey_analysis::archive::analysis;
use journey_node::archive::backfill_delivery::backfill_customers;
use journey_node::archive::moved::list_erasures;
use journey_node::router::scope::RequestScope;
use journey_proto::internal as wire;
use journey_proto::internal::partition_history_server::PartitionHistory;
use tonic::{Request, Response, Status};

use super::ArchiveApi;

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl PartitionHistory for ArchiveApi {
    type AnalyzePartitionStream = analysis::Chunks;

    async fn analyze_partition(
        &self,
        request: Request<wire::AnalyzePartitionRequest>,
    ) -> Result<Response<analysis::Chunks>, Status> {
        let chunks = analysis::run_part(&self.0, request.into_inner());
        Ok(Response::new(chunks))
    }

    async fn list_erasures(
        &self,
        request: Request<wire::ListErasuresRequest>,
    ) -> Result<Response<wire::ListErasuresResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let listed = list_erasures(&self.0, &scope, request.get_ref());
        listed.await.map(Response::new)
    }

    async fn backfill_customers(
        &self,
        request: Request<wire::BackfillCustomersRequest>,
    ) -> Result<Response<wire::BackfillCustomersResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let outcomes = backfill_customers(&self.0, &scope, request.get_ref());
        outcomes.await.map(Response::new)
    }
}
