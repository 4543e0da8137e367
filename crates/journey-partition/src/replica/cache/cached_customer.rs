//! A cache entry: one customer and the status of its rows. There may be millions of entries, so
//! they do not duplicate data from the body.

use journey_types::{Lsn, Slot, Timestamp};

use super::table::Links;
use crate::body::Body;
use crate::limits::{CHANGES_BETWEEN_MEASURES, RESIDENT_OVERHEAD_BYTES, UNMEASURED_FACTS_MAX};
use crate::replica::place::Place;
use crate::replica::rows::Written;

/// A customer in memory.
#[derive(Debug)]
pub(super) struct CachedCustomer {
    /// The hash of the customer's [`Place`].
    pub(super) hash: u64,
    pub(super) body: Body,
    /// The metadata of the customer's rows; `None` if it has no rows.
    pub(super) written: Option<Written>,
    /// Set while the customer is dirty.
    pub(super) unwritten: Option<Unwritten>,
    /// The estimated memory usage, as last measured.
    memory_size_bytes: u32,
    /// The number of changes until the next measurement, which traverses the whole state.
    changes_until_measured: u8,
    pub(super) links: Links,
}

const _: () = assert!(
    size_of::<Option<CachedCustomer>>() <= RESIDENT_OVERHEAD_BYTES * 2 / 3,
    "the overhead that is counted leaves room for the indexes"
);

/// Tracks the unwritten changes of a dirty customer.
#[derive(Debug, Clone, Copy)]
pub(super) struct Unwritten {
    /// The first entry that the rows lack, or will lack after the write in progress.
    pub(super) first: Lsn,
    /// The last entry that the state reflects.
    pub(super) last: Lsn,
    /// The customer's time in the timer index: its due time or earlier.
    pub(super) filed_at: Option<Timestamp>,
    /// The position in the slot's list of dirty customers.
    pub(super) position: u32,
    /// Whether the checkpointer has taken the current state.
    pub(super) is_taken: bool,
}

impl CachedCustomer {
    /// Creates a clean cache entry.
    pub(super) fn new(hash: u64, body: Body, written: Option<Written>) -> Self {
        Self {
            hash,
            memory_size_bytes: size_bytes_of(&body),
            body,
            written,
            unwritten: None,
            // Measure at the first change. It is often the only one, and can make a small state
            // several times as large.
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

    /// Counts a change with this many facts. Returns whether the customer should be measured again.
    pub(super) const fn is_to_be_measured(&mut self, n_facts: u64) -> bool {
        let is_due = self.changes_until_measured == 0 || n_facts > UNMEASURED_FACTS_MAX;
        if !is_due {
            self.changes_until_measured -= 1;
        }
        is_due
    }

    /// Updates the estimated memory usage.
    pub(super) fn measure(&mut self) {
        self.changes_until_measured = CHANGES_BETWEEN_MEASURES;
        self.memory_size_bytes = size_bytes_of(&self.body);
    }
}

fn size_bytes_of(body: &Body) -> u32 {
    u32::try_from(RESIDENT_OVERHEAD_BYTES + body.memory_size_bytes()).unwrap_or(u32::MAX)
}
