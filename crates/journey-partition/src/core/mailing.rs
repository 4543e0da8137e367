//! Delivers commands to mailboxes, and answers those that need no turn.

use journey_customer::kernel::Command;
use journey_types::CustomerKey;

use crate::core::PartitionCore;
use crate::core::active_customer::{Lifecycle, Mail, Origin};
use crate::core::api::{Answer, Output, Refusal, TicketId};
use crate::core::customers::ActiveIdx;
use crate::core::order::SubmissionOrder;
use crate::core::replies::Held;
use crate::core::session::Leadership;
use crate::prefetch::{CUSTOMERS_FETCHED_AT_ONCE, fetch_counts};

impl PartitionCore {
    pub(crate) fn submit(
        &mut self,
        ticket: TicketId,
        commands: Vec<(CustomerKey, Command)>,
        order: Option<SubmissionOrder>,
    ) {
        let is_broken = || order.as_ref().is_some_and(SubmissionOrder::is_broken);
        for (event, _) in commands.iter().filter_map(|(_, command)| command.event()) {
            fetch_counts(&**event);
        }
        self.replies
            .open(ticket, &commands, order.clone(), &mut self.outputs);
        let refusal = self.refusal_of_role();
        let refusal = refusal.or_else(|| self.refusal_of_order(order.as_ref()));
        let is_traffic = |it: &Command| matches!(it, Command::Ingest { .. } | Command::Send(_));
        if commands.iter().any(|(_, command)| is_traffic(command)) {
            self.record_traffic();
        }
        let mut commands = commands.into_iter();
        for position in 0.. {
            if position % CUSTOMERS_FETCHED_AT_ONCE == 0 && commands.len() > 1 {
                let next = commands.as_slice().iter().map(|(customer, _)| customer);
                self.customers.prefetch_places(next);
            }
            let Some((customer, command)) = commands.next() else {
                break;
            };
            let origin = Origin::Caller { ticket, position };
            // Check for each command, because a failure here blocks the commands after it.
            let out_of_order = is_broken().then_some(Refusal::RetryInOrder);
            match refusal.as_ref().or(out_of_order.as_ref()) {
                Some(refusal) => self.answer_now(origin, refusal.clone()),
                None => self.deliver(&customer, Mail { command, origin }),
            }
        }
    }

    pub(crate) fn read(&mut self, ticket: TicketId) {
        match self.refusal_of_role() {
            Some(refusal) => {
                let result = Err(refusal);
                self.outputs.push(Output::ReadProven { ticket, result });
            }
            None => self.replies.hold(Held::Read { ticket }),
        }
    }

    /// Answers a command that was not decided and depends on nothing.
    pub(crate) fn answer_now(&mut self, origin: Origin, refusal: Refusal) {
        match origin {
            Origin::Caller { ticket, position } => {
                let answer = Answer::Refused(refusal);
                self.replies
                    .answer(ticket, position, answer, &mut self.outputs);
            }
            Origin::Worker { worker, .. } => self.give_credit_back(worker),
            Origin::Core | Origin::Unsent | Origin::Sweep => {}
        }
    }

    /// Holds the answer to a command that changed nothing, until leadership is confirmed and the
    /// state that the command read is applied.
    pub(crate) fn answer_when_proven(&mut self, idx: ActiveIdx, origin: Origin, answer: Answer) {
        if let Origin::Caller { ticket, position } = origin {
            let after = self.customers.get(idx).head_batch;
            self.replies.hold(Held::Command {
                ticket,
                position,
                answer,
                after,
            });
        }
    }

    /// Rejects a parked customer's queued commands, except a release.
    pub(crate) fn refuse_mail_of_parked(&mut self, idx: ActiveIdx) {
        let active = self.customers.get_mut(idx);
        active.claims.clear();
        for mail in std::mem::take(&mut active.mailbox) {
            if is_for_parked(&mail.command) {
                self.customers.get_mut(idx).mailbox.push_back(mail);
            } else {
                self.n_claims_waiting -= usize::from(mail.is_claim());
                self.refuse_for_parked(idx, mail.origin);
            }
        }
    }

    /// The rejection is final, so it is held until the turn that parked the customer is applied.
    fn refuse_for_parked(&mut self, idx: ActiveIdx, origin: Origin) {
        match origin {
            Origin::Caller { .. } => {
                let reason = self.customers.get(idx).parked_for();
                let answer = Answer::Refused(Refusal::CustomerParked { reason });
                self.answer_when_proven(idx, origin, answer);
            }
            Origin::Worker { worker, .. } => self.give_credit_back(worker),
            Origin::Core | Origin::Unsent => {}
            Origin::Sweep => self.sweep.visited(),
        }
    }

    fn deliver(&mut self, customer: &CustomerKey, mail: Mail) {
        let idx = self.customers.host(customer);
        self.customers.touch(idx);
        let active = self.customers.get_mut(idx);
        let is_parked = active.lifecycle == Lifecycle::Quarantined;
        if is_parked && !is_for_parked(&mail.command) {
            self.refuse_for_parked(idx, mail.origin);
            return;
        }
        if active.has_room() {
            active.mailbox.push_back(mail);
            self.mailbox_depth.record(active.mailbox.len() as u64);
            self.customers.queue(idx);
            return;
        }
        let n_waiting = active.mailbox.len();
        self.counters.n_hot_customer += 1;
        self.answer_now(mail.origin, Refusal::HotCustomer { n_waiting });
    }

    /// Why the current role accepts no commands, if so. While a session is opening, commands are
    /// accepted and queued.
    fn refusal_of_role(&self) -> Option<Refusal> {
        match &self.leadership {
            Leadership::Follower => Some(Refusal::NotLeader),
            Leadership::Waiting {
                reason,
                retry_at: None,
                ..
            } => Some(Refusal::NoSession {
                reason: reason.clone(),
            }),
            Leadership::Stopped { reason } => Some(Refusal::Stopped {
                reason: reason.clone(),
            }),
            Leadership::Waiting { .. } | Leadership::Opening { .. } | Leadership::Leading(_) => {
                None
            }
        }
    }
}

/// Whether a parked customer accepts the command.
const fn is_for_parked(command: &Command) -> bool {
    matches!(command, Command::Release)
}
