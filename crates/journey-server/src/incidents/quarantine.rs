//! Quarantined commands: listed, read, replayed, discarded; and parked customers, released.

use std::collections::BTreeSet;
use std::sync::Arc;

use journey_customer::kernel::{Command, CustomerState, Reply};
use journey_customer::messaging::QuarantinedCommand;
use journey_node::convert::{exact_text, id_text, requested_customer};
use journey_node::error::ServerError;
use journey_node::limits::FORWARD_ANSWER_SIZE_BYTES_MAX;
use journey_node::node::Node;
use journey_node::router::route::Routed;
use journey_node::router::scope::{RequestScope, peer_request};
use journey_node::routes::Target;
use journey_partition::Answer;
use journey_partition::core::limits::QUARANTINE_SIZE_BYTES_MAX;
use journey_proto::v1 as wire;
use journey_proto::v1::quarantine_service_client::{GET_QUARANTINED, QuarantineServiceClient};
use journey_proto::v1::quarantine_service_server::QuarantineService;
use journey_transport::CallChannel;
use journey_types::{CustomerKey, Sequence};
use journey_wire::{struct_from_map, timestamp_to_wire};
use tonic::{Request, Response, Status};

use super::{
    Filter, IncidentOperation, Listing, add_sum, carry_out, keep_first, list_page, parsed_id, sum,
    sums_elsewhere,
};

/// Implements `QuarantineService`.
#[derive(Debug, Clone)]
pub(crate) struct QuarantineApi {
    node: Arc<Node>,
}

impl QuarantineApi {
    pub(crate) const fn new(node: Arc<Node>) -> Self {
        Self { node }
    }

    /// The quarantine totals of local and remote partitions.
    async fn held(&self, scope: &RequestScope) -> Result<wire::SetAsideSum, Status> {
        let scatter = self.node.scatter(scope).await?;
        let held = scatter.here.iter().map(|handle| handle.held().1);
        let mut held = sum(held, QUARANTINE_SIZE_BYTES_MAX);
        for other in sums_elsewhere::<wire::ListQuarantinedResponse>(&self.node, &scatter).await? {
            add_sum(&mut held, other.held);
        }
        Ok(held)
    }

    async fn carry_out(
        &self,
        operation: IncidentOperation,
        request: Request<wire::SetAsideRequest>,
    ) -> Result<Response<wire::SetAsideReport>, Status> {
        refuse_letters_only(request.get_ref().filter.as_ref())?;
        carry_out(&self.node, operation, request).await
    }

    async fn release_once(
        &self,
        scope: &RequestScope,
        request: &wire::ReleaseCustomerRequest,
        key: &CustomerKey,
    ) -> Result<wire::ReleaseCustomerResponse, Status> {
        let partition = self.node.partition_of(key);
        let pass = self.node.pass(|| BTreeSet::from([partition])).await;
        if let Target::There(leader) = self.node.target_for(scope, partition)? {
            drop(pass);
            let call = |channel| {
                let request = peer_request(request.clone(), &[]);
                async move { service(channel).release_customer(request).await }
            };
            return self.node.forward(partition, leader, call).await;
        }
        let submitted = self
            .node
            .submit(partition, vec![(key.clone(), Command::Release)], None);
        drop(pass);
        let was_parked = match submitted.answers(1, self.node.answer_max()).await.pop() {
            Some(Answer::Done {
                reply: Reply::Released { was_parked },
                ..
            }) => was_parked,
            Some(Answer::Done { .. }) | None => false,
            Some(Answer::Rejected(rejection)) => {
                let reason = rejection.to_string();
                return Err(ServerError::Unavailable { reason }.into());
            }
            Some(Answer::Refused(refusal)) => return Err(ServerError::refused(&refusal).into()),
        };
        Ok(wire::ReleaseCustomerResponse { was_parked })
    }

    async fn get_quarantined_once(
        &self,
        scope: &RequestScope,
        request: &wire::GetQuarantinedRequest,
    ) -> Result<wire::GetQuarantinedResponse, Status> {
        let id = parsed_id(&self.node, &request.id)
            .map_err(|reason| ServerError::invalid("id", reason))?;
        scope.workspaces.admit(&id.customer.workspace)?;
        let partition = self.node.partition_of(&id.customer);
        let handle = match self
            .node
            .route(scope, partition, GET_QUARANTINED, || request.clone())
            .await?
        {
            Routed::Local(handle) => handle,
            Routed::Forwarded(response) => return Ok(response),
        };
        let state = handle.customer(&id.customer).map_err(ServerError::from)?;
        let state = state.filter(|state| state.generation == id.generation);
        let found = state.as_ref().and_then(|state| {
            let command = state.incidents.quarantined.get(&id.sequence)?;
            let mut wire = summary(&self.node, state, id.sequence, command);
            if let Some(event) = &command.event {
                wire.properties = Some(struct_from_map(&event.properties));
                wire.properties_json = exact_text(&event.properties);
            }
            if let Some(enrollment) = &command.enrollment {
                wire.input = Some(struct_from_map(&enrollment.input));
                wire.input_json = exact_text(&enrollment.input);
            }
            Some(wire)
        });
        let command = found.ok_or(ServerError::NotFound {
            kind: "quarantined command",
            name: request.id.clone(),
            hint: "it was replayed, discarded or expired, or never existed",
        })?;
        let command = Some(command);
        Ok(wire::GetQuarantinedResponse { command })
    }
}

impl Listing for wire::ListQuarantinedResponse {
    fn n(&self) -> usize {
        self.commands.len() + self.parked.len()
    }

    fn add(&mut self, node: &Node, _: &Filter, state: &CustomerState) {
        self.parked.extend(parked_customer(state));
        let quarantined = state.incidents.quarantined.iter();
        self.commands
            .extend(quarantined.map(|(entry, command)| summary(node, state, *entry, command)));
    }

    fn append(&mut self, page: Self) -> String {
        self.commands.extend(page.commands);
        self.parked.extend(page.parked);
        page.next_page_token
    }

    fn deduplicate(&mut self) {
        keep_first(&mut self.commands, |it| it.id.clone());
        keep_first(&mut self.parked, |it| it.customer_id.clone());
    }

    async fn ask(
        channel: CallChannel,
        request: Request<wire::ListSetAsideRequest>,
    ) -> Result<Response<Self>, Status> {
        service(channel).list_quarantined(request).await
    }
}

fn service(channel: CallChannel) -> QuarantineServiceClient<CallChannel> {
    QuarantineServiceClient::new(channel).max_decoding_message_size(FORWARD_ANSWER_SIZE_BYTES_MAX)
}

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl QuarantineService for QuarantineApi {
    async fn list_quarantined(
        &self,
        request: Request<wire::ListSetAsideRequest>,
    ) -> Result<Response<wire::ListQuarantinedResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        refuse_letters_only(request.get_ref().filter.as_ref())?;
        let request = request.into_inner();
        let list = || async {
            let (page, next_page_token) =
                list_page(&self.node, &scope, &request, &BTreeSet::new()).await?;
            Ok(wire::ListQuarantinedResponse {
                next_page_token,
                held: Some(self.held(&scope).await?),
                ..page
            })
        };
        self.node.read(&scope, list).await.map(Response::new)
    }

    async fn get_quarantined(
        &self,
        request: Request<wire::GetQuarantinedRequest>,
    ) -> Result<Response<wire::GetQuarantinedResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let request = request.into_inner();
        let read = self
            .node
            .read(&scope, || self.get_quarantined_once(&scope, &request));
        read.await.map(Response::new)
    }

    async fn replay_quarantined(
        &self,
        request: Request<wire::SetAsideRequest>,
    ) -> Result<Response<wire::SetAsideReport>, Status> {
        self.carry_out(IncidentOperation::ReplayQuarantined, request)
            .await
    }

    async fn discard_quarantined(
        &self,
        request: Request<wire::SetAsideRequest>,
    ) -> Result<Response<wire::SetAsideReport>, Status> {
        self.carry_out(IncidentOperation::DiscardQuarantined, request)
            .await
    }

    async fn release_customer(
        &self,
        request: Request<wire::ReleaseCustomerRequest>,
    ) -> Result<Response<wire::ReleaseCustomerResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let request = request.into_inner();
        let key = requested_customer(&request.workspace, &request.customer_id)?;
        scope.workspaces.admit(&key.workspace)?;
        let release = || self.release_once(&scope, &request, &key);
        let released = self.node.follow_moves(&scope, release).await;
        released.map(Response::new)
    }
}

/// Rejects filters that apply only to dead letters, instead of ignoring them.
fn refuse_letters_only(filter: Option<&wire::SetAsideFilter>) -> Result<(), ServerError> {
    let Some(filter) = filter else { return Ok(()) };
    for (name, value) in [
        ("filter.destination", &filter.destination),
        ("filter.journey", &filter.journey),
    ] {
        if !value.is_empty() {
            let text = "is for dead letters; a quarantined command has none";
            return Err(ServerError::invalid(name, text));
        }
    }
    Ok(())
}

fn parked_customer(state: &CustomerState) -> Option<wire::ParkedCustomer> {
    let parking = state.incidents.parked.as_ref()?;
    Some(wire::ParkedCustomer {
        workspace: state.key.workspace.to_string(),
        customer_id: state.key.customer.to_string(),
        reason: parking.reason.clone(),
        since: Some(timestamp_to_wire(parking.since)),
    })
}

fn summary(
    node: &Node,
    state: &CustomerState,
    entry: Sequence,
    command: &QuarantinedCommand,
) -> wire::QuarantinedCommand {
    let key = &state.key;
    let mut wire = wire::QuarantinedCommand {
        id: id_text(node.origin(), key, state.generation, entry),
        workspace: key.workspace.to_string(),
        customer_id: key.customer.to_string(),
        kind: command.kind.clone(),
        reason: command.reason.clone(),
        since: Some(timestamp_to_wire(command.since)),
        ..Default::default()
    };
    if let Some(event) = &command.event {
        wire.event_source = event.source.to_string();
        wire.event_id = event.id.to_string();
        wire.event_name = event.name.to_string();
        wire.occurred_at = Some(timestamp_to_wire(event.occurred_at));
    }
    if let Some(enrollment) = &command.enrollment {
        wire.journey = enrollment.journey.to_string();
        wire.enroll_id = enrollment.id.to_string();
    }
    wire
}
