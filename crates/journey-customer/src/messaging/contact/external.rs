//! `Contact`: an external tool checks, reserves, confirms or releases a contact.
//!
//! The command never creates a customer. It fails closed: while consent, caps or suppressions may be
//! incomplete, the reply is a denial or a request to wait.

use journey_types::{Channel, Sequence, TimeSpan, Timestamp};

use super::call::{ContactAction, ContactCall, ContactReply, Denial, DenialReason, PlannedContact};
use super::fact::ContactFact;
use super::reservation::{Reservation, ReservationId, ReservationStatus};
use crate::kernel::{Rejection, Turn};
use crate::messaging::arbiter::{
    Reason, Sender, next_quiet_hours, reservation_counted_until, rule_on_contact,
};

/// Maximum number of open reservations of one customer. Where no cap applies, it bounds the state
/// that a tool which never confirms can leave.
const OPEN_RESERVATIONS_MAX: usize = 20;

/// How long an ended reservation is kept. It equals the deduplication window of events, so a tool
/// that was down over a weekend can still confirm its contacts.
const ENDED_RESERVATIONS_KEPT_FOR: TimeSpan = TimeSpan::from_days(7);

/// The number of ended reservations that a customer keeps: about 14 a day, in about 8 KiB.
const ENDED_RESERVATIONS_MAX: usize = 100;

pub(crate) fn decide(turn: &mut Turn<'_>, call: &ContactCall) -> Result<ContactReply, Rejection> {
    if let Some(reply) = answer_without_customer(turn, call) {
        return Ok(reply);
    }
    // Timers can be late. Messages that have waited for these places come first.
    if turn.expire_reservations(turn.stamp.minus(TimeSpan::from_ms(1))) > 0 {
        turn.advance();
    }
    Ok(match &call.action {
        ContactAction::Check(contact) => match evaluate_contact(turn, call, contact, None) {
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
    let reason = match turn.reject_erased(turn.stamp) {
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
fn evaluate_contact(
    turn: &mut Turn<'_>,
    call: &ContactCall,
    contact: &PlannedContact,
    held: Option<&Reservation>,
) -> Option<Result<Channel, Denial>> {
    if turn.context.restore.is_held {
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
    let Some(decision) = evaluate_contact(turn, call, contact, held.as_ref()) else {
        return ContactReply::AwaitsLookup;
    };
    // A denial does not release the place: the first request's caller may be using it.
    if held.is_some() {
        return decided(decision, held);
    }
    if !decision.as_ref().is_err_and(precedes_holdout) {
        turn.join_global_holdout(&contact.purpose);
    }
    match decision.and_then(|channel| ensure_capacity(turn).map(|()| channel)) {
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

fn ensure_capacity(turn: &Turn<'_>) -> Result<(), Denial> {
    let open = || turn.state().contact.open_reservations();
    if open().count() < OPEN_RESERVATIONS_MAX {
        Ok(())
    } else {
        Err(Denial {
            reason: DenialReason::TooManyContacts,
            retry_at: open().map(|it| it.expires_at).min(),
        })
    }
}

impl Turn<'_> {
    /// The reservation with this id, in any status.
    fn reservation(&self, id: ReservationId) -> Option<Reservation> {
        let mut all = self.state.contact.reservations.iter();
        all.find(|it| it.id == id).cloned()
    }

    /// Records a new or changed reservation, and evicts old ones.
    fn store_reservation(&mut self, reservation: &Reservation) {
        let others = self.state.contact.reservations.iter();
        let ended = others.filter(|it| !it.is_open() && it.id != reservation.id);
        let mut times: Vec<Timestamp> = ended.map(|it| it.since).collect();
        times.sort_unstable();
        let newest_excess = times.iter().nth_back(ENDED_RESERVATIONS_MAX - 1);
        let by_number = newest_excess.map(|it| it.plus(TimeSpan::from_ms(1)));
        let by_age = self.stamp.minus(ENDED_RESERVATIONS_KEPT_FOR);
        self.record(ContactFact::ReservationSet {
            reservation: Box::new(reservation.clone()),
            keep_since: by_number.unwrap_or(Timestamp::EPOCH).max(by_age),
        });
    }

    /// Counts the contact from now on. The contact has happened, so no rule can deny this.
    fn confirm_reservation(&mut self, id: ReservationId) -> Option<Reservation> {
        let known = self.reservation(id)?;
        let status = match known.status {
            ReservationStatus::Confirmed | ReservationStatus::ConfirmedLate => return Some(known),
            ReservationStatus::Open => ReservationStatus::Confirmed,
            ReservationStatus::Released | ReservationStatus::Expired => {
                ReservationStatus::ConfirmedLate
            }
        };
        let confirmed = self.end_reservation(known, status);
        if let Some(until) = reservation_counted_until(self, &confirmed) {
            self.record(ContactFact::MessageCounted {
                effect: self.state.last_sequence.into(),
                until,
                journey: confirmed.sender.clone(),
                purpose: confirmed.purpose.clone(),
                channel: confirmed.channel.clone(),
            });
        }
        Some(confirmed)
    }

    /// Frees the place of an open reservation, and leaves any other reservation unchanged.
    fn release_reservation(&mut self, id: ReservationId) -> Option<Reservation> {
        let known = self.reservation(id)?;
        if !known.is_open() {
            return Some(known);
        }
        let released = self.end_reservation(known, ReservationStatus::Released);
        self.offer_cap_slots(std::slice::from_ref(&released));
        Some(released)
    }

    /// Ends the open reservations that expire at `due_at` or earlier, and returns their number.
    pub(crate) fn expire_reservations(&mut self, due_at: Timestamp) -> u32 {
        let open = self.state.contact.open_reservations();
        let due: Vec<Reservation> = open.filter(|it| it.expires_at <= due_at).cloned().collect();
        for reservation in &due {
            self.end_reservation(reservation.clone(), ReservationStatus::Expired);
        }
        self.offer_cap_slots(&due);
        u32::try_from(due.len()).unwrap_or(u32::MAX)
    }

    fn end_reservation(&mut self, known: Reservation, status: ReservationStatus) -> Reservation {
        let ended = Reservation {
            status,
            since: self.stamp,
            ..known
        };
        self.store_reservation(&ended);
        ended
    }

    /// Wakes the waiting messages if a cap has counted one of these reservations.
    fn offer_cap_slots(&mut self, freed: &[Reservation]) {
        let mut freed = freed.iter();
        if freed.any(|it| reservation_counted_until(self, it).is_some()) {
            self.reconsider_waiting(Reason::is_cap, "a reservation has ended");
        }
    }
}
