//! Encodes and decodes a customer as a head row plus part rows.
//!
//! ```text
//!   CustomerState ─► parts ─► hash ─┬─ as in the last head ─► keeps its row
//!                                   └─ new or changed ──────► row (part, mark), written first
//!   head: key, timestamp and the mark of each part, written last
//! ```
//!
//! Part rows are immutable, so the old head and its rows stay intact until the new head is written.

mod aggregate;
mod hashed;
mod ids;
mod index_entry;
mod packed;
mod packed_map;
mod part;
mod stamps;
mod timeline;
mod types;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use journey_customer::kernel::CustomerState;
use journey_customer::messaging::Parking;
use journey_customer::profile::Dedupe;
use journey_types::{CustomerKey, Generation, InstanceNumber, Lsn, Sequence, Timestamp};
use xxhash_rust::xxh3::xxh3_64;

pub use self::hashed::encode_and_hash_customer;
pub use self::ids::{decode_id_segment, encode_id_segment};
pub use self::index_entry::IndexEntry;
pub use self::packed::{Outline, PackedCustomer};
pub use self::part::{PART_ID_SIZE_BYTES, PartId};
pub use self::timeline::{
    decode_message_segment, decode_timeline_segment, encode_message_segment,
    encode_timeline_segment,
};

use self::ids::IdList;
use crate::error::CodecError;
use crate::stored;
use crate::wire::field::{Field, Plain, present};
use crate::wire::message::{Message, kinds, message, shared};
use crate::wire::{Fault, Fields, Writer};

/// The changes that bring a customer's rows up to its state.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CustomerRows {
    /// Rows to write under (part, the mark of these rows), before the head.
    pub parts: Vec<(PartId, Bytes)>,
    /// The head row, to be written last.
    pub head: Bytes,
    /// The new head's part list, to pass to the next [`encode_customer`].
    pub list: HeadList,
    /// Rows that the head no longer refers to, to be removed after it is durable.
    pub stale: Vec<(PartId, Lsn)>,
}

impl CustomerRows {
    /// Bytes of everything that is to be written.
    #[must_use]
    pub fn size_bytes(&self) -> usize {
        self.head.len()
            + self
                .parts
                .iter()
                .map(|(_, bytes)| bytes.len())
                .sum::<usize>()
    }
}

/// A head row's part list: the last entry it reflects, and the row of each part.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct HeadList {
    /// The last journal entry that head and parts reflect.
    pub row_lsn: Lsn,
    /// The existing parts.
    pub parts: BTreeMap<PartId, PartRow>,
}

impl HeadList {
    /// Bytes of all parts, as stored.
    #[must_use]
    pub fn size_bytes(&self) -> u64 {
        self.parts.values().map(|row| row.size_bytes).sum()
    }

    /// The chunk of event ids that may have grown since; those before it never change.
    fn newest_chunk(&self) -> Option<PartId> {
        let mut newest = self.parts.keys().rev().copied();
        newest.find(is_chunk)
    }
}

fn is_chunk(part: &PartId) -> bool {
    matches!(part, PartId::DedupeChunk(_))
}

/// A reference to a part's row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PartRow {
    /// The mark under which its row was written.
    pub mark: Lsn,
    /// The xxh3 of its bytes.
    pub hash: u64,
    /// Its size.
    pub size_bytes: u64,
}

/// A customer's head row, decoded.
#[derive(Debug, Clone, PartialEq)]
pub struct Head {
    /// The customer's address.
    pub key: CustomerKey,
    /// Its generation.
    pub generation: Generation,
    /// How many facts are reflected.
    pub last_sequence: Sequence,
    /// The stamp of its last turn.
    pub stamp: Timestamp,
    /// The number the next instance gets.
    pub next_instance: InstanceNumber,
    /// The rows of its parts.
    pub list: HeadList,
    open_ids: IdList,
    next_segment: u64,
    parked: Option<Arc<Parking>>,
}

/// Encodes the parts of a customer that the rows named by `previous` do not hold yet, and its head.
///
/// `row_lsn` is the last entry that the state reflects. The same state under the same mark gives
/// the same rows.
#[must_use]
pub fn encode_customer(
    state: &CustomerState,
    row_lsn: Lsn,
    previous: Option<&HeadList>,
) -> CustomerRows {
    let mut list = HeadList {
        row_lsn,
        parts: BTreeMap::new(),
    };
    let mut written = Vec::new();
    let newest_chunk = previous.and_then(HeadList::newest_chunk);
    for part in part::parts_of(state) {
        let known = previous.and_then(|list| list.parts.get(&part));
        let never_changes = is_chunk(&part) && Some(part) < newest_chunk;
        if let Some(row) = known.filter(|_| never_changes) {
            list.parts.insert(part, *row);
            continue;
        }
        let bytes = part::encode_part(state, part);
        let row = PartRow {
            mark: row_lsn,
            hash: xxh3_64(&bytes),
            size_bytes: bytes.len() as u64,
        };
        match known {
            Some(known) if (known.hash, known.size_bytes) == (row.hash, row.size_bytes) => {
                list.parts.insert(part, *known);
            }
            Some(_) | None => {
                list.parts.insert(part, row);
                written.push((part, bytes));
            }
        }
    }
    CustomerRows {
        parts: written,
        head: encode_head(state, &list),
        stale: stale_rows(previous, &list),
        list,
    }
}

/// The rows of the old head that the new one does not name.
fn stale_rows(previous: Option<&HeadList>, list: &HeadList) -> Vec<(PartId, Lsn)> {
    let named = |list: &HeadList| -> BTreeSet<(PartId, Lsn)> {
        let rows = list.parts.iter();
        rows.map(|(part, row)| (*part, row.mark)).collect()
    };
    let Some(previous) = previous else {
        return Vec::new();
    };
    let (now, before) = (named(list), named(previous));
    before.difference(&now).copied().collect()
}

/// Writes the same bytes as the field table of [`Head`], without copying the fields. A test
/// compares the two.
fn encode_head(state: &CustomerState, list: &HeadList) -> Bytes {
    stored::encode(None, |out| {
        out.message(1, |out| {
            state.key.write(1, out);
            state.generation.write(2, out);
            state.last_sequence.write(3, out);
            state.stamp.write(4, out);
            state.next_instance.write(5, out);
            list.write(6, out);
            out.message(7, |out| IdList::write_ids(&state.dedupe.open, out));
            state.dedupe.next_segment.write(8, out);
            state.incidents.parked.write(11, out);
        });
    })
}

/// Writes a customer's logical state for hashing. It omits the row layout, which differs between
/// replicas.
pub(crate) fn write_state(state: &CustomerState, out: &mut Writer<'_>) {
    write_hashed_head(state, out);
    part::for_each_part(state, |part| {
        part::write_hashed(part, out, |out| part::write_part(state, part, out));
    });
}

/// Adds the fields that belong to no part to the input of a customer's hash.
fn write_hashed_head(state: &CustomerState, out: &mut Writer<'_>) {
    // Destructure exhaustively: a new field omitted here would let replicas diverge undetected.
    let CustomerState {
        key,
        generation,
        last_sequence,
        stamp,
        next_instance,
        dedupe,
        incidents,
        profile: _,
        history: _,
        summaries: _,
        instances: _,
        journeys: _,
        outbox: _,
        contact: _,
        addresses: _,
        conditions: _,
        overrides: _,
        identity: _,
        care: _,
        learning: _,
        paused_turn: _,
        timeline: _,
    } = state;
    out.message(HEAD, |out| {
        key.write(1, out);
        generation.write(2, out);
        last_sequence.write(3, out);
        stamp.write(4, out);
        next_instance.write(5, out);
        out.message(7, |out| IdList::write_ids(&dedupe.open, out));
        dedupe.next_segment.write(8, out);
        incidents.parked.write(11, out);
    });
}

/// The number of the head among the parts of a hash.
const HEAD: u32 = 100;

/// Reads a head row.
///
/// # Errors
/// [`CodecError`] when the bytes are damaged or of a newer release.
pub fn decode_head(bytes: &[u8]) -> Result<Head, CodecError> {
    let CustomerHead::Live(head) =
        CustomerHead::read_fields(stored::fields(bytes, CustomerHead::NAME, None)?)?;
    Ok(head)
}

/// Reads only the customer's key from a head row, and does not check the other fields.
///
/// # Errors
/// As [`decode_head`].
pub fn decode_head_key(bytes: &[u8]) -> Result<CustomerKey, CodecError> {
    let message = Head::NAME;
    let at = |fault: Fault| fault.at(message, 1);
    let mut kinds = stored::fields(bytes, CustomerHead::NAME, None)?;
    if let Some((1, head)) = kinds.next(CustomerHead::NAME)?
        && let Some((1, key)) = head.fields().map_err(at)?.next(message)?
    {
        return Plain::take(key).map_err(at);
    }
    decode_head(bytes).map(|head| head.key)
}

/// Reads a customer: its head, and with `row` the rows that the head names.
///
/// # Errors
/// [`CodecError`] when a row is missing, is not the one that the head names, is damaged or of a
/// newer release.
pub fn decode_customer<B: AsRef<[u8]>>(
    head: &[u8],
    row: impl FnMut(PartId, Lsn) -> Option<B>,
) -> Result<(CustomerState, HeadList), CodecError> {
    decode_head(head)?.into_state(row)
}

/// Encodes a whole customer as one value, for another node.
#[must_use]
pub fn encode_state(state: &CustomerState) -> Bytes {
    let rows = encode_customer(state, Lsn::default(), None);
    stored::encode(None, |out| {
        (rows.head, BTreeMap::from_iter(rows.parts)).write_fields(out)
    })
}

/// Reverses [`encode_state`].
///
/// # Errors
/// When the bytes are not a customer of a known format.
pub fn decode_state(bytes: &[u8]) -> Result<CustomerState, CodecError> {
    let (head, parts): (Bytes, BTreeMap<PartId, Bytes>) =
        Message::read_fields(stored::fields(bytes, "Customer", None)?)?;
    decode_customer(&head, |part, _| parts.get(&part)).map(|(state, _)| state)
}

impl Head {
    /// Assembles the customer from the rows that `row` returns for (part, mark).
    ///
    /// # Errors
    /// As [`decode_customer`].
    pub fn into_state<B: AsRef<[u8]>>(
        self,
        mut row: impl FnMut(PartId, Lsn) -> Option<B>,
    ) -> Result<(CustomerState, HeadList), CodecError> {
        let mut state = CustomerState::new(self.key);
        state.generation = self.generation;
        state.last_sequence = self.last_sequence;
        state.stamp = self.stamp;
        state.next_instance = self.next_instance;
        if self.parked.is_some() {
            state.incidents.parked = self.parked;
        }
        state.dedupe = Dedupe {
            open: self.open_ids.0,
            next_segment: self.next_segment,
            ..Dedupe::default()
        };
        for (part, PartRow { mark, hash, .. }) in &self.list.parts {
            let (part, mark) = (*part, *mark);
            let bytes = row(part, mark).ok_or_else(|| CodecError::MissingPart {
                part: part.to_string(),
                mark,
            })?;
            let bytes = bytes.as_ref();
            if xxh3_64(bytes) != *hash {
                let part = part.to_string();
                return Err(CodecError::PartMismatch { part, mark });
            }
            part::decode_part(&mut state, part, bytes)?;
        }
        Ok((state, self.list))
    }
}

/// A head row.
#[derive(Debug, Clone, PartialEq)]
enum CustomerHead {
    Live(Head),
}

kinds! {
    CustomerHead as "CustomerHead" {
        newtypes {
            1 => Live,
        }
    }
}

message! {
    Head as "Head" {
        1 => key,
        2 => generation,
        3 => last_sequence,
        4 => stamp,
        5 => next_instance,
        6 => list,
        7 => open_ids,
        8 => next_segment,
        11 => parked,
    }
}

message! {
    Parking as "Parking" {
        1 => since,
        2 => reason,
    }
}

shared!(Parking);

message! {
    HeadList as "HeadList" {
        1 => row_lsn,
        2 => parts,
    }
}

/// A hash is random: a varint of it would take ten bytes.
impl Message for PartRow {
    const NAME: &'static str = "PartRow";

    fn write_fields(&self, out: &mut Writer<'_>) {
        self.mark.write(1, out);
        out.fixed64(2, self.hash);
        self.size_bytes.write(3, out);
    }

    fn read_fields(mut fields: Fields<'_>) -> Result<Self, CodecError> {
        let message = Self::NAME;
        let (mut mark, mut hash, mut size_bytes) = (None, 0, None);
        while let Some((number, wire)) = fields.next(message)? {
            match number {
                1 => Field::read(&mut mark, wire),
                2 => wire.fixed64().map(|read| hash = read),
                3 => Field::read(&mut size_bytes, wire),
                field => return Err(CodecError::UnknownField { message, field }),
            }
            .map_err(|fault| fault.at(message, number))?;
        }
        Ok(Self {
            mark: present(mark, message, 1)?,
            hash,
            size_bytes: present(size_bytes, message, 3)?,
        })
    }
}

#[cfg(test)]
mod tests;
