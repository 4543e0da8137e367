//! Who may have rows, so that nobody looks for those of the newly created.
//!
//! ```text
//!   m reach   the entry at which the pass before began (8), that of this pass (8), its last slot (2)
//! ```
//!
//! A pass takes only customers who had changed when it began, slot by slot. This is written before
//! the rows that it speaks of.

use journey_storage::{Put, Table};
use journey_types::{Lsn, Slot};

use super::Rows;
use crate::error::PartitionError;

/// How far passes may have written, by the entries in which customers were created.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::replica) struct Reach {
    /// Whoever was created up to here may have rows.
    everywhere: Lsn,
    /// And up to here in the slots up to and with `slot`.
    through: Lsn,
    slot: Slot,
}

impl Reach {
    /// Where all that is known is how far any row reflects.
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

    /// With what a pass that began at that entry writes up to and with that slot. It never shrinks,
    /// though a pass after a restart may begin earlier than the one that was cut off.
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
    /// `None` where no pass has said it.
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
