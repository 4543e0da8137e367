//! Lets the only holder of an address decide its send claims, so that a broadcast needs no request
//! to the record.
//!
//! ```text
//!   holder                        record                      second holder
//!      ◄─── delegation, claims ────  │
//!      claims in its own turns       │  ◄─────── Register ──────
//!      ◄─────────── recall ────────  │  ◄─────── Claim ───────── rejected for now
//!      ──────── ReturnClaims ─────►  │  ◄─────── Claim ─────────
//! ```
//!
//! The claims are in one place at a time, so each send has one winner. A holder also returns them
//! before it releases the address.

use journey_types::{AddressId, CustomerId, StoredFormat, Timestamp};

use super::fact::AddressFact;
use super::{AddressChange, Holder};
use crate::kernel::limits::CLAIMS_RETURN_WAIT_MAX;
use crate::kernel::{Rejection, Turn};

/// In a record: delegates the claims to the sender if no other customer has the address. Otherwise,
/// recalls them, and returns the delegate that must be notified.
pub(super) fn review(turn: &mut Turn<'_>, sender: &CustomerId) -> Option<CustomerId> {
    let addresses = &turn.state().addresses;
    let own = addresses.holders.get(sender)?;
    if addresses.current_holders().eq([sender]) {
        if own.delegated_until.is_none()
            && turn.context.stored_format >= StoredFormat::DELEGATED_CLAIMS
        {
            set_delegation(turn, sender, Some(Timestamp::MAX));
        }
        return None;
    }
    let mut holders = addresses.holders.iter();
    let (delegate, _) = holders.find(|(_, holder)| holder.is_delegate())?;
    let (delegate, until) = (delegate.clone(), turn.stamp.plus(CLAIMS_RETURN_WAIT_MAX));
    set_delegation(turn, &delegate, Some(until));
    Some(delegate)
}

/// In a record: rejects a holder's claim while another holder may have decided that send.
pub(super) fn require_claims(turn: &Turn<'_>, sender: &CustomerId) -> Result<(), Rejection> {
    let holders = &turn.state().addresses.holders;
    let mut others = holders.iter().filter(|(id, _)| *id != sender);
    let is_awaited =
        |holder: &Holder| holder.is_recalled() && holder.delegated_until > Some(turn.stamp);
    if holders.contains_key(sender) && others.any(|(_, holder)| is_awaited(holder)) {
        return Err(Rejection::not_now(
            "another customer with the address has not yet reported its broadcasts",
        ));
    }
    Ok(())
}

/// In a record: changes the delegation of a holder.
pub(super) fn set_delegation(turn: &mut Turn<'_>, customer: &CustomerId, until: Option<Timestamp>) {
    let known = turn.state().addresses.holders.get(customer);
    if let Some(known) = known.filter(|holder| holder.delegated_until != until) {
        let holder = Some(Holder {
            delegated_until: until,
            ..*known
        });
        let customer = customer.clone();
        turn.record(AddressFact::HolderSet { customer, holder });
    }
}

/// In a customer: leaves an address with a release, an erasure or an expiry.
pub(super) fn leave(turn: &mut Turn<'_>, id: AddressId, change: AddressChange) {
    let lookup = turn.state().addresses.book.current.get(&id);
    if let Some(lookup) = lookup.filter(|lookup| !lookup.own_claims.is_empty()) {
        let claims = lookup.own_claims.clone();
        turn.send_to_record(id, None, AddressChange::ReturnClaims { claims });
    }
    turn.send_to_record(id, None, change);
}

impl Holder {
    pub(super) fn is_delegate(&self) -> bool {
        self.delegated_until == Some(Timestamp::MAX)
    }

    pub(super) fn is_recalled(&self) -> bool {
        self.delegated_until.is_some() && !self.is_delegate()
    }
}
