//! Partition operations for the relay and for erasure.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use journey_codec::Control;
use journey_customer::kernel::{RelayLane, RelayMessage};
use journey_types::{BackupMark, CustomerKey, Slot};
use parking_lot::Mutex;
use tokio::sync::oneshot;

use super::{Closed, PartitionHandle, PartitionMessage, wait_control};
use crate::actor::senders::{RelaySender, Senders};
use crate::limits::MARK_AWAITED_FOR;
use crate::{Erasures, PartitionError, Refusal};

#[derive(Default)]
pub(in crate::actor) struct Identities {
    pub(in crate::actor) senders: Arc<Senders>,
    /// The cached result of the last scan for erasures.
    erasures: Mutex<Option<Arc<Erasures>>>,
}

impl PartitionHandle {
    /// Waits for customers that have cross-partition messages on a lane. Cancel safe.
    pub async fn senders(&self, lane: RelayLane) -> Vec<RelaySender> {
        self.shared.identities.senders.take(lane).await
    }

    /// The number of customers whose messages are queued or in flight on a lane.
    #[must_use]
    pub fn n_senders(&self, lane: RelayLane) -> usize {
        self.shared.identities.senders.count(lane)
    }

    /// The oldest relay messages of a customer, by receiver.
    ///
    /// # Errors
    /// When its rows cannot be read.
    pub fn relay_messages(
        &self,
        sender: &CustomerKey,
    ) -> Result<BTreeMap<CustomerKey, Vec<RelayMessage>>, PartitionError> {
        self.replica_serving(sender)?.relay_messages(sender)
    }

    /// The last backup mark that this replica has applied.
    #[must_use]
    pub fn backup_mark(&self) -> BackupMark {
        self.shared.options.replica.lock().control().backup_mark
    }

    /// Waits until the replica has passed a mark, so that no backup contains the receipt of a relay
    /// message without its sending. If no backup journals the mark in time, this call does.
    ///
    /// # Errors
    /// When the mark cannot be journaled, for example because this replica is not the leader.
    pub async fn reach_mark(&self, mark: BackupMark) -> Result<(), Refusal> {
        let options = &self.shared.options;
        let passed = wait_control(
            &options.replica,
            options.applied.clone(),
            |control: &Control| control.backup_mark >= mark,
        );
        if tokio::time::timeout(MARK_AWAITED_FOR, passed).await == Ok(true) {
            return Ok(());
        }
        let (done, receiver) = oneshot::channel();
        self.shared
            .send(PartitionMessage::MarkBackup(mark, done))
            .map_err(|Closed| Refusal::NotLeader)?;
        receiver.await.unwrap_or(Err(Refusal::NotLeader))
    }

    /// The number of erasures in the journal, and how many of them are purged from the rows and the
    /// log.
    ///
    /// # Errors
    /// When its rows cannot be read.
    pub fn n_erasures(&self) -> Result<(u64, u64), PartitionError> {
        let replica = self.shared.options.replica.lock();
        match replica.control().n_erasures {
            0 => Ok((0, 0)),
            n => Ok((n, replica.shredded()?.0)),
        }
    }

    /// The number of erasures in the journal. `None` if the replica stays locked for `timeout`.
    #[must_use]
    pub fn n_erasures_within(&self, timeout: std::time::Duration) -> Option<u64> {
        let replica = self.shared.options.replica.try_lock_for(timeout)?;
        Some(replica.control().n_erasures)
    }

    /// The number of erased identifiers in this partition.
    #[must_use]
    pub fn n_erased(&self) -> u64 {
        self.shared.options.replica.lock().control().n_erased
    }

    /// The erasures that concern these customers. Reads only their rows, and blocks.
    ///
    /// # Errors
    /// When the rows cannot be read.
    pub fn erasures_among(
        &self,
        customers: &BTreeSet<&CustomerKey>,
    ) -> Result<Erasures, PartitionError> {
        Erasures::among(&self.shared.options.replica, customers)
    }

    /// See [`Erasures::find_in_slots`]. Blocks.
    ///
    /// # Errors
    /// When the rows cannot be read.
    pub fn erasures_in_slots(
        &self,
        slots: &BTreeSet<Slot>,
        step: u64,
        n_max: usize,
    ) -> Result<(Erasures, Option<Slot>), PartitionError> {
        Erasures::find_in_slots(&self.shared.options.replica, slots, step, n_max)
    }

    /// All erased customers. Blocks while it reads those that changed since the last call.
    ///
    /// # Errors
    /// When its rows cannot be read.
    pub fn erasures(&self) -> Result<Arc<Erasures>, PartitionError> {
        let mut known = self.shared.identities.erasures.lock();
        let (n, _) = self.n_erasures()?;
        let replica = &self.shared.options.replica;
        let found = match known.take() {
            // An unfinished erasure leaves with its slot, without a further step.
            Some(found) if found.n == n && found.last_move == self.moves().last => found,
            Some(found) => Arc::new(Arc::unwrap_or_clone(found).updated(replica)?),
            None => Arc::new(Erasures::find(replica)?),
        };
        Ok(Arc::clone(known.insert(found)))
    }
}
