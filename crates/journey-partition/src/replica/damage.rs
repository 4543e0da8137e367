//! Damage in a replica's stored rows, and the scrub that finds it before a request does.

use std::ops::Bound;
use std::sync::{Arc, OnceLock};

use journey_types::with_sources;

use super::{Replica, SharedReplica};
use crate::error::PartitionError;
use crate::limits::SCRUB_ROWS_MAX;

/// The first damage that was found in a replica. Clones share it and need no lock.
#[derive(Debug, Clone, Default)]
pub struct Damage(Arc<OnceLock<String>>);

impl Damage {
    /// The error that revealed the damage, if there is any.
    #[must_use]
    pub fn reason(&self) -> Option<&str> {
        self.0.get().map(String::as_str)
    }

    pub(crate) fn set(&self, reason: String) {
        self.0.get_or_init(|| reason);
    }

    /// Records the error if it is damage.
    pub(super) fn note(&self, error: &PartitionError) {
        if error.is_damage() {
            self.set(with_sources(error));
        }
    }
}

impl Replica {
    /// The handle through which damage of this replica is reported.
    #[must_use]
    pub fn damage(&self) -> Damage {
        self.damage.clone()
    }
}

/// One pass over all stored rows of a replica. Reading a row verifies the checksum of its page and,
/// for an encrypted row, its authentication tag.
#[derive(Debug)]
pub struct Scrub {
    replica: SharedReplica,
    from: Bound<Vec<u8>>,
}

impl Scrub {
    /// Starts at the first row.
    #[must_use]
    pub fn of(replica: &SharedReplica) -> Self {
        Self {
            replica: Arc::clone(replica),
            from: Bound::Unbounded,
        }
    }

    /// Reads the next rows without holding the replica's lock. Returns `None` after the last row.
    ///
    /// # Errors
    /// When a row cannot be read. Damage is also recorded in [`Replica::damage`]. The replica keeps
    /// running, because its vote may be needed until it is replaced.
    pub fn step(mut self) -> Result<Option<Self>, PartitionError> {
        let rows = self.replica.lock().rows.clone();
        let from = self.from.as_ref().map(Vec::as_slice);
        let read = rows.tree().range(from, Bound::Unbounded, SCRUB_ROWS_MAX);
        let page = read.map_err(rows.failed("scrubbing its rows"));
        let replica = self.replica.lock();
        // An installed snapshot has replaced all rows, and deleted the ones that were being read.
        if !replica.rows.is_same_tree(&rows) {
            return Ok(None);
        }
        let mut page = page.inspect_err(|error| replica.damage.note(error))?;
        drop(replica);
        Ok(page.pop().map(|(last, _)| {
            self.from = Bound::Excluded(last);
            self
        }))
    }
}
