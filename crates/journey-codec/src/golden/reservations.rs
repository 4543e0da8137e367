//! The reservations of external tools, which stored format 4 adds.

use journey_customer::kernel::FactBody;
use journey_customer::messaging::{ContactFact, Reservation, ReservationId, ReservationStatus};
use journey_proto::durable;

use super::identity::through;
use super::{at, hex, id, turn_of};
use crate::{decode_entry, encode_entry};

pub(super) fn facts() -> Vec<FactBody> {
    let statuses = [
        ReservationStatus::Open,
        ReservationStatus::Confirmed,
        ReservationStatus::ConfirmedLate,
        ReservationStatus::Released,
        ReservationStatus::Expired,
    ];
    let set = statuses.map(|status| ContactFact::ReservationSet {
        reservation: Box::new(Reservation {
            id: ReservationId(7),
            status,
            since: at(5),
            expires_at: at(9),
            sender: id("a"),
            purpose: "b".to_owned(),
            channel: id("c"),
        }),
        keep_since: at(2),
    });
    let denied = ContactFact::ReservationDenied {
        sender: id("a"),
        purpose: "b".to_owned(),
        channels: vec![id("c"), id("d")],
        reason: "e".to_owned(),
    };
    set.into_iter().chain([denied]).map(Into::into).collect()
}

#[test]
fn reservations_keep_their_bytes_and_are_read_through_the_generated_code() {
    let turn = turn_of(facts());
    let bytes = encode_entry(&turn);
    let text = hex(&bytes);
    let set = |status| format!("b20e150a110807100{status}180520092a01613201623a01631002");
    let expected = (1..=5).map(set).collect::<Vec<_>>();
    let positions = expected.iter().map(|it| text.find(it.as_str()));
    let positions: Option<Vec<usize>> = positions.collect();
    assert!(positions.is_some_and(|it| it.is_sorted()), "{text}");
    let denied = "ba0e0f0a01611201621a01631a0164220165";
    assert!(text.contains(denied), "{text}");
    let entry = through::<durable::JournalEntry>(&bytes);
    assert_eq!(decode_entry(&entry).unwrap(), turn);
}
