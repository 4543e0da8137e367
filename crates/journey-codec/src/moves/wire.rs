//! The encoding of slot moves.

use bytes::Bytes;
use journey_types::SlotRange;

use super::{
    Arrival, Census, Departure, ExportPosition, Handover, Import, MoveRecord, MoveStep,
    MovedCustomer, Moves, Swept,
};
use crate::error::CodecError;
use crate::stored;
use crate::wire::field::{Field, Plain};
use crate::wire::message::{Message, kinds, message, read_table};
use crate::wire::{Fault, Fields, Wire, Writer};

/// Encodes a record for the call that takes it to the target.
#[must_use]
pub fn encode_move(record: &MoveRecord) -> Bytes {
    stored::encode(None, |out| record.write_fields(out))
}

/// Reads what [`encode_move`] wrote.
///
/// # Errors
/// [`CodecError`] when the bytes are damaged or of a newer release.
pub fn decode_move(bytes: &[u8]) -> Result<MoveRecord, CodecError> {
    MoveRecord::read_fields(stored::fields(bytes, MoveRecord::NAME, None)?)
}

impl Plain for SlotRange {
    fn put(&self, number: u32, out: &mut Writer<'_>) {
        (self.first(), self.end()).put(number, out);
    }

    fn take(wire: Wire<'_>) -> Result<Self, Fault> {
        let (first, end) = Plain::take(wire)?;
        Self::new(first, end)
            .ok_or_else(|| Fault::new(format!("{first} to {end} is not a range of slots")))
    }
}

message! {
    MoveRecord as "Move" {
        1 => number,
        2 => slots,
        3 => step,
    }
}

kinds! {
    MoveStep as "MoveStep" {
        units {
            1 => Freeze,
        }
        newtypes {
            2 => Import,
            3 => Activate,
            4 => Release,
        }
    }
}

message! {
    ExportPosition as "ExportPosition" {
        1 => export,
        2 => index,
    }
}

message! {
    Import as "MoveImport" {
        1 => position,
        2 => customers,
        3 => producers,
    }
}

message! {
    MovedCustomer as "MovedCustomer" {
        1 => id_segments,
        2 => state,
    }
}

message! {
    Handover as "MoveHandover" {
        1 => position,
        2 => stamp,
        3 => catalog_revision,
        4 => swept,
        5 => census,
        6 => senders,
    }
}

message! {
    Swept as "Swept" {
        1 => n_sweeps,
        2 => waves,
        3 => needs_backfill,
    }
}

message! {
    Census as "Census" {
        1 => n_customers,
        2 => n_erased,
        3 => n_parked,
        4 => dead_letters,
        5 => quarantined,
        6 => met,
        7 => counts,
    }
}

message! {
    Departure as "SlotDeparture" {
        1 => number,
        2 => slots,
        3 => swept,
    }
}

message! {
    Arrival as "SlotArrival" {
        1 => slots,
        2 => next,
        3 => id_segments,
    }
}

/// Omitted while it is the default, so that the control state of earlier formats keeps its bytes.
impl Field for Moves {
    fn write(&self, number: u32, out: &mut Writer<'_>) {
        if *self != Self::default() {
            out.message(number, |out| {
                self.last.write(1, out);
                self.released.write(2, out);
                self.leaving.write(3, out);
                self.arriving.write(4, out);
                self.frozen_at.write(5, out);
                self.not_activated.write(6, out);
                self.damaged.write(7, out);
                self.damaged_through.write(8, out);
            });
        }
    }

    fn read(slot: &mut Option<Self>, wire: Wire<'_>) -> Result<(), Fault> {
        *slot = Some(read_moves(wire.fields()?).map_err(Fault::Inside)?);
        Ok(())
    }

    fn absent() -> Option<Self> {
        Some(Self::default())
    }
}

fn read_moves(fields: Fields<'_>) -> Result<Moves, CodecError> {
    Ok(read_table!(fields, "Moves", Moves {
        1 => last,
        2 => released,
        3 => leaving,
        4 => arriving,
        5 => frozen_at,
        6 => not_activated,
        7 => damaged,
        8 => damaged_through,
    }))
}
