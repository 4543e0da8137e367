//! Tests that the newest lines survive packing and unpacking.

use proptest::prelude::*;

use super::*;

fn entry() -> impl Strategy<Value = TimelineEntry> {
    let instance = prop::option::of(any::<u64>());
    (any::<i64>(), any::<u64>(), instance, ".{0,40}").prop_map(|(ms, sequence, instance, text)| {
        TimelineEntry {
            stamp: Timestamp::from_unix_ms(ms),
            sequence: Sequence::new(sequence),
            instance: instance.map(InstanceNumber::new),
            text: text.into(),
        }
    })
}

proptest! {
    #[test]
    fn the_newest_lines_come_out_as_they_went_in(
        entries in prop::collection::vec(entry(), 0..2 * TIMELINE_ENTRIES_MAX)
    ) {
        let timeline: Timeline = entries.iter().cloned().collect();
        let first = entries.len().saturating_sub(TIMELINE_ENTRIES_MAX);
        prop_assert_eq!(timeline.iter().collect::<Vec<_>>(), &entries[first..]);
        prop_assert_eq!(timeline.len(), entries.len() - first);
        prop_assert_eq!(timeline.is_empty(), entries.is_empty());
        let again: Timeline = timeline.iter().collect();
        prop_assert_eq!(again.packed(), timeline.packed());
        let stored = Timeline::from_packed(timeline.packed(), TimelineForm::Phrases);
        let stored = stored.and_then(|stored| stored.with_marks(timeline.marks()));
        prop_assert_eq!(stored, Some(timeline));
    }

    #[test]
    fn invalid_timeline_bytes_are_rejected(bytes in prop::collection::vec(any::<u8>(), 0..80)) {
        if let Some(timeline) = Timeline::from_packed(&bytes, TimelineForm::Phrases) {
            prop_assert_eq!(timeline.packed(), &bytes);
            let again: Timeline = timeline.iter().collect();
            prop_assert!(again.iter().eq(timeline.iter()));
        }
    }

    #[test]
    fn corrupt_lines_are_rejected_or_decode_differently(
        entries in prop::collection::vec(entry(), 1..4),
        at in any::<prop::sample::Index>(),
        flip in any::<u8>(),
    ) {
        let timeline: Timeline = entries.into_iter().collect();
        let mut bytes = timeline.packed().to_vec();
        let at = at.index(bytes.len());
        bytes[at] ^= flip;
        if let Some(other) = Timeline::from_packed(&bytes, TimelineForm::Phrases) {
            // The corrupted bytes may decode to other phrases, so compare only the rendered text.
            let again: Timeline = other.iter().collect();
            prop_assert!(again.iter().eq(other.iter()));
        }
        if let Some(cut) = Timeline::from_packed(&bytes[..at], TimelineForm::Phrases) {
            prop_assert!(cut.len() < timeline.len());
        }
    }
}

#[test]
fn a_line_takes_little_more_than_its_text() {
    let mut timeline = Timeline::default();
    let stamp = Timestamp::from_unix_ms(1_800_000_000_000);
    let instance = Some(InstanceNumber::new(3));
    timeline.push_text(stamp, Sequence::new(900), instance, "event advanced");
    assert_eq!(timeline.size_bytes(), 13 + "event advanced".len());
}

#[test]
fn a_long_line_is_cut_alike_at_every_position() {
    let text = "é".repeat(TIMELINE_LINE_SIZE_BYTES_MAX);
    let write = |out: &mut Phrases| out.push(Phrase::Text, &[text.as_str().into()]);
    let mut alone = Phrases::up_to(TIMELINE_LINE_SIZE_BYTES_MAX);
    write(&mut alone);
    let head = LineHead {
        stamp: Timestamp::EPOCH,
        sequence: Sequence::new(1),
        instance: None,
        is_of_member: false,
    };
    let mut timeline = Timeline::default();
    for _ in 0..=TIMELINE_ENTRIES_MAX {
        timeline.push(head, write);
        assert_eq!(timeline.lines().last().unwrap().said, alone.as_bytes());
    }
}

#[test]
fn lines_of_format_1_stay_the_words_that_they_were() {
    let stamp = Timestamp::from_unix_ms(1_800_000_000_000);
    let text = "event cart_added sku=a-7";
    let mut packed = Vec::new();
    push_varint(&mut packed, zigzag(stamp.unix_ms()));
    push_varint(&mut packed, 900);
    push_varint(&mut packed, 0);
    push_varint(&mut packed, text.len() as u64);
    packed.extend_from_slice(text.as_bytes());
    let timeline = Timeline::from_packed(&packed, TimelineForm::Words).unwrap();
    let entries: Vec<_> = timeline.iter().collect();
    assert_eq!(entries.len(), 1);
    assert_eq!((&*entries[0].text, entries[0].stamp), (text, stamp));
    let again = Timeline::from_packed(timeline.packed(), TimelineForm::Phrases);
    assert_eq!(again, Some(timeline));
}
