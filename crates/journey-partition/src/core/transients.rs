//! Transient activations are customers who come for one turn ([`Body::is_transient`]). Where memory
//! is crowded they travel packed with their batch, and are passivated when it is applied.

use journey_types::Timestamp;

use crate::body::Body;
use crate::core::PartitionCore;
use crate::core::batch::{DecidedTurn, OpenBatch};
use crate::core::customers::ActiveIdx;

impl PartitionCore {
    /// Packs the customer of a turn that was just decided, if it is a transient activation.
    pub(crate) fn pack_transient(&mut self, turn: &mut DecidedTurn, batch: &mut OpenBatch) {
        let is_transient = |before: &Body| turn.after.is_transient(before.outline().stamp);
        let is_crowded = batch
            .is_crowded
            .get_or_insert_with(|| self.reader.is_crowded());
        if *is_crowded && turn.before.as_ref().is_some_and(is_transient) {
            turn.after.pack();
            turn.before = None;
            self.customers.get_mut(turn.customer).head = Some(turn.after.clone());
        }
    }

    /// Lets a customer go whose turn is applied, if it is packed and has nothing more to do.
    pub(crate) fn see_off(&mut self, idx: ActiveIdx, now: Timestamp) {
        let active = self.customers.get(idx);
        let is_packed = matches!(active.head, Some(Body::Packed(_)));
        if is_packed && active.may_passivate(self.clock.peek(now)) {
            self.customers.drop_hosted(idx);
            self.counters.n_passivations_for_memory += 1;
        }
    }
}
