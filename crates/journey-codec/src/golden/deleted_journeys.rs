//! The removal of a deleted journey from a customer, which stored format 4 adds.

use journey_customer::journeys::OverrideFact;
use journey_customer::kernel::FactBody;
use journey_proto::durable;

use super::identity::through;
use super::{hex, id, turn_of};
use crate::{decode_entry, encode_entry};

pub(super) fn fact() -> FactBody {
    let journey = id("cart");
    OverrideFact::JourneyForgotten { journey }.into()
}

#[test]
fn a_forgotten_journey_keeps_its_bytes_and_is_read_through_the_generated_code() {
    let turn = turn_of(vec![fact()]);
    let bytes = encode_entry(&turn);
    let text = hex(&bytes);
    assert!(text.contains("820a060a0463617274"), "{text}");
    let entry = through::<durable::JournalEntry>(&bytes);
    assert_eq!(decode_entry(&entry).unwrap(), turn);
}
