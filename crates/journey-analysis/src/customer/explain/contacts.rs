//! Explains the contacts of external tools: the stored reservations, and the denials in the timeline.

use journey_customer::kernel::{CustomerState, describe_reason};
use journey_customer::messaging::{Reservation, ReservationStatus};
use journey_customer::reporting::TimelineItem;

use super::instant;

/// One sentence for each reservation and each denial, oldest first.
pub(super) fn sentences(state: &CustomerState, items: &[TimelineItem]) -> Vec<String> {
    let reservations = state.contact.reservations.iter();
    let reservations = reservations.map(|it| (it.since, reservation_sentence(it)));
    let denials = items.iter().filter(|it| it.kind == "contact_denied");
    let denials = denials.map(|it| (it.stamp, denial_sentence(it)));
    let mut dated: Vec<_> = reservations.chain(denials).collect();
    dated.sort_by_key(|(at, _)| *at);
    dated.into_iter().map(|(_, sentence)| sentence).collect()
}

fn reservation_sentence(reservation: &Reservation) -> String {
    let (when, until) = (instant(reservation.since), instant(reservation.expires_at));
    let status = match reservation.status {
        ReservationStatus::Open => format!("is reserved until {until}"),
        ReservationStatus::Confirmed => format!("was confirmed on {when}"),
        ReservationStatus::ConfirmedLate => {
            format!("was confirmed on {when}, after its reservation had ended")
        }
        ReservationStatus::Released => format!("was released on {when}"),
        ReservationStatus::Expired => format!("expired on {when} without a confirmation"),
    };
    format!(
        "Contact `{}` by `{}` on {} for {} {status}.",
        reservation.id,
        reservation.sender_name(),
        reservation.channel,
        reservation.purpose
    )
}

fn denial_sentence(item: &TimelineItem) -> String {
    format!(
        "A contact by `{}` on {} for {} was denied on {}: {}.",
        item.field("sender"),
        item.field("channel"),
        item.field("purpose"),
        instant(item.stamp),
        describe_reason(item.field("reason"))
    )
}
