//! Checks every response and dispatch against the applied state at the moment when it is sent.

use journey_customer::kernel::{Command, Rejection, RelayBody, Reply};
use journey_partition::{Answer, Dispatch, Refusal, TicketId};
use journey_types::CustomerKey;

use super::Partition;
use crate::oracle::{effect_id, id_of};

impl Partition {
    /// Checks that leadership was proven by a request made after the ticket arrived. Only a
    /// [`Refusal`] needs no proof.
    fn check_proof(&mut self, ticket: TicketId, is_refused: bool) {
        let before = self
            .asked_before
            .remove(&ticket)
            .expect("each ticket is answered once");
        let is_proven = self.proven.proposal > before.proposal
            || self.proven.confirmation > before.confirmation;
        assert!(
            is_refused || is_proven,
            "{ticket:?} was answered without proof of leadership from after its arrival"
        );
    }

    pub(super) fn answered(&mut self, ticket: TicketId, answers: &[Answer]) {
        let is_refused = answers
            .iter()
            .all(|answer| matches!(answer, Answer::Refused(_)));
        self.check_proof(ticket, is_refused);
        let commands = self
            .waiting
            .remove(&ticket)
            .expect("each ticket is answered once");
        assert!(
            commands.len() == answers.len(),
            "{} commands got {answers:?}",
            commands.len()
        );
        if let Some(caller) = self.tracked.remove(&ticket) {
            let collected = self.tracked_answers.entry(caller).or_default();
            collected.push((ticket, answers.to_vec()));
        }
        for ((customer, command), answer) in commands.into_iter().zip(answers) {
            if let Answer::Done { lsn, .. } = answer {
                let applied = self.replica.lock().applied();
                assert!(
                    *lsn <= applied,
                    "an answer left at {applied} that depends on {lsn}"
                );
                self.told = self.told.max(*lsn);
            }
            self.command_answered(customer, &command, answer);
        }
    }

    /// Checks one command's response against the currently applied state.
    fn command_answered(&self, customer: CustomerKey, command: &Command, answer: &Answer) {
        let mut oracle = self.oracle.borrow_mut();
        let id = id_of(command);
        if !says_nothing_was_done(answer) {
            oracle.possibly_done.extend(id.clone());
        }
        let reply = match answer {
            Answer::Done { reply, .. } => reply,
            Answer::Refused(Refusal::SlotMoving) => return oracle.count("slot moving"),
            Answer::Refused(_) => return,
            Answer::Rejected(rejection) => {
                let is_expected = match rejection {
                    Rejection::Erased { .. } | Rejection::BeforeErasure { .. } => {
                        oracle.erased.contains(&customer)
                    }
                    Rejection::NotNow { .. } | Rejection::IdentityRejected { .. } => {
                        matches!(command, Command::Receive(_))
                    }
                    _ => false,
                };
                assert!(is_expected, "{command:?} was rejected: {rejection}");
                return;
            }
        };
        match (command, reply, id) {
            (_, Reply::Accepted | Reply::Enrolled { .. }, Some(id)) => {
                assert!(
                    oracle.is_journaled(&id),
                    "{id} of {customer} was answered `accepted` before it was applied"
                );
                let is_first = oracle.accepted.insert(id.clone());
                assert!(
                    is_first || oracle.readmitted.contains(&customer),
                    "{id} of {customer} was accepted twice"
                );
            }
            (_, Reply::Duplicate, Some(id)) => {
                assert!(
                    oracle.is_journaled(&id),
                    "{id} of {customer} was answered `duplicate` before its first was applied"
                );
                oracle.duplicates.insert(id);
            }
            (
                Command::Settle {
                    effect, attempt, ..
                },
                Reply::Recorded,
                _,
            ) => {
                let settled = ((customer, effect.sequence), *attempt);
                assert!(
                    oracle.settled.contains(&settled),
                    "{settled:?} was answered `recorded` before it was applied"
                );
                oracle.recorded.insert(settled);
            }
            (Command::Receive(message), ..) if message.body == RelayBody::Erase => {
                oracle.erasures_acknowledged.insert(customer);
            }
            _ => {}
        }
    }

    /// Checks that a linearizable read sees every write that was acknowledged before it arrived.
    pub(super) fn read_proven(&mut self, ticket: TicketId, result: &Result<(), Refusal>) {
        self.check_proof(ticket, result.is_err());
        let told = self
            .reading
            .remove(&ticket)
            .expect("each read is answered once");
        let applied = self.replica.lock().applied();
        assert!(
            result.is_err() || told <= applied,
            "a read was let go at {applied} though {told} had been told"
        );
        self.results.insert(ticket, result.clone());
    }

    pub(super) fn dispatched(&mut self, dispatch: Dispatch) {
        let held = (dispatch.customer.clone(), dispatch.row.effect);
        self.watch.dispatched(&held, self.monotonic);
        let effect = effect_id(&dispatch);
        let claim = (effect.clone(), dispatch.row.attempt);
        let mut oracle = self.oracle.borrow_mut();
        assert!(
            oracle.claims.contains(&claim),
            "dispatched without an applied claim: {claim:?}"
        );
        oracle.rows.insert(claim, dispatch.row.clone());
        let attempts = oracle.dispatches.entry(effect).or_default();
        assert!(
            attempts
                .last()
                .is_none_or(|last| *last < dispatch.row.attempt),
            "attempt {} handed over after {attempts:?}",
            dispatch.row.attempt
        );
        attempts.push(dispatch.row.attempt);
        if dispatch.worker == self.worker {
            self.at_worker.push_back(dispatch);
        }
    }
}

/// Whether the response guarantees that the command had and will have no effect.
const fn says_nothing_was_done(answer: &Answer) -> bool {
    match answer {
        Answer::Done { reply, .. } => matches!(reply, Reply::NotEnrolled { .. }),
        Answer::Rejected(_) => true,
        Answer::Refused(refusal) => match refusal {
            Refusal::HotCustomer { .. }
            | Refusal::RetryInOrder
            | Refusal::PartitionBusy { .. }
            | Refusal::WorkspaceBusy { .. }
            | Refusal::WorkspaceRate { .. }
            | Refusal::WorkspaceFull { .. }
            | Refusal::DiskLow
            | Refusal::SlotMoving
            | Refusal::NotLeader
            | Refusal::NoSession { .. }
            | Refusal::Quarantined { .. }
            | Refusal::Producer { .. }
            | Refusal::CustomerParked { .. } => true,
            Refusal::OutcomeUnknown | Refusal::Stopped { .. } => false,
        },
    }
}
