//! Collects the answers of each submission, and holds them until the state that they depend on is
//! confirmed.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_customer::kernel::Command;
use journey_types::{BatchNumber, CustomerEvent, CustomerKey, Lsn};
use tracing::Span;

use crate::core::api::{Answer, ConfirmationId, Output, Refusal, TicketId};
use crate::core::order::{SubmissionOrder, key_of};

/// An answer that cannot be released yet.
#[derive(Debug)]
pub(crate) enum Held {
    /// The answer to one command.
    Command {
        ticket: TicketId,
        position: usize,
        answer: Answer,
        /// The in-flight batch whose state the command read, if any.
        after: Option<BatchNumber>,
    },
    /// A linearizable read.
    Read { ticket: TicketId },
}

impl Held {
    /// The batch that must be applied for this answer to be valid.
    pub(crate) const fn after(&self) -> Option<BatchNumber> {
        match self {
            Self::Command { after, .. } => *after,
            Self::Read { .. } => None,
        }
    }
}

#[derive(Debug)]
struct Ticket {
    answers: Vec<Option<Answer>>,
    n_open: usize,
    /// The tracing span of the request.
    span: Span,
    /// The order to break on a retryable failure, and the event of each command.
    order: Option<(SubmissionOrder, Vec<Option<Arc<CustomerEvent>>>)>,
}

impl Ticket {
    fn break_order(&self, ticket: TicketId, position: usize) {
        if let Some((order, events)) = &self.order {
            order.break_at(ticket, position, events[position].as_deref().map(key_of));
        }
    }
}

/// Submissions not yet answered in full.
#[derive(Debug, Default)]
pub(crate) struct Replies {
    tickets: BTreeMap<TicketId, Ticket>,
    /// Answers without facts. They wait for the session's next batch, which confirms all earlier
    /// batches, or for the next leadership confirmation and the batch that they depend on.
    unproven: Vec<Held>,
    /// The confirmation in flight, and the answers that were held before it was requested.
    confirming: Option<(ConfirmationId, Vec<Held>)>,
    n_confirmations: u64,
}

impl Replies {
    /// Registers a submission. An empty submission is answered immediately.
    pub(crate) fn open(
        &mut self,
        ticket: TicketId,
        commands: &[(CustomerKey, Command)],
        order: Option<SubmissionOrder>,
        outputs: &mut Vec<Output>,
    ) {
        let n_commands = commands.len();
        if n_commands == 0 {
            let answers = Vec::new();
            outputs.push(Output::Reply { ticket, answers });
            return;
        }
        let answers = vec![None; n_commands];
        let n_open = n_commands;
        let event_of = |(_, command): &(_, Command)| command.event().map(|(it, _)| Arc::clone(it));
        let order = order.map(|order| (order, commands.iter().map(event_of).collect()));
        let opened = Ticket {
            answers,
            n_open,
            span: Span::current(),
            order,
        };
        let before = self.tickets.insert(ticket, opened);
        assert!(before.is_none(), "ticket {ticket:?} was used twice");
    }

    /// The tracing span of an open submission.
    pub(crate) fn span_of(&self, ticket: TicketId) -> Option<&Span> {
        Some(&self.tickets.get(&ticket)?.span)
    }

    /// Records one answer, and emits the reply when the submission is complete.
    pub(crate) fn answer(
        &mut self,
        ticket: TicketId,
        position: usize,
        answer: Answer,
        outputs: &mut Vec<Output>,
    ) {
        let Some(open) = self.tickets.get_mut(&ticket) else {
            return;
        };
        assert!(
            open.answers[position].is_none(),
            "command {position} of ticket {ticket:?} was answered twice"
        );
        if let Answer::Refused(refusal) = &answer
            && refusal.is_retryable()
            // `RetryInOrder` follows from an earlier break, so it must not move the resend point.
            && *refusal != Refusal::RetryInOrder
        {
            open.break_order(ticket, position);
        }
        open.answers[position] = Some(answer);
        open.n_open -= 1;
        if open.n_open > 0 {
            return;
        }
        let open = self.tickets.remove(&ticket).expect("found above");
        // Unlike `flatten`, `map_while` reuses the allocation.
        let answers = open.answers.into_iter().map_while(|it| it).collect();
        outputs.push(Output::Reply { ticket, answers });
    }

    /// Whether a command must be rejected because an earlier command in its order has failed.
    pub(crate) fn is_out_of_order(&self, ticket: TicketId, position: usize) -> bool {
        let order = self.order_of(ticket);
        order.is_some_and(|order| order.is_broken_before(ticket, position))
    }

    /// Prevents later commands in the same order from overtaking a command that must be resent.
    pub(crate) fn break_order(&self, ticket: TicketId, position: usize) {
        if let Some(open) = self.tickets.get(&ticket) {
            open.break_order(ticket, position);
        }
    }

    /// The order of an open submission.
    pub(crate) fn order_of(&self, ticket: TicketId) -> Option<&SubmissionOrder> {
        let (order, _) = self.tickets.get(&ticket)?.order.as_ref()?;
        Some(order)
    }

    /// Releases a held answer whose dependencies are applied as valid, at or before `applied`.
    pub(crate) fn release(&mut self, held: Held, applied: Lsn, outputs: &mut Vec<Output>) {
        match held {
            Held::Command {
                ticket,
                position,
                answer,
                ..
            } => {
                let answer = match answer {
                    Answer::Done { reply, .. } => Answer::Done {
                        reply,
                        lsn: applied,
                    },
                    other @ (Answer::Rejected(_) | Answer::Refused(_)) => other,
                };
                self.answer(ticket, position, answer, outputs);
            }
            Held::Read { ticket } => {
                let result = Ok(());
                outputs.push(Output::ReadProven { ticket, result });
            }
        }
    }

    /// Fails a held answer whose dependencies are not known to be applied.
    pub(crate) fn refuse(&mut self, held: Held, refusal: Refusal, outputs: &mut Vec<Output>) {
        match held {
            Held::Command {
                ticket, position, ..
            } => {
                self.answer(ticket, position, Answer::Refused(refusal), outputs);
            }
            Held::Read { ticket } => {
                let result = Err(refusal);
                outputs.push(Output::ReadProven { ticket, result });
            }
        }
    }

    /// Holds an answer without facts.
    pub(crate) fn hold(&mut self, held: Held) {
        self.unproven.push(held);
    }

    /// Takes the answers that the next proposed batch will confirm once it is applied.
    pub(crate) fn take_unproven(&mut self) -> Vec<Held> {
        std::mem::take(&mut self.unproven)
    }

    /// Starts a leadership confirmation if answers are waiting and no confirmation is in flight.
    pub(crate) fn begin_confirmation(&mut self) -> Option<ConfirmationId> {
        if self.unproven.is_empty() || self.confirming.is_some() {
            return None;
        }
        self.n_confirmations += 1;
        let confirmation = ConfirmationId(self.n_confirmations);
        self.confirming = Some((confirmation, std::mem::take(&mut self.unproven)));
        Some(confirmation)
    }

    /// Takes the answers that waited for this confirmation. Returns `None` if it is stale.
    pub(crate) fn end_confirmation(&mut self, confirmation: ConfirmationId) -> Option<Vec<Held>> {
        let (_, held) = self
            .confirming
            .take_if(|(under_way, _)| *under_way == confirmation)?;
        Some(held)
    }

    /// Whether no submission or read is pending here.
    pub(crate) fn is_empty(&self) -> bool {
        self.tickets.is_empty() && self.unproven.is_empty() && self.confirming.is_none()
    }

    /// Takes all held answers, at the end of a session.
    pub(crate) fn take_all(&mut self) -> Vec<Held> {
        let confirming = self.confirming.take().map(|(_, held)| held);
        let mut held = confirming.unwrap_or_default();
        held.append(&mut self.unproven);
        held
    }
}
