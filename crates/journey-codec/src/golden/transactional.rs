//! The records of transactional messages, which stored format 4 adds.

use std::sync::Arc;

use journey_customer::{ContactFact, FactBody, SendRecord, TrackedMessage};
use journey_proto::durable;
use journey_types::{EffectKey, Fingerprint, InstanceNumber, MessageStatus};

use super::identity::through;
use super::messaging::tracked;
use super::{at, hex, id, turn_of};
use crate::{decode_entry, encode_entry};

const RECORD_HEX: &str = concat!(
    "0a1001010101010101010101010101010101",
    "121002020202020202020202020202020202",
    "180320042801"
);

fn record() -> Arc<SendRecord> {
    Arc::new(SendRecord {
        id: Fingerprint::from_bytes([1; 16]),
        request_hash: Fingerprint::from_bytes([2; 16]),
        accepted_at: at(3),
        attempt: 4,
        allows_log: true,
    })
}

pub(super) fn fact() -> FactBody {
    let (instance, record) = (InstanceNumber::new(5), record());
    ContactFact::SendAccepted { instance, record }.into()
}

#[test]
fn a_send_record_keeps_its_bytes_and_is_read_through_the_generated_code() {
    let status = ContactFact::StatusChanged {
        effect: EffectKey::own(9),
        from: None,
        message: Arc::new(TrackedMessage {
            journey: id("transactional:reset:order updates"),
            send: Some(record()),
            ..TrackedMessage::clone(&tracked(MessageStatus::Queued))
        }),
        is_complaint: false,
        new_metrics: 0,
    };
    let turn = turn_of(vec![fact(), status.into()]);
    let bytes = encode_entry(&turn);
    assert_eq!(
        hex(&bytes).matches(RECORD_HEX).count(),
        2,
        "{}",
        hex(&bytes)
    );
    let entry = through::<durable::JournalEntry>(&bytes);
    assert_eq!(decode_entry(&entry).unwrap(), turn);
}
