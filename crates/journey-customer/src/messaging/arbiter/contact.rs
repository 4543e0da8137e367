//! Applies [`RULES`] to a contact that an external tool makes itself. Nothing waits here, so every
//! hold becomes a denial with a time to ask again.

use journey_types::{Channel, Timestamp};

use super::candidate::Candidate;
use super::{RULES, Reach, Reason, Sender, Verdict, reach};
use crate::kernel::Turn;
use crate::messaging::contact::call::{Denial, DenialReason, PlannedContact};
use crate::messaging::contact::reservation::Reservation;

/// Returns the best channel on which the contact is allowed now. A contact that holds an open
/// reservation keeps its channel and its place under the caps.
pub(in crate::messaging) fn rule_on_contact(
    turn: &Turn<'_>,
    contact: &PlannedContact,
    held: Option<&Reservation>,
) -> Result<Channel, Denial> {
    if turn.state().contact.has_paused_purpose(&contact.purpose) {
        return Err(DenialReason::Paused.into());
    }
    let candidate = Candidate {
        sender: Sender::of_contact(contact),
        intent: None,
    };
    let mut channels = held.map_or_else(|| contact.channels.clone(), |it| vec![it.channel.clone()]);
    for rule in RULES {
        let (reason, until) = match rule(turn, &candidate, &channels) {
            Verdict::Allow => continue,
            Verdict::Narrow(narrowed) => {
                channels = narrowed;
                continue;
            }
            Verdict::Hold(hold) if held.is_some() && hold.reason.is_of_caps() => continue,
            Verdict::Hold(hold) => (hold.reason, Some(hold.until)),
            Verdict::Refuse(reason) => (reason, None),
        };
        let reason = denial_reason(reason, || reach(turn, &contact.purpose, &channels));
        let retry_at = until.into_iter().chain(first_expiry(turn, &reason)).min();
        return Err(Denial { reason, retry_at });
    }
    let best = channels.into_iter().next();
    best.ok_or_else(|| DenialReason::NoAddress.into())
}

fn denial_reason(reason: Reason, reach: impl FnOnce() -> Reach) -> DenialReason {
    match reason {
        Reason::NoConsent | Reason::OptedOut => DenialReason::NoConsent,
        Reason::Unreachable => {
            if reach() == Reach::Suppressed {
                DenialReason::Suppressed
            } else {
                DenialReason::NoAddress
            }
        }
        Reason::GlobalHoldout => DenialReason::GlobalHoldout,
        Reason::Struggle(_) => DenialReason::Struggle,
        Reason::CapReached(cap) => DenialReason::CapReached(cap),
        Reason::TooManyCounted => DenialReason::TooManyContacts,
        Reason::QuietHours => DenialReason::QuietHours,
        Reason::Paused => DenialReason::Paused,
        Reason::Exclusive(_)
        | Reason::NothingToAsk
        | Reason::AskedEnough
        | Reason::BetterHour
        | Reason::SplitPending
        | Reason::IdentityPending
        | Reason::DigestChanged
        | Reason::Unpublished
        | Reason::DuplicateAddress
        | Reason::ParallelRun
        | Reason::AlreadySent
        | Reason::DeferredTooLong(_) => unreachable!("only an intent is refused for {reason:?}"),
    }
}

/// When the first open reservation under a full cap expires, which may free a place.
fn first_expiry(turn: &Turn<'_>, reason: &DenialReason) -> Option<Timestamp> {
    let DenialReason::CapReached(id) = reason else {
        return None;
    };
    let coverage = &turn.context.catalog.policies.caps.get(id)?.coverage;
    let open = turn.state().contact.open_reservations();
    let covered = open.filter(|it| coverage.covers(&it.purpose, &it.channel, &it.sender));
    covered.map(|it| it.expires_at).min()
}
