//! The stored form of customer predictions agrees with its schema.

use journey_customer::{Learning, LearningFact, Purchases};
use journey_proto::durable;

use super::identity::through;
use super::{at, turn_of};
use crate::wire::message::Message;
use crate::{decode_entry, encode_entry, stored};

#[test]
fn purchases_agree_with_the_schema() {
    let purchases = Some(Box::new(Purchases {
        shape: 1,
        count: 2,
        first: at(3),
        last: at(4),
        total: 5.5,
        squares: 6.5,
        awaits_model_since: Some(at(7)),
    }));
    let (before, after) = (purchases.clone(), purchases.clone());
    let entry = turn_of(vec![
        LearningFact::PurchasesCounted { before, after }.into(),
    ]);
    let again = through::<durable::JournalEntry>(&encode_entry(&entry));
    assert_eq!(decode_entry(&again).unwrap(), entry);

    let learning = Learning {
        purchases,
        ..Learning::default()
    };
    let part = stored::encode(None, |out| learning.write_fields(out));
    let again = through::<durable::Learning>(&part);
    let fields = stored::fields(&again, "Learning", None).unwrap();
    assert_eq!(Learning::read_fields(fields).unwrap(), learning);
}
