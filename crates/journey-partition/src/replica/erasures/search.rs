//! Finds erased customers through the erasure index. Only their slots are read, and only they are
//! decoded.

use std::collections::{BTreeMap, BTreeSet};

use journey_customer::kernel::CustomerState;
use journey_types::Slot;

use super::index::{self, Entry};
use super::{Erasures, is_pseudonymous, is_under_way};
use crate::error::PartitionError;
use crate::replica::{CustomerScan, SharedReplica};

impl Erasures {
    /// Finds all erased customers.
    ///
    /// # Errors
    /// When the rows cannot be read, or a rebuilt index cannot be written.
    pub fn find(replica: &SharedReplica) -> Result<Self, PartitionError> {
        Self::find_after(replica, 0)
    }

    /// Finds the customers with an erasure step after `step`, and those that the replica has not
    /// shredded yet.
    ///
    /// # Errors
    /// As [`Self::find`].
    pub fn find_after(replica: &SharedReplica, step: u64) -> Result<Self, PartitionError> {
        Self::search(replica, step, &BTreeSet::new())
    }

    /// Adds the steps that the replica has applied since this search.
    ///
    /// # Errors
    /// As [`Self::find`].
    pub fn updated(mut self, replica: &SharedReplica) -> Result<Self, PartitionError> {
        let newer = Self::search(replica, self.n, &self.under_way)?;
        self.forgotten.extend(newer.forgotten);
        self.expired.extend(newer.expired);
        self.disowning.extend(newer.disowning);
        Ok(Self {
            after: self.after,
            forgotten: self.forgotten,
            expired: self.expired,
            disowning: self.disowning,
            ..newer
        })
    }

    /// Finds the customers of some slots that have an erasure step after `step`. Stops after the
    /// slot in which it exceeds `n_max` customers, and then returns that slot too.
    ///
    /// # Errors
    /// As [`Self::find`].
    pub fn find_in_slots(
        replica: &SharedReplica,
        slots: &BTreeSet<Slot>,
        step: u64,
        n_max: usize,
    ) -> Result<(Self, Option<Slot>), PartitionError> {
        let locked = replica.lock();
        let (mut found, rows) = (Self::empty(&locked), locked.rows.clone());
        drop(locked);
        found.after = step.min(found.n);
        let mut steps = index::changes(replica, &rows, found.after, found.n)?.steps;
        steps.retain(|entry, _| slots.contains(&entry.slot));
        let last_slot = steps.keys().nth(n_max).map(|entry| entry.slot);
        steps.retain(|entry, _| last_slot.is_none_or(|last| entry.slot <= last));
        found.read_states(replica, &steps, |found, state, _| {
            if !state.identity.is_pseudonymized {
                found.note_erased_facts(state);
            }
        })?;
        Ok((found, last_slot))
    }

    fn search(
        replica: &SharedReplica,
        after: u64,
        also: &BTreeSet<Entry>,
    ) -> Result<Self, PartitionError> {
        let locked = replica.lock();
        let (mut found, rows) = (Self::empty(&locked), locked.rows.clone());
        let (n_shredded, _) = locked.shredded()?;
        drop(locked);
        found.after = after.min(n_shredded);
        let mut changes = index::changes(replica, &rows, found.after, found.n)?;
        for entry in also {
            changes.steps.entry(*entry).or_default();
        }
        let (mut n_tombstones, mut n_pseudonymized) = (0_usize, 0_usize);
        found.read_states(replica, &changes.steps, |found, state, step| {
            let identity = &state.identity;
            let has_lost_data =
                identity.erasure.forgotten.is_some() || !identity.disowned.is_empty();
            if identity.is_pseudonymized {
                n_pseudonymized += 1;
            } else {
                found.note_erased_facts(state);
                n_tombstones += usize::from(is_pseudonymous(state) && has_lost_data);
            }
            let has_rows = identity.is_pseudonymized || has_lost_data && !is_pseudonymous(state);
            if has_rows && step > n_shredded {
                found.with_rows.push(state.key.clone());
            }
        })?;
        found.is_under_way = !found.under_way.is_empty();
        found.lacks_ids = n_shredded == 0 && changes.is_scanned && n_tombstones > n_pseudonymized;
        Ok(found)
    }

    /// Visits the state under the ID and the tombstone of each entry, with the entry's last step.
    fn read_states(
        &mut self,
        replica: &SharedReplica,
        steps: &BTreeMap<Entry, u64>,
        mut visit: impl FnMut(&mut Self, &CustomerState, u64),
    ) -> Result<(), PartitionError> {
        let key = self.cluster_key;
        let slots: BTreeSet<Slot> = steps.keys().map(|entry| entry.slot).collect();
        for slot in slots {
            let scan = CustomerScan::from_slot(replica, slot.get()).with_arriving();
            let (customers, _) = scan.read_slots(1)?;
            for customer in customers.iter().filter(|it| it.slot() == slot) {
                let tombstone = Entry::of_pseudonym(&key, customer.key());
                let entries = tombstone.into_iter();
                let mut entries = entries.chain([Entry::of(&key, customer.key())]);
                if let Some((entry, step)) = entries.find_map(|it| steps.get_key_value(&it))
                    && let Some(state) = customer.state()?
                {
                    self.under_way
                        .extend(is_under_way(&state).then_some(*entry));
                    visit(self, &state, *step);
                }
            }
        }
        Ok(())
    }
}
