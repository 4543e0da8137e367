//! Tracks which customers may have rows, so that creating a customer needs no database lookup.
//!
//! ```text
//!   m reach   the start entry of the previous pass (8) and of this pass (8), its last slot (2)
//! ```
//!
//! A checkpoint pass writes, slot by slot, only the customers that were dirty when it began. This
//! row is written before the rows that it covers.

use journey_storage::{Put, Table};
use journey_types::{Lsn, Slot};

use super::Rows;
use crate::error::PartitionError;

/// An upper bound on the customers that have been written, by the entry that created them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::replica) struct Reach {
    /// Customers created up to this entry may have rows in any slot.
    everywhere: Lsn,
    /// Customers created up to this entry may have rows in the slots up to and including `slot`.
    through: Lsn,
    slot: Slot,
}

impl Reach {
    /// The fallback if only the last entry that any row may reflect is known.
    pub(in crate::replica) fn of_rows_through(lsn: Lsn) -> Self {
        Self {
            everywhere: lsn,
            through: lsn,
            slot: Slot::of_hash(0),
        }
    }

    /// Whether a customer of that slot who was created in that entry may have rows.
    pub(in crate::replica) fn covers(self, created: Lsn, slot: Slot) -> bool {
        created <= self.everywhere || created <= self.through && slot <= self.slot
    }

    /// Extends the bound for a pass that began at `through` and writes up to and including `slot`.
    /// It never shrinks, although a pass after a restart may begin before the interrupted one.
    pub(in crate::replica) fn with(self, through: Lsn, slot: Slot) -> Self {
        if through > self.through {
            let everywhere = self.through;
            return Self {
                everywhere,
                through,
                slot,
            };
        }
        let slot = slot.max(self.slot);
        Self { slot, ..self }
    }

    pub(in crate::replica) fn put(self) -> Put {
        let [everywhere, through] =
            [self.everywhere, self.through].map(|it| it.get().to_be_bytes());
        let value = [&everywhere[..], &through, &self.slot.get().to_be_bytes()];
        Put::set(key(), value.concat())
    }

    fn parse(row: &[u8]) -> Option<Self> {
        let (everywhere, rest) = row.split_first_chunk()?;
        let (through, slot) = rest.split_first_chunk()?;
        Some(Self {
            everywhere: Lsn::new(u64::from_be_bytes(*everywhere)),
            through: Lsn::new(u64::from_be_bytes(*through)),
            slot: Slot::new(u16::from_be_bytes(slot.try_into().ok()?))?,
        })
    }
}

impl Rows {
    /// Returns `None` if no pass has written the row.
    pub(in crate::replica) fn read_reach(&self) -> Result<Option<Reach>, PartitionError> {
        let row = self.tree.get(&key());
        let row = row.map_err(self.failed("reading which customers may have rows"))?;
        let reach = row.map(|row| Reach::parse(&row).ok_or("it contains no entries and slot"));
        reach.transpose().map_err(self.unreadable("reach"))
    }
}

fn key() -> Vec<u8> {
    Table::Control.key().text("reach").finish()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn whatever_a_pass_has_reached_stays_covered(
            steps in prop::collection::vec((0..6_u64, 0..6_u64), 1..12),
        ) {
            let steps = steps.iter().map(|(lsn, slot)| (Lsn::new(*lsn), Slot::of_hash(*slot)));
            let steps: Vec<_> = steps.collect();
            let mut reach = Reach::of_rows_through(Lsn::new(0));
            for (n_before, (through, slot)) in steps.iter().enumerate() {
                reach = reach.with(*through, *slot);
                prop_assert_eq!(Reach::parse(&reach.put().value.unwrap()), Some(reach));
                for (created, slot) in &steps[..=n_before] {
                    prop_assert!(reach.covers(*created, *slot));
                    prop_assert!(reach.covers(*created, Slot::of_hash(0)));
                }
            }
        }
    }

    #[test]
    fn slots_ahead_of_a_pass_and_later_creations_are_not_covered() {
        let reach = Reach::of_rows_through(Lsn::new(3)).with(Lsn::new(9), Slot::of_hash(5));
        let covers = |created, slot| reach.covers(Lsn::new(created), Slot::of_hash(slot));
        assert!(covers(3, 6) && covers(9, 5));
        assert!(!covers(4, 6) && !covers(10, 0));
    }
}
