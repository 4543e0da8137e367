//! The message history of customers, in one row per segment, behind the rows of their timeline.
//!
//! A row is written once, before the first head that refers to it. Writing one also removes the
//! oldest rows if they have expired or belong to a history that was replaced.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;

use journey_codec::{decode_message_segment, encode_message_segment};
use journey_customer::kernel::{CustomerState, TimelineSegment};
use journey_customer::messaging::MessageBlock;
use journey_storage::{Put, Scan};

use super::Rows;
use super::timeline::{TimelineSegments, segment_key};
use crate::error::PartitionError;
use crate::replica::place::Place;

impl Rows {
    /// Writes the segments that have no row yet. Must precede the head.
    pub(super) fn put_messages(
        &self,
        place: &Place,
        state: &CustomerState,
        puts: &mut Vec<Put>,
    ) -> Result<(), PartitionError> {
        let numbers = state.contact.message_segments();
        let segments = state.timeline.segments_to_write();
        let mut segments = segments.filter(|new| TimelineSegment::is_of_messages(new.number));
        let Some(first) = segments.next() else {
            return Ok(());
        };
        let history = state.contact.history.as_deref();
        let kept_since = history.map(|history| history.kept_since(state.stamp));
        for row in self.scan_messages(place) {
            let (key, row) = row.map_err(self.failed("scanning a message history"))?;
            let is_current = |block: MessageBlock| {
                let mut messages = block.messages();
                messages.any(|(_, message)| Some(message.since) >= kept_since)
            };
            if numbers.contains(&self.timeline_number(place, &key)?)
                && is_current(self.message_block(&row)?)
            {
                break;
            }
            puts.push(Put::remove(key));
        }
        for segment in [first].into_iter().chain(segments) {
            if numbers.contains(&segment.number) {
                let row = encode_message_segment(MessageBlock(segment.packed.clone()));
                puts.push(Put::set(segment_key(place, segment.number), row));
            }
        }
        Ok(())
    }

    /// Returns the stored and unwritten segments that the state refers to, as rows.
    pub(super) fn message_rows(
        &self,
        place: &Place,
        state: &CustomerState,
    ) -> Result<TimelineSegments, PartitionError> {
        let segments = self.message_segments(place, state)?.into_iter();
        let rows = segments.map(|segment| {
            let block = MessageBlock(segment.packed.clone());
            (segment.number, encode_message_segment(block))
        });
        Ok(rows.collect())
    }

    /// Returns the stored and unwritten segments that the state refers to, oldest first.
    pub(in crate::replica) fn message_segments(
        &self,
        place: &Place,
        state: &CustomerState,
    ) -> Result<Vec<Arc<TimelineSegment>>, PartitionError> {
        let numbers = state.contact.message_segments();
        if numbers.is_empty() {
            return Ok(Vec::new());
        }
        // Listed before the scan, so that a concurrent checkpoint cannot hide a segment from both.
        let unwritten = state.timeline.segments_to_write();
        let unwritten = unwritten.map(|segment| (segment.number, Arc::clone(segment)));
        let mut segments: BTreeMap<_, _> = unwritten.collect();
        for row in self.scan_messages(place) {
            let (key, row) = row.map_err(self.failed("scanning a message history"))?;
            let number = self.timeline_number(place, &key)?;
            let segment = TimelineSegment::new(number, self.message_block(&row)?.0);
            segments.entry(number).or_insert_with(|| Arc::new(segment));
        }
        segments.retain(|number, _| numbers.contains(number));
        Ok(segments.into_values().collect())
    }

    pub(super) fn message_block(&self, row: &[u8]) -> Result<MessageBlock, PartitionError> {
        decode_message_segment(row).map_err(self.unreadable("message history"))
    }

    fn scan_messages(&self, place: &Place) -> Scan<'_> {
        let numbers = [TimelineSegment::MESSAGES_BIT, u64::MAX];
        let [from, to] = numbers.map(|number| Bound::Included(segment_key(place, number)));
        Scan::new(self.tree(), from, to)
    }
}
