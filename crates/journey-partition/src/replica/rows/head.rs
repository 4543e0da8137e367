//! A customer's head row: the index fields, followed by the whole customer or a list of its parts.
//!
//! ```text
//!   format (1), kind (1), mark (8), due (8), filed at (8), incident since (8), first segment (8),
//!   open effects (1), form (1), body
//!
//!   form 0   the whole customer: length (4) and head, then ID (9), length (4) and bytes per part
//!   form 1   head; the parts are stored in separate rows
//!   form 2   empty; the head is too long and is stored like a part
//!   form 3   a `PackedCustomer`: the whole customer; only in trees that store blocks
//! ```
//!
//! The storage layer reads `filed at` too, to find the timer rows of a slot when it renews its key.

use bytes::{Buf as _, Bytes};
use journey_codec::{PART_ID_SIZE_BYTES, PackedCustomer, PartId};
use journey_customer::kernel::CustomerState;
use journey_types::{Lsn, Timestamp};

const FORMAT_VERSION: u8 = 1;
const LIVING: u8 = 1;
const INLINE: u8 = 0;
const PACKED: u8 = 3;
const NEVER: u64 = u64::MAX;
const HEADER_SIZE_BYTES: usize = 1 + 1 + 8 + 8 + 8 + 8 + 8 + 1 + 1;
const LENGTH_SIZE_BYTES: usize = 4;

/// The fields of a head row that identify its related rows, and the last entry that it reflects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::replica) struct HeadIndex {
    pub(in crate::replica) mark: Lsn,
    /// The due time of the customer's earliest timer.
    pub(in crate::replica) due_at: Option<Timestamp>,
    /// The time in its timer row's key: `due_at` or earlier. Beyond the horizon, there is no row.
    pub(in crate::replica) filed_at: Option<Timestamp>,
    pub(in crate::replica) incident_since: Option<Timestamp>,
    /// The lowest segment of event ids that may have a row.
    pub(in crate::replica) first_segment: u64,
    pub(in crate::replica) has_open_effects: bool,
}

/// The storage layout of a customer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::replica) enum Form {
    Inline,
    Parts,
    LongHead,
    Packed,
}

impl Form {
    /// Whether the head row contains the whole customer.
    pub(super) const fn is_whole(self) -> bool {
        matches!(self, Self::Inline | Self::Packed)
    }
}

/// The cached metadata of a customer's rows. It saves reading the head row before rewriting it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::replica) struct Written {
    pub(in crate::replica) index: HeadIndex,
    pub(in crate::replica) form: Form,
}

/// A head row with a parsed header and an encoded body.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct HeadRow {
    pub(super) index: HeadIndex,
    pub(super) form: Form,
    pub(super) body: Bytes,
}

impl HeadIndex {
    pub(in crate::replica) fn of(state: &CustomerState, mark: Lsn) -> Self {
        let due_at = state.next_wake_at();
        Self {
            mark,
            due_at,
            filed_at: due_at,
            incident_since: state.incidents.oldest_since(),
            first_segment: state.dedupe.first_segment(),
            has_open_effects: !state.outbox.is_empty(),
        }
    }

    fn of_packed(packed: &PackedCustomer, mark: Lsn) -> Self {
        let outline = packed.outline();
        Self {
            mark,
            due_at: outline.wake_at,
            filed_at: outline.wake_at,
            incident_since: outline.incident_since,
            first_segment: packed.first_segment(),
            has_open_effects: outline.has_open_effects,
        }
    }

    /// Keeps the old timer row if its time is after `far` and not after the due time. This avoids
    /// moving the row whenever a distant timer is postponed.
    pub(super) fn file_as(&mut self, old: &Self, far: Timestamp) {
        let stays = old
            .filed_at
            .filter(|at| *at > far && Some(*at) <= self.due_at);
        self.filed_at = stays.or(self.due_at);
    }

    /// A head row with this index and no customer.
    #[cfg(test)]
    pub(in crate::replica) fn empty_row(self) -> Vec<u8> {
        HeadRow::new(self, Form::Packed, Bytes::new()).to_bytes()
    }

    /// Whether the timer is indexed before its due time.
    pub(in crate::replica) fn is_filed_early(&self) -> bool {
        self.filed_at < self.due_at
    }

    pub(super) fn calls_for_the_same(&self, other: &Self) -> bool {
        self.filed_at == other.filed_at
            && self.incident_since == other.incident_since
            && self.has_open_effects == other.has_open_effects
    }
}

/// The ID and encoded bytes of a part.
pub(super) type PartBytes<'a> = (PartId, &'a [u8]);

impl HeadRow {
    pub(super) const fn new(index: HeadIndex, form: Form, body: Bytes) -> Self {
        Self { index, form, body }
    }

    /// The whole customer in one row.
    pub(super) fn inline(index: HeadIndex, head: &[u8], parts: &[(PartId, Bytes)]) -> Self {
        let size_bytes = head.len() + parts.iter().map(|(_, bytes)| bytes.len()).sum::<usize>();
        let mut body = Vec::with_capacity(Self::inline_size_bytes(size_bytes, parts.len()));
        push_led_by_length(&mut body, head);
        for (part, bytes) in parts {
            body.extend(part.to_bytes());
            push_led_by_length(&mut body, bytes);
        }
        Self::new(index, Form::Inline, Bytes::from(body))
    }

    /// The whole customer in one row, in the form that the cache holds.
    pub(super) fn packed(packed: &PackedCustomer, mark: Lsn) -> Self {
        let body = Bytes::copy_from_slice(packed.bytes());
        Self::new(HeadIndex::of_packed(packed, mark), Form::Packed, body)
    }

    /// The size of an inline row whose head and parts total `size_bytes`.
    pub(super) const fn inline_size_bytes(size_bytes: usize, n_parts: usize) -> usize {
        let overhead = (n_parts + 1) * LENGTH_SIZE_BYTES + n_parts * PART_ID_SIZE_BYTES;
        HEADER_SIZE_BYTES + overhead + size_bytes
    }

    pub(super) fn size_bytes(&self) -> usize {
        HEADER_SIZE_BYTES + self.body.len()
    }

    pub(super) fn to_bytes(&self) -> Vec<u8> {
        let mut row = Vec::with_capacity(self.size_bytes());
        push_header(&mut row, &self.index, self.form);
        row.extend_from_slice(&self.body);
        row
    }

    /// Parses a row. The error describes why it is invalid.
    pub(super) fn parse(row: impl Into<Bytes>) -> Result<Self, String> {
        let mut row: Bytes = row.into();
        if row.len() < HEADER_SIZE_BYTES {
            return Err(format!("it is too short ({} bytes)", row.len()));
        }
        let (version, kind) = (row.get_u8(), row.get_u8());
        if version != FORMAT_VERSION {
            return Err(format!(
                "it has format {version}, and this release reads format {FORMAT_VERSION}"
            ));
        }
        if kind != LIVING {
            return Err(format!("its kind {kind} is not known"));
        }
        let mark = Lsn::new(row.get_u64());
        let due_at = instant(row.get_u64())?;
        let filed_at = instant(row.get_u64())?;
        if filed_at.is_some() != due_at.is_some() || filed_at > due_at {
            return Err("its timer row does not match its timer".to_owned());
        }
        let incident_since = instant(row.get_u64())?;
        let first_segment = row.get_u64();
        let has_open_effects = row.get_u8() != 0;
        let form = match row.get_u8() {
            INLINE => Form::Inline,
            1 => Form::Parts,
            2 => Form::LongHead,
            PACKED => Form::Packed,
            form => return Err(format!("its form {form} is not known")),
        };
        let index = HeadIndex {
            mark,
            due_at,
            filed_at,
            incident_since,
            first_segment,
            has_open_effects,
        };
        Ok(Self::new(index, form, row))
    }

    /// Splits an inline row into its head and parts.
    pub(super) fn whole(&self) -> Result<(&[u8], Vec<PartBytes<'_>>), String> {
        let mut body = &self.body[..];
        let head = take_led_by_length(&mut body)?;
        let mut parts = Vec::with_capacity(8);
        while !body.is_empty() {
            let name = body.split_first_chunk::<PART_ID_SIZE_BYTES>();
            let (name, rest) = name.ok_or("a part's name is truncated")?;
            body = rest;
            let part = PartId::from_bytes(*name).ok_or("a part has an unknown name")?;
            parts.push((part, take_led_by_length(&mut body)?));
        }
        Ok((head, parts))
    }
}

/// Whether a head row contains the whole customer.
pub(in crate::replica) fn is_whole(row: &[u8]) -> bool {
    matches!(row.get(HEADER_SIZE_BYTES - 1), Some(&(INLINE | PACKED)))
}

/// The bytes of the [`PackedCustomer`] in a head row, if the row has that form.
pub(in crate::replica) fn packed_bytes(row: &[u8]) -> Option<&[u8]> {
    let (header, body) = row.split_at_checked(HEADER_SIZE_BYTES)?;
    matches!(header, [FORMAT_VERSION, LIVING, .., PACKED]).then_some(body)
}

/// Encodes the same row as [`HeadRow::inline`], without an intermediate buffer.
pub(super) fn inline_bytes(index: &HeadIndex, head: &[u8], parts: &[(PartId, Bytes)]) -> Vec<u8> {
    let size_bytes = head.len() + parts.iter().map(|(_, bytes)| bytes.len()).sum::<usize>();
    let mut row = Vec::with_capacity(HeadRow::inline_size_bytes(size_bytes, parts.len()));
    push_header(&mut row, index, Form::Inline);
    push_led_by_length(&mut row, head);
    for (part, bytes) in parts {
        row.extend(part.to_bytes());
        push_led_by_length(&mut row, bytes);
    }
    row
}

fn push_header(row: &mut Vec<u8>, index: &HeadIndex, form: Form) {
    row.extend([FORMAT_VERSION, LIVING]);
    row.extend(index.mark.get().to_be_bytes());
    row.extend(instant_bytes(index.due_at));
    row.extend(instant_bytes(index.filed_at));
    row.extend(instant_bytes(index.incident_since));
    row.extend(index.first_segment.to_be_bytes());
    row.push(u8::from(index.has_open_effects));
    row.push(match form {
        Form::Inline => INLINE,
        Form::Parts => 1,
        Form::LongHead => 2,
        Form::Packed => PACKED,
    });
}

fn instant_bytes(instant: Option<Timestamp>) -> [u8; 8] {
    let ms = instant.map_or(NEVER, |instant| instant.unix_ms().unsigned_abs());
    ms.to_be_bytes()
}

fn instant(ms: u64) -> Result<Option<Timestamp>, String> {
    match ms {
        NEVER => Ok(None),
        ms => timestamp(ms)
            .map(Some)
            .ok_or_else(|| "one of its timestamps is out of range".to_owned()),
    }
}

fn timestamp(ms: u64) -> Option<Timestamp> {
    let ms = i64::try_from(ms).ok()?;
    let timestamp = Timestamp::from_unix_ms(ms);
    (timestamp.unix_ms() == ms).then_some(timestamp)
}

fn push_led_by_length(row: &mut Vec<u8>, bytes: &[u8]) {
    let length = u32::try_from(bytes.len()).expect("what goes into a row is short");
    row.extend(length.to_be_bytes());
    row.extend_from_slice(bytes);
}

fn take_led_by_length<'a>(row: &mut &'a [u8]) -> Result<&'a [u8], String> {
    let length = row.split_first_chunk::<LENGTH_SIZE_BYTES>();
    let (length, rest) = length.ok_or("a length is truncated")?;
    let length = usize::try_from(u32::from_be_bytes(*length)).map_err(|error| error.to_string())?;
    let taken = rest.split_at_checked(length);
    let (taken, rest) =
        taken.ok_or_else(|| format!("{length} bytes are expected, but {} remain", rest.len()))?;
    *row = rest;
    Ok(taken)
}

#[cfg(test)]
mod tests;
