//! The watermarks of producers that number their events.

use journey_types::{Advance, Producers};
use tokio::sync::oneshot;

use super::{Closed, PartitionHandle};
use crate::actor::admission::Intake;
use crate::actor::message::PartitionMessage;
use crate::core::Refusal;

impl PartitionHandle {
    /// Journals how far a producer has come.
    ///
    /// # Errors
    /// Why it is not known to be applied. It may be said again.
    ///
    /// # Cancel safety
    /// It may take effect all the same.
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

    /// Looks at what this replica has applied of them, while it is locked.
    pub fn read_producers<T>(&self, read: impl FnOnce(&Producers) -> T) -> T {
        read(&self.shared.options.replica.lock().control().producers)
    }
}
