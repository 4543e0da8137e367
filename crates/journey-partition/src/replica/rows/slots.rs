//! Removes all rows of a slot.

use journey_storage::{Put, Scan, Table};
use journey_types::Slot;

use super::Rows;
use super::customer::remove_index_rows;
use super::head::{HeadIndex, HeadRow};
use crate::error::PartitionError;
use crate::replica::place::Place;

impl Rows {
    /// Removes the slot's rows, and returns its former customers. After a crash, a second call
    /// removes the rest: index rows go before their head, and other rows are found by their slot.
    pub(in crate::replica) fn remove_slot(&self, slot: Slot) -> Result<Vec<Place>, PartitionError> {
        let (mut places, mut puts) = (Vec::new(), Vec::new());
        for (key, row) in self.heads_in(slot.get())? {
            let place = self.place_of(&key)?;
            let index = HeadRow::parse(row).map_err(self.unreadable("head"))?.index;
            let none = HeadIndex {
                filed_at: None,
                incident_since: None,
                has_open_effects: false,
                ..index
            };
            remove_index_rows(Some(&index), &none, &place, &mut puts);
            puts.push(Put::remove(key));
            places.push(place);
        }
        for table in [Table::Dedupe, Table::Timeline, Table::CustomerPart] {
            for row in Scan::prefix(self.tree(), &table.key().u16(slot.get()).finish()) {
                let (key, _) = row.map_err(self.failed("finding the rows of a slot"))?;
                puts.push(Put::remove(key));
            }
        }
        self.put(&puts)?;
        Ok(places)
    }

    /// Makes the earlier content of these slots unreadable.
    pub(in crate::replica) fn renew_keys_of(&self, slots: &[Slot]) -> Result<(), PartitionError> {
        // Blocks have one key per slot, so any address in the slot names it. Otherwise keys are
        // shared across slots, and all of them are renewed.
        let any_head = |slot: &Slot| Table::Customer.key().u16(slot.get()).text("").text("");
        let heads: Vec<_> = slots.iter().map(|slot| any_head(slot).finish()).collect();
        let heads = self.tree.stores_blocks().then_some(heads.as_slice());
        let renewed = self.engine.renew_keys(self.partition.get(), heads);
        renewed.map_err(self.failed("renewing the keys of released slots"))
    }
}
