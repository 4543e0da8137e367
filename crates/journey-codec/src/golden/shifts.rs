//! The shift of a rescheduled instance, which stored format 4 adds.

use journey_customer::journeys::OverrideFact;
use journey_customer::kernel::FactBody;
use journey_proto::durable;
use journey_types::{InstanceNumber, TimeSpan};

use super::identity::through;
use super::{hex, turn_of};
use crate::{decode_entry, encode_entry};

pub(super) fn fact() -> FactBody {
    OverrideFact::Shifted {
        instance: InstanceNumber::new(7),
        operation: 12,
        by: TimeSpan::from_ms(-3),
    }
    .into()
}

#[test]
fn a_shift_keeps_its_bytes_and_is_read_through_the_generated_code() {
    let turn = turn_of(vec![fact()]);
    let bytes = encode_entry(&turn);
    assert!(
        hex(&bytes).contains("b209060807100c1805"),
        "{}",
        hex(&bytes)
    );
    let entry = through::<durable::JournalEntry>(&bytes);
    assert_eq!(decode_entry(&entry).unwrap(), turn);
}
