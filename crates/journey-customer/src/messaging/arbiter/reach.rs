//! Predicts whether a message would reach a customer, with the checks of the dispatch gate.

use std::slice::from_ref;

use journey_types::{AddressId, Channel, Sequence};

use super::gate::{Clearance, permission};
use super::recipient::{lacks_default_address, normalized_address_on, uses_address};
use crate::insight::is_held_out;
use crate::kernel::Turn;
use crate::messaging::arbiter;
use crate::messaging::effect::FallbackScope;

/// The outcome of the consent, address and suppression checks, from the worst to the best.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Reach {
    /// The customer has not granted the purpose.
    NoConsent,
    /// The customer has no address.
    NoAddress,
    /// The address is suppressed.
    Suppressed,
    /// The customer is in the global holdout.
    HeldOut,
    /// The message waits until the customer ends a pause.
    Paused,
    /// The message leaves, unless the pending lookup of the address finds a restriction.
    Unverified,
    /// The message leaves.
    Reachable,
}

/// The outcome on the best of the channels.
pub(in crate::messaging) fn reach(turn: &Turn<'_>, purpose: &str, channels: &[Channel]) -> Reach {
    let outcomes = channels.iter().map(|it| reach_on(turn, purpose, it));
    outcomes.max().unwrap_or(Reach::NoAddress)
}

/// The outcome of a broadcast on the best of the channels.
pub(crate) fn broadcast_reach(turn: &Turn<'_>, purpose: &str, channels: &[Channel]) -> Reach {
    let outcomes = channels.iter().map(|channel| {
        let outcome = reach_on(turn, purpose, channel);
        if lacks_default_address(turn, channel) {
            outcome.min(Reach::NoAddress)
        } else {
            outcome
        }
    });
    outcomes.max().unwrap_or(Reach::NoAddress)
}

/// The first of the channels on which a broadcast reaches the customer.
pub(in crate::messaging) fn reaching_channel<'c>(
    turn: &Turn<'_>,
    purpose: &str,
    channels: &'c [Channel],
) -> Option<&'c Channel> {
    let mut channels = channels.iter();
    channels.find(|channel| broadcast_reach(turn, purpose, from_ref(*channel)) >= Reach::Unverified)
}

/// The address that a broadcast would claim: that of the first channel that reaches the customer.
pub(crate) fn claimed_address(
    turn: &Turn<'_>,
    purpose: &str,
    channels: &[Channel],
) -> Option<AddressId> {
    turn.claimed_id(reaching_channel(turn, purpose, channels)?)
}

/// The outcome on one channel, for the recipient that the scope names or else for the customer. A
/// named recipient is only checked for consent and suppressions.
pub(in crate::messaging) fn reach_in(
    turn: &Turn<'_>,
    scope: Option<&FallbackScope>,
    purpose: &str,
    channel: &Channel,
) -> Reach {
    if scope.and_then(|it| it.named_recipient(channel)).is_none() {
        return reach_on(turn, purpose, channel);
    }
    match arbiter::permission_in(turn, scope, purpose, channel) {
        Clearance::Suppress(_) => Reach::NoConsent,
        Clearance::TryOther => Reach::Suppressed,
        Clearance::Go | Clearance::Paused | Clearance::Hold(..) => Reach::Unverified,
    }
}

fn reach_on(turn: &Turn<'_>, purpose: &str, channel: &Channel) -> Reach {
    let clearance = permission(turn, purpose, channel);
    if matches!(clearance, Clearance::Suppress(_)) {
        return Reach::NoConsent;
    }
    let (state, address) = (turn.state(), normalized_address_on(turn, channel));
    if (address.is_none() && uses_address(turn, channel)) || turn.lacks_device(channel) {
        return Reach::NoAddress;
    }
    if clearance != Clearance::Go {
        return Reach::Suppressed;
    }
    if is_held_out(turn, purpose) {
        return Reach::HeldOut;
    }
    if state.contact.has_paused_purpose(purpose) {
        return Reach::Paused;
    }
    let is_verified = address.is_none_or(|address| {
        let lookup = state.addresses.book.current.get(&turn.address_id(&address));
        lookup.is_some_and(|it| !it.is_untracked && it.version > Sequence::default())
    });
    if is_verified {
        Reach::Reachable
    } else {
        Reach::Unverified
    }
}
