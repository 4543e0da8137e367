//! Divides the customer cache of a node among its replicas.

use std::collections::BTreeMap;

use journey_node::layout::Layout;
use journey_types::{N_SLOTS, PartitionId};

/// The cache size of each replica. The shares are equal, except during a resize: a partition that
/// has yet to give away slots has more customers, and gets a share that matches its slots.
pub(super) fn cache_shares(
    size_bytes: usize,
    layout: &Layout,
    partitions: impl Iterator<Item = PartitionId>,
) -> BTreeMap<PartitionId, usize> {
    let mut n_slots: BTreeMap<PartitionId, usize> = partitions.map(|it| (it, 0)).collect();
    for (range, owner) in layout.slots.runs() {
        let owned = n_slots.entry(owner);
        owned.and_modify(|n| *n += usize::from(range.n_slots()));
    }
    let n_final = usize::from(N_SLOTS).div_ceil(layout.n_partitions_planned() as usize);
    let weight = |n_slots: &usize| n_final.max(*n_slots);
    let total: usize = n_slots.values().map(weight).sum();
    let shares = n_slots.iter();
    shares
        .map(|(partition, n_slots)| (*partition, size_bytes * weight(n_slots) / total))
        .collect()
}

#[cfg(test)]
mod tests {
    use journey_node::layout::Resize;
    use journey_types::Timestamp;

    use super::*;

    fn shares(layout: &Layout, partitions: &[u32]) -> Vec<usize> {
        let partitions = partitions.iter().copied().map(PartitionId::new);
        let shares = cache_shares(1 << 20, layout, partitions);
        shares.into_values().map(|it| it >> 10).collect()
    }

    #[test]
    fn shares_follow_the_slots_and_stay_within_the_cache() {
        assert_eq!(shares(&Layout::founded(3), &[0, 2]), [512, 512]);
        let mut layout = Layout::founded(1);
        layout.resize = Some(Resize {
            n_partitions: 4,
            started_at: Timestamp::EPOCH,
            n_slots: 3_072,
            n_customers_moved: 0,
            current: None,
            waits_for: None,
            held_until: None,
        });
        assert_eq!(shares(&layout, &[0, 1, 2, 3]), [585, 146, 146, 146]);
        while let Some(next) = layout.slots.next_move(4) {
            layout.slots = layout.slots.with(next);
        }
        assert_eq!(shares(&layout, &[0, 1, 2, 3]), [256; 4]);
    }
}
