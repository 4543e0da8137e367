//! The service for the live event view and the rejected events. Each node holds the events that it
//! received, and the node that is called combines them.

pub(crate) mod nodes;
pub(crate) mod rejected;
mod replay;
pub(crate) mod tail;

use std::sync::Arc;

use journey_analysis::requests::admitted_workspace;
use journey_node::access::write_key::id_in;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_proto::v1::received_event_service_server::ReceivedEventService;
use journey_types::normalized_name;
use tonic::{Request, Response, Status};

use crate::access::caller_of;
use crate::audit::audit;

/// Implements `ReceivedEventService`.
#[derive(Debug, Clone)]
pub(crate) struct ReceivedEventApi(pub(crate) Arc<Node>);

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl ReceivedEventService for ReceivedEventApi {
    async fn tail_events(
        &self,
        request: Request<wire::TailEventsRequest>,
    ) -> Result<Response<wire::TailEventsResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let request = request.into_inner();
        let filter = admit(&scope, request.filter.unwrap_or_default())?;
        let tailed = tail::of_cluster(&self.0, filter, request.rejected_only, &request.cursor);
        Ok(Response::new(tailed.await?))
    }

    async fn list_rejected_events(
        &self,
        request: Request<wire::ListRejectedEventsRequest>,
    ) -> Result<Response<wire::ListRejectedEventsResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let request = request.into_inner();
        let filter = admit(&scope, request.filter.unwrap_or_default())?;
        let listed = rejected::list(&self.0, filter, request.page_size, request.page_token);
        Ok(Response::new(listed.await?))
    }

    async fn get_rejected_event(
        &self,
        request: Request<wire::GetRejectedEventRequest>,
    ) -> Result<Response<wire::GetRejectedEventResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let wire::GetRejectedEventRequest { workspace, id } = request.into_inner();
        let filter = wire::ReceivedEventFilter {
            workspace,
            ..Default::default()
        };
        let event = Some(rejected::get(&self.0, admit(&scope, filter)?, id).await?);
        Ok(Response::new(wire::GetRejectedEventResponse { event }))
    }

    async fn replay_rejected_events(
        &self,
        request: Request<wire::ChangeRejectedEventsRequest>,
    ) -> Result<Response<wire::ChangeRejectedEventsResponse>, Status> {
        let sender = wire::Sender {
            kind: wire::SenderKind::Replay.into(),
            name: caller_of(&request).name.clone(),
            id: String::new(),
        };
        let request = self.admit_change(request).await?;
        let replayed = replay::replay(&self.0, &sender, request).await?;
        Ok(Response::new(replayed))
    }

    async fn discard_rejected_events(
        &self,
        request: Request<wire::ChangeRejectedEventsRequest>,
    ) -> Result<Response<wire::ChangeRejectedEventsResponse>, Status> {
        let request = self.admit_change(request).await?;
        Ok(Response::new(replay::discard(&self.0, request).await?))
    }
}

impl ReceivedEventApi {
    async fn admit_change(
        &self,
        mut request: Request<wire::ChangeRejectedEventsRequest>,
    ) -> Result<wire::ChangeRejectedEventsRequest, ServerError> {
        let scope = RequestScope::of(request.metadata())?;
        let filter = request.get_mut().filter.take().ok_or_else(|| {
            let text = "is missing; an empty filter selects all events of the workspace `default`";
            ServerError::invalid("filter", text)
        })?;
        request.get_mut().filter = Some(admit(&scope, filter)?);
        audit(&self.0, &request).await?;
        Ok(request.into_inner())
    }
}

/// Checks that the caller may access the filter's workspace, and normalizes the filter.
fn admit(
    scope: &RequestScope,
    mut filter: wire::ReceivedEventFilter,
) -> Result<wire::ReceivedEventFilter, ServerError> {
    let workspace = admitted_workspace(scope, &filter.workspace)?;
    filter.workspace = workspace.to_string();
    filter.name = normalized_name(&filter.name).into_owned();
    // A whole write key selects the same events as its id.
    let is_key_id = |id: &&str| id.len() > 8 && id.bytes().all(|it| it.is_ascii_hexdigit());
    if let Some(id) = id_in(&filter.sender).filter(is_key_id) {
        filter.sender = id.to_owned();
    }
    Ok(filter)
}
