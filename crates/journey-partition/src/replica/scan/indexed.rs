//! Reads a slot through the query index, and indexes a slot that the index lacks.

use std::sync::Arc;

use journey_codec::IndexEntry;
use journey_customer::kernel::{CustomerState, Projection};
use journey_types::Slot;

use super::{Found, OpenSlot, Origin, ScannedCustomer, Source};
use crate::body::{Body, not_unpacked};
use crate::error::PartitionError;
use crate::prefetch::fetch_shared;
use crate::replica::place::Place;
use crate::replica::query_index::SlotEntries;
use crate::replica::rows::packed_bytes;

impl ScannedCustomer {
    /// Decodes the projected data in an indexed scan, and the whole customer in any other. Returns
    /// `None` unless the customer is a person.
    ///
    /// # Errors
    /// When the data cannot be read or decoded.
    pub fn projected(
        &self,
        projection: &Projection,
    ) -> Result<Option<CustomerState>, PartitionError> {
        let Found::Indexed(entry) = &self.found else {
            let person = self.state()?.filter(|state| state.is_person());
            return Ok(person.map(Arc::unwrap_or_clone));
        };
        let state = entry.project(self.key(), projection);
        state.map(Some).map_err(not_unpacked(self.key()))
    }
}

impl OpenSlot {
    /// Returns the people of an indexed slot. A dirty customer replaces its entry.
    pub(super) fn merge_with(
        mut self,
        entries: &SlotEntries,
    ) -> Result<Vec<(Place, Found)>, PartitionError> {
        for (_, entry) in entries.iter() {
            fetch_shared(entry.bytes());
        }
        self.dirty
            .retain(|(place, _)| !place.customer.is_address_record());
        self.dirty
            .sort_unstable_by(|(one, _), (other, _)| one.cmp(other));
        let mut found = Vec::with_capacity(entries.len() + self.dirty.len());
        let mut clean = entries.iter().peekable();
        for (place, body) in self.dirty {
            while let Some((earlier, entry)) = clean.next_if(|(indexed, _)| *indexed < place) {
                found.push(found_of(earlier, entry));
            }
            clean.next_if(|(indexed, _)| *indexed == place);
            if let Some(entry) = body.index_entry(&place.customer)? {
                found.push((place, Found::Indexed(entry)));
            }
        }
        found.extend(clean.map(|(place, entry)| found_of(place, entry)));
        Ok(found)
    }
}

impl Origin {
    /// Reads the people of a slot from its rows, and offers their entries to the index. Returns
    /// `None` if a snapshot has replaced the rows.
    pub(super) fn index_slot(
        &self,
        slot: OpenSlot,
    ) -> Result<Option<Vec<(Place, Found)>>, PartitionError> {
        let number = slot.number;
        let entries = self.entries_of(slot);
        let mut replica = self.replica.lock();
        replica.check_running()?;
        if !replica.rows.is_same_tree(&self.rows) {
            return Ok(None);
        }
        let entries = entries?;
        // After a write to the slot, the entries may be stale. A released slot must stay evicted.
        if let Some(slot) = Slot::new(number)
            && replica.rows.n_head_writes(number) == self.n_head_writes
            && !replica.has_released(slot)
        {
            replica.index.insert(slot, Arc::clone(&entries));
            replica.fit_cache();
        }
        drop(replica);
        Ok(Some(
            entries
                .iter()
                .map(|(place, entry)| found_of(place, entry))
                .collect(),
        ))
    }

    fn entries_of(&self, slot: OpenSlot) -> Result<SlotEntries, PartitionError> {
        let mut entries = Vec::new();
        for (place, source) in slot.read(&self.rows)? {
            if !place.customer.is_address_record()
                && let Some(entry) = self.entry_of(&place, &source)?
            {
                entries.push((place, entry));
            }
        }
        entries.shrink_to_fit();
        Ok(Arc::new(entries))
    }

    fn entry_of(
        &self,
        place: &Place,
        source: &Source,
    ) -> Result<Option<IndexEntry>, PartitionError> {
        let key = &place.customer;
        match source {
            Source::Cached(body) => body.index_entry(key),
            Source::Row(row) if let Some(packed) = packed_bytes(row) => {
                IndexEntry::of_packed(packed, key).map_err(self.rows.unreadable("customer"))
            }
            Source::Row(_) => match self.state(place, Some(source))? {
                Some(state) => Body::of(state).index_entry(key),
                None => Ok(None),
            },
        }
    }
}

fn found_of(place: &Place, entry: &IndexEntry) -> (Place, Found) {
    (place.clone(), Found::Indexed(entry.clone()))
}
