//! Which partition owns each slot, and which slots move when the cluster gets more partitions.

use std::sync::Arc;

use crate::PartitionId;
use crate::slot::{N_SLOTS, Slot};

/// Consecutive slots, at least one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SlotRange {
    first: u16,
    end: u16,
}

impl SlotRange {
    /// The slots from `first` up to, but not including, `end`. Returns `None` if there are none, or
    /// if `end` exceeds [`N_SLOTS`].
    #[must_use]
    pub const fn new(first: u16, end: u16) -> Option<Self> {
        if first < end && end <= N_SLOTS {
            Some(Self { first, end })
        } else {
            None
        }
    }

    /// The number of the first slot.
    #[must_use]
    pub const fn first(self) -> u16 {
        self.first
    }

    /// The number after that of the last slot.
    #[must_use]
    pub const fn end(self) -> u16 {
        self.end
    }

    /// The number of slots.
    #[must_use]
    pub const fn n_slots(self) -> u16 {
        self.end - self.first
    }

    /// Whether the slot is in the range.
    #[must_use]
    pub const fn contains(self, slot: Slot) -> bool {
        self.first <= slot.get() && slot.get() < self.end
    }

    /// The last `n` slots of the range: at least one, and at most all.
    #[must_use]
    pub fn last_slots(self, n: u16) -> Self {
        let first = self.end - n.clamp(1, self.n_slots());
        Self { first, ..self }
    }
}

/// A range of slots that changes its partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SlotMove {
    /// The slots.
    pub slots: SlotRange,
    /// The source.
    pub from: PartitionId,
    /// The target. Its ID is higher than the source's, so a slot never returns to a partition.
    pub to: PartitionId,
}

/// The partition of each slot.
#[derive(Clone, PartialEq, Eq)]
pub struct SlotMap {
    owners: Arc<[PartitionId]>,
    n_partitions: u32,
}

impl std::fmt::Debug for SlotMap {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_map().entries(self.runs()).finish()
    }
}

impl SlotMap {
    /// The map of a cluster that was created with this many partitions.
    #[must_use]
    pub fn founded(n_partitions: u32) -> Self {
        let slots = (0..N_SLOTS).filter_map(Slot::new);
        Self::of(slots.map(|slot| slot.partition(n_partitions)).collect())
    }

    fn of(owners: Arc<[PartitionId]>) -> Self {
        let n_partitions = owners.iter().max().map_or(0, |last| last.get() + 1);
        Self {
            owners,
            n_partitions,
        }
    }

    /// The inverse of [`Self::runs`]. Returns `None` unless the ranges cover all slots in order, and
    /// no partition below the highest is without slots.
    pub fn from_runs(runs: impl IntoIterator<Item = (SlotRange, PartitionId)>) -> Option<Self> {
        let mut owners = Vec::new();
        for (slots, partition) in runs {
            if usize::from(slots.first) != owners.len() || partition.get() >= N_SLOTS.into() {
                return None;
            }
            owners.resize(slots.end.into(), partition);
        }
        let map = (owners.len() == usize::from(N_SLOTS)).then(|| Self::of(owners.into()))?;
        (!map.sizes(0).contains(&0)).then_some(map)
    }

    /// The partition that owns the slot.
    #[must_use]
    pub fn partition_of(&self, slot: Slot) -> PartitionId {
        self.owners[usize::from(slot.get())]
    }

    /// The number of partitions that own slots. Their IDs count from 0.
    #[must_use]
    pub const fn n_partitions(&self) -> u32 {
        self.n_partitions
    }

    /// Whether [`Slot::partition`] gives the owner of every slot.
    #[must_use]
    pub fn is_as_founded(&self) -> bool {
        *self == Self::founded(self.n_partitions)
    }

    /// The longest ranges that have one owner each, in the order of their slots.
    pub fn runs(&self) -> impl Iterator<Item = (SlotRange, PartitionId)> {
        let runs = self.owners.chunk_by(PartitionId::eq);
        runs.scan(0, |next: &mut u16, run| {
            let first = *next;
            *next += u16::try_from(run.len()).ok()?;
            Some((SlotRange::new(first, *next)?, run[0]))
        })
    }

    /// The ranges of one partition, in order.
    pub fn ranges_of(&self, partition: PartitionId) -> impl Iterator<Item = SlotRange> {
        self.runs()
            .filter_map(move |(slots, owner)| (owner == partition).then_some(slots))
    }

    /// The map after a move.
    #[must_use]
    pub fn with(&self, moved: SlotMove) -> Self {
        let mut owners = self.owners.to_vec();
        owners[moved.slots.first.into()..moved.slots.end.into()].fill(moved.to);
        Self::of(owners.into())
    }

    /// The next move toward `n_target` partitions of equal size, or `None` if there is none left.
    /// The caller may move only the [last slots](SlotRange::last_slots) of it, and ask again. New
    /// partitions receive their slots in the order of their IDs.
    #[must_use]
    pub fn next_move(&self, n_target: u32) -> Option<SlotMove> {
        let sizes = self.sizes(n_target);
        let quotas = quotas(&sizes);
        let from = (0..sizes.len()).find(|it| sizes[*it] > quotas[*it])?;
        let to = (from..sizes.len()).find(|it| sizes[*it] < quotas[*it])?;
        let n_slots = (sizes[from] - quotas[from]).min(quotas[to] - sizes[to]);
        let from = PartitionId::new(u32::try_from(from).ok()?);
        Some(SlotMove {
            slots: self.ranges_of(from).last()?.last_slots(n_slots),
            from,
            to: PartitionId::new(u32::try_from(to).ok()?),
        })
    }

    /// The number of slots that [`Self::next_move`] has yet to move.
    #[must_use]
    pub fn n_slots_to_move(&self, n_target: u32) -> u32 {
        let sizes = self.sizes(n_target);
        let (mut n_surplus, mut n_moved) = (0, 0);
        for (size, quota) in sizes.iter().zip(quotas(&sizes)) {
            let n_received = quota.saturating_sub(*size).min(n_surplus);
            n_surplus = n_surplus - n_received + size.saturating_sub(quota);
            n_moved += u32::from(n_received);
        }
        n_moved
    }

    /// The number of slots of each partition, for at least `n_target` partitions.
    fn sizes(&self, n_target: u32) -> Vec<u16> {
        let n_partitions = n_target.min(N_SLOTS.into()).max(self.n_partitions);
        let mut sizes = vec![0; n_partitions as usize];
        for owner in self.owners.iter() {
            sizes[owner.get() as usize] += 1;
        }
        sizes
    }
}

/// The number of slots that each partition should own. The remainder of the division goes first to
/// partitions that already have it, which saves moves, and then to the newest partitions.
fn quotas(sizes: &[u16]) -> Vec<u16> {
    let n_partitions = u16::try_from(sizes.len()).unwrap_or(N_SLOTS);
    let (share, remainder) = (N_SLOTS / n_partitions, N_SLOTS % n_partitions);
    let (large, small): (Vec<_>, Vec<_>) = (0..sizes.len()).partition(|it| sizes[*it] > share);
    let mut quotas = vec![share; sizes.len()];
    let preferred = large.iter().chain(small.iter().rev());
    for partition in preferred.take(remainder.into()) {
        quotas[*partition] += 1;
    }
    quotas
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// Resizes in moves of at most `n_max` slots, and checks each move.
    fn resized(mut map: SlotMap, n_target: u32, n_max: u16) -> SlotMap {
        let mut n_left = map.n_slots_to_move(n_target);
        while let Some(mut next) = map.next_move(n_target) {
            next.slots = next.slots.last_slots(n_max);
            assert!(next.from < next.to && next.to.get() <= map.n_partitions());
            let first = Slot::new(next.slots.first()).unwrap();
            assert_eq!(map.partition_of(first), next.from);
            map = map.with(next);
            n_left -= u32::from(next.slots.n_slots());
        }
        assert_eq!((n_left, map.n_slots_to_move(n_target)), (0, 0));
        map
    }

    fn assert_even(map: &SlotMap, n_partitions: u32) {
        let sizes = map.sizes(0);
        assert_eq!(map.n_partitions(), n_partitions);
        assert!(sizes.iter().max().unwrap() - sizes.iter().min().unwrap() <= 1);
        assert_eq!(SlotMap::from_runs(map.runs()).as_ref(), Some(map));
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(16))]

        #[test]
        fn repeated_resizes_give_even_partitions(
            n_founded in 1..40_u32,
            steps in prop::collection::vec(1..40_u32, 1..4),
            n_max in 30..500_u16,
        ) {
            let mut map = SlotMap::founded(n_founded);
            for n_more in steps {
                let n_target = map.n_partitions() + n_more;
                map = resized(map, n_target, n_max);
                assert_even(&map, n_target);
            }
        }
    }

    #[test]
    fn a_multiple_moves_only_the_surplus_and_keeps_one_range_per_partition() {
        let founded = SlotMap::founded(16);
        assert!(founded.is_as_founded() && founded.next_move(16).is_none());
        assert_eq!(founded.n_slots_to_move(64), 3_072);
        let map = resized(founded, 64, 50);
        assert_even(&map, 64);
        assert_eq!(map.runs().count(), 64);
        assert!(!map.is_as_founded());
    }

    #[test]
    fn partitions_of_a_few_slots_can_still_grow() {
        assert_even(&resized(SlotMap::founded(900), 901, 9), 901);
        assert_even(&resized(SlotMap::founded(1_000), 1_024, 9), 1_024);
    }

    #[test]
    fn runs_with_a_gap_or_an_empty_partition_are_rejected() {
        let run = |first, end, id| (SlotRange::new(first, end).unwrap(), PartitionId::new(id));
        assert!(SlotMap::from_runs([run(0, 9, 0), run(9, N_SLOTS, 1)]).is_some());
        assert!(SlotMap::from_runs([run(0, 9, 0), run(10, N_SLOTS, 1)]).is_none());
        assert!(SlotMap::from_runs([run(0, 9, 0), run(9, N_SLOTS, 2)]).is_none());
        assert!(SlotMap::from_runs([run(0, 9, 0)]).is_none());
    }
}
