//! A producer that keeps its events in order: it numbers its submissions, and after a failure that
//! is not final it sends again from the event that failed, under a fresh order (G3).

use std::collections::{BTreeMap, VecDeque};

use journey_customer::Command;
use journey_partition::{Answer, SubmissionOrder, TicketId};
use journey_types::CustomerKey;
use rand::Rng as _;
use rand::rngs::SmallRng;

use crate::partition::{Caller, Partition};
use crate::traffic::Traffic;

/// Events of one submission, at most.
const EVENTS_AT_ONCE: usize = 3;

/// Order holds within a partition, so each partition has one producer.
#[derive(Debug, Default)]
pub(crate) struct Producer {
    /// Events without a final answer, in order.
    open: VecDeque<(u64, (CustomerKey, Command))>,
    /// The first serial that was not sent under the present order.
    next_to_send: u64,
    order: SubmissionOrder,
    /// What was sent under it and is not answered.
    tickets: BTreeMap<TicketId, Vec<u64>>,
    is_broken: bool,
}

impl Producer {
    /// Takes answers in, then sends: what is to be sent again, or something new.
    pub(crate) fn step(
        &mut self,
        traffic: &mut Traffic,
        rng: &mut SmallRng,
        partition: &mut Partition,
    ) {
        self.hear(partition);
        self.rewind_after_failure(partition);
        if self.is_broken {
            return;
        }
        if self.to_send().next().is_none() {
            for _ in 0..rng.random_range(1..=EVENTS_AT_ONCE) {
                self.open
                    .extend(traffic.ordered(partition.id, rng, partition.now));
            }
        }
        if self.to_send().next().is_some() {
            self.send(partition);
        }
    }

    /// Sends what is left, until everything has its final answer. Answers whether it has.
    pub(crate) fn drain(&mut self, partition: &mut Partition) -> bool {
        self.hear(partition);
        self.rewind_after_failure(partition);
        if !self.is_broken && self.to_send().next().is_some() {
            self.send(partition);
        }
        self.open.is_empty()
    }

    /// The node went down with everything that was unanswered.
    pub(crate) fn cut_off(&mut self, partition: &Partition) {
        let open = self.open.iter().map(|(serial, _)| *serial);
        partition.oracle.borrow_mut().unheard.extend(open);
        self.tickets.clear();
        self.start_over();
    }

    fn to_send(&self) -> impl Iterator<Item = &(u64, (CustomerKey, Command))> {
        let next = self.next_to_send;
        self.open.iter().filter(move |(serial, _)| *serial >= next)
    }

    fn send(&mut self, partition: &mut Partition) {
        let batch: Vec<_> = self.to_send().take(EVENTS_AT_ONCE).cloned().collect();
        let (serials, commands): (Vec<u64>, Vec<_>) = batch.into_iter().unzip();
        self.next_to_send = serials.last().map_or(self.next_to_send, |last| last + 1);
        let ticket = partition.submit(commands, Some(Caller::Producer), Some(self.order.clone()));
        self.tickets.insert(ticket, serials);
    }

    fn hear(&mut self, partition: &mut Partition) {
        for (ticket, answers) in partition.take_answers(Caller::Producer) {
            let serials = self.tickets.remove(&ticket).unwrap_or_default();
            for (serial, answer) in serials.into_iter().zip(answers) {
                match answer {
                    Answer::Refused(refusal) if refusal.is_retryable() => {
                        partition.oracle.borrow_mut().unheard.insert(serial);
                        self.is_broken = true;
                    }
                    Answer::Done { .. } | Answer::Rejected(_) | Answer::Refused(_) => {
                        self.open.retain(|(open, _)| *open != serial);
                    }
                }
            }
        }
    }

    /// Restarts at the event that failed, once no event is in flight.
    fn rewind_after_failure(&mut self, partition: &Partition) {
        if !self.is_broken || !self.tickets.is_empty() {
            return;
        }
        partition.count_fault("order broken");
        let commands: Vec<_> = self
            .open
            .iter()
            .map(|(_, command)| command.clone())
            .collect();
        assert!(
            self.order.is_resent_by(&commands),
            "G3: the order broke at another event than the first one without a final answer"
        );
        self.start_over();
    }

    fn start_over(&mut self) {
        self.order = SubmissionOrder::default();
        self.next_to_send = 0;
        self.is_broken = false;
    }
}
