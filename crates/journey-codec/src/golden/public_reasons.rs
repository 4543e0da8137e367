//! The public reason of a message or an offer, which stored format 4 adds.

use journey_customer::kernel::{FactBody, TurnFact};
use journey_proto::durable;
use journey_types::Sequence;

use super::identity::through;
use super::{hex, turn_of};
use crate::{decode_entry, encode_entry};

pub(super) fn fact() -> FactBody {
    FactBody::Turn(TurnFact::ReasonGiven {
        subject: Sequence::new(7),
        text: "Hi".to_owned(),
    })
}

#[test]
fn a_reason_keeps_its_bytes_and_is_read_through_the_generated_code() {
    let turn = turn_of(vec![fact()]);
    let bytes = encode_entry(&turn);
    let written = hex(&bytes);
    assert!(written.contains("a21506080712024869"), "{written}");
    let entry = through::<durable::JournalEntry>(&bytes);
    assert_eq!(decode_entry(&entry).unwrap(), turn);
}
