//! The leader's part in slot moves: it journals their records, and gives no turn to a customer
//! whose slot is moving, gone or not activated.
//!
//! A freeze and an activation change which customers are served. As for a new catalog, nothing is
//! decided while such a record is in flight.

use std::collections::BTreeMap;

use journey_codec::{Arrival, MoveRecord, MoveStep, Moves, Record, encode_move};
use journey_types::{BatchNumber, CustomerKey, SlotRange, Timestamp, slot_of};

use super::PartitionCore;
use super::active_customer::Origin;
use super::api::{Output, Refusal, TicketId};
use super::customers::ActiveIdx;
use super::limits::ENTRY_SIZE_BYTES_MAX;
use super::session::Leadership;
use crate::error::PartitionError;

/// Upper bound of a batch's size beyond its single record.
const BATCH_OVERHEAD_BYTES: usize = 64;

/// The leader's view of slot moves.
#[derive(Debug, Default)]
pub(super) struct MoveState {
    /// As of the session's start or its last barrier, plus the slots of a proposed import.
    known: Moves,
    /// The freeze or activation that is in flight.
    barrier: Option<Barrier>,
}

#[derive(Debug, Clone, Copy)]
struct Barrier {
    batch: BatchNumber,
    slots: SlotRange,
    is_activation: bool,
}

impl PartitionCore {
    /// Journals a step of a move. The ticket is answered once it is applied.
    pub(super) fn journal_move(&mut self, ticket: TicketId, record: Box<MoveRecord>) {
        if let Some(refusal) = self.refusal_of_move(&record) {
            let result = Err(refusal);
            return self.outputs.push(Output::ReadProven { ticket, result });
        }
        match &record.step {
            // A repeated export has customers who may have been erased here since they arrived.
            MoveStep::Import(_) | MoveStep::Activate(_)
                if record.number <= self.moves.known.last =>
            {
                return self.read(ticket);
            }
            MoveStep::Freeze => self.begin_barrier(record.slots, false),
            MoveStep::Activate(_) => self.begin_barrier(record.slots, true),
            // The replica's indexes will return the timers of imported customers.
            MoveStep::Import(import) => {
                self.moves.known.arriving = Some(Arrival {
                    slots: record.slots,
                    next: import.position,
                    id_segments: BTreeMap::new(),
                });
            }
            // The target counts the customers of these slots from now on.
            MoveStep::Release(_) => self.sweep.invalidate_counts(),
        }
        self.propose_alone(ticket, Record::Move(record));
    }

    const fn begin_barrier(&mut self, slots: SlotRange, is_activation: bool) {
        if let Leadership::Leading(session) = &mut self.leadership {
            session.is_adopting = true;
            self.moves.barrier = Some(Barrier {
                batch: session.next,
                slots,
                is_activation,
            });
        }
    }

    fn refusal_of_move(&self, record: &MoveRecord) -> Option<Refusal> {
        if !self.takes_lone_records() {
            return Some(self.refusal_of_lone_records());
        }
        let reason = if record.step == MoveStep::Freeze && !self.moves.known.damaged.is_empty() {
            "it has lost customers to disk damage, and needs `journeyd repair`"
        } else if let MoveStep::Activate(handover) = &record.step
            && self.catalog.revision < handover.catalog_revision
        {
            "it has not adopted the documents that the arriving customers use"
        } else if encode_move(record).len() + BATCH_OVERHEAD_BYTES > ENTRY_SIZE_BYTES_MAX {
            "a record of the slot move exceeds the size limit of an entry"
        } else {
            return None;
        };
        let reason = reason.to_owned();
        Some(Refusal::NoSession { reason })
    }

    /// Reads the committed moves at the start of a session.
    pub(super) fn begin_moves(&mut self) {
        self.moves = MoveState {
            known: self.reader.moves(),
            barrier: None,
        };
    }

    /// Continues after a freeze or an activation, if this batch carried one.
    pub(super) fn follow_move(&mut self, batch: BatchNumber, now: Timestamp) {
        let Some(barrier) = self.moves.barrier.take_if(|it| it.batch == batch) else {
            return;
        };
        self.moves.known = self.reader.moves();
        for idx in self.customers.indices() {
            if barrier.slots.contains(self.customers.slot(idx)) {
                self.customers.get_mut(idx).forget_state();
            }
        }
        if barrier.is_activation {
            self.clock.begin(self.reader.control().stamp, now);
            self.producers = self.reader.producers();
            self.timers.clear();
            self.offers.restart(self.workers.wanted());
            // A running pass may have passed the slots that have arrived.
            self.end_pass();
            self.sweep.forget_baseline();
            self.look_for_sweeps();
        }
        if let Leadership::Leading(session) = &mut self.leadership {
            session.is_adopting = false;
        }
    }

    /// Rejects the commands of a customer who was lost, or whose slot is not served here. Returns
    /// whether it did.
    pub(super) fn reject_if_unavailable(&mut self, idx: ActiveIdx) -> bool {
        let refusal = if !self.serves_customer(idx) {
            Refusal::SlotMoving
        } else if self.is_lost(idx) {
            let reason = PartitionError::CustomerLost.to_string();
            Refusal::CustomerParked { reason }
        } else {
            return false;
        };
        let active = self.customers.get_mut(idx);
        active.claims.clear();
        active.lifecycle = active.at_rest();
        for mail in std::mem::take(&mut active.mailbox) {
            self.n_claims_waiting -= usize::from(mail.is_claim());
            if mail.origin == Origin::Sweep {
                self.sweep.visited();
            }
            self.answer_now(mail.origin, refusal.clone());
        }
        true
    }

    /// Whether damage may have destroyed the customer.
    pub(super) fn is_lost(&self, idx: ActiveIdx) -> bool {
        let (active, moves) = (self.customers.get(idx), &self.moves.known);
        !moves.damaged.is_empty()
            && active.head.is_none()
            && moves.is_damaged(self.customers.slot(idx))
            && matches!(
                self.reader.customer(&active.key),
                Err(PartitionError::CustomerLost)
            )
    }

    /// Whether this partition serves the customer's slot.
    pub(super) fn serves_customer(&self, idx: ActiveIdx) -> bool {
        let moves = &self.moves.known;
        moves.serves_all() || moves.serves(self.customers.slot(idx))
    }

    /// Like [`Self::serves_customer`], for a customer who need not be in memory.
    pub(super) fn serves_key(&self, customer: &CustomerKey) -> bool {
        let moves = &self.moves.known;
        moves.serves_all() || moves.serves(slot_of(&self.options.cluster_key, customer))
    }

    /// Adjusts this partition's share of the limits that hold for the whole cluster.
    pub(super) fn count_partitions(&mut self, n_partitions: u32) {
        self.options.n_partitions = n_partitions;
        self.offers.keep_to(&self.catalog.policies, n_partitions);
    }
}
