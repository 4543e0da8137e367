//! `ContactService`: each call is one turn of the customer's actor.
//!
//! The node that receives the call follows merges, and repeats the turn while an address lookup, a
//! merge or a split is in progress. Every call is idempotent, so it is also repeated after a failover.

mod reply;
mod request;

use std::sync::Arc;
use std::time::Duration;

use journey_customer::kernel::{Command, Rejection, Reply};
use journey_node::convert::requested_customer;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::router::route::Routed;
use journey_node::router::scope::RequestScope;
use journey_partition::{Answer, Refusal};
use journey_proto::internal::contact_turn_request::Call;
use journey_proto::internal::node_service_client::RUN_CONTACT_TURN;
use journey_proto::internal::{ContactTurnRequest, ContactTurnResponse};
use journey_proto::v1 as wire;
use journey_proto::v1::contact_service_server::ContactService;
use tokio::time::{Instant, sleep};
use tonic::{Request, Response, Status};

/// How long a call waits for an address lookup, a merge or a split. Each takes a few commits, unless
/// a partition has no leader or an import has queued many lookups. The caller then retries.
const WAIT_MAX: Duration = Duration::from_secs(3);

/// The first interval between two attempts: about one commit. It doubles with each attempt.
const POLL_INTERVAL_FIRST: Duration = Duration::from_millis(5);

/// Implements `ContactService`.
pub(crate) struct ContactApi(pub(crate) Arc<Node>);

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl ContactService for ContactApi {
    async fn check_contact(
        &self,
        request: Request<wire::CheckContactRequest>,
    ) -> Result<Response<wire::CheckContactResponse>, Status> {
        let result = run(&self.0, request.map(Call::Check)).await?;
        Ok(Response::new(wire::CheckContactResponse {
            decision: result.decision,
        }))
    }

    async fn reserve_contact(
        &self,
        request: Request<wire::ReserveContactRequest>,
    ) -> Result<Response<wire::ReserveContactResponse>, Status> {
        let result = run(&self.0, request.map(Call::Reserve)).await?;
        Ok(Response::new(wire::ReserveContactResponse {
            decision: result.decision,
            reservation: result.reservation,
        }))
    }

    async fn confirm_contact(
        &self,
        request: Request<wire::ConfirmContactRequest>,
    ) -> Result<Response<wire::ConfirmContactResponse>, Status> {
        let result = run(&self.0, request.map(Call::Confirm)).await?;
        Ok(Response::new(wire::ConfirmContactResponse {
            reservation: result.reservation,
        }))
    }

    async fn release_contact(
        &self,
        request: Request<wire::ReleaseContactRequest>,
    ) -> Result<Response<wire::ReleaseContactResponse>, Status> {
        let result = run(&self.0, request.map(Call::Release)).await?;
        Ok(Response::new(wire::ReleaseContactResponse {
            reservation: result.reservation,
        }))
    }
}

/// Runs turns until one of them has a result.
async fn run(node: &Node, request: Request<Call>) -> Result<ContactTurnResponse, Status> {
    let (scope, call) = (RequestScope::of(request.metadata())?, request.into_inner());
    let (workspace, named) = request::customer_of(&call);
    let key = requested_customer(workspace, named)?;
    scope.workspaces.admit(&key.workspace)?;
    let mut turn = ContactTurnRequest {
        customer_id: key.customer.to_string(),
        has_started_lookup: false,
        call: Some(call),
    };
    let (deadline, mut interval) = (Instant::now() + WAIT_MAX, POLL_INTERVAL_FIRST);
    loop {
        let result = Box::pin(node.read(&scope, || run_turn(node, &scope, &turn))).await?;
        // This ends, because every link leads to a stronger identifier.
        if !result.merged_into.is_empty() {
            turn.customer_id = result.merged_into;
            continue;
        }
        let reason = match (result.awaits_lookup, result.awaits_identity) {
            (true, _) => "the suppression list has not yet answered for the customer's address",
            (_, true) => "a merge or a split of this customer is in progress",
            (false, false) => return Ok(result),
        };
        if Instant::now() >= deadline {
            let reason = format!("{reason}; send the request again");
            return Err(ServerError::Unavailable { reason }.into());
        }
        turn.has_started_lookup |= result.awaits_lookup;
        turn.customer_id = key.customer.to_string();
        sleep(interval.min(deadline.saturating_duration_since(Instant::now()))).await;
        interval *= 2;
    }
}

/// Runs one turn on the leader of the customer's partition.
pub(crate) async fn run_turn(
    node: &Node,
    scope: &RequestScope,
    turn: &ContactTurnRequest,
) -> Result<ContactTurnResponse, Status> {
    let call = turn.call.as_ref();
    let call = call.ok_or_else(|| ServerError::invalid("call", "is required"))?;
    let key = requested_customer(request::customer_of(call).0, &turn.customer_id)?;
    let partition = node.partition_of(&key);
    match node
        .route(scope, partition, RUN_CONTACT_TURN, || turn.clone())
        .await?
    {
        Routed::Local(_) => {
            let parsed = request::parse(call, turn.has_started_lookup, node)?;
            let command = Command::Contact(Arc::new(parsed));
            let submitted = node.submit(partition, vec![(key, command)], None);
            let answer = submitted.answers(1, node.answer_max()).await.pop();
            Ok(response_of(call, answer)?)
        }
        Routed::Forwarded(response) => Ok(response),
    }
}

fn response_of(call: &Call, answer: Option<Answer>) -> Result<ContactTurnResponse, ServerError> {
    match answer {
        Some(Answer::Done {
            reply: Reply::Contact(reply),
            ..
        }) => reply::to_wire(*reply).ok_or_else(|| ServerError::NotFound {
            kind: "reservation",
            name: request::reservation_id_of(call).to_owned(),
            hint: "check the customer id; a reservation is kept for 7 days after it has ended",
        }),
        Some(Answer::Rejected(Rejection::NotNow { reason })) => Err(ServerError::Unavailable {
            reason: reason.to_owned(),
        }),
        Some(Answer::Rejected(rejection)) => Err(ServerError::Precondition {
            reason: rejection.to_string(),
        }),
        Some(Answer::Refused(Refusal::CustomerParked { .. }) | Answer::Done { .. }) | None => {
            Err(ServerError::Precondition {
                reason: "this customer is parked; see `journeyctl quarantine list`".to_owned(),
            })
        }
        Some(Answer::Refused(Refusal::SlotMoving)) => Err(ServerError::SlotMoving),
        Some(Answer::Refused(refusal @ Refusal::OutcomeUnknown)) => {
            let reason = refusal.to_string();
            Err(ServerError::OutcomeUnknown { reason })
        }
        Some(Answer::Refused(refusal)) => Err(ServerError::Unavailable {
            reason: refusal.to_string(),
        }),
    }
}
