//! Measures a partition's delivery backlog from committed state, so that the result does not depend
//! on a worker being connected.

use std::collections::BTreeMap;

use journey_model::Catalog;
use journey_partition::{PartitionError, PartitionHandle, SharedReplica};
use journey_storage::IndexPlace;
use journey_types::{JourneyId, MessageStatus, Timestamp};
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
    /// The next sample starts after this customer. Locked while a sample is taken.
    cursor: Mutex<Option<IndexPlace>>,
    ready: Mutex<ReadyCounts>,
    messages: Mutex<MessageCounts>,
}

impl Backlog {
    /// The ready effects. With more than [`SAMPLED_CUSTOMERS_MAX`] customers it is a lower bound.
    pub fn ready(&self) -> ReadyCounts {
        self.ready.lock().clone()
    }

    pub fn messages(&self) -> MessageCounts {
        self.messages.lock().clone()
    }

    /// Updates the message counts, unless the replica is busy. Followers do so too, so that a new
    /// leader exports them at once.
    pub fn count_messages(&self, replica: &SharedReplica) {
        let Some(replica) = replica.try_lock() else {
            return;
        };
        let mut messages = MessageCounts::new();
        for ((journey, _), counts) in replica.counts() {
            for (key, n) in &counts.statuses {
                let of_journey = messages.entry(journey.clone()).or_default();
                *of_journey.entry(key.status).or_default() += n;
            }
        }
        *self.messages.lock() = messages;
    }

    /// Forgets the ready effects, which only the leader reports.
    pub fn clear_ready(&self) {
        self.ready.lock().clear();
    }

    /// Counts the ready effects of one page of customers. Blocks on the disk.
    ///
    /// The cursor moves on only from a page without ready effects. A ready effect behind many held
    /// messages is therefore found, and then reported until it is dispatched.
    pub fn sample(
        &self,
        partition: &PartitionHandle,
        catalog: &Catalog,
        now: Timestamp,
    ) -> Result<(), PartitionError> {
        let Some(mut cursor) = self.cursor.try_lock() else {
            return Ok(());
        };
        let mut page = partition.open_effects(cursor.as_ref(), SAMPLED_CUSTOMERS_MAX)?;
        if let Some(cursor) = cursor.as_ref() {
            let first = partition.open_effects(None, SAMPLED_CUSTOMERS_MAX - page.len())?;
            page.extend(first.into_iter().take_while(|place| place <= cursor));
        }
        let mut ready = ReadyCounts::new();
        for place in &page {
            let Some(state) = partition.customer(&place.customer)? else {
                continue;
            };
            let effects = state.offerable_effects(|journey| catalog.is_paused(journey));
            for (_, row) in effects.filter(|(from, _)| *from <= now) {
                *ready.entry(row.kind()).or_default() += 1;
            }
        }
        if ready.is_empty() {
            *cursor = page.pop();
        }
        *self.ready.lock() = ready;
        Ok(())
    }
}
