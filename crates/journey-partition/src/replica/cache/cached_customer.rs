//! One customer in memory, and what its rows hold and lack. There may be millions: what its body
//! tells is not kept here again.

use journey_types::{Lsn, Slot, Timestamp};

use super::table::Links;
use crate::body::Body;
use crate::limits::{CHANGES_BETWEEN_MEASURES, RESIDENT_OVERHEAD_BYTES};
use crate::replica::place::Place;
use crate::replica::rows::Written;

/// A customer in memory.
#[derive(Debug)]
pub(super) struct CachedCustomer {
    /// That of its [`Place`].
    pub(super) hash: u64,
    pub(super) body: Body,
    /// What its rows hold; `None` without rows.
    pub(super) written: Option<Written>,
    /// What lies behind its rows.
    pub(super) unwritten: Option<Unwritten>,
    /// What it takes in memory, about, as last measured.
    memory_size_bytes: u32,
    /// Changes until it is measured again: measuring walks over the whole state.
    changes_until_measured: u8,
    pub(super) links: Links,
}

const _: () = assert!(
    size_of::<Option<CachedCustomer>>() <= RESIDENT_OVERHEAD_BYTES * 2 / 3,
    "the overhead that is counted leaves room for the indexes"
);

/// What a dirty customer's rows lack.
#[derive(Debug, Clone, Copy)]
pub(super) struct Unwritten {
    /// The first entry that the rows lack, or will lack when what was taken is written.
    pub(super) first: Lsn,
    /// The last entry that the state reflects.
    pub(super) last: Lsn,
    /// Where it stands in the index of timers: where it is due, or before that.
    pub(super) filed_at: Option<Timestamp>,
    /// Where it stands among the dirty ones of its slot.
    pub(super) position: u32,
    /// Whether the checkpointer has taken it as it is now.
    pub(super) is_taken: bool,
}

impl CachedCustomer {
    /// A customer as its rows have it.
    pub(super) fn new(hash: u64, body: Body, written: Option<Written>) -> Self {
        Self {
            hash,
            memory_size_bytes: size_bytes_of(&body),
            body,
            written,
            unwritten: None,
            // The first change is often the only one, and an entry makes a small state several times
            // as large.
            changes_until_measured: 0,
            links: Links::default(),
        }
    }

    pub(super) fn slot(&self) -> Slot {
        Slot::of_hash(self.hash)
    }

    pub(super) fn place(&self) -> Place {
        Place {
            slot: self.slot(),
            customer: self.body.key(),
            hash: self.hash,
        }
    }

    /// The last entry that its rows reflect; 0 without rows.
    pub(super) fn mark(&self) -> Lsn {
        self.written
            .map_or(Lsn::new(0), |written| written.index.mark)
    }

    pub(super) const fn is_live(&self) -> bool {
        self.body.live().is_some()
    }

    pub(super) const fn memory_size_bytes(&self) -> usize {
        self.memory_size_bytes as usize
    }

    /// Whether it has changed often enough to be measured anew.
    pub(super) const fn is_to_be_measured(&mut self) -> bool {
        let is_due = self.changes_until_measured == 0;
        if !is_due {
            self.changes_until_measured -= 1;
        }
        is_due
    }

    /// Measures it anew.
    pub(super) fn measure(&mut self) {
        self.changes_until_measured = CHANGES_BETWEEN_MEASURES;
        self.memory_size_bytes = size_bytes_of(&self.body);
    }
}

fn size_bytes_of(body: &Body) -> u32 {
    u32::try_from(RESIDENT_OVERHEAD_BYTES + body.memory_size_bytes()).unwrap_or(u32::MAX)
}
