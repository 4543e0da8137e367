//! Tracks the erasures of customers whose slots have moved to other partitions.
//!
//! Each partition numbers its erasure steps. For each slot that has left, a replica remembers up to
//! which step of the slot's owner its files are clean. A partition counts the erased customers that
//! it imports as new steps, so the replica starts at step 0 whenever the owner changes. The progress
//! is kept in memory only, because repeating an erasure changes nothing.

use std::collections::{BTreeMap, BTreeSet};

use journey_types::{PartitionId, Slot, SlotMap};

/// Slots with the same owner, whose erasures a replica has applied up to the same step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MovedSlots {
    /// The partition that owns the slots now.
    pub owner: PartitionId,
    /// The owner's last erasure step that was applied.
    pub step: u64,
    /// The slots.
    pub slots: BTreeSet<Slot>,
}

/// Changes when a replica's archives may have gained events that were erased before.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct FilesVersion {
    pub(crate) n_opened: u64,
    pub(crate) n_inserted: u64,
}

/// How far one replica has applied the erasures of moved customers.
#[derive(Debug, Clone, Default)]
pub struct MovedErasures {
    pub(crate) version: FilesVersion,
    steps: BTreeMap<Slot, (PartitionId, u64)>,
    /// The slots of which the replica stores nothing any more.
    finished: BTreeSet<Slot>,
}

impl MovedErasures {
    pub(crate) fn none(version: FilesVersion) -> Self {
        Self {
            version,
            ..Self::default()
        }
    }

    /// Groups those of `slots` that have moved on from `partition` and are not finished.
    pub fn unfinished(
        &self,
        partition: PartitionId,
        slots: impl IntoIterator<Item = Slot>,
        owners: &SlotMap,
    ) -> Vec<MovedSlots> {
        let mut groups = BTreeMap::<_, BTreeSet<Slot>>::new();
        for slot in slots {
            let owner = owners.partition_of(slot);
            if owner > partition && !self.finished.contains(&slot) {
                let known = self.steps.get(&slot).filter(|(of, _)| *of == owner);
                let step = known.map_or(0, |(_, step)| *step);
                groups.entry((owner, step)).or_default().insert(slot);
            }
        }
        let groups = groups.into_iter();
        let groups = groups.map(|((owner, step), slots)| MovedSlots { owner, step, slots });
        groups.collect()
    }

    /// Records that the owner's erasures in these slots were applied up to `step`.
    pub fn advance(&mut self, moved: &MovedSlots, step: u64) {
        let steps = moved.slots.iter().map(|slot| (*slot, (moved.owner, step)));
        self.steps.extend(steps);
    }

    /// Records that no file holds data of these slots, so that later erasures need no work.
    pub fn finish(&mut self, moved: &MovedSlots) {
        self.finished.extend(&moved.slots);
    }
}

#[cfg(test)]
mod tests {
    use journey_types::{SlotMove, SlotRange};

    use super::*;

    const SOURCE: PartitionId = PartitionId::new(0);

    fn moved(map: &SlotMap, first: u16, end: u16, to: u32) -> SlotMap {
        map.with(SlotMove {
            slots: SlotRange::new(first, end).unwrap(),
            from: map.partition_of(Slot::new(first).unwrap()),
            to: PartitionId::new(to),
        })
    }

    fn groups(progress: &MovedErasures, map: &SlotMap) -> Vec<MovedSlots> {
        progress.unfinished(SOURCE, (0..10).filter_map(Slot::new), map)
    }

    /// The owner, the step and the number of slots of each group.
    fn summary(progress: &MovedErasures, map: &SlotMap) -> Vec<(u32, u64, usize)> {
        let groups = groups(progress, map).into_iter();
        Vec::from_iter(groups.map(|it| (it.owner.get(), it.step, it.slots.len())))
    }

    #[test]
    fn a_slot_starts_at_step_0_with_each_new_owner() {
        let mut progress = MovedErasures::default();
        let map = SlotMap::founded(1);
        assert_eq!(summary(&progress, &map), []);
        let map = moved(&map, 6, 10, 1);
        progress.advance(&groups(&progress, &map)[0], 7);
        assert_eq!(summary(&progress, &map), [(1, 7, 4)]);

        let map = moved(&moved(&map, 4, 6, 1), 9, 10, 2);
        assert_eq!(summary(&progress, &map), [(1, 0, 2), (1, 7, 3), (2, 0, 1)]);
        progress.finish(&groups(&progress, &map)[1]);
        let map = moved(&map, 8, 9, 2);
        assert_eq!(summary(&progress, &map), [(1, 0, 2), (2, 0, 1)]);
    }
}
