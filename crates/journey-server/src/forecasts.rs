//! `ForecastService`: each page is computed by the leader of its customers' partition.

use std::sync::Arc;

use journey_analysis::forecasts::limits::PAGES_AT_ONCE_MAX;
use journey_analysis::forecasts::page::Question;
use journey_node::address_mask::AddressMask;
use journey_node::limits::FORWARD_ANSWER_SIZE_BYTES_MAX;
use journey_node::node::Node;
use journey_node::router::route::Routed;
use journey_node::router::scope::{RequestScope, peer_request};
use journey_proto::v1 as wire;
use journey_proto::v1::forecast_service_client::ForecastServiceClient;
use journey_proto::v1::forecast_service_server::ForecastService;
use tokio::sync::Semaphore;
use tonic::{Request, Response, Status};

use crate::audiences::may_see_personal_data;
use crate::operations::edit::planned_catalog;

/// Implements `ForecastService`.
#[derive(Debug, Clone)]
pub(crate) struct ForecastApi {
    node: Arc<Node>,
    places: Arc<Semaphore>,
}

impl ForecastApi {
    pub(crate) fn new(node: Arc<Node>) -> Self {
        let places = Arc::new(Semaphore::new(PAGES_AT_ONCE_MAX));
        Self { node, places }
    }

    async fn page(
        &self,
        scope: &RequestScope,
        request: &wire::ForecastRequest,
    ) -> Result<wire::ForecastResponse, Status> {
        let node = &*self.node;
        let question = Question::of(node, scope, request)?;
        let partition = node.partition_of_slot(question.token.slot());
        let call = |channel| {
            let mut request = peer_request(request.clone(), &[partition]);
            scope.workspaces.mark(&mut request);
            let mut service = ForecastServiceClient::new(channel)
                .max_decoding_message_size(FORWARD_ANSWER_SIZE_BYTES_MAX);
            async move { service.forecast(request).await }
        };
        match node.route_with(scope, partition, call).await? {
            Routed::Local(handle) => {
                let (files, directives) = (&request.files, &request.directives);
                let planned = Box::pin(planned_catalog(node, &scope.workspaces, files, directives));
                let page = question.answer(node, request, planned, &handle, &self.places);
                Ok(Box::pin(page).await?)
            }
            Routed::Forwarded(response) => Ok(response),
        }
    }
}

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl ForecastService for ForecastApi {
    async fn forecast(
        &self,
        request: Request<wire::ForecastRequest>,
    ) -> Result<Response<wire::ForecastResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let attempt = || Box::pin(self.page(&scope, request.get_ref()));
        let mut page = self.node.read(&scope, attempt).await?;
        if !may_see_personal_data(&request) {
            for forecast in page.live.iter_mut().chain(&mut page.changed) {
                forecast.top_customers.clear();
                if !forecast.copies.is_empty() {
                    let mask = AddressMask::of(&self.node).await?;
                    for copy in &mut forecast.copies {
                        mask.mask_hashes(std::slice::from_mut(&mut copy.hash));
                    }
                }
            }
        }
        Ok(Response::new(page))
    }
}
