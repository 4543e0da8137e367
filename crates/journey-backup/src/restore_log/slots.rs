//! Keeps the restore log complete while slots move between partitions.
//!
//! Each file lists the slots that it covers. The source of a move keeps the opt-outs of the moved
//! slots in its file until the target's file covers them. A restore takes the union of all files,
//! so the backup and the log may have different slot maps.

use std::collections::{BTreeMap, BTreeSet};

use journey_types::{N_SLOTS, PartitionId, Slot, SlotMap};

use super::{Change, OptOut, PartitionLog, RestoreLog};
use crate::{BackupError, Manifest};

/// The opt-outs that the log has and a backup lacks.
#[derive(Debug)]
pub struct LoggedOptOuts {
    /// Each opt-out once.
    pub opt_outs: BTreeSet<OptOut>,
    /// The other changes.
    pub changes: BTreeSet<Change>,
    /// The log is complete for all slots up to this time, in Unix milliseconds. 0 if no file covers
    /// some slot.
    pub up_to_ms: i64,
    /// The errors of the files that were skipped.
    pub errors: Vec<BackupError>,
}

impl PartitionLog {
    /// Sets the slots that the partition serves.
    pub fn set_slots(&mut self, slots: &BTreeSet<Slot>) {
        let numbers: Vec<u16> = slots.iter().map(|slot| slot.get()).collect();
        let runs = numbers.chunk_by(|one, next| one + 1 == *next);
        let runs = runs.filter_map(|run| Some(*run.first()?..run.last()? + 1));
        self.slots = runs.collect();
    }

    /// Each slot that the file covers, with the time up to which the file is complete for it.
    pub fn coverage(&self) -> impl Iterator<Item = (Slot, i64)> {
        let served = self.slots.iter().cloned().flatten();
        let served = served.map(|slot| (slot, self.up_to_ms()));
        let moved = self.moved_slots.iter().map(|(slot, ms)| (*slot, *ms));
        let all = served.chain(moved);
        all.filter_map(|(slot, ms)| Some((Slot::new(slot)?, ms)))
    }

    fn up_to_ms(&self) -> i64 {
        self.opt_outs_up_to_ms.min(self.erasures_up_to_ms)
    }

    fn serves(&self, slot: Slot) -> bool {
        self.slots.iter().any(|slots| slots.contains(&slot.get()))
    }
}

impl RestoreLog {
    /// Reads the opt-outs after a backup from the files of all partitions, including newer ones.
    pub async fn opt_outs_after(&self, backup: &Manifest) -> LoggedOptOuts {
        let slots = backup.slot_map();
        let is_later = |slot: u16, recorded_by_ms: i64| {
            let partition = Slot::new(slot).map(|slot| slots.partition_of(slot));
            partition.is_some_and(|id| recorded_by_ms >= backup.later_turns_from_ms(id))
        };
        let mut logged = self.read_all(slots.n_partitions()).await;
        (logged.opt_outs).retain(|it| is_later(it.slot, it.recorded_by_ms));
        (logged.changes).retain(|it| is_later(it.slot, it.recorded_by_ms));
        logged
    }

    /// Reads the files of at least this many partitions.
    pub async fn read_all(&self, n_partitions: u32) -> LoggedOptOuts {
        let (mut opt_outs, mut changes, mut errors) =
            (BTreeSet::new(), BTreeSet::new(), Vec::new());
        let mut up_to_ms = vec![0; N_SLOTS.into()];
        let (mut id, mut n_files) = (0, n_partitions);
        // One file more than is known: the other files may be older than a new partition.
        while id <= n_files.min(N_SLOTS.into()) {
            match self.partition(PartitionId::new(id)).await {
                Ok(Some(file)) => {
                    n_files = n_files.max(file.n_partitions).max(id + 1);
                    for (slot, ms) in file.coverage() {
                        let known = &mut up_to_ms[usize::from(slot.get())];
                        *known = ms.max(*known);
                    }
                    opt_outs.extend(file.opt_outs);
                    changes.extend(file.changes);
                }
                Ok(None) => {}
                Err(error) => errors.push(error),
            }
            id += 1;
        }
        LoggedOptOuts {
            opt_outs,
            changes,
            up_to_ms: up_to_ms.into_iter().min().unwrap_or(0),
            errors,
        }
    }

    /// Copies into a partition's next `file` the slots of its current file that have moved away and
    /// that no newer file covers. Slots whose coverage ends before `expired_before_ms` are dropped,
    /// unless their move is still in progress.
    ///
    /// # Errors
    /// When the location cannot be read.
    pub async fn keep_moved_slots(
        &self,
        partition: PartitionId,
        file: &mut PartitionLog,
        owners: &SlotMap,
        expired_before_ms: i64,
    ) -> Result<(), BackupError> {
        let current = self.intact_partition(partition).await?.unwrap_or_default();
        let mut moved: BTreeMap<PartitionId, Vec<(Slot, i64)>> = BTreeMap::new();
        for (slot, ms) in current.coverage() {
            // During a move, the slot map still names the source.
            let owner = owners.partition_of(slot);
            if !file.serves(slot) && (owner == partition || ms >= expired_before_ms) {
                moved.entry(owner).or_default().push((slot, ms));
            }
        }
        for (owner, mut slots) in moved {
            if owner != partition
                && let Some(newer) = self.intact_partition(owner).await?
            {
                slots.retain(|(slot, ms)| !newer.serves(*slot) || newer.opt_outs_up_to_ms < *ms);
            }
            let slots = slots.into_iter().map(|(slot, ms)| (slot.get(), ms));
            file.moved_slots.extend(slots);
        }
        let opt_outs = current.opt_outs.into_iter();
        let kept = opt_outs.filter(|it| file.moved_slots.contains_key(&it.slot));
        file.opt_outs.extend(kept);
        let changes = current.changes.into_iter();
        (file.changes).extend(changes.filter(|it| file.moved_slots.contains_key(&it.slot)));
        Ok(())
    }

    /// Copies into a partition's next `file` the entries of customers that damage has destroyed.
    ///
    /// # Errors
    /// When the location cannot be read.
    pub async fn keep_lost(
        &self,
        partition: PartitionId,
        file: &mut PartitionLog,
        is_damaged: impl Fn(Slot) -> bool,
        is_lost: impl Fn(&OptOut) -> bool,
    ) -> Result<(), BackupError> {
        let mut current = self.intact_partition(partition).await?.unwrap_or_default();
        let is_damaged = |slot| Slot::new(slot).is_some_and(&is_damaged);
        let is_known = |old: &Change| file.changes.iter().any(|it| it.subject == old.subject);
        (current.opt_outs).retain(|it| is_damaged(it.slot) && is_lost(it));
        (current.changes).retain(|it| is_damaged(it.slot) && !is_known(it));
        file.opt_outs.extend(current.opt_outs);
        file.changes.extend(current.changes);
        Ok(())
    }

    /// Empties the files of partitions that do not exist, once newer files cover their slots. The
    /// restore of a backup from before a resize leaves such files, and no erasure would reach them.
    ///
    /// # Errors
    /// When the location cannot be read or written.
    pub async fn clear_orphans(
        &self,
        owners: &SlotMap,
        expired_before_ms: i64,
    ) -> Result<(), BackupError> {
        let mut id = owners.n_partitions();
        let mut n_files = id + 1;
        while id < n_files {
            let partition = PartitionId::new(id);
            id += 1;
            let Some(orphan) = self.intact_partition(partition).await? else {
                continue;
            };
            n_files = n_files.max(orphan.n_partitions).max(id + 1);
            if orphan.opt_outs.is_empty() && orphan.changes.is_empty() {
                continue;
            }
            let mut rest = PartitionLog {
                n_partitions: orphan.n_partitions,
                ..PartitionLog::default()
            };
            self.keep_moved_slots(partition, &mut rest, owners, expired_before_ms)
                .await?;
            if rest.moved_slots.is_empty() {
                self.write_partition(partition, &rest).await?;
            }
        }
        Ok(())
    }

    /// A damaged file counts as missing, so that it can be replaced.
    async fn intact_partition(&self, id: PartitionId) -> Result<Option<PartitionLog>, BackupError> {
        match self.partition(id).await {
            Err(BackupError::Damaged { .. }) => Ok(None),
            read => read,
        }
    }
}
