//! The turn of an address record: applies a request, answers it, and notifies the other holders.

use std::sync::Arc;

use journey_types::{Channel, CustomerId, CustomerKey, Timestamp};

use crate::address::fact::AddressFact;
use crate::address::{
    AddressChange, AddressLookup, AddressRecord, AddressRequest, AddressStatus, AddressSuppression,
    Holder, Restrictions, SuppressionReason,
};
use crate::command::Reply;
use crate::identity::fact::IdentityFact;
use crate::identity::{RelayBody, RelayMessage};
use crate::limits::ADDRESS_HOLDERS_MAX;
use crate::rejection::Rejection;
use crate::turn::Turn;

/// Number of keyword messages whose repeats a record recognizes. A provider repeats a callback
/// within minutes, in which a person sends few keywords.
const KEYWORDS_MAX: usize = 8;

/// Applies a request that the record has not seen before.
pub(super) fn decide(
    turn: &mut Turn<'_>,
    sender: &CustomerId,
    request: &AddressRequest,
) -> Result<(), Rejection> {
    let before = record_of(turn, request);
    // A report can quote the token of another workspace's message.
    if before.workspace != request.workspace {
        return Ok(());
    }
    let mut record = before.clone();
    record.address = record.address.or_else(|| request.address.clone());
    match &request.change {
        AddressChange::Register => register(turn, sender),
        AddressChange::RegisterDevice { at } => {
            register(turn, sender);
            let newest = &mut record.restrictions.registered_at;
            *newest = Some(*at).max(*newest);
        }
        AddressChange::Release => release(turn, sender),
        AddressChange::Erase | AddressChange::Expire => remove_erased(turn, sender)?,
        AddressChange::Suppress(suppression) => record.restrictions.suppress(suppression),
        AddressChange::Lift { channel, reason } => {
            record.restrictions.lift(channel.as_ref(), *reason);
        }
        AddressChange::OptOut { scopes, at } => {
            scopes
                .iter()
                .for_each(|it| record.restrictions.opt_out(it, *at));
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
            set_opt_out(
                &mut record.restrictions,
                channel,
                is_opt_out.then_some(turn.stamp),
            );
        }
    }
    let is_erasure = request.change == AddressChange::Erase;
    let is_removal = is_erasure || request.change == AddressChange::Expire;
    let is_in_use = turn.state().addresses.current_holders().next().is_some();
    if !is_in_use && (is_removal || record.restrictions.suppressions.is_empty()) {
        record.address = None;
    }
    let must_notify = record.restrictions != before.restrictions;
    if record != before {
        turn.record(AddressFact::RecordSet(record));
    }
    if must_notify {
        notify_holders(turn, sender, request)?;
    }
    if is_erasure {
        shred(turn, sender, request);
    }
    Ok(())
}

/// The reply to a customer's request. It doubles as the delivery receipt.
pub(super) fn reply(turn: &Turn<'_>, sender: &CustomerId, request: &AddressRequest) -> Reply {
    let status = status_for(turn, sender, request);
    Reply::Answered(Arc::new(RelayMessage::request(sender, status)))
}

fn record_of(turn: &Turn<'_>, request: &AddressRequest) -> AddressRecord {
    let known = turn.state().addresses.record.as_deref().cloned();
    known.unwrap_or_else(|| AddressRecord {
        workspace: request.workspace.clone(),
        address: None,
        restrictions: Restrictions::default(),
        keywords: Vec::new(),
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

/// A full record evicts its oldest former holder. Without one, the customer stays untracked.
fn register(turn: &mut Turn<'_>, customer: &CustomerId) {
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
    set_holder(turn, customer, Some(Holder { released_at: None }));
}

fn release(turn: &mut Turn<'_>, customer: &CustomerId) {
    if turn.state().addresses.holders.contains_key(customer) {
        let released_at = Some(turn.stamp);
        set_holder(turn, customer, Some(Holder { released_at }));
    }
}

fn remove_erased(turn: &mut Turn<'_>, customer: &CustomerId) -> Result<(), Rejection> {
    if turn
        .state()
        .identity
        .outgoing
        .iter()
        .any(|it| it.to == *customer)
    {
        return Err(Rejection::not_now(
            "a notification still names the erased customer",
        ));
    }
    set_holder(turn, customer, None);
    Ok(())
}

/// Has replicas and backups rewrite the record, so that no file keeps the erased customer's id.
fn shred(turn: &mut Turn<'_>, customer: &CustomerId, request: &AddressRequest) {
    let erased = CustomerKey {
        workspace: request.workspace.clone(),
        customer: customer.clone(),
    };
    turn.record(IdentityFact::Disowned {
        identifiers: vec![erased.pseudonym(turn.context.cluster_key).customer],
        named: std::collections::BTreeMap::new(),
    });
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
    let holders = turn.state().addresses.current_holders();
    let others: Vec<CustomerId> = holders.filter(|it| *it != sender).cloned().collect();
    for holder in others {
        let status = status_for(turn, &holder, request);
        turn.send(&holder, status);
    }
    Ok(())
}

fn status_for(turn: &Turn<'_>, customer: &CustomerId, request: &AddressRequest) -> RelayBody {
    let record = record_of(turn, request);
    let (_, acknowledges) = turn.last_received(customer.as_str());
    let is_suppressed = !record.restrictions.suppressions.is_empty();
    RelayBody::FromAddress(Box::new(AddressStatus {
        id: request.id,
        workspace: record.workspace,
        acknowledges,
        lookup: AddressLookup {
            version: turn.state().last_sequence,
            is_untracked: !turn.state().addresses.holders.contains_key(customer),
            address: record.address.filter(|_| is_suppressed),
            restrictions: record.restrictions,
        },
    }))
}
