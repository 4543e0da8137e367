//! Finds the message of a receipt, for email providers' webhooks and for connectors' callbacks.
//!
//! A receipt that can never be applied is acknowledged, because providers disable an endpoint that
//! keeps failing. That includes receipts for another system's messages and for erased customers.

use journey_delivery::ReportedMessage;
use journey_types::WorkspaceId;

use crate::backend::Backend;
use crate::error::HttpError;
use crate::message::resolve;

/// The message of a token. `None` if it is not a message of this workspace.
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
