//! The dirty customers by slot, for iteration in the order of head rows.
//!
//! A checkpoint pass visits each slot once. Adjacent customers are written consecutively, so that
//! their writes share pages.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Bound;

use journey_types::Slot;

use super::table::{CacheIdx, Table};

/// # Invariants
/// Each dirty customer is in its slot's list, at its `Unwritten::position`. No list is empty.
#[derive(Debug, Default)]
pub(super) struct DirtySlots {
    slots: BTreeMap<Slot, Vec<CacheIdx>>,
    n_dirty: usize,
}

/// The cursor of a checkpoint pass.
#[derive(Debug, Default)]
pub(in crate::replica) struct Sweep {
    /// The current slot.
    slot: Option<Slot>,
    /// The remaining customers of that slot.
    queue: VecDeque<CacheIdx>,
}

impl DirtySlots {
    /// Adds a customer and returns its position.
    pub(super) fn insert(&mut self, slot: Slot, idx: CacheIdx) -> u32 {
        let list = self.slots.entry(slot).or_default();
        list.push(idx);
        self.n_dirty += 1;
        u32::try_from(list.len() - 1).expect("the table counts its customers in as many bits")
    }

    /// Removes the customer at the position. Returns the customer that was swapped into it, if any.
    pub(super) fn remove(&mut self, slot: Slot, position: u32) -> Option<CacheIdx> {
        let position = position as usize;
        let list = self.slots.get_mut(&slot);
        let list = list.expect("a dirty customer stands in its slot's list");
        list.swap_remove(position);
        self.n_dirty -= 1;
        let moved = list.get(position).copied();
        if list.is_empty() {
            self.slots.remove(&slot);
        }
        moved
    }

    pub(super) const fn len(&self) -> usize {
        self.n_dirty
    }

    /// The first slot after the given one, with its customers in key order.
    fn slot_behind(&self, slot: Option<Slot>, table: &Table) -> Option<(Slot, Vec<CacheIdx>)> {
        let from = slot.map_or(Bound::Unbounded, Bound::Excluded);
        let (slot, list) = self.slots.range((from, Bound::Unbounded)).next()?;
        Some((*slot, in_order(list, table)))
    }

    pub(super) fn first_slot_from(&self, from: Slot) -> Option<Slot> {
        self.slots.range(from..).next().map(|(slot, _)| *slot)
    }

    /// The customers of a slot, in no particular order.
    pub(super) fn in_slot(&self, slot: Slot) -> &[CacheIdx] {
        self.slots.get(&slot).map_or(&[], Vec::as_slice)
    }
}

impl Sweep {
    /// The current slot. All customers of earlier slots have been returned.
    pub(in crate::replica) const fn slot(&self) -> Option<Slot> {
        self.slot
    }

    /// The number of customers left in the current slot.
    pub(super) fn n_left(&self) -> usize {
        self.queue.len()
    }

    /// Returns the next customer in the order of head rows. It may no longer be dirty.
    pub(super) fn next(&mut self, dirty: &DirtySlots, table: &Table) -> Option<CacheIdx> {
        while self.queue.is_empty() {
            let (slot, list) = dirty.slot_behind(self.slot, table)?;
            self.slot = Some(slot);
            self.queue = list.into();
        }
        self.queue.pop_front()
    }
}

/// Sorts customers of one slot by key.
pub(super) fn in_order(list: &[CacheIdx], table: &Table) -> Vec<CacheIdx> {
    let addressed = list
        .iter()
        .map(|idx| (table.get(*idx).body.address(), *idx));
    let mut addressed: Vec<_> = addressed.collect();
    addressed.sort_unstable();
    addressed.into_iter().map(|(_, idx)| idx).collect()
}
