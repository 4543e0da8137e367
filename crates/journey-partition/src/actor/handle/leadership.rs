//! Sets and reports whether this replica is the leader.

use std::sync::atomic::Ordering;

use journey_customer::kernel::RelayLane;
use tokio::sync::oneshot;

use super::{Closed, PartitionHandle};
use crate::actor::message::PartitionMessage;
use crate::core::Input;

impl PartitionHandle {
    /// Whether this replica leads, as far as the node knows.
    #[must_use]
    pub fn leads(&self) -> bool {
        self.shared.leads.load(Ordering::Acquire)
    }

    /// Notifies the partition that this replica has gained or lost leadership.
    pub fn set_leads(&self, leads: bool) {
        self.shared.is_elected.store(leads, Ordering::Release);
        if leads {
            self.input(Input::LeadershipGained);
            self.shared.leads.store(true, Ordering::Release);
            // The previous leader's queue is gone.
            self.shared.identities.senders.note_loss(RelayLane::Lookups);
        } else {
            self.shared.leads.store(false, Ordering::Release);
            self.input(Input::LeadershipLost);
        }
    }

    /// Prepares a leadership transfer: finishes pending requests and starts no other work. Do not
    /// submit commands until the transfer is complete, or [`Self::lead_on`] is called.
    ///
    /// # Errors
    /// [`Closed`] when the actor is not running.
    ///
    /// # Cancel safety
    /// The partition steps down even if the call is cancelled.
    pub async fn step_down(&self) -> Result<(), Closed> {
        let (rest, rested) = oneshot::channel();
        self.shared.send(PartitionMessage::StepDown(rest))?;
        rested.await.map_err(|_| Closed)
    }

    /// Resumes normal processing after a leadership transfer has failed.
    pub fn lead_on(&self) {
        self.input(Input::LeadOn);
    }
}
