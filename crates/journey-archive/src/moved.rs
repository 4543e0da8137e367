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
                let step = self.step(slot, owner);
                groups.entry((owner, step)).or_default().insert(slot);
            }
        }
        let groups = groups.into_iter();
        let groups = groups.map(|((owner, step), slots)| MovedSlots { owner, step, slots });
        groups.collect()
    }

    /// Like [`Self::unfinished`], but only for slots whose owner is known to have a later step.
    /// Allocates nothing if there are none.
    pub fn behind(
        &self,
        partition: PartitionId,
        slots: impl IntoIterator<Item = Slot>,
        owners: &SlotMap,
        last_step_of: impl Fn(PartitionId) -> Option<u64>,
    ) -> Vec<MovedSlots> {
        let behind = slots.into_iter().filter(|slot| {
            let owner = owners.partition_of(*slot);
            last_step_of(owner).is_some_and(|last| last > self.step(*slot, owner))
        });
        self.unfinished(partition, behind, owners)
    }

    /// The owner's last erasure step that was applied to a slot.
    fn step(&self, slot: Slot, owner: PartitionId) -> u64 {
        let known = self.steps.get(&slot).filter(|(of, _)| *of == owner);
        known.map_or(0, |(_, step)| *step)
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

    #[test]
    fn slots_are_behind_only_if_their_owner_has_a_later_step() {
        let mut progress = MovedErasures::default();
        let map = moved(&SlotMap::founded(1), 6, 10, 1);
        progress.advance(&groups(&progress, &map)[0], 7);
        let map = moved(&moved(&map, 4, 6, 1), 9, 10, 2);
        let all = groups(&progress, &map);
        let behind = |last_steps: [Option<u64>; 3]| {
            let slots = (0..10).filter_map(Slot::new);
            progress.behind(SOURCE, slots, &map, |it| last_steps[it.get() as usize])
        };
        assert!(behind([None; 3]).is_empty());
        assert!(behind([Some(9), Some(0), Some(0)]).is_empty());
        assert_eq!(behind([None, Some(7), None]), all[..1]);
        assert_eq!(behind([None, Some(8), None]), all[..2]);
        // The step of the former owner does not count for the new one.
        assert_eq!(behind([None, None, Some(1)]), all[2..]);
    }
}
