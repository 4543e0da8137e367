//! Encodes journal entries, and builds batches incrementally.

use std::sync::Arc;

use bytes::Bytes;
use journey_customer::kernel::{Fact, FactBody};
use journey_types::{BatchNumber, CustomerEvent, CustomerKey, Sequence, SessionId, Timestamp};
use smallvec::SmallVec;

use crate::error::CodecError;
use crate::journal::{
    BackupMarked, Batch, CatalogAdopted, JournalEntry, Record, SessionOpened, Turn,
};
use crate::stored;
use crate::wire::field::{Field, Plain, present};
use crate::wire::message::{Kinds, Message, kinds, message};
use crate::wire::{Fields, ReadContext, Writer};

/// The field of [`Batch`] that holds its records.
const RECORDS: u32 = 3;
/// The kind of a [`JournalEntry`] that is a batch.
const BATCH: u32 = 2;
/// The field of a fact with the stamp, where it is not the turn's.
const FACT_STAMP: u32 = 100;
/// The field of a fact with the sequence, where it is not one after the last.
const FACT_SEQUENCE: u32 = 101;

/// The bytes of an entry.
#[must_use]
pub fn encode_entry(entry: &JournalEntry) -> Bytes {
    stored::encode(None, |out| entry.write_fields(out))
}

/// Reads an entry.
///
/// # Errors
/// [`CodecError`] when the bytes are damaged or of a newer release.
pub fn decode_entry(bytes: &[u8]) -> Result<JournalEntry, CodecError> {
    JournalEntry::read_fields(stored::fields(bytes, JournalEntry::NAME, None)?)
}

/// The bytes that a record adds to its batch. Costs about as much as encoding it: [`BatchWriter`]
/// knows its size without encoding twice.
#[must_use]
pub fn record_size_bytes(record: &Record) -> usize {
    let mut out = Writer::default();
    record.put(RECORDS, &mut out);
    out.len()
}

/// A batch that is encoded while it is filled, so that its exact size is known at every moment.
#[derive(Debug)]
pub struct BatchWriter {
    records: Writer<'static>,
    session: SessionId,
    number: BatchNumber,
    n_records: usize,
}

impl BatchWriter {
    /// An empty batch with that number in that session.
    #[must_use]
    pub fn new(session: SessionId, number: BatchNumber) -> Self {
        Self::with_capacity(session, number, 0)
    }

    /// The same, with room for this many bytes of records.
    #[must_use]
    pub fn with_capacity(session: SessionId, number: BatchNumber, size_bytes: usize) -> Self {
        Self {
            records: Writer::with_room(None, size_bytes),
            session,
            number,
            n_records: 0,
        }
    }

    /// Appends a record.
    pub fn push(&mut self, record: &Record) {
        record.put(RECORDS, &mut self.records);
        self.n_records += 1;
    }

    /// How many records it has.
    #[must_use]
    pub const fn n_records(&self) -> usize {
        self.n_records
    }

    /// How many bytes its records take.
    #[must_use]
    pub fn size_bytes(&self) -> usize {
        self.records.len()
    }

    /// Returns the same bytes as [`encode_entry`] for this batch.
    #[must_use]
    pub fn finish(self) -> Bytes {
        let mut place = Writer::new(None);
        self.session.write(1, &mut place);
        self.number.write(2, &mut place);
        let (place, records) = (place.into_bytes(), self.records.into_bytes());
        stored::encode(None, |out| out.length_led_parts(BATCH, &[&place, &records]))
    }
}

kinds! {
    JournalEntry as "JournalEntry" {
        newtypes {
            1 => SessionOpened,
            2 => Batch,
        }
    }
}

/// A token is random: a varint of it would take ten bytes.
impl Message for SessionOpened {
    const NAME: &'static str = "SessionOpened";

    fn write_fields(&self, out: &mut Writer<'_>) {
        out.fixed64(1, self.opener);
    }

    fn read_fields(mut fields: Fields<'_>) -> Result<Self, CodecError> {
        let message = Self::NAME;
        let mut opener = 0;
        while let Some((field, wire)) = fields.next(message)? {
            if field != 1 {
                return Err(CodecError::UnknownField { message, field });
            }
            opener = wire.fixed64().map_err(|fault| fault.at(message, field))?;
        }
        Ok(Self { opener })
    }
}

message! {
    Batch as "Batch" {
        1 => session,
        2 => number,
        3 => records,
    }
}

kinds! {
    Record as "Record" {
        newtypes {
            1 => Turn,
            2 => CatalogAdopted,
            4 => BackupMarked,
            10 => Advanced,
            11 => Taken,
            12 => Move,
        }
    }
}

message! {
    BackupMarked as "BackupMarked" {
        1 => mark,
    }
}

message! {
    CatalogAdopted as "CatalogAdopted" {
        1 => stamp,
        2 => revision,
        3 => digest,
        5 => n_sweeps,
        6 => stored_format,
        7 => retired,
        8 => waves,
        9 => has_backfilled,
        20 => report_retention,
    }
}

impl Message for Turn {
    const NAME: &'static str = "Turn";

    fn write_fields(&self, out: &mut Writer<'_>) {
        let Self { customer, events } = self;
        customer.put(1, out);
        let Some(first) = events.first() else { return };
        first.stamp.write(2, out);
        first.sequence.write(3, out);
        let facts_at = out.len();
        let shared_at = out.within(customer, |out| {
            out.shared_events = Some(SmallVec::new());
            let mut sequence = first.sequence;
            for event in events {
                out.message(5, |out| write_fact(event, sequence, first.stamp, out));
                sequence = after(event.sequence);
            }
            let shared_at = out.len();
            for event in out.shared_events.take().unwrap_or_default() {
                event.put(4, out);
            }
            shared_at
        });
        // The shared events are known only after the facts are written, but a reader needs them
        // first.
        out.bring_forward(facts_at, shared_at);
    }

    fn read_fields(fields: Fields<'_>) -> Result<Self, CodecError> {
        let mut frame = TurnFrame::default();
        let mut rest = fields;
        while let Some((number, wire)) = rest.next(Self::NAME)? {
            match number {
                1 => Field::read(&mut frame.customer, wire),
                2 => Field::read(&mut frame.stamp, wire),
                3 => Field::read(&mut frame.sequence, wire),
                4 | 5 => Ok(()),
                field => {
                    let message = Self::NAME;
                    return Err(CodecError::UnknownField { message, field });
                }
            }
            .map_err(|fault| fault.at(Self::NAME, number))?;
        }
        let customer: CustomerKey = present(frame.customer, Self::NAME, 1)?;
        let context = ReadContext {
            customer: Some(&customer),
            ..fields.context()
        };
        let shared = read_shared(fields.with_context(context))?;
        let context = ReadContext {
            shared_events: Some(&shared),
            ..context
        };
        let events = read_facts(
            fields.with_context(context),
            present(frame.sequence, Self::NAME, 3)?,
            present(frame.stamp, Self::NAME, 2)?,
        )?;
        Ok(Self { customer, events })
    }
}

/// The fields that a turn stores once for all its facts.
#[derive(Debug, Default)]
struct TurnFrame {
    customer: Option<CustomerKey>,
    stamp: Option<Timestamp>,
    sequence: Option<Sequence>,
}

fn after(sequence: Sequence) -> Sequence {
    Sequence::new(sequence.get().wrapping_add(1))
}

fn write_fact(
    event: &Fact,
    expected_sequence: Sequence,
    expected_stamp: Timestamp,
    out: &mut Writer<'_>,
) {
    let Fact {
        sequence,
        stamp,
        body,
    } = event;
    body.write_kind(out);
    if *stamp != expected_stamp {
        stamp.put(FACT_STAMP, out);
    }
    if *sequence != expected_sequence {
        sequence.put(FACT_SEQUENCE, out);
    }
}

fn read_shared(mut fields: Fields<'_>) -> Result<Vec<Arc<CustomerEvent>>, CodecError> {
    let mut shared = Vec::new();
    while let Some((number, wire)) = fields.next(Turn::NAME)? {
        if number == 4 {
            shared.push(Plain::take(wire).map_err(|fault| fault.at(Turn::NAME, number))?);
        }
    }
    Ok(shared)
}

fn read_facts(
    mut fields: Fields<'_>,
    mut sequence: Sequence,
    stamp: Timestamp,
) -> Result<Vec<Fact>, CodecError> {
    let mut events = Vec::new();
    while let Some((number, wire)) = fields.next(Turn::NAME)? {
        if number == 5 {
            let fact = wire
                .fields()
                .map_err(|fault| fault.at(Turn::NAME, number))?;
            let event = read_fact(fact, sequence, stamp)?;
            sequence = after(event.sequence);
            events.push(event);
        }
    }
    Ok(events)
}

fn read_fact(
    mut fields: Fields<'_>,
    mut sequence: Sequence,
    mut stamp: Timestamp,
) -> Result<Fact, CodecError> {
    let message = FactBody::NAME;
    let mut body = None;
    while let Some((number, wire)) = fields.next(message)? {
        let at = |fault: crate::wire::Fault| fault.at(message, number);
        match number {
            FACT_STAMP => stamp = Plain::take(wire).map_err(at)?,
            FACT_SEQUENCE => sequence = Plain::take(wire).map_err(at)?,
            kind => {
                body = FactBody::read_kind(kind, wire)?;
                if body.is_none() {
                    return Err(CodecError::UnknownKind { message, kind });
                }
            }
        }
    }
    let body = body.ok_or(CodecError::UnknownKind { message, kind: 0 })?;
    Ok(Fact {
        sequence,
        stamp,
        body,
    })
}

#[cfg(test)]
mod tests;
