//! The snapshot encoding of a customer: one inline head row that contains all its parts and
//! segments, without the size limit of a stored row.

use std::sync::Arc;

use bytes::Bytes;
use journey_codec::{
    CustomerRows, PartId, decode_head_key, decode_id_segment, decode_timeline_segment,
    encode_and_hash_customer, encode_customer,
};
use journey_customer::kernel::{CustomerState, TimelineSegment};
use journey_customer::profile::IdSegment;
use journey_types::{ClusterKey, CustomerKey, Lsn};

use super::Rows;
use super::customer::Read;
use super::head::{HeadIndex, HeadRow, inline_bytes};
use crate::error::PartitionError;
use crate::replica::place::Place;

/// Encodes a customer that has no event ID segments or timeline segments.
pub(in crate::replica) fn whole_of(state: &CustomerState, mark: Lsn) -> Vec<u8> {
    let rows = encode_customer(state, mark, None);
    inline_bytes(&HeadIndex::of(state, mark), &rows.head, &rows.parts)
}

/// Returns the customer key from the output of [`Rows::encode_whole`].
pub(in crate::replica) fn customer_of_whole(bytes: Bytes) -> Result<CustomerKey, String> {
    let row = HeadRow::parse(bytes)?;
    let (head, _) = row.whole()?;
    decode_head_key(head).map_err(|error| error.to_string())
}

impl Rows {
    /// Encodes the whole customer as of the entry, with its event IDs, timeline and messages.
    pub(in crate::replica) fn encode_whole(
        &self,
        place: &Place,
        state: &CustomerState,
        mark: Lsn,
    ) -> Result<Vec<u8>, PartitionError> {
        self.with_segments(place, state, encode_customer(state, mark, None))
    }

    /// As [`Self::encode_whole`], and also returns the customer's state hash.
    pub(in crate::replica) fn encode_and_hash_whole(
        &self,
        place: &Place,
        state: &CustomerState,
        mark: Lsn,
    ) -> Result<(Vec<u8>, u128), PartitionError> {
        let (rows, hash) = encode_and_hash_customer(state, mark);
        Ok((self.with_segments(place, state, rows)?, hash))
    }

    /// As [`Self::encode_whole`], without the segments of event IDs, which can exceed an entry.
    pub(in crate::replica) fn encode_without_ids(
        &self,
        place: &Place,
        state: &CustomerState,
    ) -> Result<Vec<u8>, PartitionError> {
        self.with_timeline(place, state, encode_customer(state, Lsn::default(), None))
    }

    /// Joins the rows with the customer's segments. Reads no row for a customer without segments.
    fn with_segments(
        &self,
        place: &Place,
        state: &CustomerState,
        mut rows: CustomerRows,
    ) -> Result<Vec<u8>, PartitionError> {
        let segments = self.segments_of(place, state)?.into_iter();
        let segments = segments.map(|(number, ids)| (PartId::IdSegment(number), ids));
        rows.parts.extend(segments);
        self.with_timeline(place, state, rows)
    }

    fn with_timeline(
        &self,
        place: &Place,
        state: &CustomerState,
        rows: CustomerRows,
    ) -> Result<Vec<u8>, PartitionError> {
        let (mut parts, head, mark) = (rows.parts, rows.head, rows.list.row_lsn);
        let decisions = self.timeline_segments(place, state)?.into_iter();
        let segments = decisions.chain(self.message_rows(place, state)?);
        parts.extend(segments.map(|(number, row)| (PartId::TimelineSegment(number), row)));
        Ok(inline_bytes(&HeadIndex::of(state, mark), &head, &parts))
    }

    /// Decodes the output of [`Self::encode_whole`]. The state holds all segments as unwritten.
    pub(in crate::replica) fn decode_whole(
        &self,
        cluster_key: &ClusterKey,
        bytes: Vec<u8>,
    ) -> Result<(Place, Read), PartitionError> {
        let row = HeadRow::parse(bytes.clone()).map_err(self.unreadable("snapshot's customer"))?;
        let (head, parts) = row
            .whole()
            .map_err(self.unreadable("snapshot's customer"))?;
        let (mut segments, mut decisions) = (Vec::new(), Vec::new());
        for (part, bytes) in parts {
            if let PartId::IdSegment(number) = part {
                let ids = decode_id_segment(bytes);
                let ids = ids.map_err(self.unreadable("snapshot's event ids"))?;
                segments.push(Arc::new(IdSegment::new(number, ids)));
            } else if let PartId::TimelineSegment(number) = part {
                let packed = if TimelineSegment::is_of_messages(number) {
                    self.message_block(bytes)?.0
                } else {
                    let lines = decode_timeline_segment(bytes);
                    let lines = lines.map_err(self.unreadable("snapshot's timeline"))?;
                    lines.packed().to_vec()
                };
                decisions.push(Arc::new(TimelineSegment::new(number, packed)));
            }
        }
        let customer = decode_head_key(head).map_err(self.unreadable("snapshot's customer"))?;
        let place = Place::of(cluster_key, &customer);
        let mut read = self.decode_customer(&place, bytes)?;
        let state = Arc::make_mut(&mut read.state);
        state.dedupe.unwritten = segments.into();
        state.timeline.restore_segments(decisions);
        Ok((place, read))
    }
}
