//! The records of transactional messages, which stored format 4 adds, and the envelopes of format 5.

use std::sync::Arc;

use journey_customer::kernel::FactBody;
use journey_customer::messaging::{
    AddressBook, AddressChange, AddressLookup, AttachmentInfo, ContactFact, Envelope, FileChunk,
    NamedRecipient, SendRecord, TrackedMessage,
};
use journey_proto::durable;
use journey_types::{AddressId, EffectKey, Fingerprint, InstanceNumber, MessageStatus};

use super::devices::expect_same_through;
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
        is_for_other: false,
        copies: Vec::new(),
    })
}

pub(super) fn fact() -> FactBody {
    let (instance, record) = (InstanceNumber::new(5), record());
    ContactFact::SendAccepted { instance, record }.into()
}

#[test]
fn a_send_record_keeps_its_bytes_and_is_read_through_the_generated_code() {
    let status = ContactFact::StatusChanged {
        provider: String::new(),
        effect: EffectKey::own(9),
        from: None,
        message: Arc::new(TrackedMessage {
            journey: id("transactional:reset:order updates"),
            send: Some(record()),
            ..TrackedMessage::clone(&tracked(MessageStatus::Queued))
        }),
        is_complaint: false,
        new_metrics: 0,
        keep_days: 0,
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

#[test]
fn an_envelope_and_its_chunks_are_read_through_the_generated_code() {
    let (address, upload) = (AddressId::new([7; 10]), Fingerprint::from_bytes([1; 16]));
    let recipient = |address_text: &str, is_own| NamedRecipient {
        address: address_text.to_owned(),
        id: address,
        spellings: vec![address],
        is_own,
    };
    expect_same_through::<durable::Envelope, _>(&Envelope {
        to: [(id("email"), recipient("ann@example.org", true))].into(),
        cc: vec![recipient("ben@example.org", false)],
        bcc: vec![recipient("cat@example.org", false)],
        headers: [("X-Order".to_owned(), "7".to_owned())].into(),
        attachments: vec![AttachmentInfo {
            filename: "logo.png".to_owned(),
            content_type: "image/png".to_owned(),
            content_id: "logo".to_owned(),
            size_bytes: 2,
        }],
        chunks: vec![address, address.for_file_chunk()],
        upload: Some(upload),
    });
    expect_same_through::<durable::SendRecord, _>(&SendRecord {
        is_for_other: true,
        copies: vec![address],
        ..SendRecord::clone(&record())
    });
    expect_same_through::<durable::AddressBook, _>(&AddressBook {
        watched: [(address, AddressLookup::default())].into(),
        unwatched: vec![address],
        ..AddressBook::default()
    });
    let store = AddressChange::Store(FileChunk {
        upload,
        index: 1,
        expires_at: at(3),
        content: vec![0, 255].into(),
    });
    for change in [AddressChange::Watch, store] {
        expect_same_through::<durable::AddressChange, _>(&change);
    }
}
