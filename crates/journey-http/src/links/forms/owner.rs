//! Resolves an address to its customer, and lets an erased person sign up again.

use std::sync::Arc;

use journey_customer::kernel::RelayBody;
use journey_customer::messaging::Address;
use journey_types::{AddressId, CustomerId, CustomerKey, IdentifierKind, Timestamp, WorkspaceId};

use crate::backend::Backend;
use crate::error::HttpError;
use crate::message::{self, identifier};

/// The customer of an address, as far as it is known.
pub(super) struct Owner {
    /// The customer who is subscribed.
    pub(super) key: CustomerKey,
    /// Whether the address has a record, which also keeps suppressions without a customer.
    pub(super) has_record: bool,
    /// When a person with this address was last erased.
    pub(super) erased_at: Option<Timestamp>,
    /// The anonymous customer who gets the confirmation email while the id is a tombstone. Anyone
    /// can submit an address, so only the confirmation readmits the id.
    pub(super) stand_in: Option<CustomerKey>,
}

impl Owner {
    /// Takes the only customer id that has the address, or else the profile that is known by it.
    pub(super) async fn find(
        backend: &Backend,
        workspace: &WorkspaceId,
        address: &Address,
    ) -> Result<Self, HttpError> {
        let id = address.id(backend.node.cluster_key(), workspace);
        let record = identifier(backend, id.record_key()).await?;
        let addresses = record.as_ref().map(|record| &record.addresses);
        let key_of = |customer: &CustomerId| CustomerKey {
            workspace: workspace.clone(),
            customer: customer.clone(),
        };
        let mut key = addresses.and_then(|all| all.owner()).map(key_of);
        if let Some(owner) = &key
            && !is_identified_by(backend, owner, address, id).await?
        {
            key = None;
        }
        let holders = addresses.iter().flat_map(|all| all.current_holders());
        let profiles = holders.filter(|id| id.kind() != IdentifierKind::Customer);
        let profile = profiles.max_by_key(|id| id.kind()).cloned();
        let profile = profile.or_else(|| address.identifier());
        let key = key.or_else(|| profile.as_ref().map(key_of));
        let key = key.ok_or_else(|| HttpError::unavailable("INTERNAL"))?;

        let state = identifier(backend, key.clone()).await?;
        let erasure = state
            .map(|state| state.identity.erasure)
            .unwrap_or_default();
        let blocked_at = (erasure.erased_at).filter(|_| erasure.is_tombstone && !erasure.is_expiry);
        // An erasure also ends the stand-in, so each erasure needs another one.
        let stand_in = blocked_at.and_then(|at| {
            let text = format!(" sign-up {id} {at}");
            let name = AddressId::of(backend.node.cluster_key(), workspace, &text);
            CustomerId::anonymous(&format!("sign-up-{name}")).ok()
        });
        let of_record = addresses.and_then(|all| all.record.as_ref()?.erased_at);
        Ok(Self {
            key,
            has_record: record.is_some(),
            erased_at: erasure.erased_at.max(of_record),
            stand_in: stand_in.as_ref().map(key_of),
        })
    }

    /// The customer who gets the confirmation email.
    pub(super) fn recipient(&self) -> &CustomerKey {
        self.stand_in.as_ref().unwrap_or(&self.key)
    }

    /// Readmits an erased id, and merges its stand-in so that the next erasure covers it.
    pub(super) async fn readmit(&self, backend: &Backend) -> Result<(), HttpError> {
        let Some(stand_in) = &self.stand_in else {
            return Ok(());
        };
        let (node, key) = (Arc::clone(&backend.node), self.key.clone());
        let merge = RelayBody::merge(&key.customer, &stand_in.customer);
        let call = async move {
            node.ask(&key, RelayBody::Readmit).await?;
            node.ask(&key, merge).await
        };
        message::read(backend, Box::pin(call)).await.map(drop)
    }
}

/// Whether the address is the customer's own: not one that only a browser key has set, and not a
/// further address such as the one for invoices.
async fn is_identified_by(
    backend: &Backend,
    customer: &CustomerKey,
    address: &Address,
    id: AddressId,
) -> Result<bool, HttpError> {
    let state = identifier(backend, customer.clone()).await?;
    Ok(state.is_some_and(|state| {
        state.addresses.book.from_browser != Some(id)
            && state
                .identifying_address()
                .is_none_or(|own| own == *address)
    }))
}
