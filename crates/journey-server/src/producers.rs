//! The service for producers that number their events. Every partition keeps their watermarks, so
//! one that a restore has set back sets the producer back too.

use std::sync::Arc;

use journey_node::ingest::numbered::produce;
use journey_node::node::Node;
use journey_node::producers::{advance, list};
use journey_node::received::Sample;
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_proto::v1::producer_service_server::ProducerService;
use tonic::{Request, Response, Status};

use crate::received::tail::is_from_peer;

/// Implements `ProducerService`.
#[derive(Debug, Clone)]
pub(crate) struct ProducerApi(pub(crate) Arc<Node>);

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl ProducerService for ProducerApi {
    async fn produce(
        &self,
        request: Request<wire::ProduceRequest>,
    ) -> Result<Response<wire::IngestResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let sample = if is_from_peer(&self.0, &request) {
            None
        } else {
            Sample::of_producer(&self.0, request.get_ref())
        };
        let results = produce(&self.0, &scope, request.into_inner()).await?;
        if let Some(sample) = sample {
            sample.finish(&self.0, &results);
        }
        Ok(Response::new(wire::IngestResponse { results }))
    }

    async fn advance(
        &self,
        request: Request<wire::AdvanceRequest>,
    ) -> Result<Response<wire::AdvanceResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        advance(&self.0, &scope, request.into_inner()).await?;
        Ok(Response::new(wire::AdvanceResponse {}))
    }

    async fn list_producers(
        &self,
        request: Request<wire::ListProducersRequest>,
    ) -> Result<Response<wire::ListProducersResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let producers = list(&self.0, &scope, &request.into_inner().producer).await?;
        Ok(Response::new(wire::ListProducersResponse { producers }))
    }
}
