//! `SendMessage`: submits a transactional message at the customer's leader, and follows merges.

mod envelope;
mod reports;
mod request;
mod status;

use std::ops::ControlFlow::{self, Break, Continue};
use std::sync::Arc;
use std::time::Duration;

use journey_analysis::requests::admitted_workspace;
use journey_customer::kernel::{Command, CustomerState, Rejection, Reply, SendRejection};
use journey_customer::messaging::SendRequest;
use journey_node::convert::requested_customer;
use journey_node::error::ServerError;
use journey_node::identity::relay::until;
use journey_node::node::Node;
use journey_node::refusals::{overload_subject, rejection_code, retry_after};
use journey_node::router::route::Routed;
use journey_node::router::scope::RequestScope;
use journey_partition::{Answer, PartitionHandle, Refusal};
use journey_proto::v1 as wire;
use journey_proto::v1::message_service_client::SEND_MESSAGE;
use journey_types::{CustomerId, CustomerKey, Fingerprint, PartitionId};
use tokio::time::{Instant, sleep};
use tonic::Status;

pub(crate) use self::reports::transactional_ids;
use self::status::{MessageId, describe, hex};
pub(crate) use self::status::{redact, status};
use crate::identity::join_if_new;

/// How long a call waits for the suppression lookup of a new address. The lookup takes two commits,
/// so only an outage reaches this limit. The call then returns the status `queued`.
const LOOKUP_WAIT_MAX: Duration = Duration::from_secs(1);
/// Interval between checks of that lookup: about one commit.
const LOOKUP_POLL_INTERVAL: Duration = Duration::from_millis(5);

/// The response, or the customer to try next.
type Step = ControlFlow<wire::SendMessageResponse, CustomerId>;

/// Sends a transactional message. Every attempt is idempotent, so it is retried like a read.
///
/// # Errors
/// When the request is invalid or rejected, or the customer's leader is unavailable.
pub async fn send(
    node: &Node,
    mut scope: RequestScope,
    asked: &wire::SendMessageRequest,
) -> Result<wire::SendMessageResponse, Status> {
    admitted_workspace(&scope, &asked.workspace)?;
    let mut key = requested_customer(&asked.workspace, &asked.customer_id)?;
    let request = Arc::new(request::read(node, &key, asked)?);
    key.customer = request.identifier.clone();
    if scope.is_forwarded && !asked.merged_into.is_empty() {
        key = requested_customer(&asked.workspace, &asked.merged_into)?;
    }
    if !scope.is_forwarded && asked.to.is_empty() {
        Box::pin(join_if_new(node, &key)).await?;
    }
    // Terminates because every link leads to a stronger identifier.
    loop {
        let attempt = || attempt(node, &scope, &key, asked, &request);
        let poll = || node.read(&scope, attempt);
        match until("a merge or split of the customer", poll).await? {
            Break(response) => return Ok(response),
            Continue(person) => (key.customer, scope) = (person, RequestScope::default()),
        }
    }
}

/// Submits the request for one identifier. Returns `None` while the identifier is busy.
async fn attempt(
    node: &Node,
    scope: &RequestScope,
    key: &CustomerKey,
    asked: &wire::SendMessageRequest,
    request: &Arc<SendRequest>,
) -> Result<Option<Step>, Status> {
    let partition = node.partition_of(key);
    let message = || wire::SendMessageRequest {
        merged_into: key.customer.to_string(),
        ..asked.clone()
    };
    let handle = match node.route(scope, partition, SEND_MESSAGE, message).await? {
        Routed::Local(handle) => handle,
        Routed::Forwarded(response) => return Ok(Some(Break(response))),
    };
    let mut answer = submit(node, partition, key, Arc::clone(request)).await;
    if matches!(
        answer,
        Answer::Rejected(Rejection::SendRejected(SendRejection::NeedsUpload))
    ) {
        let customer = handle.customer(key).map_err(ServerError::from)?;
        let customer = customer.unwrap_or_else(|| Arc::new(CustomerState::new(key.clone())));
        let request = Box::pin(upload(node, &customer, asked, request)).await?;
        answer = submit(node, partition, key, Arc::new(request)).await;
    }
    match answer {
        Answer::Done { reply, .. } => {
            let status = first_status(node, &handle, key, request).await?;
            Ok(status.map(|it| Break(response(it, reply == Reply::Duplicate))))
        }
        Answer::Rejected(Rejection::SendRejected(SendRejection::MergedInto(person))) => {
            Ok(Some(Continue(person)))
        }
        Answer::Rejected(Rejection::NotNow { .. }) => Ok(None),
        Answer::Rejected(rejection) => Err(rejected(&rejection, request).into()),
        Answer::Refused(refusal) => Err(refused(&refusal, partition).into()),
    }
}

async fn submit(
    node: &Node,
    partition: PartitionId,
    key: &CustomerKey,
    request: Arc<SendRequest>,
) -> Answer {
    let submitted = node.submit(partition, vec![(key.clone(), Command::Send(request))], None);
    let answer = submitted.answers(1, node.answer_max()).await.pop();
    answer.unwrap_or(Answer::Refused(Refusal::OutcomeUnknown))
}

/// Stores the attachments, and returns the request with their chunks.
async fn upload(
    node: &Node,
    customer: &CustomerState,
    asked: &wire::SendMessageRequest,
    request: &SendRequest,
) -> Result<SendRequest, Status> {
    let files: Vec<&[u8]> = asked.attachments.iter().map(|it| &*it.content).collect();
    let id = Fingerprint::of_texts(
        node.cluster_key(),
        &[&hex(request.id), &hex(request.request_hash)],
    );
    let mut request = request.clone();
    request.envelope.chunks = node
        .store_attachments(customer, id, &files, request.ttl)
        .await?;
    request.envelope.upload = Some(id);
    Ok(request)
}

/// The status once the address is known not to be suppressed; `None` if a merge has moved it.
async fn first_status(
    node: &Node,
    handle: &PartitionHandle,
    key: &CustomerKey,
    request: &SendRequest,
) -> Result<Option<wire::GetMessageStatusResponse>, ServerError> {
    let id = MessageId {
        fingerprint: request.id,
        customer: request.identifier.clone(),
    };
    let awaits_lookup = |state: &CustomerState| {
        let attempts = state.send_attempts(request.id, node.now());
        let address = attempts.last().and_then(|(_, it, _)| it.address);
        address.is_some_and(|it| state.awaits_lookup(it))
    };
    let deadline = Instant::now() + LOOKUP_WAIT_MAX;
    while let Some(state) = handle.customer(key)? {
        if !awaits_lookup(&state) || Instant::now() >= deadline {
            return Ok(describe(node, &state, &id));
        }
        sleep(LOOKUP_POLL_INTERVAL).await;
    }
    Ok(None)
}

fn response(status: wire::GetMessageStatusResponse, duplicate: bool) -> wire::SendMessageResponse {
    wire::SendMessageResponse {
        message_id: status.message_id,
        duplicate,
        status: status.status,
        channel: status.channel,
        reason: status.reason,
        detail: status.detail,
        warnings: Vec::new(),
    }
}

fn rejected(rejection: &Rejection, request: &SendRequest) -> ServerError {
    let reason = rejection.to_string();
    let Rejection::SendRejected(refusal) = rejection else {
        return match rejection_code(rejection) {
            (_, true) => ServerError::Unavailable { reason },
            (_, false) => ServerError::Precondition { reason },
        };
    };
    let field = match refusal {
        SendRejection::UnknownContent => return no_content(request.content.as_str()),
        SendRejection::MergedInto(_) => "customer_id",
        SendRejection::KeyReused => "idempotency_key",
        SendRejection::UnknownPurpose(_) => "purpose",
        SendRejection::NoVariant(_) | SendRejection::NeedsEmail => "channels",
        SendRejection::NoChannelForRecipient => "to",
        SendRejection::NeedsUpload => "attachments",
        SendRejection::RenderFailed { .. } => "data",
    };
    ServerError::invalid(field, reason)
}

fn refused(refusal: &Refusal, partition: PartitionId) -> ServerError {
    let reason = refusal.to_string();
    if *refusal == Refusal::OutcomeUnknown {
        ServerError::OutcomeUnknown { reason }
    } else if !refusal.is_retryable() {
        ServerError::Precondition { reason }
    } else if let Some(subject) = overload_subject(partition, refusal) {
        ServerError::Overloaded {
            cause: refusal.code(),
            subject,
            reason,
            retry_after: retry_after(refusal),
        }
    } else {
        ServerError::refused(refusal)
    }
}

fn no_content(content: &str) -> ServerError {
    ServerError::NotFound {
        kind: "content",
        name: content.to_owned(),
        hint: "publish it for this workspace; `journeyctl document list` shows what is published",
    }
}
