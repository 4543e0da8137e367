//! Finds the customer that the path of a Track API call names.

use journey_customer::messaging::Address;
use journey_types::{CustomerId, CustomerKey, WorkspaceId};

use crate::backend::Backend;
use crate::error::HttpError;
use crate::message;

/// The start of Customer.io's own id of a person.
const INTERNAL_PREFIX: &str = "cio_";

/// The identifier in the path of a call.
pub(super) struct Identifier {
    /// The id of the customer that the call is for.
    pub(super) id: String,
    /// The address, if the path is one.
    pub(super) address: Option<Address>,
}

impl Identifier {
    /// An address becomes its `email:` id, which leads to the person. A customer who has exactly
    /// this text as an id takes precedence.
    pub(super) async fn resolve(
        backend: &Backend,
        workspace: &WorkspaceId,
        text: &str,
    ) -> Result<Self, HttpError> {
        let bare = text.strip_prefix("email:").unwrap_or(text);
        let address = Address::new(bare).filter(Address::is_email);
        let is_alias = address.is_some() || text.starts_with(INTERNAL_PREFIX);
        if !is_alias || is_known(backend, workspace, text).await? {
            let id = text.to_owned();
            return Ok(Self { id, address });
        }
        let Some(id) = address.as_ref().and_then(Address::identifier) else {
            let message = "the path names a customer by `cio_id`, which journeyd does not know; \
                           use the customer's id or email address";
            return Err(HttpError::invalid("bad_id", message));
        };
        let id = id.to_string();
        Ok(Self { id, address })
    }

    /// Whether a customer has the id or the address.
    pub(super) async fn exists(
        &self,
        backend: &Backend,
        workspace: &WorkspaceId,
    ) -> Result<bool, HttpError> {
        if is_known(backend, workspace, &self.id).await? {
            return Ok(true);
        }
        let Some(address) = &self.address else {
            return Ok(false);
        };
        let key = address
            .id(backend.node.cluster_key(), workspace)
            .record_key();
        let record = message::identifier(backend, key).await?;
        Ok(record.is_some_and(|record| record.addresses.owner().is_some()))
    }
}

async fn is_known(backend: &Backend, workspace: &WorkspaceId, id: &str) -> Result<bool, HttpError> {
    let Ok(customer) = CustomerId::new(id) else {
        return Ok(false);
    };
    let workspace = workspace.clone();
    let key = CustomerKey {
        workspace,
        customer,
    };
    Ok(message::identifier(backend, key).await?.is_some())
}
