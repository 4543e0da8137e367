//! A customer in one contiguous allocation. An unpacked state has a dozen allocations, each a
//! likely cache miss among many customers. The packed form takes a fraction of the memory.
//!
//! ```text
//!   address ─ outline ─ numbers ─ open event ids ─ timeline ─ the other parts, each as in its row
//! ```
//!
//! Stored format 4 also keeps these bytes in head rows, so the layout must not change. They never
//! leave the node: snapshots and backups carry a head and its parts.

use std::cell::Cell;
use std::sync::Arc;

use journey_customer::kernel::{CustomerState, TimelineSegment};
use journey_customer::profile::IdSegment;
use journey_customer::reporting::{Timeline, TimelineMarks};
use journey_types::{
    CustomerId, CustomerKey, Fingerprint, Generation, InstanceNumber, Sequence, Timestamp,
    WorkspaceId, take_varint, unzigzag, zigzag,
};

use super::part::{self, PartId};
use crate::error::CodecError;
use crate::wire::field::{Field, Plain};
use crate::wire::{Fault, Fields, ReadContext, Writer};

const NAME: &str = "packed customer";
/// The field with the number of the part that follows. A part's field number is its kind.
const PART_NUMBER: u32 = 11;
/// The field with the reason why a customer is parked. No part kind in a head uses this number or
/// `PART_NUMBER`.
const PARKED: u32 = 12;
/// Capacity that a thread's [`BUFFER`] keeps. Most customers are much smaller.
const BUFFER_SIZE_BYTES_MAX: usize = 16 * 1024;

thread_local! {
    /// The buffer in which customers are packed. Unlike a new one, it is usually in the CPU cache.
    static BUFFER: Cell<Vec<u8>> = const { Cell::new(Vec::new()) };
}

/// A customer's state, packed. Cheap to clone.
#[derive(Debug, Clone)]
pub struct PackedCustomer {
    bytes: Arc<[u8]>,
    segments: Option<Arc<Segments>>,
}

/// Segments that are not yet written to their own rows. All copies of the customer share them, and
/// so see when they are written.
#[derive(Debug)]
struct Segments {
    ids: Vec<Arc<IdSegment>>,
    decisions: Vec<Arc<TimelineSegment>>,
}

/// A summary of a customer that can be read without unpacking.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Outline {
    /// How many facts were applied.
    pub last_sequence: Sequence,
    /// The stamp of the last turn.
    pub stamp: Timestamp,
    /// The customer's next wake-up time.
    pub wake_at: Option<Timestamp>,
    /// The time of the oldest dead letter or quarantined command.
    pub incident_since: Option<Timestamp>,
    /// Whether effects have no outcome yet.
    pub has_open_effects: bool,
}

impl Outline {
    /// The outline of a state whose [`CustomerState::next_wake_at`] is known.
    #[must_use]
    pub fn of(state: &CustomerState, wake_at: Option<Timestamp>) -> Self {
        Self {
            last_sequence: state.last_sequence,
            stamp: state.stamp,
            wake_at,
            incident_since: state.incidents.oldest_since(),
            has_open_effects: !state.outbox.is_empty(),
        }
    }

    fn write(&self, out: &mut Writer<'_>) {
        out.bare_varint(self.last_sequence.get());
        write_instant(self.stamp, Timestamp::EPOCH, out);
        for instant in [self.wake_at, self.incident_since] {
            out.bare_varint(instant.map_or(0, |at| zigzag(at.since(self.stamp).ms()) + 1));
        }
        out.bare_varint(u64::from(self.has_open_effects));
    }
}

impl Segments {
    fn unwritten(
        ids: impl Iterator<Item = Arc<IdSegment>>,
        decisions: impl Iterator<Item = Arc<TimelineSegment>>,
    ) -> Option<Arc<Self>> {
        let ids: Vec<_> = ids.filter(|it| !it.is_written()).collect();
        let decisions: Vec<_> = decisions.filter(|it| !it.is_written()).collect();
        (ids.len() + decisions.len() > 0).then(|| Arc::new(Self { ids, decisions }))
    }
}

impl PackedCustomer {
    /// Packs a state, whose [`CustomerState::next_wake_at`] is known.
    #[must_use]
    pub fn of(state: &CustomerState, wake_at: Option<Timestamp>) -> Self {
        let (key, timeline) = (&state.key, &state.timeline);
        let mut out = Writer::reusing(Some(key), BUFFER.take());
        write_bytes(key.workspace.as_str().as_bytes(), &mut out);
        write_bytes(key.customer.as_str().as_bytes(), &mut out);
        Outline::of(state, wake_at).write(&mut out);
        out.bare_varint(state.dedupe.first_segment());
        out.bare_varint(state.generation.get());
        out.bare_varint(state.next_instance.get());
        out.bare_varint(state.dedupe.next_segment);
        out.bare_varint(state.dedupe.open.len() as u64);
        for (fingerprint, accepted_at) in &state.dedupe.open {
            out.raw(fingerprint.bytes());
            write_instant(*accepted_at, state.stamp, &mut out);
        }
        write_timeline(timeline, state.stamp, &mut out);
        state.incidents.parked.write(PARKED, &mut out);
        part::for_each_part(state, |part| {
            if part != PartId::Timeline {
                let (kind, number) = part.kind_and_number();
                number.write(PART_NUMBER, &mut out);
                out.message(u32::from(kind), |out| part::write_part(state, part, out));
            }
        });
        let buffer = out.into_bytes();
        let bytes = buffer.as_slice().into();
        if buffer.capacity() <= BUFFER_SIZE_BYTES_MAX {
            BUFFER.set(buffer);
        }
        Self {
            bytes,
            segments: Segments::unwritten(
                state.dedupe.segments_to_write().cloned(),
                timeline.segments_to_write().cloned(),
            ),
        }
    }

    /// Reads what [`Self::bytes`] returned for the customer with that key. Also returns the state,
    /// because unpacking is what validates the bytes.
    ///
    /// # Errors
    /// When the bytes are damaged, of a newer release or of another customer.
    pub fn read(bytes: &[u8], key: &CustomerKey) -> Result<(Self, CustomerState), CodecError> {
        let packed = Self {
            bytes: bytes.into(),
            segments: None,
        };
        let state = packed.unpack(key)?;
        Ok((packed, state))
    }

    /// Unpacks the state. The caller supplies the key, so that a long ID is allocated only once.
    ///
    /// # Errors
    /// When a part cannot be decoded. Its row would fail to decode too.
    pub fn unpack(&self, key: &CustomerKey) -> Result<CustomerState, CodecError> {
        let mut reader = Reader(&self.bytes);
        let mut state = CustomerState::new(key.clone());
        let malformed = || Fault::new("the header is malformed or of another customer").at(NAME, 0);
        reader.header(&mut state).ok_or_else(malformed)?;
        if let Some(segments) = &self.segments {
            state.dedupe.unwritten = segments.ids.clone().into();
            state.timeline.restore_segments(segments.decisions.clone());
        }
        let context = ReadContext {
            customer: Some(key),
            ..ReadContext::default()
        };
        read_parts(&mut state, Fields::new(reader.0, context))?;
        Ok(state)
    }

    /// Its workspace and its id, in the order of keys.
    #[must_use]
    pub fn address(&self) -> [&[u8]; 2] {
        self.peek(Reader::address)
    }

    /// The [`Self::address`] of the customer with that key.
    #[inline]
    #[must_use]
    pub fn address_of(key: &CustomerKey) -> [&[u8]; 2] {
        [key.workspace.as_str(), key.customer.as_str()].map(str::as_bytes)
    }

    /// Its key.
    #[must_use]
    #[expect(clippy::missing_panics_doc, reason = "it was packed from a key")]
    pub fn key(&self) -> CustomerKey {
        let texts = self.address().map(std::str::from_utf8);
        let [workspace, customer] = texts.map(|text| text.expect("it was a text"));
        CustomerKey {
            workspace: WorkspaceId::new(workspace).expect("it was a workspace"),
            customer: CustomerId::new(customer).expect("it was an id"),
        }
    }

    /// Its outline.
    #[must_use]
    pub fn outline(&self) -> Outline {
        self.peek(|reader| reader.address().and_then(|_| reader.outline()))
    }

    /// The lowest segment of event IDs that may have a row.
    #[must_use]
    pub fn first_segment(&self) -> u64 {
        self.peek(|reader| {
            reader.address()?;
            reader.outline()?;
            reader.number()
        })
    }

    /// Whether it holds event IDs or decisions that may still need rows of their own.
    #[must_use]
    pub const fn has_segments(&self) -> bool {
        self.segments.is_some()
    }

    fn peek<'a, T>(&'a self, read: impl FnOnce(&mut Reader<'a>) -> Option<T>) -> T {
        read(&mut Reader(&self.bytes)).expect("the header was packed or validated here")
    }

    /// The packed bytes.
    #[must_use]
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// About how many bytes it takes in memory.
    #[must_use]
    pub fn memory_size_bytes(&self) -> usize {
        /// The memory overhead of a segment.
        const SEGMENT_SIZE_BYTES: usize = 128;
        let segments = self.segments.iter().flat_map(|segments| {
            let ids = segments.ids.iter().map(|it| size_of_val(&it.ids[..]));
            ids.chain(segments.decisions.iter().map(|it| it.packed.len()))
        });
        let segments = segments.map(|size_bytes| SEGMENT_SIZE_BYTES + size_bytes);
        self.bytes.len() + segments.sum::<usize>()
    }

    /// Marks its event IDs and decisions as written to rows.
    pub fn mark_written(&self) {
        if let Some(segments) = &self.segments {
            segments.ids.iter().for_each(|it| it.mark_written());
            segments.decisions.iter().for_each(|it| it.mark_written());
        }
    }

    /// Releases the event IDs and decisions that are written to rows.
    pub fn let_go_of_written(&mut self) {
        self.segments = self.segments.take().and_then(|segments| {
            Segments::unwritten(
                segments.ids.iter().cloned(),
                segments.decisions.iter().cloned(),
            )
        });
    }
}

/// Skips the header of a packed customer. Returns its outline, and the bytes of its parts.
pub(super) fn split_parts(bytes: &[u8]) -> Option<(Outline, &[u8])> {
    let mut reader = Reader(bytes);
    reader.address()?;
    let outline = reader.outline()?;
    reader.skip_numbers(4)?;
    for _ in 0..reader.count::<usize>()? {
        reader.id(outline.stamp)?;
    }
    // The timeline has four numbers before its entries.
    reader.skip_numbers(4)?;
    reader.bytes()?;
    Some((outline, reader.0))
}

fn write_bytes(bytes: &[u8], out: &mut Writer<'_>) {
    out.bare_varint(bytes.len() as u64);
    out.raw(bytes);
}

/// Writes a timestamp as a delta from another.
fn write_instant(instant: Timestamp, from: Timestamp, out: &mut Writer<'_>) {
    out.bare_varint(zigzag(instant.since(from).ms()));
}

fn write_timeline(timeline: &Timeline, stamp: Timestamp, out: &mut Writer<'_>) {
    let marks = timeline.marks();
    out.bare_varint(timeline.len() as u64);
    out.bare_varint(u64::from(marks.n_closed));
    out.bare_varint(marks.next_segment);
    write_instant(marks.complete_since, stamp, out);
    write_bytes(timeline.packed(), out);
}

fn read_parts(state: &mut CustomerState, mut fields: Fields<'_>) -> Result<(), CodecError> {
    let mut number = 0;
    while let Some((field, wire)) = fields.next(NAME)? {
        let at = |fault: Fault| fault.at(NAME, field);
        match field {
            PARKED => state.incidents.parked = Some(Plain::take(wire).map_err(at)?),
            PART_NUMBER => number = wire.varint().map_err(at)?,
            kind => {
                let number = std::mem::take(&mut number);
                let part = u8::try_from(kind)
                    .ok()
                    .and_then(|it| PartId::of(it, number));
                let message = NAME;
                let part = part.ok_or(CodecError::UnknownKind { message, kind })?;
                part::read_part(state, part, wire.fields().map_err(at)?)?;
            }
        }
    }
    Ok(())
}

/// Reads the header that [`PackedCustomer::of`] wrote.
struct Reader<'a>(&'a [u8]);

impl<'a> Reader<'a> {
    /// Reads everything before the parts into a blank state of the same customer.
    fn header(&mut self, state: &mut CustomerState) -> Option<()> {
        if self.address()? != PackedCustomer::address_of(&state.key) {
            return None;
        }
        let outline = self.outline()?;
        (state.last_sequence, state.stamp) = (outline.last_sequence, outline.stamp);
        // The first segment follows from the parts.
        self.number()?;
        state.generation = Generation::new(self.number()?);
        state.next_instance = InstanceNumber::new(self.number()?);
        state.dedupe.next_segment = self.number()?;
        let n_open = self.count::<usize>().filter(|it| *it <= self.0.len())?;
        // Most turns add one ID.
        let mut open = Vec::with_capacity(n_open + 1);
        for _ in 0..n_open {
            open.push(self.id(outline.stamp)?);
        }
        state.dedupe.open = open;
        state.timeline = self.timeline(outline.stamp)?;
        Some(())
    }

    #[inline]
    fn number(&mut self) -> Option<u64> {
        // Most numbers take one byte, and the compiler does not inline the general case.
        if let [number @ ..0x80, rest @ ..] = self.0 {
            self.0 = rest;
            return Some(u64::from(*number));
        }
        take_varint(&mut self.0).ok()
    }

    fn skip_numbers(&mut self, n_numbers: usize) -> Option<()> {
        (0..n_numbers).try_for_each(|_| self.number().map(drop))
    }

    fn count<T: TryFrom<u64>>(&mut self) -> Option<T> {
        T::try_from(self.number()?).ok()
    }

    fn bytes(&mut self) -> Option<&'a [u8]> {
        let size_bytes: usize = self.count()?;
        self.0.split_off(..size_bytes)
    }

    fn address(&mut self) -> Option<[&'a [u8]; 2]> {
        Some([self.bytes()?, self.bytes()?])
    }

    fn instant(&mut self, from: Timestamp) -> Option<Timestamp> {
        Some(shifted(from, self.number()?))
    }

    fn outline(&mut self) -> Option<Outline> {
        let last_sequence = Sequence::new(self.number()?);
        let stamp = self.instant(Timestamp::EPOCH)?;
        let if_any = |number: u64| Some(shifted(stamp, number.checked_sub(1)?));
        Some(Outline {
            last_sequence,
            stamp,
            wake_at: if_any(self.number()?),
            incident_since: if_any(self.number()?),
            has_open_effects: self.number()? > 0,
        })
    }

    fn id(&mut self, stamp: Timestamp) -> Option<(Fingerprint, Timestamp)> {
        let (fingerprint, rest) = self.0.split_first_chunk()?;
        self.0 = rest;
        Some((Fingerprint::from_bytes(*fingerprint), self.instant(stamp)?))
    }

    fn timeline(&mut self, stamp: Timestamp) -> Option<Timeline> {
        let n_entries = self.count()?;
        let marks = TimelineMarks {
            n_closed: self.count()?,
            next_segment: self.number()?,
            complete_since: self.instant(stamp)?,
        };
        Some(Timeline::from_memory(self.bytes()?, n_entries, marks))
    }
}

/// Reverses [`write_instant`].
fn shifted(from: Timestamp, distance: u64) -> Timestamp {
    Timestamp::from_unix_ms(from.unix_ms().saturating_add(unzigzag(distance)))
}
