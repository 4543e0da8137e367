//! Joins an `email:` profile to the customer who has its address.
//!
//! The address record introduces the two, and the one that registered last starts the join. A new
//! `email:` profile holds its live events until then, so that they meet the person's data.
//!
//! ```text
//!   email:ann@…                   address record                   ann
//!        ──── Register ─────────►
//!        ◄─── same person: ann ──
//!        ──── Join ──────────────────────────────────────────────►  checks the address
//!        ◄─── Join ───────────────────────────────────────────────
//!        ──── Merge, and the held events ────────────────────────►  see `unproved`
//! ```

use std::sync::Arc;

use journey_types::{
    AddressId, CustomerEvent, CustomerId, IdentifierKind, JourneyId, Sequence, Timestamp,
};

use super::join::JoinCause;
use crate::identity::fact::IdentityFact;
use crate::kernel::limits::{ADDRESS_JOIN_AWAITED_FOR, TIMELINE_ENTRIES_MAX};
use crate::kernel::{CustomerState, Join, OWN_SOURCE, Rejection, RelayBody, Turn};
use crate::messaging::owner::{
    EMAIL_TRAIT, is_identity_pending, joining_address, joining_address_id,
};
use crate::messaging::proof::identified_address;
use crate::messaging::{Address, AddressChange, AddressRequest, AddressStatus};
use crate::profile::IngestMode;

/// Applies the status of an address record, and joins the profiles that it names.
///
/// # Errors
/// The customer must be erased, but is busy.
pub(crate) fn receive_status(turn: &mut Turn<'_>, status: &AddressStatus) -> Result<(), Rejection> {
    let lookup = turn.state.addresses.book.current.get(&status.id);
    let is_first = lookup.is_some_and(|lookup| lookup.version == Sequence::default());
    turn.apply_address_status(status);
    let has_news = !status.same_person.is_empty() || status.erased_at.is_some();
    if has_news && joining_address_id(turn) == Some(status.id) {
        match status.erased_at.filter(|_| is_first) {
            Some(erased_at) if is_copy_from_before(&turn.state, erased_at) => {
                turn.run_until_idle()?;
                turn.erase();
                return Ok(());
            }
            Some(_) => readmit_address(turn, status.id),
            None => {}
        }
        for other in &status.same_person {
            start_join(turn, other, status.id);
        }
    }
    if is_first {
        resubmit_waiting(turn);
    }
    Ok(())
}

/// Whether the customer was created after an erasure from older data: all events or all opt-ins
/// predate it. An import dates an opt-in without a time to the earliest instant.
fn is_copy_from_before(state: &CustomerState, erased_at: Timestamp) -> bool {
    let timeline = &state.timeline;
    let is_new = timeline.len() < TIMELINE_ENTRIES_MAX && timeline.first_stamp() >= Some(erased_at);
    let last_event = state.summaries.by_name.values().map(|summary| summary.last);
    let opt_ins = state
        .contact
        .consents
        .values()
        .filter(|answer| answer.is_granted);
    let last_opt_in = opt_ins.map(|answer| answer.answered_at).max();
    let latest = [last_event.max(), last_opt_in];
    is_new && latest.into_iter().flatten().any(|at| at < erased_at)
}

/// The person has returned under a customer id, so the `email:` id must reach the person again.
fn readmit_address(turn: &mut Turn<'_>, address: AddressId) {
    let state = &turn.state;
    let has_returned = state.key.customer.kind() == IdentifierKind::Customer
        && state.addresses.book.from_browser != Some(address);
    let identifier = joining_address(turn).and_then(|address| address.identifier());
    if let Some(identifier) = identifier.filter(|_| has_returned) {
        turn.send(&identifier, RelayBody::Readmit);
    }
}

fn start_join(turn: &mut Turn<'_>, other: &CustomerId, address: AddressId) {
    let own = turn.state.key.customer.clone();
    let awaited = turn.state.identity.merges.awaited.get(other);
    if turn.is_known_as(other)
        || turn.state.awaits_split()
        || awaited.is_some_and(|awaited| awaited.until > turn.stamp)
        || turn.state.check_address_join(other, address).is_err()
    {
        return;
    }
    if other.is_weaker_than(&own) {
        return turn.request_merge(other, &own, None, JoinCause::Address(address));
    }
    turn.record(IdentityFact::Awaited {
        identifier: other.clone(),
        until: Some(turn.stamp.plus(ADDRESS_JOIN_AWAITED_FOR)),
    });
    let join = Join {
        named: other.clone(),
        with: own,
        login_at: None,
        is_asked: false,
        size_bytes: turn.state.bounded_size_bytes() as u64,
        old_age: None,
        address: Some(address),
    };
    turn.send(other, RelayBody::Join(join));
}

/// Checks a received join, if an address caused it. A join from the stronger identifier ends the
/// wait for that identifier, whatever the result.
///
/// # Errors
/// The reason to decline the join.
pub(super) fn check_join(turn: &mut Turn<'_>, join: &Join) -> Result<(), &'static str> {
    let Some(address) = join.address else {
        return Ok(());
    };
    let state = &turn.state;
    if state.key.customer.is_weaker_than(&join.with)
        && state.identity.merges.awaited.contains_key(&join.with)
    {
        turn.record(IdentityFact::Awaited {
            identifier: join.with.clone(),
            until: None,
        });
    }
    if joining_address_id(turn) != Some(address) {
        return Err("the other identifier has another address in its trait `email`");
    }
    turn.state.check_address_join(&join.with, address)
}

impl CustomerState {
    /// Checks that this customer's claim to its address lets it join another holder.
    ///
    /// # Errors
    /// The reason, as the other holder's timeline shows it.
    pub fn check_address_join(
        &self,
        other: &CustomerId,
        address: AddressId,
    ) -> Result<(), &'static str> {
        let book = &self.addresses.book;
        if book.from_browser == Some(address) {
            Err("only a browser key has set the address of the other identifier")
        } else if self.identity.merges.split_from.contains(other) && !book.may_rejoin {
            Err("the two identifiers were split; merge them explicitly")
        } else {
            Ok(())
        }
    }

    /// The number of the last event that this identifier holds until its person is known.
    #[must_use]
    pub fn last_held_event(&self) -> Option<Sequence> {
        let mut outgoing = self.identity.outgoing.iter();
        let held = outgoing.rfind(|message| {
            message.to == message.from && matches!(message.body, RelayBody::Event { .. })
        });
        held.map(|message| message.number)
    }
}

/// Resubmits the messages that may wait for the consent of another profile.
pub(super) fn resubmit_waiting(turn: &mut Turn<'_>) {
    let catalog = turn.context.catalog;
    let needs_opt_in = |journey: &JourneyId| {
        let plan = catalog.newest_plan(journey);
        plan.is_some_and(|plan| !catalog.policies.grants_by_default(&plan.policy.purpose))
    };
    if turn.state.contact.consents.is_empty() {
        turn.reconsider_deferred(needs_opt_in);
    }
}

/// Registers the address of an `email:` profile again. The reply names the owner.
pub(crate) fn find_owner(turn: &mut Turn<'_>) {
    if turn.state.key.customer.kind() != IdentifierKind::Email {
        return;
    }
    let Some((address, id)) = joining_address(turn).zip(joining_address_id(turn)) else {
        return;
    };
    if !turn.state.addresses.book.current.contains_key(&id) {
        return turn.sync_addresses();
    }
    let request = AddressRequest {
        id,
        workspace: turn.state.key.workspace.clone(),
        address: Some(address.as_str().to_owned()),
        change: AddressChange::Register,
    };
    let record = id.record_key().customer;
    turn.send(&record, RelayBody::ToAddress(Box::new(request)));
}

/// Registers the address of an `email:` profile, also if no event has set the trait.
pub(crate) fn register_new_profile(turn: &mut Turn<'_>) {
    if turn.state.key.customer.kind() == IdentifierKind::Email && is_identity_pending(turn) {
        turn.sync_addresses();
    }
}

/// Removes the trait `email` from an `identify` event that was sent for a former address and only
/// repeats it. A list that still has that address must not change the customer's address back.
pub(crate) fn without_former_address(
    state: &CustomerState,
    mut event: Arc<CustomerEvent>,
    sent: &CustomerEvent,
) -> Arc<CustomerEvent> {
    if sent.customer != state.key
        && let Some(address) = Address::of_identifier(&sent.customer.customer)
        && identified_address(&event).as_ref() == Some(&address)
        && state
            .identifying_address()
            .is_some_and(|own| own != address)
    {
        Arc::make_mut(&mut event).properties.remove(EMAIL_TRAIT);
    }
    event
}

/// Whether a new event must wait until the person behind an `email:` id is known. History triggers
/// nothing, and a hosted page has already found the person.
pub(crate) fn must_hold(turn: &Turn<'_>, event: &CustomerEvent, mode: IngestMode) -> bool {
    turn.state.key.customer.kind() == IdentifierKind::Email
        && mode == IngestMode::Live
        && event.source.as_str() != OWN_SOURCE
        && is_identity_pending(turn)
}

/// Holds an event as a relay message to the identifier itself, which keeps the order of events.
///
/// # Errors
/// The relay queue is full.
pub(crate) fn hold(
    turn: &mut Turn<'_>,
    event: &Arc<CustomerEvent>,
    mode: IngestMode,
) -> Result<(), Rejection> {
    turn.sync_addresses();
    let (own, event) = (turn.state.key.customer.clone(), Arc::clone(event));
    let depth = 0;
    turn.forward(&own, RelayBody::Event { event, mode, depth })
}

/// Prepares the turn that receives a held event.
///
/// # Errors
/// The person is still unknown.
pub(crate) fn release_held(turn: &mut Turn<'_>) -> Result<(), Rejection> {
    if is_identity_pending(turn) {
        return Err(Rejection::not_now(
            "the owner of its address is not known yet",
        ));
    }
    if turn.state.is_person() && is_blank(&turn.state) {
        turn.init_new_customer();
    }
    Ok(())
}

/// Whether the customer has processed no event yet.
pub(super) fn is_blank(state: &CustomerState) -> bool {
    state.summaries.by_name.is_empty() && state.profile.traits.is_empty()
}
