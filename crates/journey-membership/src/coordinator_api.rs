//! The service through which other nodes receive the cluster-wide values of this node.

use std::sync::Arc;

use journey_consensus::ReplicaDirectory as _;
use journey_proto::internal::coordinator_server::{Coordinator, CoordinatorServer};
use journey_proto::internal::{AwaitValueRequest, AwaitValueResponse};
use tonic::{Request, Response, Status};

use crate::local_member::LocalMember;

/// Implements `Coordinator`.
#[derive(Debug, Clone)]
pub(crate) struct CoordinatorApi(Arc<LocalMember>);

pub(crate) fn service(own: &Arc<LocalMember>) -> CoordinatorServer<CoordinatorApi> {
    CoordinatorServer::new(CoordinatorApi(Arc::clone(own)))
}

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl Coordinator for CoordinatorApi {
    async fn await_value(
        &self,
        request: Request<AwaitValueRequest>,
    ) -> Result<Response<AwaitValueResponse>, Status> {
        let request = request.into_inner();
        if self.0.directory.cluster() != Some(request.cluster) {
            let reason = "the request came from another cluster";
            return Err(Status::failed_precondition(reason));
        }
        Ok(Response::new(self.0.board.await_value(request).await))
    }
}
