//! The turn of an address record: applies a request, answers it, and notifies the other holders.

use std::sync::Arc;

use journey_types::{Channel, CustomerId, StoredFormat, Timestamp};

use super::fact::AddressFact;
use super::{
    AddressChange, AddressLookup, AddressRecord, AddressRequest, AddressStatus, AddressSuppression,
    FileChunk, Holder, Restrictions, SuppressionReason,
};
use super::{add_claim, delegation};
use crate::kernel::limits::ADDRESS_HOLDERS_MAX;
use crate::kernel::{Rejection, RelayBody, RelayMessage, Reply, Turn};

/// Number of keyword messages whose repeats a record recognizes. A provider repeats a callback
/// within minutes, in which a person sends few keywords.
const KEYWORDS_MAX: usize = 8;

/// Applies a request that the record has not seen before.
pub(crate) fn decide(
    turn: &mut Turn<'_>,
    sender: &CustomerId,
    request: &AddressRequest,
) -> Result<(), Rejection> {
    let before = record_of(turn, request);
    // A report can quote the token of another workspace's message.
    if before.workspace != request.workspace {
        return Ok(());
    }
    let was_shared = turn.state().addresses.is_shared();
    let mut record = before.clone();
    apply_change(turn, &mut record, sender, request)?;
    let is_erasure = request.change == AddressChange::Erase;
    let is_removal = is_erasure || request.change == AddressChange::Expire;
    let is_in_use = turn.state().addresses.current_holders().next().is_some();
    if !is_in_use && (is_removal || record.restrictions.suppressions.is_empty()) {
        record.address = None;
    }
    let must_notify = record.restrictions != before.restrictions
        || (was_shared && record.joins_holders && turn.state().addresses.has_pair());
    // Tokens and erasures find a holder through the record's workspace.
    let addresses = &turn.state().addresses;
    if record != before || (addresses.record.is_none() && !addresses.holders.is_empty()) {
        turn.record(AddressFact::RecordSet(record));
    }
    let may_claim = matches!(
        request.change,
        AddressChange::Register | AddressChange::Claim(_)
    );
    let recalled = may_claim
        .then(|| delegation::review(turn, sender))
        .flatten();
    if must_notify {
        notify_holders(turn, sender, request)?;
    } else if let Some(delegate) = recalled {
        // The new holder starts any join.
        let status = AddressStatus {
            same_person: Vec::new(),
            erased_at: None,
            ..status_for(turn, &delegate, request)
        };
        turn.send(&delegate, RelayBody::FromAddress(Box::new(status)));
    }
    if is_erasure {
        turn.on_holder_erased(sender, request);
    }
    Ok(())
}

fn apply_change(
    turn: &mut Turn<'_>,
    record: &mut AddressRecord,
    sender: &CustomerId,
    request: &AddressRequest,
) -> Result<(), Rejection> {
    record.address = record.address.take().or_else(|| request.address.clone());
    record.chunk.take_if(|_| ends_watch(turn, sender, request));
    match &request.change {
        AddressChange::Register => {
            register(turn, sender);
            record.joins_holders |= request
                .address
                .as_ref()
                .is_some_and(|text| text.contains('@'))
                && turn.context.stored_format >= StoredFormat::ADDRESS_JOINS;
        }
        AddressChange::Watch => add_holder(turn, sender, Holder::WATCHER),
        AddressChange::Store(chunk) => store(record, chunk)?,
        AddressChange::RegisterDevice { at } => {
            register(turn, sender);
            let newest = &mut record.restrictions.registered_at;
            *newest = Some(*at).max(*newest);
        }
        AddressChange::Release => release(turn, sender),
        AddressChange::Erase | AddressChange::Expire => remove_erased(turn, sender)?,
        AddressChange::EraseOwner => record.erased_at = Some(turn.stamp),
        AddressChange::Suppress(suppression) => record.restrictions.suppress(suppression),
        AddressChange::Lift { channel, reason } => {
            record.restrictions.lift(channel.as_ref(), *reason);
        }
        AddressChange::OptOut {
            scopes,
            at,
            unless_shared,
        } => {
            let mut holders = turn.state().addresses.current_holders();
            if !(*unless_shared && holders.any(|it| it != sender)) {
                for scope in scopes {
                    record.restrictions.opt_out(scope, *at);
                }
            }
        }
        AddressChange::Claim(claim) => {
            delegation::require_claims(turn, sender)?;
            add_claim(&mut record.claims, *claim);
        }
        AddressChange::ReturnClaims { claims } => {
            for claim in claims {
                add_claim(&mut record.claims, *claim);
            }
            delegation::set_delegation(turn, sender, None);
        }
        AddressChange::Keyword { message, .. } if record.keywords.contains(message) => {}
        AddressChange::Keyword {
            channel,
            is_opt_out,
            message,
        } => {
            record.keywords.push(*message);
            let n_evicted = record.keywords.len().saturating_sub(KEYWORDS_MAX);
            record.keywords.drain(..n_evicted);
            let since = is_opt_out.then_some(turn.stamp);
            set_opt_out(&mut record.restrictions, channel, since);
        }
    }
    Ok(())
}

/// The reply to a customer's request. It doubles as the delivery receipt.
pub(crate) fn reply(turn: &Turn<'_>, sender: &CustomerId, request: &AddressRequest) -> Reply {
    let status = RelayBody::FromAddress(Box::new(status_for(turn, sender, request)));
    Reply::Answered(Arc::new(RelayMessage::request(sender, status)))
}

fn record_of(turn: &Turn<'_>, request: &AddressRequest) -> AddressRecord {
    let known = turn.state().addresses.record.as_deref().cloned();
    known.unwrap_or_else(|| AddressRecord {
        workspace: request.workspace.clone(),
        address: None,
        restrictions: Restrictions::default(),
        keywords: Vec::new(),
        claims: Vec::new(),
        chunk: None,
        joins_holders: false,
        erased_at: None,
    })
}

/// Opts out from `since`, or lifts the opt-out.
fn set_opt_out(restrictions: &mut Restrictions, channel: &Channel, since: Option<Timestamp>) {
    let reason = SuppressionReason::OptedOut;
    match since {
        Some(since) => restrictions.suppress(&AddressSuppression {
            channel: Some(channel.clone()),
            reason,
            since,
        }),
        None => restrictions.lift(Some(channel), Some(reason)),
    }
}

/// Whether a watcher leaves, or a node deletes the file. A former holder must not delete the chunk
/// of a later message.
fn ends_watch(turn: &Turn<'_>, sender: &CustomerId, request: &AddressRequest) -> bool {
    let is_leaving = matches!(
        request.change,
        AddressChange::Release | AddressChange::Erase | AddressChange::Expire
    );
    let state = turn.state();
    // The request of a node has the record as its sender.
    let is_from_node = *sender == state.key.customer;
    is_leaving && (is_from_node || state.addresses.holders.get(sender) == Some(&Holder::WATCHER))
}

/// A repeated request stores the same chunk again, with its new expiry.
fn store(record: &mut AddressRecord, chunk: &FileChunk) -> Result<(), Rejection> {
    let is_other = |it: &FileChunk| (it.upload, it.index) != (chunk.upload, chunk.index);
    if record.chunk.as_ref().is_some_and(is_other) {
        let reason =
            "too many attachments of this customer wait for delivery; retry later".to_owned();
        return Err(Rejection::IdentityRejected { reason });
    }
    record.chunk = Some(chunk.clone());
    Ok(())
}

/// Deletes a chunk that no customer has released in time.
pub(crate) fn expire_chunk(turn: &mut Turn<'_>) {
    let addresses = &turn.state().addresses;
    if addresses
        .chunk()
        .is_some_and(|it| it.expires_at < turn.stamp)
        && let Some(mut record) = addresses.record.as_deref().cloned()
    {
        record.chunk = None;
        turn.record(AddressFact::RecordSet(record));
    }
}

fn register(turn: &mut Turn<'_>, customer: &CustomerId) {
    let known = turn.state().addresses.holders.get(customer);
    let holder = Holder {
        released_at: None,
        delegated_until: known.and_then(|holder| holder.delegated_until),
    };
    add_holder(turn, customer, holder);
}

/// A full record evicts its oldest former holder. Without one, the customer stays untracked.
fn add_holder(turn: &mut Turn<'_>, customer: &CustomerId, holder: Holder) {
    let holders = &turn.state().addresses.holders;
    if holders.len() >= ADDRESS_HOLDERS_MAX && !holders.contains_key(customer) {
        let former = holders
            .iter()
            .filter_map(|(id, it)| Some((it.released_at?, id)));
        let Some((_, oldest)) = former.min() else {
            return;
        };
        set_holder(turn, &oldest.clone(), None);
    }
    set_holder(turn, customer, Some(holder));
}

fn release(turn: &mut Turn<'_>, customer: &CustomerId) {
    if turn.state().addresses.holders.contains_key(customer) {
        let holder = Holder {
            released_at: Some(turn.stamp),
            delegated_until: None,
        };
        set_holder(turn, customer, Some(holder));
    }
}

fn remove_erased(turn: &mut Turn<'_>, customer: &CustomerId) -> Result<(), Rejection> {
    if turn
        .state()
        .identity
        .outgoing
        .iter()
        .any(|message| message.identifiers().any(|id| id == customer))
    {
        return Err(Rejection::not_now(
            "a notification still names the erased customer",
        ));
    }
    set_holder(turn, customer, None);
    Ok(())
}

fn set_holder(turn: &mut Turn<'_>, customer: &CustomerId, holder: Option<Holder>) {
    if turn.state().addresses.holders.get(customer) != holder.as_ref() {
        let customer = customer.clone();
        turn.record(AddressFact::HolderSet { customer, holder });
    }
}

fn notify_holders(
    turn: &mut Turn<'_>,
    sender: &CustomerId,
    request: &AddressRequest,
) -> Result<(), Rejection> {
    if turn.state().identity.outgoing.len() >= ADDRESS_HOLDERS_MAX {
        return Err(Rejection::not_now(
            "the address is still notifying its customers",
        ));
    }
    let addresses = &turn.state().addresses;
    let watchers = addresses.holders.iter();
    let watchers = watchers.filter_map(|(id, it)| (*it == Holder::WATCHER).then_some(id));
    let holders = addresses.current_holders().chain(watchers);
    let others: Vec<CustomerId> = holders.filter(|it| *it != sender).cloned().collect();
    for holder in others {
        let status = status_for(turn, &holder, request);
        turn.send(&holder, RelayBody::FromAddress(Box::new(status)));
    }
    Ok(())
}

fn status_for(turn: &Turn<'_>, customer: &CustomerId, request: &AddressRequest) -> AddressStatus {
    let record = record_of(turn, request);
    let (_, acknowledges) = turn.last_received(customer.as_str());
    let is_suppressed = !record.restrictions.suppressions.is_empty();
    let claim = if let AddressChange::Claim(claim) = &request.change {
        record.claim_of(claim.send)
    } else {
        None
    };
    let same_person = if record.joins_holders {
        turn.state().addresses.same_person_as(customer)
    } else {
        Vec::new()
    };
    let holder = turn.state().addresses.holders.get(customer);
    let is_delegated = holder.is_some_and(Holder::is_delegate);
    AddressStatus {
        same_person,
        recalls_claims: holder.is_some_and(Holder::is_recalled),
        erased_at: record.erased_at,
        id: request.id,
        workspace: record.workspace,
        acknowledges,
        lookup: AddressLookup {
            version: turn.state().last_sequence,
            is_untracked: holder.is_none(),
            address: record.address.filter(|_| is_suppressed),
            restrictions: record.restrictions,
            claim,
            is_delegated,
            own_claims: if is_delegated {
                record.claims
            } else {
                Vec::new()
            },
        },
    }
}
