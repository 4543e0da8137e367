//! The parts in which a customer's state is stored. One line per part gives its number and its
//! field in the state.

use std::cmp::Ordering;
use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::sync::Arc;

use bytes::Bytes;
use journey_customer::identity::Identity;
use journey_customer::insight::{Care, Learning};
use journey_customer::journeys::{
    Conditions, Instance, Instances, Journeys, Overrides, ScheduleTimer,
};
use journey_customer::kernel::{CustomerState, Part, PausedTurn};
use journey_customer::messaging::{Addresses, Contact, Outbox};
use journey_customer::profile::{
    DedupeChunk, Deletion, EventSummaries, EventSummary, History, Interest, Profile,
};
use journey_model::RunCursor;
use journey_types::{EffectKey, InstanceNumber, Sequence};

use crate::error::CodecError;
use crate::stored;
use crate::wire::field::{Field, Plain, present};
use crate::wire::message::{Message, message};
use crate::wire::places::Place as _;
use crate::wire::{Fault, Fields, Wire, Writer};

/// How many bytes [`PartId::to_bytes`] returns.
pub const PART_ID_SIZE_BYTES: usize = 9;

macro_rules! parts {
    (
        one { $($one_number:literal => $one:ident $one_name:literal = $($one_path:ident).+,)* }
        many { $($many_number:literal => $many:ident($key:ty) $many_name:literal = $($many_path:ident).+,)* }
    ) => {
        /// Names one part of a customer.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
        pub enum PartId {
            $(#[doc = concat!("The ", $one_name, ".")] $one,)*
            $(#[doc = concat!("One ", $many_name, ", by its number.")] $many($key),)*
            /// Event IDs for deduplication, by segment number. No head refers to them: they are
            /// stored in their own table, and are included when the whole customer is transferred.
            IdSegment(u64),
            /// Decisions of the timeline or earlier messages, by number of their segment, likewise.
            TimelineSegment(u64),
        }

        impl PartId {
            pub(super) fn kind_and_number(self) -> (u8, u64) {
                match self {
                    $(Self::$one => ($one_number, 0),)*
                    $(Self::$many(key) => ($many_number, Key::to_number(key)),)*
                    Self::IdSegment(number) => (ID_SEGMENT, number),
                    Self::TimelineSegment(number) => (TIMELINE_SEGMENT, number),
                }
            }

            pub(super) fn of(kind: u8, number: u64) -> Option<Self> {
                match kind {
                    $($one_number => (number == 0).then_some(Self::$one),)*
                    $($many_number => Some(Self::$many(Key::from_number(number))),)*
                    ID_SEGMENT => Some(Self::IdSegment(number)),
                    TIMELINE_SEGMENT => Some(Self::TimelineSegment(number)),
                    _ => None,
                }
            }
        }

        impl fmt::Display for PartId {
            fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
                match self {
                    $(Self::$one => formatter.write_str($one_name),)*
                    $(Self::$many(key) => write!(formatter, "{} {key}", $many_name),)*
                    Self::IdSegment(number) => write!(formatter, "segment of event ids {number}"),
                    Self::TimelineSegment(number) => write!(formatter, "segment of decisions {number}"),
                }
            }
        }

        /// Names the parts that a customer has, in the order of the list above.
        pub(super) fn for_each_part(state: &CustomerState, mut take: impl FnMut(PartId)) {
            $(if OneRow::is_there(&state.$($one_path).+) {
                take(PartId::$one);
            })*
            $(ManyRows::keys(&state.$($many_path).+).map(PartId::$many).for_each(&mut take);)*
        }

        pub(super) fn write_part(state: &CustomerState, part: PartId, out: &mut Writer<'_>) {
            match part {
                $(PartId::$one => state.$($one_path).+.write_row(out),)*
                $(PartId::$many(key) => state.$($many_path).+.write_row(key, out),)*
                PartId::IdSegment(_) | PartId::TimelineSegment(_) => {}
            }
        }

        /// Decodes a part into a state that already has the preceding parts.
        pub(super) fn decode_part(
            state: &mut CustomerState,
            part: PartId,
            bytes: &[u8],
        ) -> Result<(), CodecError> {
            let customer = state.key.clone();
            let name = match part {
                $(PartId::$one => stringify!($one),)*
                $(PartId::$many(_) => stringify!($many),)*
                PartId::IdSegment(_) | PartId::TimelineSegment(_) => return Ok(()),
            };
            read_part(state, part, stored::fields(bytes, name, Some(&customer))?)
        }

        /// The same from what [`write_part`] wrote.
        pub(super) fn read_part(
            state: &mut CustomerState,
            part: PartId,
            fields: Fields<'_>,
        ) -> Result<(), CodecError> {
            match part {
                $(PartId::$one => state.$($one_path).+.read_row(fields),)*
                $(PartId::$many(key) => state.$($many_path).+.read_row(key, fields),)*
                PartId::IdSegment(_) | PartId::TimelineSegment(_) => Ok(()),
            }
        }
    };
}

const ID_SEGMENT: u8 = 11;
const TIMELINE_SEGMENT: u8 = 12;

parts! {
    one {
        1 => Profile "profile" = profile,
        2 => History "history" = history,
        3 => Journeys "journeys" = journeys,
        4 => Outbox "outbox" = outbox,
        5 => Timeline "timeline" = timeline,
        6 => PausedTurn "paused turn" = paused_turn,
        13 => Contact "contact" = contact,
        14 => Standing "standing conditions" = conditions,
        15 => Steering "steering" = overrides,
        16 => Identity "identity" = identity,
        17 => Care "care" = care,
        18 => Learning "learning" = learning,
        19 => Addresses "addresses" = addresses,
        20 => Summaries "event summaries" = summaries,
    }
    many {
        7 => Instance(InstanceNumber) "instance" = instances,
        8 => DedupeChunk(u64) "chunk of event ids" = dedupe.chunks,
        9 => DeadLetter(EffectKey) "dead letter" = incidents.dead_letters,
        10 => Quarantined(Sequence) "quarantined command" = incidents.quarantined,
    }
}

/// Ordered by kind number, so kinds added later sort last.
impl Ord for PartId {
    fn cmp(&self, other: &Self) -> Ordering {
        self.kind_and_number().cmp(&other.kind_and_number())
    }
}

impl PartialOrd for PartId {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartId {
    /// Its encoding in a row key, which preserves the order of `Ord`.
    #[must_use]
    pub fn to_bytes(self) -> [u8; PART_ID_SIZE_BYTES] {
        let (kind, number) = self.kind_and_number();
        let mut bytes = [kind; PART_ID_SIZE_BYTES];
        bytes[1..].copy_from_slice(&number.to_be_bytes());
        bytes
    }

    /// Reverses [`Self::to_bytes`]. Returns `None` for an invalid part ID.
    #[must_use]
    pub fn from_bytes(bytes: [u8; PART_ID_SIZE_BYTES]) -> Option<Self> {
        let [kind, number @ ..] = bytes;
        Self::of(kind, u64::from_be_bytes(number))
    }
}

/// The parts that a customer has.
pub(super) fn parts_of(state: &CustomerState) -> Vec<PartId> {
    let mut parts = Vec::new();
    for_each_part(state, |part| parts.push(part));
    parts
}

/// The bytes of one of the customer's parts.
pub(super) fn encode_part(state: &CustomerState, part: PartId) -> Bytes {
    stored::encode(Some(&state.key), |out| write_part(state, part, out))
}

/// Adds a part to the input of a customer's hash. The timeline affects no decision and is omitted.
pub(super) fn write_hashed<'c>(
    part: PartId,
    out: &mut Writer<'c>,
    write_fields: impl FnOnce(&mut Writer<'c>),
) {
    if part != PartId::Timeline {
        let (kind, number) = part.kind_and_number();
        out.message(u32::from(kind), |out| {
            number.write(1, out);
            out.message(2, write_fields);
        });
    }
}

/// Distinguishes parts of the same kind.
trait Key {
    fn to_number(self) -> u64;
    fn from_number(number: u64) -> Self;
}

impl Key for u64 {
    fn to_number(self) -> u64 {
        self
    }

    fn from_number(number: u64) -> Self {
        number
    }
}

impl Key for InstanceNumber {
    fn to_number(self) -> u64 {
        self.get()
    }

    fn from_number(number: u64) -> Self {
        Self::new(number)
    }
}

impl Key for EffectKey {
    fn to_number(self) -> u64 {
        self.to_bits()
    }

    fn from_number(number: u64) -> Self {
        Self::from_bits(number)
    }
}

impl Key for Sequence {
    fn to_number(self) -> u64 {
        self.get()
    }

    fn from_number(number: u64) -> Self {
        Self::new(number)
    }
}

/// A part that is one row.
pub(super) trait OneRow {
    fn is_there(&self) -> bool;
    fn write_row(&self, out: &mut Writer<'_>);
    fn read_row(&mut self, fields: Fields<'_>) -> Result<(), CodecError>;
}

/// A part with one row per item.
trait ManyRows {
    type Key;
    fn keys(&self) -> impl Iterator<Item = Self::Key>;
    fn write_row(&self, key: Self::Key, out: &mut Writer<'_>);
    fn read_row(&mut self, key: Self::Key, fields: Fields<'_>) -> Result<(), CodecError>;
}

message! {
    Profile as "Profile" {
        1 => traits,
        2 => lifecycle,
        4 => set_at,
        5 => deleted,
        6 => interests,
        7 => sources,
    }
}

message! { EventSummaries as "EventSummaries" {
    1 => by_name,
    2 => overflow,
    3 => overflow_last,
}}

/// Omitted if empty, because stored format 4 lacks the field.
impl Field for Part<EventSummaries> {
    fn write(&self, number: u32, out: &mut Writer<'_>) {
        if self.is_there() {
            (**self).put(number, out);
        }
    }

    fn read(slot: &mut Option<Self>, wire: Wire<'_>) -> Result<(), Fault> {
        *slot = Some(EventSummaries::take(wire)?.into());
        Ok(())
    }

    fn absent() -> Option<Self> {
        Some(Self::default())
    }
}

message! { EventSummary as "EventSummary" {
    1 => n_events,
    2 => first,
    3 => last,
    4 => last_past,
    5 => imported_through,
}}

message! {
    Interest as "Interest" {
        1 => weight,
        2 => told_at,
    }
}

message! {
    Deletion as "Deletion" {
        1 => deleted_at,
        2 => until,
    }
}

message! {
    Journeys as "Journeys" {
        1 => memories,
        2 => watched_goals,
        10 => pending,
        11 => reported_failures,
        3 => timers,
    }
}

message! {
    ScheduleTimer as "ScheduleTimer" {
        1 => key,
        2 => cursor,
        3 => due_at,
    }
}

message! {
    RunCursor as "RunCursor" {
        1 => since,
        2 => local_time,
        3 => year,
    }
}

/// Parts that are messages.
macro_rules! messages {
    ($($part:ty),*) => {$(
        impl OneRow for Part<$part> {
            fn is_there(&self) -> bool {
                *self != Self::default()
            }

            fn write_row(&self, out: &mut Writer<'_>) {
                self.write_fields(out);
            }

            fn read_row(&mut self, fields: Fields<'_>) -> Result<(), CodecError> {
                *self = <$part>::read_fields(fields)?.into();
                Ok(())
            }
        }
    )*};
}
messages!(
    Profile,
    Journeys,
    Contact,
    Conditions,
    Overrides,
    Identity,
    Care,
    Learning,
    Addresses,
    EventSummaries
);

/// Parts that are maps, which are the one field of their message.
macro_rules! maps {
    ($($part:ty as $name:literal),*) => {$(
        impl OneRow for Part<$part> {
            fn is_there(&self) -> bool {
                !self.is_empty()
            }

            fn write_row(&self, out: &mut Writer<'_>) {
                Field::write(&**self, 1, out);
            }

            fn read_row(&mut self, mut fields: Fields<'_>) -> Result<(), CodecError> {
                let mut read = None;
                while let Some((field, wire)) = fields.next($name)? {
                    if field != 1 {
                        return Err(CodecError::UnknownField { message: $name, field });
                    }
                    <$part as Field>::read(&mut read, wire).map_err(|fault| fault.at($name, field))?;
                }
                *self = present::<$part>(read, $name, 1)?.into();
                Ok(())
            }
        }
    )*};
}
maps!(History as "History", Outbox as "Outbox");

impl OneRow for Option<Arc<PausedTurn>> {
    fn is_there(&self) -> bool {
        self.is_some()
    }

    fn write_row(&self, out: &mut Writer<'_>) {
        if let Some(paused) = self {
            paused.write_fields(out);
        }
    }

    fn read_row(&mut self, fields: Fields<'_>) -> Result<(), CodecError> {
        *self = Some(Arc::new(PausedTurn::read_fields(fields)?));
        Ok(())
    }
}

impl ManyRows for Part<Instances> {
    type Key = InstanceNumber;

    fn keys(&self) -> impl Iterator<Item = InstanceNumber> {
        Instances::keys(self).copied()
    }

    fn write_row(&self, key: InstanceNumber, out: &mut Writer<'_>) {
        if let Some(instance) = self.get(&key) {
            instance.write_fields(out);
        }
    }

    fn read_row(&mut self, key: InstanceNumber, fields: Fields<'_>) -> Result<(), CodecError> {
        self.insert(key, Arc::new(Instance::read_fields(fields)?));
        Ok(())
    }
}

/// Items keyed by the fact that created them.
impl<K: Ord + Copy, T: Message> ManyRows for BTreeMap<K, Arc<T>> {
    type Key = K;

    fn keys(&self) -> impl Iterator<Item = K> {
        Self::keys(self).copied()
    }

    fn write_row(&self, key: K, out: &mut Writer<'_>) {
        if let Some(thing) = self.get(&key) {
            thing.write_fields(out);
        }
    }

    fn read_row(&mut self, key: K, fields: Fields<'_>) -> Result<(), CodecError> {
        self.insert(key, Arc::new(T::read_fields(fields)?));
        Ok(())
    }
}

impl ManyRows for VecDeque<Arc<DedupeChunk>> {
    type Key = u64;

    fn keys(&self) -> impl Iterator<Item = u64> {
        self.iter().map(|chunk| chunk.number)
    }

    fn write_row(&self, key: u64, out: &mut Writer<'_>) {
        if let Some(chunk) = self.iter().find(|chunk| chunk.number == key) {
            chunk.write_fields(out);
        }
    }

    fn read_row(&mut self, key: u64, fields: Fields<'_>) -> Result<(), CodecError> {
        let mut chunk = DedupeChunk::read_fields(fields)?;
        chunk.number = key;
        self.push_back(Arc::new(chunk));
        Ok(())
    }
}

impl Plain for PartId {
    fn put(&self, number: u32, out: &mut Writer<'_>) {
        let (kind, of_kind) = self.kind_and_number();
        out.message(number, |out| {
            kind.write(1, out);
            of_kind.write(2, out);
        });
    }

    fn take(wire: Wire<'_>) -> Result<Self, Fault> {
        const MESSAGE: &str = "PartId";
        let mut fields = wire.fields()?;
        let (mut kind, mut of_kind) = (None, None);
        while let Some((number, wire)) = fields.next(MESSAGE).map_err(Fault::Inside)? {
            match number {
                1 => Field::read(&mut kind, wire)?,
                2 => Field::read(&mut of_kind, wire)?,
                other => return Err(Fault::new(format!("unknown field {other} of a part's id"))),
            }
        }
        let kind = present(kind, MESSAGE, 1).map_err(Fault::Inside)?;
        let of_kind = present(of_kind, MESSAGE, 2).map_err(Fault::Inside)?;
        Self::of(kind, of_kind)
            .ok_or_else(|| Fault::new(format!("there is no part {kind}/{of_kind}")))
    }
}

#[cfg(test)]
mod tests;
