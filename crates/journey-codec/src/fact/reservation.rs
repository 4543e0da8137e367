//! The reservations of external tools, since stored format 4.

use journey_customer::messaging::{Reservation, ReservationId, ReservationStatus};

use crate::wire::field::Plain;
use crate::wire::message::message;
use crate::wire::{Fault, Wire, Writer};

message! {
    Reservation as "Reservation" {
        1 => id,
        2 => status,
        3 => since,
        4 => expires_at,
        5 => sender,
        6 => purpose,
        7 => channel,
    }
}

impl Plain for ReservationId {
    fn put(&self, number: u32, out: &mut Writer<'_>) {
        self.0.put(number, out);
    }

    fn take(wire: Wire<'_>) -> Result<Self, Fault> {
        u64::take(wire).map(Self)
    }

    fn implied() -> Option<Self> {
        Some(Self(0))
    }

    fn is_implied(&self) -> bool {
        self.0 == 0
    }
}

/// A status is stored as its position in this list, counted from 1.
const STATUSES: [ReservationStatus; 5] = [
    ReservationStatus::Open,
    ReservationStatus::Confirmed,
    ReservationStatus::ConfirmedLate,
    ReservationStatus::Released,
    ReservationStatus::Expired,
];

impl Plain for ReservationStatus {
    fn put(&self, number: u32, out: &mut Writer<'_>) {
        let before = STATUSES.iter().take_while(|it| *it != self).count();
        out.varint(number, before as u64 + 1);
    }

    fn take(wire: Wire<'_>) -> Result<Self, Fault> {
        let stored = usize::from(u8::take(wire)?);
        let status = stored.checked_sub(1).and_then(|idx| STATUSES.get(idx));
        status
            .copied()
            .ok_or_else(|| Fault::new(format!("unknown reservation status {stored}")))
    }
}
