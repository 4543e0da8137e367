//! The progress of a checkpoint pass, stored so that a restart does not repeat its work.
//!
//! ```text
//!   m passed   the entry at which the pass began (8), its first unfinished slot (2)
//! ```
//!
//! This row is written after the rows that it covers. Rows never revert to an older state, so it
//! stays valid after later writes by any release. Without it, a restart only reads more rows.

use journey_storage::{Put, Table};
use journey_types::{Lsn, Slot};

use super::Rows;
use crate::error::PartitionError;

/// The customer rows in slots below `before` are intact, and reflect all entries up to `through`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::replica) struct Passed {
    pub(in crate::replica) through: Lsn,
    pub(in crate::replica) before: Slot,
}

impl Passed {
    /// Whether the slot's rows are known to reflect the entry.
    pub(in crate::replica) fn covers(self, lsn: Lsn, slot: Slot) -> bool {
        lsn <= self.through && slot < self.before
    }

    pub(in crate::replica) fn put(self) -> Put {
        let (through, before) = (self.through.get(), self.before.get());
        let value = [&through.to_be_bytes()[..], &before.to_be_bytes()];
        Put::set(key(), value.concat())
    }

    fn parse(row: &[u8]) -> Option<Self> {
        let (through, before) = row.split_first_chunk()?;
        Some(Self {
            through: Lsn::new(u64::from_be_bytes(*through)),
            before: Slot::new(u16::from_be_bytes(before.try_into().ok()?))?,
        })
    }
}

impl Rows {
    pub(in crate::replica) fn read_passed(&self) -> Result<Option<Passed>, PartitionError> {
        let row = self.tree.get(&key());
        let row = row.map_err(self.failed("reading the progress of the last pass"))?;
        let passed = row.map(|row| Passed::parse(&row).ok_or("it contains no entry and slot"));
        passed.transpose().map_err(self.unreadable("passed"))
    }
}

fn key() -> Vec<u8> {
    Table::Control.key().text("passed").finish()
}
