//! Removes the rows of slots that have left, and destroys their keys.
//!
//! Each replica does this on its own, after a checkpoint that contains the release: no replay needs
//! the rows then. Until that time, scans and indexes skip the slots.

use journey_storage::Put;
use journey_types::{N_SLOTS, Slot, SlotRange};

use crate::error::PartitionError;
use crate::limits::CHECKPOINT_CUSTOMERS_MAX;
use crate::replica::rows::Rows;
use crate::replica::{MemoryPressure, Replica, SharedReplica};

/// A bit for each slot whose rows and keys are gone. No snapshot carries this row.
const REMOVED: &[u8] = b"mreleased";
const REMOVED_SIZE_BYTES: usize = N_SLOTS as usize / 8;

/// The progress of the removal on one replica.
#[derive(Debug)]
pub(in crate::replica) struct ReleasedRows {
    /// The value of [`REMOVED`].
    removed: Vec<u8>,
    /// Released slots that may have rows.
    with_rows: Vec<Slot>,
    /// Slots without rows whose keys are not renewed yet.
    with_keys: Vec<Slot>,
}

impl ReleasedRows {
    /// Reads the progress. `released` is as of the checkpoint index.
    pub(in crate::replica) fn read(
        rows: &Rows,
        released: &[SlotRange],
    ) -> Result<Self, PartitionError> {
        let removed = rows.tree().get(REMOVED);
        let removed = removed.map_err(rows.failed("reading the removed slots"))?;
        let mut progress = Self {
            removed: removed.unwrap_or_default(),
            with_rows: Vec::new(),
            with_keys: Vec::new(),
        };
        progress.follow(released);
        Ok(progress)
    }

    /// Takes over the released slots of a new checkpoint.
    pub(in crate::replica) fn follow(&mut self, released: &[SlotRange]) {
        let slots = released.iter().flat_map(|it| it.first()..it.end());
        let slots = slots.filter_map(Slot::new);
        self.with_rows = slots
            .filter(|slot| !self.is_removed(*slot) && !self.with_keys.contains(slot))
            .collect();
    }

    fn is_removed(&self, slot: Slot) -> bool {
        let (byte, bit) = bit_of(slot);
        self.removed.get(byte).is_some_and(|it| it & bit != 0)
    }

    const fn has_work(&self) -> bool {
        !self.with_rows.is_empty() || !self.with_keys.is_empty()
    }
}

fn bit_of(slot: Slot) -> (usize, u8) {
    (usize::from(slot.get() / 8), 1 << (slot.get() % 8))
}

impl Replica {
    /// Whether this replica's files may still hold customers of released slots.
    #[must_use]
    pub fn has_released_rows(&self) -> bool {
        let released = self.control.moves.released.iter();
        let n_released: u32 = released.map(|it| u32::from(it.n_slots())).sum();
        let removed = self.released_rows.removed.iter();
        n_released > removed.map(|it| it.count_ones()).sum()
    }

    /// A snapshot from before the checkpoint may have yet to read the rows. Dirty customers that
    /// fill the cache are more urgent. An incoming snapshot may contain a copy of the rows.
    fn may_remove_released_rows(&self) -> bool {
        self.released_rows.has_work()
            && self.stopped.is_none()
            && !self.streams.has_incoming_rows()
            && self.memory_pressure() == MemoryPressure::Low
            && !self.streams.is_any_open_before(self.checkpoint.lsn)
    }

    /// Empties slots until it has removed a checkpoint step's number of customers. It holds the
    /// lock, because a reader of timers may rewrite a head row.
    fn empty_released_slots(&mut self) -> Result<usize, PartitionError> {
        let mut n_customers = 0;
        while n_customers < CHECKPOINT_CUSTOMERS_MAX
            && let Some(slot) = self.released_rows.with_rows.pop()
        {
            let places = self.rows.remove_slot(slot)?;
            self.index.evict(slot);
            for place in &places {
                if let Some(idx) = self.cache.find(place) {
                    self.cache.put_away(idx);
                }
            }
            n_customers += places.len();
            self.released_rows.with_keys.push(slot);
        }
        Ok(n_customers)
    }
}

/// Does one step of the removal, and returns the number of removed customers. Returns `None` if
/// there is nothing to do now. The caller holds the writer's lock.
pub(in crate::replica) fn remove_released_rows(
    replica: &SharedReplica,
) -> Result<Option<usize>, PartitionError> {
    let mut locked = replica.lock();
    if !locked.may_remove_released_rows() {
        return Ok(None);
    }
    if !locked.released_rows.with_rows.is_empty() {
        return locked.empty_released_slots().map(Some);
    }
    let (rows, progress) = (locked.rows.clone(), &locked.released_rows);
    let (mut removed, slots) = (progress.removed.clone(), progress.with_keys.clone());
    drop(locked);
    rows.renew_keys_of(&slots)?;
    removed.resize(REMOVED_SIZE_BYTES, 0);
    for (byte, bit) in slots.into_iter().map(bit_of) {
        removed[byte] |= bit;
    }
    rows.put(&[Put::set(REMOVED, removed.clone())])?;
    let progress = &mut replica.lock().released_rows;
    progress.removed = removed;
    progress.with_keys.clear();
    Ok(Some(0))
}
