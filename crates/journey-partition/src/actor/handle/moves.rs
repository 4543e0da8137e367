//! Partition operations for slot moves, and the check that rejects reads of moved customers.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use journey_codec::{MoveRecord, MoveStep, Moves};
use journey_customer::kernel::CustomerState;
use journey_types::CustomerKey;
use parking_lot::MutexGuard;
use tokio::sync::oneshot;

use super::{Closed, PartitionHandle};
use crate::actor::admission::Intake;
use crate::actor::message::PartitionMessage;
use crate::core::{Input, Refusal};
use crate::error::PartitionError;
use crate::replica::{Replica, SlotExport};

impl PartitionHandle {
    /// Journals a step of a slot move, and returns when it has taken effect.
    ///
    /// # Errors
    /// When the step is not known to have taken effect. It can be retried. An activation that lacks
    /// a part of its export needs a new export.
    ///
    /// # Cancel safety
    /// The step may take effect even if the call is cancelled.
    pub async fn journal_move(&self, record: MoveRecord) -> Result<(), Refusal> {
        if self.intake() == Intake::Nothing {
            return Err(Refusal::DiskLow);
        }
        let senders = match &record.step {
            MoveStep::Activate(handover) => Some(handover.senders.clone()),
            MoveStep::Freeze | MoveStep::Import(_) | MoveStep::Release(_) => None,
        };
        let (number, (done, receiver)) = (record.number, oneshot::channel());
        self.shared
            .send(PartitionMessage::Move(Box::new(record), done))
            .map_err(|Closed| Refusal::NotLeader)?;
        receiver.await.unwrap_or(Err(Refusal::OutcomeUnknown))?;
        let Some(senders) = senders else {
            return Ok(());
        };
        if self.moves().last < number {
            return Err(Refusal::OutcomeUnknown);
        }
        for sender in senders {
            // After a failed read, the sender's timer resends its messages.
            let state = self.customer(&sender).ok().flatten();
            if let Some(lane) = state.and_then(|it| it.identity.relay_lane()) {
                self.shared.identities.senders.push(sender, lane);
            }
        }
        Ok(())
    }

    /// Starts to read the frozen slots of a move. Returns `None` if they are already released.
    ///
    /// # Errors
    /// As [`SlotExport::open`].
    pub fn export_slots(&self, number: u64) -> Result<Option<SlotExport>, PartitionError> {
        SlotExport::open(&self.shared.options.replica, number)
    }

    /// The moves that this replica has applied.
    #[must_use]
    pub fn moves(&self) -> Moves {
        self.shared.options.replica.lock().control().moves.clone()
    }

    /// Whether the customer's slot is active here. See [`Moves::serves`].
    #[must_use]
    pub fn serves(&self, customer: &CustomerKey) -> bool {
        self.shared.options.replica.lock().serves(customer)
    }

    /// Reads a customer that the partition serves, or has frozen and not yet released.
    ///
    /// # Errors
    /// For a customer of another slot, or when storage fails.
    pub fn customer_even_if_frozen(
        &self,
        key: &CustomerKey,
    ) -> Result<Option<Arc<CustomerState>>, PartitionError> {
        let (mut replica, partition) = (self.shared.options.replica.lock(), self.partition());
        if !replica.lists(key) {
            return Err(PartitionError::SlotMoving { partition });
        }
        replica.customer(key)
    }

    /// Whether a sweep is running or due. A move would make its target repeat the sweep.
    #[must_use]
    pub fn is_sweeping(&self) -> bool {
        self.shared.is_sweeping.load(Ordering::Relaxed)
    }

    /// Sets the number of partitions that share the cluster's channel rates and canaries.
    pub fn set_n_partitions(&self, n_partitions: u32) {
        let before = (self.shared.n_partitions).swap(n_partitions, Ordering::AcqRel);
        if before != n_partitions {
            self.input(Input::PartitionsCounted(n_partitions));
        }
    }

    pub(super) fn replica_serving(
        &self,
        customer: &CustomerKey,
    ) -> Result<MutexGuard<'_, Replica>, PartitionError> {
        let (replica, partition) = (self.shared.options.replica.lock(), self.partition());
        let replica = replica.serves(customer).then_some(replica);
        replica.ok_or(PartitionError::SlotMoving { partition })
    }
}
