//! The service that only other nodes call. Each call also has a released form in a public service.

use std::sync::Arc;

use journey_node::node::Node;
use journey_proto::internal::node_service_server::NodeService;
use journey_proto::v1 as wire;
use journey_proto::v1::decision_service_server::DecisionService as _;
use journey_proto::v1::discovery_service_server::DiscoveryService as _;
use journey_proto::v1::identity_service_server::IdentityService as _;
use tonic::{Request, Response, Status};

use crate::decisions::DecisionApi;
use crate::discovery::DiscoveryApi;
use crate::identity::IdentityApi;

/// Implements `NodeService`.
#[derive(Debug, Clone)]
pub(crate) struct InternalApi(pub(crate) Arc<Node>);

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl NodeService for InternalApi {
    async fn relay(
        &self,
        request: Request<wire::RelayRequest>,
    ) -> Result<Response<wire::RelayResponse>, Status> {
        IdentityApi(Arc::clone(&self.0)).relay(request).await
    }

    async fn get_sums(
        &self,
        request: Request<wire::GetSumsRequest>,
    ) -> Result<Response<wire::GetSumsResponse>, Status> {
        DecisionApi(Arc::clone(&self.0)).get_sums(request).await
    }

    async fn get_evidence(
        &self,
        request: Request<wire::GetEvidenceRequest>,
    ) -> Result<Response<wire::GetEvidenceResponse>, Status> {
        DiscoveryApi(Arc::clone(&self.0))
            .get_evidence(request)
            .await
    }
}
