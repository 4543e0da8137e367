//! The packed form of the message history.

use std::sync::Arc;

use journey_types::report::Metric;
use journey_types::{
    AddressId, ContentVersion, DefinitionVersion, EffectKey, InstanceNumber, MessageStatus,
    TimeSpan, Timestamp,
};

use super::{MessageBlock, MessageHistory, Messages};
use crate::journeys::ArmRef;
use crate::kernel::limits::{
    CLICKED_LINKS_MAX, LINK_LABEL_SIZE_BYTES_MAX, STATUS_REASON_SIZE_BYTES_MAX,
};
use crate::kernel::stored_constants::{
    MESSAGE_ARMS_MAX, MESSAGE_BLOCK_SIZE_BYTES, MESSAGE_DETAIL_SIZE_BYTES_MAX,
};
use crate::messaging::{MessageDetails, TrackedMessage};

fn day(number: u8) -> Timestamp {
    Timestamp::from_unix_ms(1_800_000_000_000).plus(TimeSpan::from_days(number.into()))
}

/// A daily broadcast that was delivered and opened.
fn broadcast(number: u8) -> (EffectKey, Arc<TrackedMessage>) {
    let after = |secs| Some(day(number).plus(TimeSpan::from_secs(secs)));
    let id = format!("broadcast/issue_{number}");
    let message = TrackedMessage {
        status: MessageStatus::Delivered,
        since: after(5).unwrap(),
        created_at: day(number),
        reason: String::new(),
        instance: InstanceNumber::new(number.into()),
        journey: id.parse().unwrap(),
        version: DefinitionVersion::new(1),
        content: id.parse().unwrap(),
        channel: Some("email".parse().unwrap()),
        address: Some(AddressId::new([7; 10])),
        fallback: None,
        cohort: None,
        has_complaint: false,
        n_soft_bounces: 0,
        depth: 0,
        step: Some("send".parse().unwrap()),
        arms: Vec::new(),
        metrics: Metric::Sent.bit() | Metric::Delivered.bit() | Metric::Opened.bit(),
        clicked_links: Vec::new(),
        log: None,
        send: None,
        tone: None,
        details: Some(Arc::new(MessageDetails {
            content_version: ContentVersion::new(1),
            subject: format!("{number} new ideas for your weekend outside"),
            address: "ann.miller@home.example".to_owned(),
            sent_at: after(2),
            delivered_at: after(5),
            opened_at: after(4_000),
            ..MessageDetails::NONE.clone()
        })),
    };
    (EffectKey::own(u64::from(number) * 20), Arc::new(message))
}

fn unpacked(blocks: &[MessageBlock]) -> Messages {
    blocks.iter().flat_map(MessageBlock::messages).collect()
}

#[test]
fn a_broadcast_takes_at_most_100_bytes_with_its_share_of_the_row() {
    /// The key of a row, and the nonce and tag of its encryption.
    const ROW_OVERHEAD_BYTES: usize = 72;
    let messages: Messages = (0..200).map(broadcast).collect();
    let blocks = MessageBlock::pack(&messages);
    assert_eq!(unpacked(&blocks), messages);
    let rows = blocks
        .iter()
        .map(|block| block.0.len() + ROW_OVERHEAD_BYTES);
    let size_bytes = rows.sum::<usize>() / messages.len();
    assert!(size_bytes <= 100, "{size_bytes} bytes");
}

#[test]
fn the_largest_message_comes_back_whole_and_fits_a_row() {
    let text = |letter: u8, size_bytes| char::from(letter).to_string().repeat(size_bytes);
    let (_, usual) = broadcast(1);
    let arm = |letter| ArmRef {
        experiment: text(letter, 64),
        phase: 3,
        arm: text(letter + 10, 64),
    };
    let links = (b'A'..).map(|letter| text(letter, LINK_LABEL_SIZE_BYTES_MAX));
    let message = TrackedMessage {
        status: MessageStatus::Withdrawn,
        reason: text(b'0', STATUS_REASON_SIZE_BYTES_MAX),
        journey: text(b'x', 64).parse().unwrap(),
        content: text(b'y', 64).parse().unwrap(),
        step: None,
        channel: None,
        address: None,
        cohort: Some(day(0)),
        has_complaint: true,
        n_soft_bounces: u8::MAX,
        arms: (b'a'..).take(MESSAGE_ARMS_MAX).map(arm).collect(),
        clicked_links: links.take(CLICKED_LINKS_MAX).collect(),
        tone: Some(text(b'1', 64)),
        details: Some(Arc::new(MessageDetails {
            subject: "é".repeat(MESSAGE_DETAIL_SIZE_BYTES_MAX / 2),
            address: text(b'2', MESSAGE_DETAIL_SIZE_BYTES_MAX),
            has_other_recipients: true,
            clicked_at: Some(day(9)),
            ..usual.details().clone()
        })),
        ..TrackedMessage::clone(&usual)
    };
    let effect = EffectKey {
        origin: 300,
        ..EffectKey::own(9)
    };
    let messages = Messages::from([(effect, Arc::new(message))]);
    let blocks = MessageBlock::pack(&messages);
    assert_eq!(unpacked(&blocks), messages);
    assert!(MESSAGE_BLOCK_SIZE_BYTES + blocks[0].0.len() < 4_000);
}

#[test]
fn the_open_block_keeps_the_newest_copy_and_drops_expired_messages() {
    let mut history = MessageHistory {
        keep_days: 2,
        ..MessageHistory::default()
    };
    for number in [0, 1, 2, 3, 3] {
        let (effect, message) = broadcast(number);
        history.push(effect, message, day(3));
    }
    let expected: Messages = (1..=3).map(broadcast).collect();
    assert_eq!(history.blocks, MessageBlock::pack(&expected));
}
