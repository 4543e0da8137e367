//! The consent and suppression checks for the addresses that a transactional call names.

use journey_types::{AddressId, Channel};

use super::Reason;
use super::gate::{Clearance, permission};
use crate::kernel::Turn;
use crate::messaging::address::Address;
use crate::messaging::effect::{FallbackScope, OutboxRow};
use crate::messaging::transactional::envelope::NamedRecipient;

impl FallbackScope {
    /// The recipient on the channel, if the message does not follow the profile.
    pub(in crate::messaging) fn named_recipient(
        &self,
        channel: &Channel,
    ) -> Option<&NamedRecipient> {
        self.envelope.as_ref()?.to.get(channel)
    }
}

/// As [`permission`], but for the recipient that the scope names, if there is one.
pub(in crate::messaging) fn permission_in(
    turn: &Turn<'_>,
    scope: Option<&FallbackScope>,
    purpose: &str,
    channel: &Channel,
) -> Clearance {
    let Some(to) = scope.and_then(|it| it.named_recipient(channel)) else {
        return permission(turn, purpose, channel);
    };
    let (policies, contact) = (&turn.context.catalog.policies, &turn.state().contact);
    let resolved = policies.resolve(channel);
    if !contact.allows(purpose, resolved, policies.grants_by_default(purpose)) {
        Clearance::Suppress(Reason::NoConsent)
    } else if to.is_own && contact.suppresses(resolved, Address::new(&to.address).as_ref()) {
        Clearance::TryOther
    } else {
        let mut all = to
            .ids()
            .map(|id| address_permission(turn, id, to.is_own, purpose, channel));
        all.find(|it| *it != Clearance::Go).unwrap_or(Clearance::Go)
    }
}

/// Removes the copies to suppressed addresses, to those that have opted out, and to the recipient.
pub(in crate::messaging) fn screen_copies(turn: &Turn<'_>, row: &mut OutboxRow) {
    let Some(channel) = row
        .destination
        .channel()
        .filter(|_| row.envelope().is_some())
        .cloned()
    else {
        return;
    };
    let (to, purpose) = (
        row.message().and_then(|it| it.address_id),
        row.purpose.clone(),
    );
    row.retain_copies(|id| {
        Some(id) != to && address_permission(turn, id, false, &purpose, &channel) == Clearance::Go
    });
}

/// The customer's later consent overrides an opt-out only for the customer's own address.
fn address_permission(
    turn: &Turn<'_>,
    id: AddressId,
    is_own: bool,
    purpose: &str,
    channel: &Channel,
) -> Clearance {
    let (state, channel) = (turn.state(), turn.context.catalog.policies.resolve(channel));
    // A message waits for a missing lookup, and is checked again.
    let Some(restrictions) = state.addresses.book.lookup(id).map(|it| &it.restrictions) else {
        return Clearance::Go;
    };
    let is_overridden = |at| is_own && state.contact.has_agreed_after(purpose, channel, at);
    if restrictions
        .opted_out_at(purpose, channel)
        .is_some_and(|at| !is_overridden(at))
    {
        Clearance::Suppress(Reason::NoConsent)
    } else if restrictions.suppresses(channel) {
        Clearance::TryOther
    } else {
        Clearance::Go
    }
}
