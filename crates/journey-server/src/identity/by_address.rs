//! The calls that concern a person's email address: joining existing profiles, undoing an unproved
//! join, and extending an erasure.

use futures::{StreamExt as _, TryStreamExt as _, stream};
use journey_customer::kernel::{CustomerState, RelayBody};
use journey_customer::messaging::{Address, AddressChange, AddressRequest};
use journey_node::convert::requested_customer;
use journey_node::error::ServerError;
use journey_node::identity::relay::until;
use journey_node::node::Node;
use journey_proto::v1 as wire;
use journey_types::{AddressId, CustomerId, CustomerKey, IdentifierKind, StoredFormat};
use tonic::Status;

use crate::limits::{ADDRESS_JOINS_AT_ONCE, ADDRESS_JOINS_MAX};

fn can_join(node: &Node) -> bool {
    node.metadata().current().stored_format() >= StoredFormat::ADDRESS_JOINS
}

/// Finds the owner of each profile's address, and starts the joins if the request asks for it.
pub(super) async fn join(
    node: &Node,
    request: &wire::JoinByAddressRequest,
) -> Result<wire::JoinByAddressResponse, Status> {
    if request.customer_ids.len() > ADDRESS_JOINS_MAX {
        let reason = format!("has more than {ADDRESS_JOINS_MAX} ids; send them in several calls");
        return Err(ServerError::invalid("customer_ids", reason).into());
    }
    if request.apply && !can_join(node) {
        let reason = "profiles join by address only after `journeyctl upgrade finalize`".to_owned();
        return Err(ServerError::Precondition { reason }.into());
    }
    let joins = request.customer_ids.iter().map(|id| async move {
        let key = requested_customer(&request.workspace, id)?;
        let Some(other) = counterpart(node, &key).await? else {
            return Ok::<_, Status>(None);
        };
        if request.apply {
            node.ask(&key, RelayBody::FindOwner).await?;
        }
        Ok(Some(wire::AddressJoin {
            profile_id: key.customer.to_string(),
            customer_id: other.to_string(),
        }))
    });
    let joins = stream::iter(joins.collect::<Vec<_>>()).buffered(ADDRESS_JOINS_AT_ONCE);
    let joins: Vec<_> = joins.try_collect().await?;
    Ok(wire::JoinByAddressResponse {
        joins: joins.into_iter().flatten().collect(),
    })
}

/// The customer that an `email:` profile would join.
async fn counterpart(node: &Node, key: &CustomerKey) -> Result<Option<CustomerId>, Status> {
    let profile = node.find_identifier(key).await?;
    let profile = profile.filter(|_| key.customer.kind() == IdentifierKind::Email);
    let Some(profile) = profile else {
        return Ok(None);
    };
    let Some(id) = address_id(node, &profile) else {
        return Ok(None);
    };
    let Some(record) = node.find_identifier(&id.record_key()).await? else {
        return Ok(None);
    };
    let mut profiles = record.addresses.holders_of(IdentifierKind::Email);
    let stronger_profile = || profiles.find(|other| key.customer.is_weaker_than(other));
    let Some(other) = record.addresses.owner().or_else(stronger_profile) else {
        return Ok(None);
    };
    let agrees = node
        .find_identifier(&key.beside(other))
        .await?
        .is_some_and(|state| {
            address_id(node, &state) == Some(id)
                && state.check_address_join(&key.customer, id).is_ok()
                && profile.check_address_join(other, id).is_ok()
        });
    Ok(agrees.then(|| other.clone()))
}

fn address_id(node: &Node, state: &CustomerState) -> Option<AddressId> {
    let address = state.identifying_address()?;
    Some(address.id(node.cluster_key(), &state.key.workspace))
}

/// Joins an unknown `email:` id to the person who has its address, and waits for the result. A call
/// that cannot be held like an event then finds the person's data.
pub(crate) async fn join_if_new(node: &Node, key: &CustomerKey) -> Result<(), Status> {
    let Some(address) = Address::of_identifier(&key.customer).filter(|_| can_join(node)) else {
        return Ok(());
    };
    if node.find_identifier(key).await?.is_some() {
        return Ok(());
    }
    let record = address.id(node.cluster_key(), &key.workspace).record_key();
    let record = node.find_identifier(&record).await?;
    if record.is_none_or(|record| record.addresses.current_holders().next().is_none()) {
        return Ok(());
    }
    node.ask(key, RelayBody::FindOwner).await?;
    until("the join by address", || async {
        let identity = &node.identifier(key).await?.state.identity;
        let mut awaited = identity.merges.awaited.values();
        let is_done = identity.outgoing.is_empty() && awaited.all(|merge| merge.until < node.now());
        Ok(is_done.then_some(()))
    })
    .await
}

/// The request that splits an identifier off. A join by an unproved address has no time limit.
pub(super) fn split_request(person: &CustomerState, id: &CustomerId) -> RelayBody {
    match person.unproved_members().find(|(member, _)| *member == id) {
        Some((_, member)) => RelayBody::Detach {
            link: member.link,
            may_rejoin: false,
        },
        None => RelayBody::Split,
    }
}

/// Splits off the members whose address the person has not proved, and waits until they have left.
pub(super) async fn detach_unproved(node: &Node, person: &CustomerState) -> Result<(), Status> {
    for (id, _) in person.unproved_members() {
        node.ask(&person.key.beside(id), split_request(person, id))
            .await?;
    }
    until("the split of an unproved address", || async {
        let state = node.identifier(&person.key).await?.state;
        Ok(state.unproved_members().next().is_none().then_some(()))
    })
    .await
}

/// Whether the person's own id, or a proof, shows that the email address is the person's.
pub(super) fn has_proved_address(node: &Node, person: &CustomerState) -> bool {
    let (address, id) = (person.identifying_address(), &person.key.customer);
    address == Address::of_identifier(id)
        || address_id(node, person) == person.addresses.book.proved
}

/// Marks the person's addresses as erased, so that older data under another id is erased on
/// arrival. Returns the `email:` ids that stand for the person without being merged. An address
/// that another customer id holds is left alone.
pub(super) async fn erase_addresses(
    node: &Node,
    person: &CustomerState,
) -> Result<Vec<CustomerKey>, Status> {
    let book = &person.addresses.book;
    // Any other former address may be a stranger's, whose import must not be erased.
    if let Some(id) = book.proved.filter(|id| book.former.contains(id)) {
        let record = node.find_identifier(&id.record_key()).await?;
        if record.is_some_and(|record| record.addresses.current_holders().next().is_none()) {
            mark_erased(node, person, id).await?;
        }
    }
    let id = address_id(node, person).filter(|id| book.from_browser != Some(*id));
    let Some((address, id)) = person.identifying_address().zip(id) else {
        return Ok(Vec::new());
    };
    let record = node.find_identifier(&id.record_key()).await?;
    let holders = record
        .iter()
        .flat_map(|record| record.addresses.current_holders());
    let mut others: Vec<CustomerId> = holders.cloned().chain(address.identifier()).collect();
    others.retain(|other| !person.owns_past_of(other.as_str()));
    if others
        .iter()
        .any(|other| other.kind() == IdentifierKind::Customer)
    {
        return Ok(Vec::new());
    }
    mark_erased(node, person, id).await?;
    others.sort();
    others.dedup();
    let mut profiles = Vec::new();
    for other in others
        .iter()
        .filter(|other| other.kind() == IdentifierKind::Email)
    {
        let key = person.key.beside(other);
        let is_same_person = node.find_identifier(&key).await?.is_none_or(|state| {
            let has_address = address_id(node, &state) == Some(id);
            state.has_expired()
                || (has_address && state.check_address_join(&person.key.customer, id).is_ok())
        });
        profiles.extend(is_same_person.then_some(key));
    }
    Ok(profiles)
}

async fn mark_erased(node: &Node, person: &CustomerState, id: AddressId) -> Result<(), Status> {
    if !can_join(node) {
        return Ok(());
    }
    let request = AddressRequest {
        id,
        workspace: person.key.workspace.clone(),
        address: None,
        change: AddressChange::EraseOwner,
    };
    node.ask(&id.record_key(), RelayBody::ToAddress(Box::new(request)))
        .await
}
