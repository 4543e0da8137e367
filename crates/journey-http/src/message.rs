//! Finds the message and the customer of a message token.

use std::sync::Arc;
use std::time::Duration;

use journey_customer::kernel::CustomerState;
use journey_delivery::ReportedMessage;
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_server::resolve_message_token;
use journey_types::{AddressId, CustomerKey, EffectId, WorkspaceId};
use tokio::time::timeout;
use tokio_util::task::AbortOnDropHandle;
use tonic::{Code, Status};

use crate::backend::Backend;
use crate::error::HttpError;

/// How long a read of customer data may take. It covers an election.
const READ_TIMEOUT: Duration = Duration::from_secs(10);

/// The message that a token belongs to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ResolvedMessage {
    /// The customer that the message was sent to. Events for this id follow later merges.
    pub(crate) customer: CustomerKey,
    /// `None` if the id cannot be rebuilt after several merges.
    pub(crate) effect_id: Option<EffectId>,
    /// The address that the message was sent to, if it had one.
    pub(crate) address_id: Option<AddressId>,
}

/// Returns `None` if this cluster did not issue the token or its customer was erased, and status
/// 503 while a partition is unavailable.
pub(crate) async fn resolve(
    backend: &Backend,
    message_token: &str,
) -> Result<Option<ResolvedMessage>, HttpError> {
    let node = Arc::clone(&backend.node);
    let request = wire::ResolveMessageTokenRequest {
        message_token: message_token.to_owned(),
    };
    let call =
        async move { resolve_message_token(&node, &RequestScope::default(), &request).await };
    let Some(found) = read(backend, Box::pin(call)).await? else {
        return Ok(None);
    };
    let (Ok(workspace), Ok(customer)) = (found.workspace.parse(), found.customer_id.parse()) else {
        return Err(HttpError::unavailable("INTERNAL"));
    };
    Ok(Some(ResolvedMessage {
        customer: CustomerKey {
            workspace,
            customer,
        },
        effect_id: found.effect_id.parse().ok(),
        address_id: found.address_id.parse().ok(),
    }))
}

/// The message of a receipt's token. `None` if it is not a message of this workspace, or if its
/// customer is erased. Acknowledge such a receipt: providers disable an endpoint that keeps failing.
pub(crate) async fn message_of(
    backend: &Backend,
    workspace: &WorkspaceId,
    token: &str,
) -> Result<Option<ReportedMessage>, HttpError> {
    let resolved = resolve(backend, token).await?;
    let resolved = resolved.filter(|it| it.customer.workspace == *workspace);
    Ok(resolved.map(|it| ReportedMessage {
        reference: token.to_owned(),
        customer: it.customer,
        effect: it.effect_id,
        address_id: it.address_id.map(|id| id.to_string()),
        message_token: Some(token.to_owned()),
    }))
}

/// The state of an identifier or an address record, also after a merge or an erasure.
pub(crate) async fn identifier(
    backend: &Backend,
    key: CustomerKey,
) -> Result<Option<Arc<CustomerState>>, HttpError> {
    let node = Arc::clone(&backend.node);
    let call = async move { node.identifier(&key).await.map(|found| found.state) };
    read(backend, Box::pin(call)).await
}

/// Runs a read on the runtime of the gRPC API. `NOT_FOUND` becomes `None`.
pub(crate) async fn read<T: Send + 'static>(
    backend: &Backend,
    call: impl Future<Output = Result<T, Status>> + Send + 'static,
) -> Result<Option<T>, HttpError> {
    let task = AbortOnDropHandle::new(backend.api_runtime.spawn(call));
    match timeout(READ_TIMEOUT, task).await {
        Ok(Ok(Ok(found))) => Ok(Some(found)),
        Ok(Ok(Err(status))) if status.code() == Code::NotFound => Ok(None),
        Ok(Ok(Err(_)) | Err(_)) | Err(_) => Err(HttpError::unavailable("UNAVAILABLE")),
    }
}
