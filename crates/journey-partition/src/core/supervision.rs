//! Handles a panic in a turn. The command is quarantined, and the customer keeps its previous
//! state. The third panic in a minute parks the customer until an operator releases it.

use std::sync::Arc;

use journey_codec::Turn;
use journey_customer::kernel::{Command, CustomerState, Decision};
use journey_types::Timestamp;

use crate::core::PartitionCore;
use crate::core::active_customer::{Mail, Origin};
use crate::core::api::{Answer, Refusal};
use crate::core::batch::DecidedTurn;
use crate::core::customers::ActiveIdx;
use crate::core::limits::REFUSED_CLAIM_PAUSE;

/// A turn that panicked.
pub(crate) struct Panicked {
    pub(crate) mail: Mail,
    /// The panic message.
    pub(crate) reason: String,
    pub(crate) stamp: Timestamp,
}

impl PartitionCore {
    /// Discards the failed turn and quarantines its command.
    ///
    /// `kept` is the turn that journals the quarantine, and the caller is answered once it is
    /// applied. If `kept` is `None` or only parks the customer, the command is kept in memory.
    pub(crate) fn turn_panicked(
        &mut self,
        idx: ActiveIdx,
        panicked: Panicked,
        kept: Option<(Command, Decision)>,
    ) -> Option<(Turn, DecidedTurn)> {
        self.counters.n_quarantined += 1;
        let Panicked {
            mail: Mail { command, origin },
            reason,
            stamp,
        } = panicked;
        let (kept, parking): (Option<_>, Option<_>) = match kept {
            Some(kept) if matches!(kept.0, Command::Quarantine { .. }) => (Some(kept), None),
            other => (None, other),
        };
        if let Some((command, decision)) = kept {
            let kept = self.turn_decided(idx, Mail { command, origin }, decision);
            let head = self.customers.get(idx).live_head().cloned();
            self.try_again_later(idx, head, stamp);
            return Some(kept);
        }
        let answer = Refusal::Quarantined {
            reason: reason.clone(),
            kept: None,
        };
        self.answer_when_proven(idx, origin, Answer::Refused(answer));
        if let Origin::Worker { worker, .. } = origin {
            self.give_credit_back(worker);
        }
        let customer = self.customers.get(idx).key.clone();
        let is_forgotten = self.quarantine.keep(customer, command, stamp, reason);
        self.counters.n_quarantined_forgotten += u64::from(is_forgotten);
        if let Some((command, decision)) = parking {
            let origin = Origin::Core;
            return Some(self.turn_decided(idx, Mail { command, origin }, decision));
        }
        let active = self.customers.get_mut(idx);
        let head = active.live_head().cloned();
        if active.n_in_flight == 0 {
            // The next turn reloads the committed state. With turns in flight, the head must stay:
            // the failed turn did not change it, and the replica lacks their changes.
            active.forget_state();
        }
        self.try_again_later(idx, head, stamp);
        self.go_on(idx);
        None
    }

    /// Reschedules timers and offers for a later stamp after a panic, unless the customer is
    /// parked.
    fn try_again_later(
        &mut self,
        idx: ActiveIdx,
        head: Option<Arc<CustomerState>>,
        stamp: Timestamp,
    ) {
        if let Some(head) = head.filter(|head| head.incidents.parked.is_none()) {
            self.arm_and_offer(idx, &head, stamp);
        }
    }

    fn arm_and_offer(&mut self, idx: ActiveIdx, head: &Arc<CustomerState>, stamp: Timestamp) {
        match head.next_wake_at() {
            Some(due_at) if due_at < stamp => {
                self.customers.get_mut(idx).next_due_at = Some(stamp);
                self.timers.postpone(&head.key, stamp);
            }
            due_at => self.timers.arm(&head.key, due_at),
        }
        let claims = &self.customers.get(idx).claims;
        self.offers
            .update(head, stamp.plus(REFUSED_CLAIM_PAUSE), claims);
    }
}
