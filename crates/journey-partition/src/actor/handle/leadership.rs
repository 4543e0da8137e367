//! Whether this replica leads: as the node tells it, and as callers ask it.

use std::sync::atomic::Ordering;

use journey_customer::RelayLane;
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

    /// Tells the partition that this replica leads, or leads no more.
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

    /// Lets everything that somebody waits for end, and begins nothing else: another replica is to
    /// lead. Submit no more before it does, or before [`Self::lead_on`].
    ///
    /// # Errors
    /// [`Closed`] when the actor is gone.
    ///
    /// # Cancel safety
    /// It steps down all the same.
    pub async fn step_down(&self) -> Result<(), Closed> {
        let (rest, rested) = oneshot::channel();
        self.shared.send(PartitionMessage::StepDown(rest))?;
        rested.await.map_err(|_| Closed)
    }

    /// No other replica has taken over: it decides as before.
    pub fn lead_on(&self) {
        self.input(Input::LeadOn);
    }
}
