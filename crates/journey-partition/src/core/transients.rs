//! Transient activations are customers loaded for a single turn ([`Body::is_transient`]). Under
//! memory pressure, they are packed while in flight and passivated once their batch is applied. So
//! is a customer whose last effect is settled, and the record of a file chunk.

use std::sync::Arc;

use journey_customer::kernel::Command;
use journey_types::Timestamp;

use crate::body::Body;
use crate::core::PartitionCore;
use crate::core::batch::OpenBatch;
use crate::core::customers::ActiveIdx;
use crate::limits::TRANSIENT_AFTER_IDLE;

impl PartitionCore {
    /// Packs the transient activations among the customers of the batch's newest group.
    pub(crate) fn pack_transients(&mut self, batch: &mut OpenBatch) {
        let first = std::mem::replace(&mut batch.n_finished, batch.turns.len());
        let is_crowded = || self.reader.is_crowded();
        let is_crowded = *batch.is_crowded.get_or_insert_with(is_crowded);
        self.customers.is_crowded = is_crowded;
        for turn in &mut batch.turns[first..] {
            let is_settled = matches!(turn.mail.command, Command::Settle { .. });
            let is_file_chunk = turn.after.is_file_chunk();
            if !is_crowded && !is_settled && !is_file_chunk {
                continue;
            }
            let active = self.customers.get_mut(turn.customer);
            // A later turn of the group can have replaced the head.
            let is_head = active.live_head().map(Arc::as_ptr) == turn.after.live().map(Arc::as_ptr);
            // Packing waits for the last of several queued commands, as in an import.
            let was_idle = |before: &Body| {
                turn.after.outline().stamp.since(before.outline().stamp) > TRANSIENT_AFTER_IDLE
            };
            active.is_transient |= turn.before.as_ref().is_some_and(was_idle);
            if !is_head || (!is_file_chunk && !is_settled && !active.mailbox.is_empty()) {
                continue;
            }
            let is_transient = std::mem::take(&mut active.is_transient);
            if is_file_chunk
                || (is_settled && turn.after.is_settled())
                || (is_transient && turn.after.is_small())
            {
                turn.after.pack();
                turn.before = None;
                active.head = Some(turn.after.clone());
            }
        }
    }

    /// Passivates a customer after its turn is applied, if it is packed and idle.
    pub(crate) fn see_off(&mut self, idx: ActiveIdx, now: Timestamp) {
        let active = self.customers.get(idx);
        let is_packed = matches!(active.head, Some(Body::Packed(_)));
        if is_packed && active.may_passivate(self.clock.peek(now)) {
            self.customers.drop_hosted(idx);
            self.counters.n_passivations_for_memory += 1;
        }
    }
}
