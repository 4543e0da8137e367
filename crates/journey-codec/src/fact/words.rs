//! Encodes fieldless enums as numbers.

use journey_customer::messaging::{Closing, WorkKind};
use journey_customer::profile::IngestMode;

use crate::wire::field::Plain;
use crate::wire::{Fault, Wire, Writer};

impl Plain for Closing {
    fn put(&self, number: u32, out: &mut Writer<'_>) {
        out.varint(
            number,
            match self {
                Self::Replayed => 0,
                Self::Discarded => 1,
                Self::Expired => 2,
                Self::Settled => 3,
            },
        );
    }

    fn take(wire: Wire<'_>) -> Result<Self, Fault> {
        match wire.varint()? {
            0 => Ok(Self::Replayed),
            1 => Ok(Self::Discarded),
            2 => Ok(Self::Expired),
            3 => Ok(Self::Settled),
            other => Err(Fault::new(format!(
                "unknown resolution {other} of a dead letter or quarantined command"
            ))),
        }
    }

    fn implied() -> Option<Self> {
        Some(Self::Replayed)
    }

    fn is_implied(&self) -> bool {
        *self == Self::Replayed
    }
}

impl Plain for WorkKind {
    fn put(&self, number: u32, out: &mut Writer<'_>) {
        out.varint(
            number,
            match self {
                Self::Call => 0,
                Self::Task => 1,
            },
        );
    }

    fn take(wire: Wire<'_>) -> Result<Self, Fault> {
        match wire.varint()? {
            0 => Ok(Self::Call),
            1 => Ok(Self::Task),
            other => Err(Fault::new(format!("unknown kind of work {other}"))),
        }
    }

    fn implied() -> Option<Self> {
        Some(Self::Call)
    }

    fn is_implied(&self) -> bool {
        *self == Self::Call
    }
}

impl Plain for IngestMode {
    fn put(&self, number: u32, out: &mut Writer<'_>) {
        out.varint(
            number,
            match self {
                Self::Live => 0,
                Self::History => 1,
            },
        );
    }

    fn take(wire: Wire<'_>) -> Result<Self, Fault> {
        match wire.varint()? {
            0 => Ok(Self::Live),
            1 => Ok(Self::History),
            other => Err(Fault::new(format!("unknown ingest mode {other}"))),
        }
    }

    fn implied() -> Option<Self> {
        Some(Self::Live)
    }

    fn is_implied(&self) -> bool {
        *self == Self::Live
    }
}
