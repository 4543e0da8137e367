//! The slot of a customer, and a model of the layout record in the metadata group.

use journey_types::{CustomerKey, PartitionId, Slot, SlotMap, SlotMove, slot_of};

use crate::options::CLUSTER_KEY;

pub(crate) fn slot(customer: &CustomerKey) -> Slot {
    slot_of(&CLUSTER_KEY, customer)
}

/// The owner of each slot, and the progress of a resize.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Layout {
    pub(crate) slots: SlotMap,
    /// The number of partitions that the cluster grows to.
    pub(crate) n_target: u32,
    /// The number of the current or last move.
    pub(crate) n_moves: u64,
    pub(crate) current: Option<SlotMove>,
    pub(crate) is_resizing: bool,
}

impl Layout {
    pub(crate) fn founded(n_partitions: u32) -> Self {
        Self {
            slots: SlotMap::founded(n_partitions),
            n_target: n_partitions,
            n_moves: 0,
            current: None,
            is_resizing: false,
        }
    }

    pub(crate) fn partition_of(&self, customer: &CustomerKey) -> PartitionId {
        self.slots.partition_of(slot(customer))
    }

    /// Claims the next move, unless a move is in progress or the resize has finished.
    pub(crate) fn claim(&mut self, n_slots_max: u16) {
        if self.is_resizing
            && self.current.is_none()
            && let Some(next) = self.slots.next_move(self.n_target)
        {
            let slots = next.slots.last_slots(n_slots_max);
            self.current = Some(SlotMove { slots, ..next });
            self.n_moves += 1;
        }
    }

    /// Whether the slot map already names the target of the current move.
    pub(crate) fn is_switched(&self) -> bool {
        self.current
            .is_some_and(|moved| self.slots.with(moved) == self.slots)
    }

    pub(crate) const fn grow(&mut self, n_target: u32) {
        (self.n_target, self.is_resizing) = (n_target, true);
    }

    /// Ends the current move, and the resize if that move was the last.
    pub(crate) fn finish_move(&mut self) {
        self.current = None;
        self.is_resizing = self.slots.next_move(self.n_target).is_some();
    }
}
