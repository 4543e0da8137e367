//! How far a pass of the checkpointer has come, so that a restart does not do its work again.
//!
//! ```text
//!   m passed   the entry at which the pass began (8), the first slot that it has not finished (2)
//! ```
//!
//! It is written behind the rows that it speaks of, and rows never go back: once there it is true,
//! whatever is written later and by whichever release. Without it a restart reads more.

use journey_storage::{Put, Table};
use journey_types::{Lsn, Slot};

use super::Rows;
use crate::error::PartitionError;

/// The rows of all customers before a slot are whole, and lack no entry up to one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::replica) struct Passed {
    pub(in crate::replica) through: Lsn,
    pub(in crate::replica) before: Slot,
}

impl Passed {
    /// Whether the rows of that slot have the entry.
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
