//! Guests are customers who come for one turn. Where memory is short, one who has a turn after a
//! long silence is packed as soon as that is applied.
//!
//! Left to grow old, a storm of timers or an import would press out whoever is in use, and each of
//! them would be packed only when the processor has long forgotten it.

use journey_types::Timestamp;

use crate::core::PartitionCore;
use crate::core::active_customer::Origin;
use crate::core::batch::DecidedTurn;
use crate::core::customers::ActiveIdx;
use crate::core::limits::GUEST_AFTER_SILENCE;

impl DecidedTurn {
    /// Whether nothing speaks for another turn soon. A sweep sees its own guests off.
    pub(crate) fn is_of_guest(&self) -> bool {
        let before = self.before.as_ref();
        before.is_some_and(|before| self.state.stamp.since(before.stamp) > GUEST_AFTER_SILENCE)
            && self.state.outbox.is_empty()
            && self.mail.origin != Origin::Sweep
    }
}

impl PartitionCore {
    /// Lets those go that have nothing more to do, unless memory has room for them.
    pub(crate) fn see_off(&mut self, mut guests: Vec<ActiveIdx>, now: Timestamp) {
        if guests.is_empty() || !self.reader.is_crowded() {
            return;
        }
        // A paused turn keeps its old stamp, so the one behind it may follow a silence too.
        guests.sort_unstable();
        guests.dedup();
        let mut gone = Vec::with_capacity(guests.len());
        for idx in guests {
            let active = self.customers.get(idx);
            if active.may_passivate(self.clock.peek(now)) {
                gone.push(active.key.clone());
                self.customers.drop_hosted(idx);
            }
        }
        self.counters.n_passivations_for_memory += gone.len() as u64;
        self.reader.put_away(&gone);
    }
}
