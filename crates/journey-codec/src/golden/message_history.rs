//! The message history, which stored format 6 adds.

use std::sync::Arc;

use journey_customer::kernel::FactBody;
use journey_customer::messaging::{ContactFact, MessageBlock, MessageDetails, TrackedMessage};
use journey_proto::durable;
use journey_types::{ContentVersion, EffectKey, MessageStatus};

use super::identity::through;
use super::messaging::tracked;
use super::{at, hex, turn_of};
use crate::{decode_entry, decode_message_segment, encode_entry, encode_message_segment};

pub(super) fn facts() -> Vec<FactBody> {
    let details = MessageDetails {
        content_version: ContentVersion::new(2),
        subject: "a".to_owned(),
        address: "b".to_owned(),
        has_other_recipients: true,
        sent_at: Some(at(1)),
        delivered_at: Some(at(2)),
        opened_at: Some(at(3)),
        clicked_at: Some(at(4)),
        ..MessageDetails::NONE.clone()
    };
    let recalled = ContactFact::MessageRecalled {
        effect: EffectKey::own(7),
        message: Arc::new(TrackedMessage {
            details: Some(Arc::new(details)),
            ..TrackedMessage::clone(&tracked(MessageStatus::Delivered))
        }),
        keep_days: 9,
    };
    let backfilled = ContactFact::MessagesBackfilled { aggregates: 5 };
    vec![recalled.into(), backfilled.into()]
}

#[test]
fn the_facts_of_the_history_keep_their_bytes_and_are_read_through_the_generated_code() {
    let turn = turn_of(facts());
    let bytes = encode_entry(&turn);
    let text = hex(&bytes);
    let details = "c2011208021201611a016220012801300238034004";
    assert!(text.contains(&format!("{details}1809")), "{text}");
    assert!(text.contains("fa0e020805"), "{text}");
    let entry = through::<durable::JournalEntry>(&bytes);
    assert_eq!(decode_entry(&entry).unwrap(), turn);
}

#[test]
fn a_segment_is_read_through_the_generated_code() {
    let block = MessageBlock(vec![1, 2]);
    let row = encode_message_segment(block.clone());
    assert!(hex(&row).ends_with("0a020102"));
    let row = through::<durable::MessageSegment>(&row);
    assert_eq!(decode_message_segment(&row).unwrap(), block);
}
