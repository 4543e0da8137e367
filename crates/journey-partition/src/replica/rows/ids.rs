//! Event IDs for deduplication, in one row per segment.
//!
//! A row is written once, before the first head that refers to it, and is read only for a likely
//! duplicate. A segment depends only on the journal, so a replay writes the same row again.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use bytes::Bytes;
use journey_codec::{decode_id_segment, encode_id_segment};
use journey_customer::kernel::CustomerState;
use journey_customer::profile::IdPlace;
use journey_storage::{Put, Scan, Table};
use journey_types::{Fingerprint, Timestamp};

use super::Rows;
use super::customer::Tidying;
use crate::error::PartitionError;
use crate::replica::place::Place;

/// Segments by number, as stored.
pub(super) type Segments = BTreeMap<u64, Bytes>;

impl Rows {
    /// Returns the time at which an event ID was accepted, or `None` if it is at none of `places`.
    pub(in crate::replica) fn accepted_at(
        &self,
        place: &Place,
        fingerprint: &Fingerprint,
        places: &[IdPlace],
    ) -> Result<Option<Timestamp>, PartitionError> {
        for IdPlace { segment, index } in places {
            let row = self.tree.get(&segment_key(place, *segment));
            let row = row.map_err(self.failed("reading event ids"))?;
            let customer = &place.customer;
            let missing = || format!("segment {segment} of {customer} is missing");
            let row = row.ok_or_else(missing);
            let ids = row.and_then(|row| decode_id_segment(&row).map_err(|bad| bad.to_string()));
            let ids = ids.map_err(self.unreadable("event ids"))?;
            let (held, accepted_at) = ids.get(*index).ok_or_else(|| {
                let reason = format!("segment {segment} of {customer} has no id {index}");
                self.unreadable("event ids")(reason)
            })?;
            if held == fingerprint {
                return Ok(Some(*accepted_at));
            }
        }
        Ok(None)
    }

    /// Returns the segments that the state refers to, both stored and unwritten. A segment is
    /// missing if all its IDs have expired since that state, but it is no longer needed then.
    pub(in crate::replica) fn segments_of(
        &self,
        place: &Place,
        state: &CustomerState,
    ) -> Result<Segments, PartitionError> {
        let dedupe = &state.dedupe;
        let mut segments = Segments::new();
        if dedupe.chunks.is_empty() {
            return Ok(segments);
        }
        for row in Scan::prefix(self.tree(), &segments_prefix(place)) {
            let (key, row) = row.map_err(self.failed("scanning event ids"))?;
            segments.insert(self.segment_number(place, &key)?, Bytes::from(row));
        }
        for segment in dedupe.unwritten.iter() {
            segments.insert(segment.number, encode_id_segment(&segment.ids));
        }
        let counted: BTreeSet<u64> = dedupe.segments().collect();
        segments.retain(|number, _| counted.contains(number));
        Ok(segments)
    }

    /// Writes the segments that have no row yet. Must precede the head.
    pub(super) fn put_segments(&self, place: &Place, state: &CustomerState, puts: &mut Vec<Put>) {
        for segment in state.dedupe.segments_to_write() {
            let key = segment_key(place, segment.number);
            puts.push(Put::set(key, encode_id_segment(&segment.ids)));
        }
    }

    /// Removes expired segments. Must follow the head. After a crash, any segment before
    /// `expired.end` may still have a row.
    pub(super) fn remove_segments(
        &self,
        place: &Place,
        expired: Range<u64>,
        tidying: Tidying,
        puts: &mut Vec<Put>,
    ) -> Result<(), PartitionError> {
        if tidying == Tidying::NotNeeded {
            puts.extend(expired.map(|number| Put::remove(segment_key(place, number))));
            return Ok(());
        }
        for row in Scan::prefix(self.tree(), &segments_prefix(place)) {
            let (key, _) = row.map_err(self.failed("scanning event ids"))?;
            if self.segment_number(place, &key)? >= expired.end {
                break;
            }
            puts.push(Put::remove(key));
        }
        Ok(())
    }

    fn segment_number(&self, place: &Place, key: &[u8]) -> Result<u64, PartitionError> {
        let number = key.strip_prefix(&segments_prefix(place)[..]);
        let number = number.and_then(|number| number.try_into().ok());
        number.map(u64::from_be_bytes).ok_or_else(|| {
            let reason = format!("a row of {} has no segment number", place.customer);
            self.unreadable("event ids")(reason)
        })
    }
}

fn segments_prefix(place: &Place) -> Vec<u8> {
    let key = Table::Dedupe.customer_key(place.slot, &place.customer);
    key.finish()
}

pub(in crate::replica) fn segment_key(place: &Place, number: u64) -> Vec<u8> {
    let key = Table::Dedupe.customer_key(place.slot, &place.customer);
    key.u64(number).finish()
}
