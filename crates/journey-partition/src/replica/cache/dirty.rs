//! The dirty customers by slot, for whoever goes through them in the order of head rows.
//!
//! A pass of the checkpointer sweeps over the slots once: customers that lie side by side are
//! written one after the other, so that they share the pages they lie in.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Bound;

use journey_types::Slot;

use super::table::{CacheIdx, Table};

/// # Invariants
/// Each dirty customer stands in its slot's list, at the position that it holds itself; no list is
/// empty.
#[derive(Debug, Default)]
pub(super) struct DirtySlots {
    slots: BTreeMap<Slot, Vec<CacheIdx>>,
    n_dirty: usize,
}

/// How far a pass has come.
#[derive(Debug, Default)]
pub(in crate::replica) struct Sweep {
    /// The last slot that was begun.
    slot: Option<Slot>,
    /// What is left of it.
    queue: VecDeque<CacheIdx>,
}

impl DirtySlots {
    /// Puts a customer in and gives its position.
    pub(super) fn insert(&mut self, slot: Slot, idx: CacheIdx) -> u32 {
        let list = self.slots.entry(slot).or_default();
        list.push(idx);
        self.n_dirty += 1;
        u32::try_from(list.len() - 1).expect("the table counts its customers in as many bits")
    }

    /// Takes the customer at the position out, and gives the one that stands there now instead.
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

    /// The customers of the first slot behind the given one, in order.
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
    /// All customers of the slots before this one were given.
    pub(in crate::replica) const fn slot(&self) -> Option<Slot> {
        self.slot
    }

    /// The number of customers left in the current slot.
    pub(super) fn n_left(&self) -> usize {
        self.queue.len()
    }

    /// The next customer, in the order of head rows. One that is not dirty any more may be among
    /// them.
    pub(super) fn next(&mut self, dirty: &DirtySlots, table: &Table) -> Option<CacheIdx> {
        while self.queue.is_empty() {
            let (slot, list) = dirty.slot_behind(self.slot, table)?;
            self.slot = Some(slot);
            self.queue = list.into();
        }
        self.queue.pop_front()
    }
}

/// Customers of one slot, by their keys.
pub(super) fn in_order(list: &[CacheIdx], table: &Table) -> Vec<CacheIdx> {
    let addressed = list
        .iter()
        .map(|idx| (table.get(*idx).body.address(), *idx));
    let mut addressed: Vec<_> = addressed.collect();
    addressed.sort_unstable();
    addressed.into_iter().map(|(_, idx)| idx).collect()
}
