//! The records of parallel runs, which stored format 5 adds, and their expiry in format 6.

use journey_customer::kernel::FactBody;
use journey_customer::messaging::ContactFact;
use journey_customer::messaging::parallel_run::{RunRecord, RunRecordKind};
use journey_proto::durable;
use journey_types::InstanceNumber;

use super::identity::through;
use super::{at, hex, id, turn_of};
use crate::{decode_entry, encode_entry};

pub(super) fn facts() -> Vec<FactBody> {
    let kinds = [
        RunRecordKind::WouldSend,
        RunRecordKind::Skipped,
        RunRecordKind::Deferred,
        RunRecordKind::AlreadySent,
        RunRecordKind::External,
    ];
    let facts = kinds.map(|kind| ContactFact::RunRecorded {
        instance: Some(InstanceNumber::new(3)),
        record: Box::new(RunRecord {
            journey: id("a"),
            kind,
            at: at(5),
            message: "b".to_owned(),
            channel: id("c"),
            reason: "d".to_owned(),
            triggered_at: at(2),
        }),
    });
    let expired = ContactFact::RunRecordsExpired { journey: id("a") };
    facts.into_iter().chain([expired]).map(Into::into).collect()
}

#[test]
fn run_records_keep_their_bytes_and_are_read_through_the_generated_code() {
    let turn = turn_of(facts());
    let bytes = encode_entry(&turn);
    let text = hex(&bytes);
    let fact = |kind| format!("e20e16080312120a0161100{kind}18052201622a01633201643802");
    let positions: Option<Vec<usize>> = (1..=5).map(|it| text.find(&fact(it))).collect();
    assert!(positions.is_some_and(|it| it.is_sorted()), "{text}");
    assert!(text.contains("ea0e030a0161"), "{text}");
    let entry = through::<durable::JournalEntry>(&bytes);
    assert_eq!(decode_entry(&entry).unwrap(), turn);
}
