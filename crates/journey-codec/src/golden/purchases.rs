//! The stored form of customer predictions agrees with its schema.

use journey_customer::insight::{Learning, LearningFact, Purchases};
use journey_customer::kernel::FactBody;
use journey_proto::durable;

use super::identity::through;
use super::{at, hex, turn_of};
use crate::wire::message::Message;
use crate::{decode_entry, encode_entry, stored};

fn purchases() -> Box<Purchases> {
    Box::new(Purchases {
        shape: 1,
        count: 2,
        first: at(3),
        last: at(4),
        total: 5.5,
        squares: 6.5,
        awaits_model_since: Some(at(7)),
    })
}

pub(super) fn fact() -> FactBody {
    let (before, after) = (Some(purchases()), Some(purchases()));
    LearningFact::PurchasesCounted { before, after }.into()
}

#[test]
fn purchases_keep_their_bytes_and_agree_with_the_schema() {
    let entry = turn_of(vec![fact()]);
    let (text, one) = (
        hex(&encode_entry(&entry)),
        "0801100218032004290000000000001640310000000000001a403807",
    );
    assert!(
        text.contains(&format!("82143c0a1c{one}121c{one}")),
        "{text}"
    );
    let again = through::<durable::JournalEntry>(&encode_entry(&entry));
    assert_eq!(decode_entry(&again).unwrap(), entry);

    let learning = Learning {
        purchases: Some(purchases()),
        ..Learning::default()
    };
    let part = stored::encode(None, |out| learning.write_fields(out));
    let again = through::<durable::Learning>(&part);
    let fields = stored::fields(&again, "Learning", None).unwrap();
    assert_eq!(Learning::read_fields(fields).unwrap(), learning);
}
