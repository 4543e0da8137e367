//! Numbered events. An event's position is journaled in the same batch as its turn, so both commit
//! atomically.

use journey_codec::Record;
use journey_customer::kernel::Reply;
use journey_types::limits::{POSITIONS_TAKEN_MAX, PRODUCERS_MAX, SOURCE_PARTITIONS_MAX};
use journey_types::{Advance, Taken};

use super::PartitionCore;
use super::active_customer::Origin;
use super::api::{Answer, Output, Refusal, TicketId};
use super::batch::OpenBatch;
use super::customers::ActiveIdx;
use super::order::SubmissionOrder;

impl PartitionCore {
    /// Journals watermarks; the ticket is answered once they are applied.
    pub(super) fn advance_producer(&mut self, ticket: TicketId, advance: Advance) {
        let refusal = if !self.takes_lone_records() {
            self.refusal_of_lone_records()
        } else if self.producers.has_room_for(&advance) {
            self.producers.advance(&advance);
            return self.propose_alone(ticket, Record::Advanced(advance));
        } else {
            let reason = format!(
                "a cluster supports at most {PRODUCERS_MAX} producers with {SOURCE_PARTITIONS_MAX} source \
                 partitions; remove one with `journeyctl source forget`"
            );
            Refusal::Producer { reason }
        };
        let result = Err(refusal);
        self.outputs.push(Output::ReadProven { ticket, result });
    }

    /// Rejects a numbered submission if too many positions would be above the watermarks.
    pub(super) fn refusal_of_order(&self, order: Option<&SubmissionOrder>) -> Option<Refusal> {
        let n_events = order?.numbers()?.len();
        (self.producers.n_taken() + n_events > POSITIONS_TAKEN_MAX).then(|| Refusal::Producer {
            reason: format!(
                "{POSITIONS_TAKEN_MAX} events are beyond the watermarks, which is the limit; \
                 advance the watermarks"
            ),
        })
    }

    /// Answers an event without a turn if its position is a duplicate or has no watermark. Returns
    /// whether it did.
    pub(super) fn answer_by_position(&mut self, idx: ActiveIdx, origin: Origin) -> bool {
        let Some(number) = self.number_of(origin) else {
            return false;
        };
        match self.producers.has_taken(number) {
            Some(false) => return false,
            Some(true) => {
                self.counters.n_duplicates += 1;
                let (reply, lsn) = (Reply::Duplicate, self.applied);
                self.answer_when_proven(idx, origin, Answer::Done { reply, lsn });
            }
            None => {
                let (source_partition, epoch) = (number.source_partition, number.position.epoch);
                let reason = format!(
                    "source partition {source_partition} has no watermark in epoch {epoch}; resume from the \
                     watermarks"
                );
                self.answer_now(origin, Refusal::Producer { reason });
            }
        }
        true
    }

    /// Journals the position of a decided event, if the event is numbered.
    pub(super) fn take_position(&mut self, origin: Origin, batch: &mut OpenBatch) {
        if let Some(taken) = self.number_of(origin).cloned() {
            self.producers.take(&taken);
            batch.add_position(taken);
        }
    }

    fn number_of(&self, origin: Origin) -> Option<&Taken> {
        let Origin::Caller { ticket, position } = origin else {
            return None;
        };
        self.replies.order_of(ticket)?.numbers()?.get(position)
    }
}
