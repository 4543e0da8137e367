//! Stores and ends reservations, and wakes the messages that wait for their places.

use journey_types::{TimeSpan, Timestamp};

use super::Turn;
use crate::arbiter::{Reason, reservation_counted_until};
use crate::contact::fact::ContactFact;
use crate::contact::reservation::{Reservation, ReservationId, ReservationStatus};

/// How long an ended reservation is kept. It equals the deduplication window of events, so a tool
/// that was down over a weekend can still confirm its contacts.
const ENDED_RESERVATIONS_KEPT_FOR: TimeSpan = TimeSpan::from_days(7);

/// The number of ended reservations that a customer keeps: about 14 a day, in about 8 KiB.
const ENDED_RESERVATIONS_MAX: usize = 100;

impl Turn<'_> {
    /// The reservation with this id, in any status.
    pub(crate) fn reservation(&self, id: ReservationId) -> Option<Reservation> {
        let mut all = self.state.contact.reservations.iter();
        all.find(|it| it.id == id).cloned()
    }

    /// Records a new or changed reservation, and evicts old ones.
    pub(crate) fn store_reservation(&mut self, reservation: &Reservation) {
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
    pub(crate) fn confirm_reservation(&mut self, id: ReservationId) -> Option<Reservation> {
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
    pub(crate) fn release_reservation(&mut self, id: ReservationId) -> Option<Reservation> {
        let known = self.reservation(id)?;
        if !known.is_open() {
            return Some(known);
        }
        let released = self.end_reservation(known, ReservationStatus::Released);
        self.offer_places(std::slice::from_ref(&released));
        Some(released)
    }

    /// Ends the open reservations that expire at `due_at` or earlier, and returns their number.
    pub(crate) fn expire_reservations(&mut self, due_at: Timestamp) -> u32 {
        let open = self.state.contact.open_reservations();
        let due: Vec<Reservation> = open.filter(|it| it.expires_at <= due_at).cloned().collect();
        for reservation in &due {
            self.end_reservation(reservation.clone(), ReservationStatus::Expired);
        }
        self.offer_places(&due);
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
    fn offer_places(&mut self, freed: &[Reservation]) {
        let mut freed = freed.iter();
        if freed.any(|it| reservation_counted_until(self, it).is_some()) {
            self.reconsider_waiting(Reason::is_cap, "a reservation has ended");
        }
    }
}
