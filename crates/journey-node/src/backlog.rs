//! Measures a partition's delivery backlog from committed state, so that the result does not depend
//! on a worker being connected.

use std::collections::BTreeMap;

use journey_model::Catalog;
use journey_partition::{PartitionError, PartitionHandle, SharedReplica};
use journey_storage::IndexPlace;
use journey_types::{CatalogRevision, JourneyId, MessageStatus, Timestamp};
use parking_lot::Mutex;

/// Customers with open effects that one sample reads. It bounds the disk reads for a deep backlog.
const SAMPLED_CUSTOMERS_MAX: usize = 128;

/// Messages by journey and status. Only the sum over all partitions has a meaning.
pub(crate) type MessageCounts = BTreeMap<JourneyId, BTreeMap<MessageStatus, i64>>;
/// Effects that a worker could take now, by kind.
pub(crate) type ReadyCounts = BTreeMap<&'static str, u64>;

/// The latest measurements of one partition.
#[derive(Debug, Default)]
pub struct Backlog {
    /// Locked while a sample is taken.
    scan: Mutex<Scan>,
    ready: Mutex<ReadyCounts>,
    messages: Mutex<MessageCounts>,
}

/// The applied index and the catalog revision. A sample depends only on these and on the time.
type Version = (u64, CatalogRevision);

/// The progress of the samples.
#[derive(Debug, Default)]
struct Scan {
    /// The next sample starts after this customer.
    cursor: Option<IndexPlace>,
    /// The version that the other fields refer to.
    version: Option<Version>,
    /// How often the cursor has reached the end. After two times, it has seen every customer.
    n_ends: u8,
    has_ready: bool,
    /// The earliest time at which an effect that was seen becomes ready.
    next_ready_at: Option<Timestamp>,
}

impl Scan {
    /// Whether the findings so far still hold.
    fn is_valid(&self, version: Version, now: Timestamp) -> bool {
        self.version == Some(version) && self.next_ready_at.is_none_or(|at| now < at)
    }
}

impl Backlog {
    /// Whether another sample could have a different result.
    pub fn needs_sample(&self, version: Version, now: Timestamp) -> bool {
        self.scan.try_lock().is_some_and(|scan| {
            let is_complete = scan.has_ready || scan.n_ends >= 2;
            !(is_complete && scan.is_valid(version, now))
        })
    }

    /// The ready effects. With more than [`SAMPLED_CUSTOMERS_MAX`] customers it is a lower bound.
    pub fn ready(&self) -> ReadyCounts {
        self.ready.lock().clone()
    }

    pub fn messages(&self) -> MessageCounts {
        self.messages.lock().clone()
    }

    /// Updates the message counts. Followers do so too, so that a new leader exports them at once.
    /// Returns `false` if the replica is busy.
    pub fn count_messages(&self, replica: &SharedReplica) -> bool {
        let Some(replica) = replica.try_lock() else {
            return false;
        };
        let mut messages = MessageCounts::new();
        for ((journey, _), counts) in replica.counts() {
            for (key, n) in &counts.statuses {
                let of_journey = messages.entry(journey.clone()).or_default();
                *of_journey.entry(key.status).or_default() += n;
            }
        }
        *self.messages.lock() = messages;
        true
    }

    /// Forgets the ready effects, which only the leader reports.
    pub fn clear_ready(&self) {
        self.ready.lock().clear();
        if let Some(mut scan) = self.scan.try_lock() {
            scan.version = None;
        }
    }

    /// Counts the ready effects of one page of customers. Blocks on the disk.
    ///
    /// The cursor moves on only from a page without ready effects. A ready effect behind many held
    /// messages is therefore found, and then reported until it is dispatched.
    pub fn sample(
        &self,
        partition: &PartitionHandle,
        catalog: &Catalog,
        version: Version,
        now: Timestamp,
    ) -> Result<(), PartitionError> {
        let Some(mut scan) = self.scan.try_lock() else {
            return Ok(());
        };
        if !scan.is_valid(version, now) {
            *scan = Scan {
                cursor: scan.cursor.take(),
                version: Some(version),
                ..Scan::default()
            };
        }
        let mut page = partition.open_effects(scan.cursor.as_ref(), SAMPLED_CUSTOMERS_MAX)?;
        let is_at_end = page.len() < SAMPLED_CUSTOMERS_MAX;
        if let Some(cursor) = scan.cursor.as_ref().filter(|_| is_at_end) {
            let first = partition.open_effects(None, SAMPLED_CUSTOMERS_MAX - page.len())?;
            page.extend(first.into_iter().take_while(|place| place <= cursor));
        }
        let mut ready = ReadyCounts::new();
        for place in &page {
            let state = match partition.customer(&place.customer) {
                Ok(None) | Err(PartitionError::SlotMoving { .. }) => continue,
                Ok(Some(state)) => state,
                Err(error) => return Err(error),
            };
            for (from, row) in state.offerable_effects(|journey| catalog.is_paused(journey)) {
                if from <= now {
                    *ready.entry(row.kind()).or_default() += 1;
                } else if scan.next_ready_at.is_none_or(|at| from < at) {
                    scan.next_ready_at = Some(from);
                }
            }
        }
        scan.n_ends = scan.n_ends.saturating_add(is_at_end.into());
        scan.has_ready = !ready.is_empty();
        if ready.is_empty() {
            scan.cursor = page.pop();
        }
        *self.ready.lock() = ready;
        Ok(())
    }
}
