//! A partition's part in slot moves: the records that it journals, and the customers that it has
//! when a range is frozen or activated.

use std::sync::Arc;

use journey_codec::{JournalEntry, MoveStep, Record, state_hash};
use journey_customer::kernel::CustomerState;
use journey_partition::{CustomerScan, Input, Refusal, TicketId};
use journey_types::CustomerKey;

use super::Partition;
use crate::oracle::RangeSnapshot;
use crate::slots::slot;

impl Partition {
    /// Gives the core an input that it answers like a read.
    pub(crate) fn request(&mut self, input: impl FnOnce(TicketId) -> Input) -> TicketId {
        let ticket = self.next_ticket();
        self.reading.insert(ticket, self.told);
        self.give(input(ticket));
        ticket
    }

    /// The result of a [`Self::request`], or `None` while it is pending.
    pub(crate) fn take_result(&mut self, ticket: TicketId) -> Option<Result<(), Refusal>> {
        let lost = Err(Refusal::OutcomeUnknown);
        (!self.reading.contains_key(&ticket)).then(|| self.results.remove(&ticket).unwrap_or(lost))
    }

    /// Sets the number of partitions that own slots, also for later cores.
    pub(crate) fn count_partitions(&mut self, n_partitions: u32) {
        if self.options.n_partitions != n_partitions {
            self.options.n_partitions = n_partitions;
            self.give(Input::PartitionsCounted(n_partitions));
        }
    }

    /// Whether the customer's slot is active here.
    pub(crate) fn serves(&self, customer: &CustomerKey) -> bool {
        self.replica.lock().serves(customer)
    }

    /// Whether the partition has activated or released the slots of a move.
    pub(crate) fn has_finished(&self, number: u64) -> bool {
        self.replica.lock().control().moves.last >= number
    }

    /// Every state that the leader stores. This includes merged identifiers, tombstones and address
    /// records.
    pub(crate) fn states(&self) -> impl Iterator<Item = Arc<CustomerState>> {
        const READABLE: &str = "the rows of a replica are readable";
        let customers = CustomerScan::after(&self.replica, None);
        customers.filter_map(|it| it.expect(READABLE).state().expect(READABLE))
    }

    /// Reports the first freeze and the first activation of each move to the oracle.
    pub(super) fn note_moves(&self, entry: &JournalEntry) {
        let JournalEntry::Batch(batch) = entry else {
            return;
        };
        for record in &batch.records {
            let Record::Move(record) = record else {
                continue;
            };
            let mut oracle = self.oracle.borrow_mut();
            let n_facts = oracle.facts.len();
            let snapshots = match record.step {
                MoveStep::Freeze => &mut oracle.freezes,
                MoveStep::Activate(..) if self.has_finished(record.number) => {
                    &mut oracle.activations
                }
                _ => continue,
            };
            snapshots
                .entry(record.number)
                .or_insert_with(|| RangeSnapshot {
                    partition: self.id,
                    slots: record.slots,
                    n_facts,
                    customers: (self.states())
                        .filter(|it| record.slots.contains(slot(&it.key)))
                        // Each replica removes the ID of an erased customer at a different time.
                        .filter(|it| !it.identity.is_pseudonymized)
                        .map(|it| (it.key.clone(), (state_hash(&it), it)))
                        .collect(),
                });
        }
    }
}
