//! Converts the reply of a contact turn to API messages.

use journey_customer::kernel::describe_reason;
use journey_customer::messaging::{
    ContactReply, Denial, DenialReason, Reservation, ReservationStatus,
};
use journey_proto::internal::ContactTurnResponse;
use journey_proto::v1 as wire;
use journey_proto::v1::contact_decision::Reason;
use journey_proto::v1::contact_reservation::State;
use journey_types::Channel;
use journey_wire::timestamp_to_wire;

/// Returns `None` if the reservation that the call names is unknown.
pub(super) fn to_wire(reply: ContactReply) -> Option<ContactTurnResponse> {
    let mut response = ContactTurnResponse::default();
    match reply {
        ContactReply::Decided {
            decision,
            reservation,
        } => {
            response.decision = Some(decision_to_wire(&decision));
            response.reservation = reservation.as_ref().map(reservation_to_wire);
        }
        ContactReply::Ended(reservation) => {
            response.reservation = Some(reservation_to_wire(&reservation?));
        }
        ContactReply::MergedInto(person) => response.merged_into = person.to_string(),
        ContactReply::AwaitsLookup => response.awaits_lookup = true,
        ContactReply::AwaitsIdentity => response.awaits_identity = true,
    }
    Some(response)
}

fn decision_to_wire(decision: &Result<Channel, Denial>) -> wire::ContactDecision {
    let mut written = wire::ContactDecision::default();
    match decision {
        Ok(channel) => (written.allowed, written.channel) = (true, channel.to_string()),
        Err(Denial { reason, retry_at }) => {
            written.set_reason(reason_to_wire(reason));
            written.message = describe_reason(&reason.code());
            written.retry_at = retry_at.map(timestamp_to_wire);
            if let DenialReason::CapReached(cap) = reason {
                written.cap = cap.to_string();
            }
        }
    }
    written
}

const fn reason_to_wire(reason: &DenialReason) -> Reason {
    match reason {
        DenialReason::UnknownCustomer => Reason::UnknownCustomer,
        DenialReason::Erased => Reason::Erased,
        DenialReason::RestoreHold => Reason::RestoreHold,
        DenialReason::NoConsent => Reason::NoConsent,
        DenialReason::NoAddress => Reason::NoAddress,
        DenialReason::Suppressed => Reason::Suppressed,
        DenialReason::Paused => Reason::Paused,
        DenialReason::GlobalHoldout => Reason::GlobalHoldout,
        DenialReason::Struggle => Reason::Struggle,
        DenialReason::CapReached(_) => Reason::CapReached,
        DenialReason::QuietHours => Reason::QuietHours,
        DenialReason::TooManyContacts => Reason::TooManyContacts,
        DenialReason::AlreadyConfirmed => Reason::AlreadyConfirmed,
    }
}

fn reservation_to_wire(reservation: &Reservation) -> wire::ContactReservation {
    let state = match reservation.status {
        ReservationStatus::Open => State::Open,
        ReservationStatus::Confirmed | ReservationStatus::ConfirmedLate => State::Confirmed,
        ReservationStatus::Released => State::Released,
        ReservationStatus::Expired => State::Expired,
    };
    wire::ContactReservation {
        reservation_id: reservation.id.to_string(),
        state: state.into(),
        channel: reservation.channel.to_string(),
        purpose: reservation.purpose.clone(),
        sender: reservation.sender_name().to_owned(),
        updated_at: Some(timestamp_to_wire(reservation.since)),
        expires_at: Some(timestamp_to_wire(reservation.expires_at)),
        late: reservation.status == ReservationStatus::ConfirmedLate,
    }
}
