//! The watermarks of producers that number their events.

use journey_types::{Advance, Producers};
use tokio::sync::oneshot;

use super::{Closed, PartitionHandle};
use crate::actor::admission::Intake;
use crate::actor::message::PartitionMessage;
use crate::core::Refusal;

impl PartitionHandle {
    /// Journals a producer's watermark.
    ///
    /// # Errors
    /// When the watermark is not known to be applied. The call can be retried.
    ///
    /// # Cancel safety
    /// The watermark may advance even if the call is cancelled.
    pub async fn advance(&self, advance: Advance) -> Result<(), Refusal> {
        if self.intake() == Intake::Nothing {
            return Err(Refusal::DiskLow);
        }
        let (done, receiver) = oneshot::channel();
        self.shared
            .send(PartitionMessage::Advance(advance, done))
            .map_err(|Closed| Refusal::NotLeader)?;
        receiver.await.unwrap_or(Err(Refusal::OutcomeUnknown))
    }

    /// Calls `read` with the applied producer positions, while the replica is locked.
    pub fn read_producers<T>(&self, read: impl FnOnce(&Producers) -> T) -> T {
        read(&self.shared.options.replica.lock().control().producers)
    }
}
