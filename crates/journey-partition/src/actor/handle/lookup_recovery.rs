//! Finds the senders of address lookups that are missing from the relay's queue.
//!
//! Every such sender has a resend timer that is due within [`LOOKUP_BACKOFF_MAX`]. The timer
//! index therefore serves as a durable list of candidates, and no scan of all customers is needed.

use journey_customer::kernel::RelayLane;
use journey_customer::kernel::limits::LOOKUP_BACKOFF_MAX;
use journey_storage::IndexPlace;
use journey_types::Timestamp;

use super::PartitionHandle;
use crate::PartitionError;
use crate::limits::SENDERS_TAKEN_AT_ONCE;
use crate::reader::CommittedReader as _;

/// One pass over a partition's next timers. A pass that is dropped before [`Self::finish`] is
/// offered again.
#[derive(Debug)]
pub struct LookupRecovery {
    handle: PartitionHandle,
    n_losses: u64,
    began: Timestamp,
    after: Option<(Timestamp, IndexPlace)>,
    is_done: bool,
}

impl PartitionHandle {
    /// Waits until this replica leads and may have lost address lookups.
    ///
    /// # Cancel safety
    /// Safe.
    pub async fn lookup_recovery(&self) -> LookupRecovery {
        let senders = &self.shared.identities.senders;
        loop {
            let n_losses = senders.wait_for_loss().await;
            // The proof also waits until the entries of the previous leader are applied.
            if self.prove_leadership().await.is_ok() {
                return LookupRecovery {
                    handle: self.clone(),
                    n_losses,
                    began: self.shared.options.clock.now(),
                    after: None,
                    is_done: false,
                };
            }
            senders.note_recovered(n_losses);
        }
    }

    /// Whether address lookups may be missing from the relay's queue.
    #[must_use]
    pub fn is_recovering_lookups(&self) -> bool {
        self.shared.identities.senders.needs_recovery()
    }
}

impl LookupRecovery {
    /// Waits until the queue has room for another page. Returns `false` when no page is left.
    pub async fn wants_page(&self) -> bool {
        if self.is_done {
            return false;
        }
        let senders = &self.handle.shared.identities.senders;
        senders.wait_for_room(RelayLane::Lookups).await;
        self.handle.shared.is_elected()
    }

    /// Queues the senders among the next page of timers, and returns their number. Blocks.
    ///
    /// # Errors
    /// When the rows cannot be read.
    pub fn read_page(&mut self) -> Result<usize, PartitionError> {
        let shared = &self.handle.shared;
        let (replica, senders) = (&shared.options.replica, &shared.identities.senders);
        let before = self.began.plus(LOOKUP_BACKOFF_MAX);
        let page = replica.timers_after(self.after.as_ref(), before, SENDERS_TAKEN_AT_ONCE)?;
        self.is_done = page.timers.len() < SENDERS_TAKEN_AT_ONCE;
        self.after = page.timers.last().cloned();
        let mut n_found = 0;
        for (due_at, place) in page.timers {
            // An overdue timer is about to fire, and its turn queues the sender.
            if due_at < self.began {
                continue;
            }
            let state = match self.handle.customer(&place.customer) {
                // The target of the move queues this sender.
                Err(PartitionError::SlotMoving { .. }) => continue,
                state => state?,
            };
            if state.and_then(|it| it.identity.relay_lane()) == Some(RelayLane::Lookups) {
                senders.push(place.customer, RelayLane::Lookups);
                n_found += 1;
            }
        }
        Ok(n_found)
    }

    /// Ends the pass. A sender that was lost during the pass causes another one.
    pub fn finish(self) {
        let senders = &self.handle.shared.identities.senders;
        senders.note_recovered(self.n_losses);
    }
}
