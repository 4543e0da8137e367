//! The rows of one customer, and their write order.
//!
//! ```text
//!   write new parts (r), event IDs (d) and timeline segments (h)
//!     ─► remove changed index rows (t, o) ─► write the head (s) ─► write index rows (t, o)
//!     ─► remove old parts (r) and event IDs (d)
//! ```
//!
//! A crash leaves a prefix of these writes. In every prefix, the head refers only to complete
//! parts. Index rows may be missing but are never stale, and parts may be orphaned. This affects
//! only customers that changed after the checkpoint index, so the replay makes them dirty. Reads
//! then use the cache, and the next write repairs the rows ([`Tidying::Needed`]).

use std::sync::Arc;

use bytes::Bytes;
use journey_codec::{
    CustomerRows, Head, HeadList, PackedCustomer, PartId, decode_head, encode_customer,
};
use journey_customer::kernel::CustomerState;
use journey_storage::keys::MalformedKey;
use journey_storage::tables::{incident_key, outbox_key, timer_key};
use journey_storage::{IndexPlace, Put, Scan, Table, chunked};
use journey_types::{CustomerKey, Lsn, Timestamp};

use super::Rows;
use super::head::{Form, HeadIndex, HeadRow, Written};
use crate::body::Body;
use crate::error::PartitionError;
use crate::limits::INLINE_AGAIN_PERCENT;
use crate::replica::place::Place;

/// A snapshot of a customer that is to be written to rows.
#[derive(Debug, Clone)]
pub(in crate::replica) struct Taken {
    pub(in crate::replica) place: Place,
    pub(in crate::replica) body: Body,
    /// The last entry that the state reflects.
    pub(in crate::replica) through: Lsn,
    /// The first entry that the rows lack.
    pub(in crate::replica) first: Lsn,
    /// The cached metadata of the existing rows.
    pub(in crate::replica) written: Option<Written>,
    /// A timer row after this time is not moved when its timer is postponed.
    pub(in crate::replica) timers_far_from: Timestamp,
}

/// Whether a customer's rows need repair, because an earlier crash may have torn them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::replica) enum Tidying {
    Needed,
    NotNeeded,
}

/// The part ID under which a head is stored if it is too long for one row.
const HEAD_PART: [u8; journey_codec::PART_ID_SIZE_BYTES] = [0; journey_codec::PART_ID_SIZE_BYTES];

/// A customer that was read from its rows.
#[derive(Debug)]
pub(in crate::replica) struct Read {
    pub(in crate::replica) state: Arc<CustomerState>,
    pub(in crate::replica) written: Written,
    /// The same state, if the row holds it packed.
    pub(in crate::replica) packed: Option<PackedCustomer>,
}

impl Read {
    /// The form in which the cache should keep the customer. A packed one leaves the state to the
    /// caller, who can then change it without a copy.
    pub(in crate::replica) fn body(&self) -> Body {
        let live = || Body::of(Arc::clone(&self.state));
        self.packed.clone().map_or_else(live, Body::Packed)
    }
}

/// The metadata of a customer's existing rows.
struct OldRows {
    index: HeadIndex,
    form: Form,
    /// The parts that are stored in separate rows.
    list: Option<HeadList>,
}

impl Rows {
    /// Reads a customer, with its mark.
    pub(in crate::replica) fn read_customer(
        &self,
        place: &Place,
    ) -> Result<Option<Read>, PartitionError> {
        let row = self.tree.get(&place.head_key());
        let row = row.map_err(self.failed("reading a head row"))?;
        row.map(|row| self.decode_customer(place, row)).transpose()
    }

    /// Decodes a customer from its head row, and reads any separate parts.
    pub(in crate::replica) fn decode_customer(
        &self,
        place: &Place,
        row: Vec<u8>,
    ) -> Result<Read, PartitionError> {
        let row = HeadRow::parse(row).map_err(self.unreadable("head"))?;
        let written = Written {
            index: row.index,
            form: row.form,
        };
        if row.form == Form::Packed {
            let read = PackedCustomer::read(&row.body, &place.customer);
            let (packed, state) = read.map_err(self.unreadable("customer"))?;
            return Ok(Read {
                state: Arc::new(state),
                written,
                packed: Some(packed),
            });
        }
        let mut failure = None;
        let decoded = if row.form == Form::Inline {
            let (head, parts) = row.whole().map_err(self.unreadable("head"))?;
            let head = self.head_of_place(place, head)?;
            head.into_state(|wanted, _| {
                let mut parts = parts.iter();
                parts.find(|(part, _)| *part == wanted).map(|(_, it)| *it)
            })
        } else {
            let head = self.head_of_place(place, &self.listing_head(place, &row)?)?;
            head.into_state(|part, mark| {
                let bytes = chunked::read(self.tree(), &part_key(place, part.to_bytes(), mark));
                bytes.map_err(|error| failure = Some(error)).ok()?
            })
        };
        if let Some(error) = failure {
            return Err(self.failed("reading a customer")(error));
        }
        let (state, _) = decoded.map_err(self.unreadable("customer"))?;
        Ok(Read {
            state: Arc::new(state),
            written,
            packed: None,
        })
    }

    /// Decodes a head and checks that it belongs to `place`. The head then shares the customer key
    /// of `place`, so that the key is in memory only once.
    fn head_of_place(&self, place: &Place, bytes: &[u8]) -> Result<Head, PartitionError> {
        let mut head = decode_head(bytes).map_err(self.unreadable("head"))?;
        if head.key != place.customer {
            let reason = format!("the head of {} names {}", place.customer, head.key);
            return Err(self.unreadable("head")(reason));
        }
        head.key = place.customer.clone();
        Ok(head)
    }

    /// Reads the index fields of a customer's head row.
    pub(in crate::replica) fn head_index(
        &self,
        place: &Place,
    ) -> Result<Option<HeadIndex>, PartitionError> {
        let row = self.tree.get(&place.head_key());
        let row = row.map_err(self.failed("reading a head row"))?;
        let row = row.map(HeadRow::parse).transpose();
        Ok(row.map_err(self.unreadable("head"))?.map(|row| row.index))
    }

    /// Moves a customer's timer row to its due time if it is indexed earlier.
    ///
    /// The customer must be clean, which excludes other writers of its rows. A crash can leave a
    /// stale timer row that no head refers to.
    pub(in crate::replica) fn file_timer(
        &self,
        place: &Place,
    ) -> Result<Option<HeadIndex>, PartitionError> {
        let row = self.tree.get(&place.head_key());
        let row = row.map_err(self.failed("reading a head row"))?;
        let row = row.map(HeadRow::parse).transpose();
        let Some(mut head) = row.map_err(self.unreadable("head"))? else {
            return Ok(None);
        };
        let old = head.index;
        if let (true, Some(filed_at), Some(due_at)) =
            (old.is_filed_early(), old.filed_at, old.due_at)
        {
            head.index.filed_at = old.due_at;
            self.put(&[
                Put::set(timer_key(due_at, &place.in_index()), Vec::new()),
                Put::set(place.head_key(), head.to_bytes()),
                Put::remove(timer_key(filed_at, &place.in_index())),
            ])?;
        }
        Ok(Some(head.index))
    }

    /// Appends the changes that write a customer. Returns the new row metadata and the size of the
    /// head row, which is 0 if the head is unchanged.
    pub(in crate::replica) fn write_customer(
        &self,
        taken: &Taken,
        tidying: Tidying,
        puts: &mut Vec<Put>,
    ) -> Result<(Written, usize), PartitionError> {
        let place = &taken.place;
        // A packed head was written atomically with its other rows, so no crash has torn them.
        let is_packed = taken.written.is_some_and(|it| it.form == Form::Packed);
        let tidying = if is_packed {
            Tidying::NotNeeded
        } else {
            tidying
        };
        let old = match taken.written {
            // The cached metadata is enough, unless parts must be compared or rows may be torn.
            Some(written) if written.form.is_whole() && tidying == Tidying::NotNeeded => {
                Some(OldRows {
                    index: written.index,
                    form: written.form,
                    list: None,
                })
            }
            None if tidying == Tidying::NotNeeded => None,
            Some(_) | None => self.old_rows(place)?,
        };
        if tidying == Tidying::Needed {
            self.remove_left_over_parts(place, old.as_ref(), puts)?;
        }
        let same = old.as_ref().filter(|old| old.index.mark == taken.through);
        if let Some(old) = same {
            // The same entries produce the same state, so the head and parts are correct. Only the
            // writes after the head may be missing.
            put_index_rows(&old.index, place, puts);
            let first = old.index.first_segment;
            self.remove_segments(place, first..first, tidying, puts)?;
            let written = Written {
                index: old.index,
                form: old.form,
            };
            return Ok((written, 0));
        }
        let (mut head, stale) = self.head_of(taken, old.as_ref(), puts)?;
        // Beyond the horizon, a timer has no row that could stay.
        let has_row = |old: &&OldRows| old.index.filed_at <= Some(self.timer_horizon());
        if let Some(old) = old.as_ref().filter(has_row) {
            head.index.file_as(&old.index, taken.timers_far_from);
        }
        let new = head.index;
        remove_index_rows(old.as_ref().map(|old| &old.index), &new, place, puts);
        let size_bytes = head.size_bytes();
        puts.push(Put::set(place.head_key(), head.to_bytes()));
        let is_indexed = old
            .as_ref()
            .is_some_and(|old| old.index.calls_for_the_same(&new));
        if !is_indexed || tidying == Tidying::Needed {
            put_index_rows(&new, place, puts);
        }
        if let Some(old) = old {
            self.remove_old_parts(place, &old, &stale, puts)?;
            let expired = old.index.first_segment..new.first_segment;
            self.remove_segments(place, expired, tidying, puts)?;
        }
        let written = Written {
            index: new,
            form: head.form,
        };
        Ok((written, size_bytes))
    }

    /// Adds the rows that must precede the new head row. Returns the head row, and the parts that
    /// only the old one names.
    fn head_of(
        &self,
        taken: &Taken,
        old: Option<&OldRows>,
        puts: &mut Vec<Put>,
    ) -> Result<(HeadRow, Vec<(PartId, Lsn)>), PartitionError> {
        let (place, mark) = (&taken.place, taken.through);
        let previous = old.and_then(|old| old.list.as_ref());
        let packed = (previous.is_none() && self.tree.stores_blocks()).then(|| taken.body.packed());
        let head = packed.as_ref().map(|packed| HeadRow::packed(packed, mark));
        let mut head = head.filter(|head| head.size_bytes() <= self.row_size_bytes_max);
        // The usual case needs no unpacking.
        if let Some(head) = head.take_if(|_| packed.is_some_and(|it| !it.has_segments())) {
            return Ok((head, Vec::new()));
        }
        let state = taken.body.state(&place.customer)?;
        let state = state.as_ref();
        self.put_segments(place, state, puts);
        self.put_timeline(place, state, puts)?;
        self.put_messages(place, state, puts)?;
        if let Some(head) = head {
            return Ok((head, Vec::new()));
        }
        let all_of = |list: &HeadList| {
            let parts = list.parts.iter();
            parts.map(|(part, row)| (*part, row.mark)).collect()
        };
        let new = HeadIndex::of(state, mark);
        let rows = encode_customer(state, mark, previous);
        if fits_inline(&rows, previous.is_some(), self.row_size_bytes_max) {
            return Ok(match previous {
                None => (HeadRow::inline(new, &rows.head, &rows.parts), rows.stale),
                Some(previous) => {
                    let rows = encode_customer(state, mark, None);
                    let head = HeadRow::inline(new, &rows.head, &rows.parts);
                    (head, all_of(previous))
                }
            });
        }
        for (part, bytes) in &rows.parts {
            self.split(&part_key(place, part.to_bytes(), mark), bytes, puts)?;
        }
        let head = self.head_of_parts(&new, place, &rows.head, puts)?;
        Ok((head, rows.stale))
    }

    /// Returns the changes that remove index rows that no head refers to. The caller must hold the
    /// writer's lock, because an index row may be ahead of its head during a write.
    pub(in crate::replica) fn stale_removals(
        &self,
        keys: &[Vec<u8>],
        place_of: impl Fn(&CustomerKey) -> Place,
    ) -> Result<Vec<Put>, PartitionError> {
        let mut puts = Vec::new();
        for key in keys {
            let row = IndexRow::read(key).map_err(self.unreadable("index"))?;
            let index = self.head_index(&place_of(row.customer()))?;
            if !index.is_some_and(|index| row.is_called_for(&index)) {
                puts.push(Put::remove(key.clone()));
            }
        }
        Ok(puts)
    }

    fn old_rows(&self, place: &Place) -> Result<Option<OldRows>, PartitionError> {
        let row = self.tree.get(&place.head_key());
        let Some(row) = row.map_err(self.failed("reading a head row"))? else {
            return Ok(None);
        };
        let row = HeadRow::parse(row).map_err(self.unreadable("head"))?;
        let list = match row.form {
            Form::Inline | Form::Packed => None,
            Form::Parts | Form::LongHead => {
                let head = decode_head(&self.listing_head(place, &row)?);
                Some(head.map_err(self.unreadable("head"))?.list)
            }
        };
        Ok(Some(OldRows {
            index: row.index,
            form: row.form,
            list,
        }))
    }

    /// Returns the encoded head of a customer whose parts are stored in separate rows.
    fn listing_head(&self, place: &Place, row: &HeadRow) -> Result<Bytes, PartitionError> {
        if row.form != Form::LongHead {
            return Ok(row.body.clone());
        }
        let key = part_key(place, HEAD_PART, row.index.mark);
        let bytes = chunked::read(self.tree(), &key);
        let bytes = bytes.map_err(self.failed("reading a long head"))?;
        let bytes = bytes.ok_or("its long head is missing");
        bytes.map(Bytes::from).map_err(self.unreadable("head"))
    }

    fn head_of_parts(
        &self,
        index: &HeadIndex,
        place: &Place,
        head: &Bytes,
        puts: &mut Vec<Put>,
    ) -> Result<HeadRow, PartitionError> {
        let row = HeadRow::new(*index, Form::Parts, head.clone());
        if row.size_bytes() <= self.row_size_bytes_max {
            return Ok(row);
        }
        self.split(&part_key(place, HEAD_PART, index.mark), head, puts)?;
        Ok(HeadRow::new(*index, Form::LongHead, Bytes::new()))
    }

    fn split(&self, key: &[u8], value: &[u8], puts: &mut Vec<Put>) -> Result<(), PartitionError> {
        let chunks = chunked::split(key, value, self.row_size_bytes_max);
        puts.extend(chunks.map_err(self.failed("splitting a part of a customer"))?);
        Ok(())
    }

    /// Removes the parts that only the old head refers to. Must follow the new head.
    fn remove_old_parts(
        &self,
        place: &Place,
        old: &OldRows,
        gone: &[(PartId, Lsn)],
        puts: &mut Vec<Put>,
    ) -> Result<(), PartitionError> {
        let parts = gone.iter().map(|(part, mark)| (part.to_bytes(), *mark));
        let long_head = (old.form == Form::LongHead).then_some((HEAD_PART, old.index.mark));
        for (part, mark) in parts.chain(long_head) {
            let removals = chunked::removals(self.tree(), &part_key(place, part, mark));
            puts.extend(removals.map_err(self.failed("finding old parts of a customer"))?);
        }
        Ok(())
    }

    /// Removes the parts that a crash has orphaned. Must precede the customer's other writes.
    fn remove_left_over_parts(
        &self,
        place: &Place,
        old: Option<&OldRows>,
        puts: &mut Vec<Put>,
    ) -> Result<(), PartitionError> {
        let mut named: Vec<Vec<u8>> = Vec::new();
        if let Some(old) = old {
            let rows = old.list.iter().flat_map(|list| &list.parts);
            named.extend(rows.map(|(part, row)| part_key(place, part.to_bytes(), row.mark)));
            named.push(part_key(place, HEAD_PART, old.index.mark));
        }
        let prefix = Table::CustomerPart.customer_key(place.slot, &place.customer);
        for row in Scan::prefix(self.tree(), &prefix.finish()) {
            let (key, _) = row.map_err(self.failed("finding left-over parts of a customer"))?;
            if !named.iter().any(|named| key.starts_with(named)) {
                puts.push(Put::remove(key));
            }
        }
        Ok(())
    }
}

/// The parsed key of an index row.
enum IndexRow {
    Timer(Timestamp, IndexPlace),
    Incident(Timestamp, CustomerKey),
    Outbox(IndexPlace),
}

impl IndexRow {
    fn read(key: &[u8]) -> Result<Self, MalformedKey> {
        if let Ok(mut reader) = Table::Timer.read(key) {
            return Ok(Self::Timer(reader.timestamp()?, reader.index_place()?));
        }
        if let Ok(mut reader) = Table::Incident.read(key) {
            return Ok(Self::Incident(reader.timestamp()?, reader.address()?));
        }
        Ok(Self::Outbox(Table::Outbox.read(key)?.index_place()?))
    }

    const fn customer(&self) -> &CustomerKey {
        match self {
            Self::Timer(_, place) | Self::Outbox(place) => &place.customer,
            Self::Incident(_, customer) => customer,
        }
    }

    fn is_called_for(&self, index: &HeadIndex) -> bool {
        match self {
            Self::Timer(filed_at, _) => index.filed_at == Some(*filed_at),
            Self::Incident(since, _) => index.incident_since == Some(*since),
            Self::Outbox(_) => index.has_open_effects,
        }
    }
}

/// Whether the whole customer fits in its head row. Most do, and one row is much cheaper than many.
fn fits_inline(rows: &CustomerRows, has_rows: bool, row_size_bytes_max: usize) -> bool {
    let parts = usize::try_from(rows.list.size_bytes()).unwrap_or(usize::MAX / 1_024);
    let size_bytes = HeadRow::inline_size_bytes(rows.head.len() + parts, rows.list.parts.len());
    // Hysteresis keeps a customer near the size limit from switching forms at every change.
    let percent = if has_rows { INLINE_AGAIN_PERCENT } else { 100 };
    size_bytes * 100 <= row_size_bytes_max * percent
}

fn part_key(place: &Place, part: [u8; journey_codec::PART_ID_SIZE_BYTES], mark: Lsn) -> Vec<u8> {
    let key = Table::CustomerPart.customer_key(place.slot, &place.customer);
    key.rest(&part).u64(mark.get()).finish()
}

/// Removes the index rows that the new head does not refer to. Must precede the head.
pub(super) fn remove_index_rows(
    old: Option<&HeadIndex>,
    new: &HeadIndex,
    place: &Place,
    puts: &mut Vec<Put>,
) {
    let Some(old) = old else {
        return;
    };
    if let Some(filed_at) = old.filed_at.filter(|_| old.filed_at != new.filed_at) {
        puts.push(Put::remove(timer_key(filed_at, &place.in_index())));
    }
    let since = old.incident_since;
    if let Some(since) = since.filter(|_| since != new.incident_since) {
        puts.push(Put::remove(incident_key(since, &place.customer)));
    }
    if old.has_open_effects && !new.has_open_effects {
        puts.push(Put::remove(outbox_key(&place.in_index())));
    }
}

/// Writes the index rows that the new head refers to. Must follow the head.
fn put_index_rows(new: &HeadIndex, place: &Place, puts: &mut Vec<Put>) {
    if let Some(filed_at) = new.filed_at {
        puts.push(Put::set(timer_key(filed_at, &place.in_index()), Vec::new()));
    }
    if let Some(since) = new.incident_since {
        puts.push(Put::set(incident_key(since, &place.customer), Vec::new()));
    }
    if new.has_open_effects {
        puts.push(Put::set(outbox_key(&place.in_index()), Vec::new()));
    }
}

#[cfg(test)]
impl Rows {
    /// Keys of the part rows that the head of a customer names.
    pub(in crate::replica) fn part_rows(
        &self,
        place: &Place,
    ) -> Result<Vec<Vec<u8>>, PartitionError> {
        let old = self.old_rows(place)?;
        let mut puts = Vec::new();
        if let Some(old) = old {
            let list = old.list.iter().flat_map(|list| &list.parts);
            let gone: Vec<_> = list.map(|(part, row)| (*part, row.mark)).collect();
            self.remove_old_parts(place, &old, &gone, &mut puts)?;
        }
        Ok(puts.into_iter().map(|put| put.key).collect())
    }
}

#[cfg(test)]
mod tests;
