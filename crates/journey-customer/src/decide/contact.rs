//! `Contact`: an external tool checks, reserves, confirms or releases a contact.
//!
//! The command never creates a customer. It fails closed: while consent, caps or suppressions may be
//! incomplete, the reply is a denial or a request to wait.

use journey_types::{Channel, Sequence, StoredFormat, TimeSpan};

use crate::arbiter::{Sender, next_quiet_hours, rule_on_contact};
use crate::contact::call::{
    ContactAction, ContactCall, ContactReply, Denial, DenialReason, PlannedContact,
};
use crate::contact::fact::ContactFact;
use crate::contact::reservation::{Reservation, ReservationId, ReservationStatus};
use crate::rejection::Rejection;
use crate::turn::Turn;

/// Maximum number of open reservations of one customer. Where no cap applies, it bounds the state
/// that a tool which never confirms can leave.
const OPEN_RESERVATIONS_MAX: usize = 20;

pub(super) fn decide(turn: &mut Turn<'_>, call: &ContactCall) -> Result<ContactReply, Rejection> {
    if turn.context.stored_format < StoredFormat::CHANNELS {
        return Err(Rejection::not_now(
            "its partition has not yet adopted the finalized upgrade",
        ));
    }
    if let Some(reply) = answer_without_customer(turn, call) {
        return Ok(reply);
    }
    // Timers can be late. Messages that have waited for these places come first.
    if turn.expire_reservations(turn.stamp.minus(TimeSpan::from_ms(1))) > 0 {
        turn.advance();
    }
    Ok(match &call.action {
        ContactAction::Check(contact) => match judge(turn, call, contact, None) {
            Some(decision) => decided(decision, None),
            None => ContactReply::AwaitsLookup,
        },
        ContactAction::Reserve { contact, id, ttl } => reserve(turn, call, contact, *id, *ttl),
        ContactAction::Confirm(id) => ContactReply::Ended(turn.confirm_reservation(*id)),
        ContactAction::Release(id) => ContactReply::Ended(turn.release_reservation(*id)),
    })
}

/// The reply if this identifier does not hold the data of the customer that the caller named.
fn answer_without_customer(turn: &Turn<'_>, call: &ContactCall) -> Option<ContactReply> {
    let state = turn.state();
    if let Some(person) = state.merged_into() {
        return Some(ContactReply::MergedInto(person.clone()));
    }
    // The target of a merge may not even exist before the identifier's data arrives.
    if state.awaits_split() || !state.owns_past_of(call.identifier.as_str()) {
        return Some(ContactReply::AwaitsIdentity);
    }
    if state.is_person() && state.last_sequence > Sequence::default() {
        return None;
    }
    let reason = match turn.refuse_erased(turn.stamp) {
        Err(_) if !state.has_expired() => DenialReason::Erased,
        Ok(()) | Err(_) => DenialReason::UnknownCustomer,
    };
    Some(match call.action {
        ContactAction::Check(_) | ContactAction::Reserve { .. } => {
            decided(Err(reason.into()), None)
        }
        ContactAction::Confirm(_) | ContactAction::Release(_) => ContactReply::Ended(None),
    })
}

const fn decided(
    decision: Result<Channel, Denial>,
    reservation: Option<Reservation>,
) -> ContactReply {
    ContactReply::Decided {
        decision,
        reservation,
    }
}

/// Applies the rules; `None` while the lookup of the chosen address is pending. `held` is the open
/// reservation of a repeated request.
fn judge(
    turn: &mut Turn<'_>,
    call: &ContactCall,
    contact: &PlannedContact,
    held: Option<&Reservation>,
) -> Option<Result<Channel, Denial>> {
    if turn.context.is_restore_held {
        return Some(Err(DenialReason::RestoreHold.into()));
    }
    let decision = rule_on_contact(turn, contact, held);
    if let Ok(channel) = &decision
        && let Some(address) = turn.look_up_address(channel)
    {
        if !call.has_started_lookup {
            turn.refresh_untracked(address);
        }
        if turn.state().awaits_lookup(address) {
            return None;
        }
    }
    Some(decision)
}

fn reserve(
    turn: &mut Turn<'_>,
    call: &ContactCall,
    contact: &PlannedContact,
    id: ReservationId,
    ttl: TimeSpan,
) -> ContactReply {
    let known = turn.reservation(id);
    if known.as_ref().is_some_and(|it| it.status.is_confirmed()) {
        return decided(Err(DenialReason::AlreadyConfirmed.into()), known);
    }
    let held = known.filter(Reservation::is_open);
    let Some(decision) = judge(turn, call, contact, held.as_ref()) else {
        return ContactReply::AwaitsLookup;
    };
    // A denial does not release the place: the first request's caller may be using it.
    if held.is_some() {
        return decided(decision, held);
    }
    if !decision.as_ref().is_err_and(precedes_holdout) {
        turn.join_global_holdout(&contact.purpose);
    }
    match decision.and_then(|channel| must_have_room(turn).map(|()| channel)) {
        Ok(channel) => {
            let quiet_at = next_quiet_hours(turn, Sender::of_contact(contact));
            let reservation = Reservation {
                id,
                status: ReservationStatus::Open,
                since: turn.stamp,
                expires_at: quiet_at.into_iter().fold(turn.stamp.plus(ttl), Ord::min),
                sender: contact.sender.clone(),
                purpose: contact.purpose.clone(),
                channel: channel.clone(),
            };
            turn.store_reservation(&reservation);
            decided(Ok(channel), Some(reservation))
        }
        Err(denial) => {
            turn.record(ContactFact::ReservationDenied {
                sender: contact.sender.clone(),
                purpose: contact.purpose.clone(),
                channels: contact.channels.clone(),
                reason: denial.reason.code(),
            });
            decided(Err(denial), None)
        }
    }
}

/// Whether the denial applies to both groups of the global holdout before they differ. Such a
/// customer is not counted in either group.
const fn precedes_holdout(denial: &Denial) -> bool {
    matches!(
        denial.reason,
        DenialReason::RestoreHold
            | DenialReason::Paused
            | DenialReason::NoConsent
            | DenialReason::NoAddress
            | DenialReason::Suppressed
    )
}

fn must_have_room(turn: &Turn<'_>) -> Result<(), Denial> {
    let open = || turn.state().contact.open_reservations();
    match open().count() < OPEN_RESERVATIONS_MAX {
        true => Ok(()),
        false => Err(Denial {
            reason: DenialReason::TooManyContacts,
            retry_at: open().map(|it| it.expires_at).min(),
        }),
    }
}
