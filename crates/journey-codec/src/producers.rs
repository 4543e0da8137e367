//! The progress of producers that number their events, in the journal and in control state.

use std::collections::BTreeMap;

use journey_types::{
    Advance, Position, Producer, ProducerId, Producers, RejectedRecord, SourcePartition, Taken,
    Watermark,
};

use crate::wire::field::Field;
use crate::wire::message::message;
use crate::wire::{Fault, Wire, Writer};

message! {
    Position as "Position" {
        1 => epoch,
        2 => serial,
        3 => part,
        4 => item,
    }
}

message! {
    Watermark as "Watermark" {
        1 => source_partition,
        2 => next,
        3 => note,
    }
}

message! {
    RejectedRecord as "RejectedRecord" {
        1 => source_partition,
        2 => position,
        3 => place,
        4 => reason,
        5 => at,
    }
}

message! {
    Advance as "Advance" {
        1 => producer,
        2 => watermarks,
        3 => rejected,
        4 => forgets,
    }
}

message! {
    Taken as "Taken" {
        1 => producer,
        2 => source_partition,
        3 => position,
    }
}

message! {
    SourcePartition as "SourcePartition" {
        1 => next,
        2 => note,
        3 => taken,
    }
}

message! {
    Producer as "Producer" {
        1 => source_partitions,
        2 => rejected,
        3 => n_rejected,
    }
}

/// A map, so that nothing is written where there are none.
impl Field for Producers {
    fn write(&self, number: u32, out: &mut Writer<'_>) {
        self.0.write(number, out);
    }

    fn read(slot: &mut Option<Self>, wire: Wire<'_>) -> Result<(), Fault> {
        let mut map: Option<BTreeMap<ProducerId, Producer>> = slot.take().map(|it| it.0);
        Field::read(&mut map, wire)?;
        *slot = map.map(Self);
        Ok(())
    }

    fn absent() -> Option<Self> {
        Some(Self::default())
    }
}
