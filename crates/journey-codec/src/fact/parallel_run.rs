//! The records of parallel runs, since stored format 5.

use journey_customer::messaging::parallel_run::{RunRecord, RunRecordKind};

use crate::wire::field::Plain;
use crate::wire::message::message;
use crate::wire::{Fault, Wire, Writer};

message! {
    RunRecord as "RunRecord" {
        1 => journey,
        2 => kind,
        3 => at,
        4 => message,
        5 => channel,
        6 => reason,
        7 => triggered_at,
    }
}

/// A kind is stored as its position in this list, counted from 1.
const KINDS: [RunRecordKind; 5] = [
    RunRecordKind::WouldSend,
    RunRecordKind::Skipped,
    RunRecordKind::Deferred,
    RunRecordKind::AlreadySent,
    RunRecordKind::External,
];

impl Plain for RunRecordKind {
    fn put(&self, number: u32, out: &mut Writer<'_>) {
        let before = KINDS.iter().take_while(|it| *it != self).count();
        out.varint(number, before as u64 + 1);
    }

    fn take(wire: Wire<'_>) -> Result<Self, Fault> {
        let stored = usize::from(u8::take(wire)?);
        let kind = stored.checked_sub(1).and_then(|idx| KINDS.get(idx));
        kind.copied()
            .ok_or_else(|| Fault::new(format!("unknown kind of run record {stored}")))
    }
}
