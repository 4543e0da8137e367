//! The only place that maps customers to partitions.

use journey_types::{CustomerKey, PartitionId, slot_of};

use crate::options::CLUSTER_KEY;

/// The partition that owns each slot.
#[derive(Debug, Clone, Copy)]
pub(crate) struct SlotTable {
    n_partitions: u32,
}

impl SlotTable {
    pub(crate) const fn new(n_partitions: u32) -> Self {
        Self { n_partitions }
    }

    pub(crate) fn partition_of(self, customer: &CustomerKey) -> PartitionId {
        slot_of(&CLUSTER_KEY, customer).partition(self.n_partitions)
    }
}
