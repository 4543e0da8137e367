//! Crypto-shredding: removes erased customers from a replica's rows, and destroys their old keys.

use std::sync::Arc;

use journey_storage::Put;
use journey_types::{CustomerKey, Lsn, Slot, Timestamp};

use super::place::Place;
use super::rows::Rows;
use super::{Checkpointer, Erasures, Replica, SharedReplica};
use crate::error::PartitionError;

/// Stores the number of erasure steps that this replica has completed, and the timestamp up to
/// which they are complete. Snapshots do not include this row.
const MARK: &[u8] = b"mshredded";

/// Exists while rows may have been removed without renewing their keys. After a crash, the affected
/// customers are unknown, so all keys are renewed.
const INTENT: &[u8] = b"mshredding";

/// Erasures that are complete in the rows, but are not yet purged from the log.
#[derive(Debug)]
pub struct Shredding {
    rows: Rows,
    /// `None` if a snapshot is being received, or has replaced the rows after the search.
    mark: Option<Vec<u8>>,
}

impl Shredding {
    /// Writes the remaining state of erased customers, and destroys the keys of their old rows.
    ///
    /// # Errors
    /// When the disk fails, or the replica has stopped.
    pub fn begin(replica: &SharedReplica, erasures: &Erasures) -> Result<Self, PartitionError> {
        let locked = replica.lock();
        let (rows, options, writer) = (
            locked.rows.clone(),
            locked.options(),
            Arc::clone(&locked.writer),
        );
        // An incoming snapshot may contain the erased customers, so a later pass handles them.
        if locked.was_replaced_after(erasures.applied) || locked.streams.is_receiving() {
            return Ok(Self { rows, mark: None });
        }
        drop(locked);
        let intent = rows.tree().get(INTENT);
        let was_interrupted = intent
            .map_err(rows.failed("reading the erasure progress"))?
            .is_some();
        rows.put(&[Put::set(INTENT, Vec::new())])?;
        Checkpointer.run_to_completion(replica)?;
        let mut heads = Vec::new();
        for customer in &erasures.with_rows {
            let _only = writer.lock();
            heads.push(replica.lock().clear_rows(customer)?.head_key());
        }
        let heads = (!was_interrupted && !erasures.lacks_ids).then_some(heads.as_slice());
        let renewed = options.engine.renew_keys(options.partition.get(), heads);
        renewed.map_err(rows.failed("renewing keys"))?;
        rows.put(&[Put::remove(INTENT)])?;
        let mark = [
            erasures.n.to_be_bytes(),
            erasures.stamp.unix_ms().to_be_bytes(),
        ]
        .concat();
        let mark = Some(mark);
        Ok(Self { rows, mark })
    }

    /// Records that the log has been purged too.
    ///
    /// # Errors
    /// When the disk fails.
    pub fn finish(self) -> Result<(), PartitionError> {
        let mark = self.mark.map(|mark| Put::set(MARK, mark));
        self.rows.put(mark.as_slice())
    }
}

impl Replica {
    /// Whether a snapshot has replaced the rows since this replica was exact at `applied`.
    #[must_use]
    pub fn was_replaced_after(&self, applied: Lsn) -> bool {
        self.torn_through > applied
    }

    /// Whether a slot has moved to another partition.
    pub(super) fn has_released(&self, slot: Slot) -> bool {
        let released = &self.control.moves.released;
        released.iter().any(|slots| slots.contains(slot))
    }

    /// Removes erased data from a customer's rows. The caller must hold the writer's lock.
    fn clear_rows(&mut self, customer: &CustomerKey) -> Result<Place, PartitionError> {
        let place = Place::of(&self.cluster_key, customer);
        if self.has_released(place.slot) {
            // The checkpointer removes all rows of the slot.
            return Ok(place);
        }
        // Use the stored state instead of the cached one, because a replay starts from it.
        let Some(read) = self.rows.read_customer(&place)? else {
            return Ok(place);
        };
        if !read.state.identity.is_pseudonymized {
            self.rows.clear_timeline(&place, &read.state)?;
        } else if read.written.index.mark <= self.checkpoint.lsn && !self.cache.is_dirty(&place) {
            // A customer with a turn since the checkpoint is left to a later pass.
            self.put_away(std::slice::from_ref(customer));
            self.rows.remove_pseudonymized(&place)?;
        }
        Ok(place)
    }

    /// Returns the number of erasure steps that are complete in both rows and log, and the
    /// timestamp up to which they are complete.
    ///
    /// # Errors
    /// When the progress cannot be read.
    pub fn shredded(&self) -> Result<(u64, Timestamp), PartitionError> {
        let row = self
            .rows
            .tree()
            .get(MARK)
            .map_err(self.rows.failed("reading the erasure progress"))?;
        Ok(match row.unwrap_or_default().as_chunks() {
            ([n, stamp], _) => (
                u64::from_be_bytes(*n),
                Timestamp::from_unix_ms(i64::from_be_bytes(*stamp)),
            ),
            _ => (0, Timestamp::EPOCH),
        })
    }
}
