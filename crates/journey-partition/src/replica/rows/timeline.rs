//! Customer timelines for display, in one row per segment.
//!
//! A row is written once, before the head that closes the segment, and is read only on request.
//! Retention is 90 days or 64 KiB per customer, whichever limit is reached first.

use std::ops::Bound;

use journey_codec::{decode_timeline_segment, encode_timeline_segment};
use journey_customer::kernel::{CustomerState, TimelineSegment};
use journey_customer::reporting::Timeline;
use journey_storage::{Put, Scan, Table};
use journey_types::Timestamp;

use super::Rows;
use crate::error::PartitionError;
use crate::limits::{TIMELINE_SEGMENTS_PER_LOOK, TIMELINE_SIZE_BYTES_MAX, TIMELINE_SPAN};
use crate::replica::place::Place;

/// Segments by number, as stored.
pub(super) type TimelineSegments = std::collections::BTreeMap<u64, bytes::Bytes>;

impl Rows {
    /// Writes the segments that have no row yet, and enforces retention every few segments. Must
    /// precede the head.
    pub(super) fn put_timeline(
        &self,
        place: &Place,
        state: &CustomerState,
        puts: &mut Vec<Put>,
    ) -> Result<(), PartitionError> {
        let mut looks = false;
        let mut size_bytes = 0;
        let segments = state.timeline.segments_to_write();
        for segment in segments.filter(|new| !TimelineSegment::is_of_messages(new.number)) {
            let row = encode_timeline_segment(&segment.packed);
            size_bytes += row.len();
            // Nothing is older than the first segment.
            looks |=
                segment.number > 0 && segment.number.is_multiple_of(TIMELINE_SEGMENTS_PER_LOOK);
            puts.push(Put::set(segment_key(place, segment.number), row));
        }
        if looks {
            self.remove_old_timeline(place, state.stamp, size_bytes, puts)?;
        }
        Ok(())
    }

    /// Returns the stored and unwritten segments by number, oldest first.
    pub(in crate::replica) fn timeline_segments(
        &self,
        place: &Place,
        state: &CustomerState,
    ) -> Result<TimelineSegments, PartitionError> {
        let mut segments = TimelineSegments::new();
        if state.timeline.marks().next_segment == 0 {
            return Ok(segments);
        }
        // Listed before the scan, so that a concurrent checkpoint cannot hide a segment from both.
        let unwritten: Vec<_> = state.timeline.segments_to_write().collect();
        for row in self.scan_timeline(place) {
            let (key, row) = row.map_err(self.failed("scanning a timeline"))?;
            segments.insert(self.timeline_number(place, &key)?, row.into());
        }
        for segment in unwritten {
            segments.insert(segment.number, encode_timeline_segment(&segment.packed));
        }
        // The rows may be newer than the caller's state.
        segments.retain(|number, _| *number < state.timeline.marks().next_segment);
        for stretch in state.identity.redacted_periods() {
            for row in segments.values_mut() {
                let mut lines =
                    decode_timeline_segment(row).map_err(self.unreadable("timeline"))?;
                lines.remove_period(stretch);
                *row = encode_timeline_segment(lines.packed());
            }
        }
        Ok(segments)
    }

    /// Returns the decoded segments that have not expired, and whether older ones were dropped.
    pub(in crate::replica) fn read_timeline(
        &self,
        place: &Place,
        state: &CustomerState,
        now: Timestamp,
    ) -> Result<(Vec<Timeline>, bool), PartitionError> {
        let segments = self.timeline_segments(place, state)?;
        let first = segments.keys().next().copied();
        let is_cut = first.unwrap_or(state.timeline.marks().next_segment) > 0;
        let read = segments.values().map(|row| decode_timeline_segment(row));
        let read: Result<Vec<Timeline>, _> = read.collect();
        let mut read = read.map_err(self.unreadable("timeline"))?;
        read.retain(|lines| !lines.is_empty());
        let n_read = read.len();
        let oldest = now.minus(TIMELINE_SPAN);
        read.retain(|lines| last_of(lines).is_some_and(|last| last >= oldest));
        let is_cut = is_cut || read.len() < n_read;
        Ok((read, is_cut))
    }

    /// Removes erased data from the stored segments. An erased timeline restarts at segment 0, so
    /// its old segments are deleted. Disowned entries are removed from the remaining segments. The
    /// rows of a replaced message history are deleted too.
    pub(in crate::replica) fn clear_timeline(
        &self,
        place: &Place,
        state: &CustomerState,
    ) -> Result<(), PartitionError> {
        let (mut kept, mut puts) = (self.timeline_segments(place, state)?, Vec::new());
        kept.extend(self.message_rows(place, state)?);
        for row in Scan::prefix(self.tree(), &prefix(place)) {
            let (key, _) = row.map_err(self.failed("scanning a timeline"))?;
            let value = kept.get(&self.timeline_number(place, &key)?);
            let value = value.map(|it| it.to_vec());
            puts.push(Put { key, value });
        }
        self.put(&puts)
    }

    fn remove_old_timeline(
        &self,
        place: &Place,
        now: Timestamp,
        new_size_bytes: usize,
        puts: &mut Vec<Put>,
    ) -> Result<(), PartitionError> {
        let oldest = now.minus(TIMELINE_SPAN);
        let rows: Result<Vec<_>, _> = self.scan_timeline(place).collect();
        let rows = rows.map_err(self.failed("scanning a timeline"))?;
        let mut size_bytes = new_size_bytes;
        for (key, row) in rows.into_iter().rev() {
            size_bytes += row.len();
            let lines = decode_timeline_segment(&row).map_err(self.unreadable("timeline"))?;
            let is_old = last_of(&lines).is_none_or(|last| last < oldest);
            if is_old || size_bytes > TIMELINE_SIZE_BYTES_MAX {
                puts.push(Put::remove(key));
            }
        }
        Ok(())
    }

    /// Skips the rows of the message history.
    fn scan_timeline(&self, place: &Place) -> Scan<'_> {
        let end = Bound::Excluded(segment_key(place, TimelineSegment::MESSAGES_BIT));
        Scan::new(self.tree(), Bound::Included(segment_key(place, 0)), end)
    }

    pub(super) fn timeline_number(&self, place: &Place, key: &[u8]) -> Result<u64, PartitionError> {
        let number = key.strip_prefix(&prefix(place)[..]);
        let number = number.and_then(|number| number.try_into().ok());
        number.map(u64::from_be_bytes).ok_or_else(|| {
            let reason = format!("a row of {} has no segment number", place.customer);
            self.unreadable("timeline")(reason)
        })
    }
}

fn last_of(lines: &Timeline) -> Option<Timestamp> {
    lines.iter().last().map(|line| line.stamp)
}

fn prefix(place: &Place) -> Vec<u8> {
    let key = Table::Timeline.customer_key(place.slot, &place.customer);
    key.finish()
}

pub(super) fn segment_key(place: &Place, number: u64) -> Vec<u8> {
    let key = Table::Timeline.customer_key(place.slot, &place.customer);
    key.u64(number).finish()
}
