//! `Decide`: runs one turn on the leader of the customer's partition.

mod bad_outcomes;
mod learned;

use std::sync::Arc;

use journey_customer::insight::{Choice, Question};
use journey_customer::kernel::{Command, Rejection, Reply};
use journey_node::convert::requested_customer;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::router::route::Routed;
use journey_node::router::scope::RequestScope;
use journey_partition::Answer;
use journey_proto::v1 as wire;
use journey_proto::v1::decision_service_client::DECIDE;
use journey_proto::v1::decision_service_server::DecisionService;
use journey_types::{CustomerKey, Value};
use journey_wire::read_map;
use tonic::{Request, Response, Status};

use crate::limits::DECISION_CONTEXT_SIZE_BYTES_MAX;

pub(crate) struct DecisionApi(pub(crate) Arc<Node>);

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl DecisionService for DecisionApi {
    async fn decide(
        &self,
        request: Request<wire::DecideRequest>,
    ) -> Result<Response<wire::DecideResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let answer = decide(&self.0, &scope, request.into_inner()).await;
        answer.map(Response::new)
    }

    async fn get_learned(
        &self,
        request: Request<wire::GetLearnedRequest>,
    ) -> Result<Response<wire::GetLearnedResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let (node, request) = (&*self.0, request.get_ref());
        let read = |scope| async move { learned::report(node, &scope, request).await };
        let read = node.read_partial(&scope, request.allow_partial, read);
        let (mut response, missing) = read.await?;
        response.partitions_missing = missing;
        Ok(Response::new(response))
    }
}

/// Makes a decision on the leader of the customer's partition, and follows merges.
///
/// # Errors
/// As `DecisionService.Decide`.
pub async fn decide(
    node: &Node,
    scope: &RequestScope,
    mut request: wire::DecideRequest,
) -> Result<wire::DecideResponse, Status> {
    // Terminates because every link leads to a stronger identifier.
    loop {
        let answer = node.read(scope, || ask(node, scope, &request)).await?;
        if scope.is_forwarded || answer.merged_into.is_empty() {
            return Ok(answer);
        }
        request.customer_id = answer.merged_into;
    }
}

async fn ask(
    node: &Node,
    scope: &RequestScope,
    request: &wire::DecideRequest,
) -> Result<wire::DecideResponse, Status> {
    let key = requested_customer(&request.workspace, &request.customer_id)?;
    scope.workspaces.admit(&key.workspace)?;
    let command = Command::Decide(Arc::new(question_of(node, &key, request)?));
    let partition = node.partition_of(&key);
    match node
        .route(scope, partition, DECIDE, || request.clone())
        .await?
    {
        Routed::Local(_) => match node
            .submit(partition, vec![(key, command)], None)
            .answers(1, node.answer_max())
            .await
            .pop()
        {
            Some(Answer::Done {
                reply: Reply::Decided(choice),
                ..
            }) => Ok(to_wire(*choice)),
            Some(Answer::Rejected(Rejection::NotNow { reason })) => Err(ServerError::Unavailable {
                reason: reason.to_owned(),
            }
            .into()),
            Some(Answer::Rejected(rejection)) => Err(ServerError::Precondition {
                reason: rejection.to_string(),
            }
            .into()),
            Some(Answer::Refused(refusal)) => Err(ServerError::Unavailable {
                reason: refusal.to_string(),
            }
            .into()),
            Some(Answer::Done { .. }) | None => Err(ServerError::Precondition {
                reason: "this customer is parked; see `journeyctl quarantine list`".to_owned(),
            }
            .into()),
        },
        Routed::Forwarded(response) => Ok(response),
    }
}

fn question_of(
    node: &Node,
    key: &CustomerKey,
    request: &wire::DecideRequest,
) -> Result<Question, ServerError> {
    let catalog = node.catalog();
    let placement = request
        .placement
        .parse()
        .ok()
        .filter(|it: &journey_types::JourneyId| {
            catalog
                .within(&key.workspace)
                .policies
                .learning
                .placements
                .contains_key(it)
        });
    let placement = placement.ok_or_else(|| ServerError::NotFound {
        kind: "placement",
        name: request.placement.clone(),
        hint: "publish a policy that has it among its `placements`",
    })?;
    let context = read_map(request.context.clone(), &request.context_json)
        .map_err(|fault| ServerError::invalid("context", fault.to_string()))?;
    let whole = Value::Map(context.clone());
    if whole.size_bytes() > DECISION_CONTEXT_SIZE_BYTES_MAX || !whole.depth_is_fine() {
        return Err(ServerError::invalid(
            "context",
            format!("exceeds {DECISION_CONTEXT_SIZE_BYTES_MAX} bytes, or is nested too deeply"),
        ));
    }
    Ok(Question { placement, context })
}

fn to_wire(choice: Choice) -> wire::DecideResponse {
    let arms = choice.arms.into_iter().map(|it| wire::RankedArm {
        arm: it.arm,
        score: it.score,
        uncertainty: it.uncertainty,
        propensity: it.propensity,
        reason: it.reason,
        public_reason: it.public_reason,
    });
    wire::DecideResponse {
        decision_id: choice.id,
        arms: arms.collect(),
        remarks: choice.remarks,
        merged_into: choice
            .merged_into
            .map(|it| it.to_string())
            .unwrap_or_default(),
    }
}
