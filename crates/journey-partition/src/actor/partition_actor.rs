//! The actor of one partition. It passes inputs to the core and executes the outputs. It never
//! waits for Raft or for a log write.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use journey_types::Timestamp;
use ractor::{Actor, ActorProcessingErr, ActorRef};
use tokio::sync::mpsc::error::TrySendError;
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinHandle;
use tracing::Span;

use super::admission::{Intake, Permit};
use super::handle::Shared;
use super::message::PartitionMessage;
use super::timed_reader::TimedReader;
use crate::ProposalId;
use crate::core::{Answer, Dispatch, Input, Output, PartitionCore, Refusal, TicketId, WorkerId};
use crate::journal::{ProposalDone, ProposeResult};

/// The actor's behavior. Its mutable state is in [`Driver`].
#[derive(Debug)]
pub(super) struct PartitionActor;

/// A request that has not been answered yet.
#[derive(Debug)]
struct Waiting {
    answers: oneshot::Sender<Vec<Answer>>,
    _permit: Permit,
}

/// The actor's state.
pub(super) struct Driver {
    shared: Arc<Shared>,
    core: PartitionCore,
    myself: ActorRef<PartitionMessage>,
    n_tickets: u64,
    waiting: BTreeMap<TicketId, Waiting>,
    reads: BTreeMap<TicketId, oneshot::Sender<Result<(), Refusal>>>,
    workers: BTreeMap<WorkerId, mpsc::Sender<Dispatch>>,
    wake_up: Option<JoinHandle<()>>,
    /// Notifies the caller of a step-down when no work is in flight.
    rest: Option<oneshot::Sender<()>>,
}

/// Sends the journal's result to the actor, or a failure if the journal drops the callback.
/// Otherwise the core would wait forever.
struct Report {
    actor: ActorRef<PartitionMessage>,
    if_dropped: Option<PartitionMessage>,
}

impl Report {
    fn send(mut self, message: PartitionMessage) {
        self.if_dropped = None;
        // A stopped actor has answered its callers already.
        drop(self.actor.send_message(message));
    }
}

impl Drop for Report {
    fn drop(&mut self) {
        if let Some(message) = self.if_dropped.take() {
            drop(self.actor.send_message(message));
        }
    }
}

impl Actor for PartitionActor {
    type Msg = PartitionMessage;
    type State = Driver;
    type Arguments = Arc<Shared>;

    async fn pre_start(
        &self,
        myself: ActorRef<PartitionMessage>,
        shared: Arc<Shared>,
    ) -> Result<Driver, ActorProcessingErr> {
        // This must precede all reads of `shared`, so that every later change arrives as a message.
        shared.set_actor(myself.clone());
        let reader = TimedReader(Arc::clone(&shared));
        let core = PartitionCore::new(shared.core_options(), Box::new(reader))
            .sharing_traffic(shared.options.traffic.clone());
        let mut driver = Driver {
            shared,
            core,
            myself,
            n_tickets: 0,
            waiting: BTreeMap::new(),
            reads: BTreeMap::new(),
            workers: BTreeMap::new(),
            wake_up: None,
            rest: None,
        };
        driver.take_up();
        Ok(driver)
    }

    async fn handle(
        &self,
        _myself: ActorRef<PartitionMessage>,
        message: PartitionMessage,
        driver: &mut Driver,
    ) -> Result<(), ActorProcessingErr> {
        driver.shared.note_activity(&message);
        driver.shared.may_need_credit.store(true, Ordering::SeqCst);
        driver.handle(message);
        if !driver.core.has_offers() {
            driver.shared.may_need_credit.store(false, Ordering::SeqCst);
        }
        driver.shared.count_handled();
        Ok(())
    }

    async fn post_stop(
        &self,
        _myself: ActorRef<PartitionMessage>,
        driver: &mut Driver,
    ) -> Result<(), ActorProcessingErr> {
        if let Some(wake_up) = driver.wake_up.take() {
            wake_up.abort();
        }
        Ok(())
    }
}

impl Driver {
    /// Passes the node's catalog, models, leadership and workers to a new core. This is how the
    /// partition recovers after an actor failure.
    fn take_up(&mut self) {
        let restore = (self.shared.options.restore)();
        if restore != journey_customer::kernel::RestoreState::default() {
            self.step(Input::Restore(restore));
        }
        if let Some(catalog) = self.shared.catalog.load_full() {
            self.give(Input::CatalogOffered(catalog));
        }
        if let Some(learned) = self.shared.learned.load_full() {
            self.give(Input::Learned(learned));
        }
        if self.shared.is_elected() {
            self.give(Input::LeadershipGained);
        }
        for (subscription, dispatches) in self.shared.subscriptions() {
            self.workers.insert(subscription.worker, dispatches);
            self.give(Input::Subscribe(subscription));
        }
    }

    fn proposed(&mut self, proposal: ProposalId, result: ProposeResult) {
        if !matches!(result, ProposeResult::Applied { .. }) {
            tracing::debug!(proposal_id = proposal.0, ?result, "entry not applied");
        }
        self.give(Input::Proposed { proposal, result });
    }

    fn submission_ticket(
        &mut self,
        answers: oneshot::Sender<Vec<Answer>>,
        permit: Permit,
    ) -> TicketId {
        let ticket = self.next_ticket();
        let waiting = Waiting {
            answers,
            _permit: permit,
        };
        self.waiting.insert(ticket, waiting);
        ticket
    }

    fn read_ticket(&mut self, done: oneshot::Sender<Result<(), Refusal>>) -> TicketId {
        let ticket = self.next_ticket();
        self.reads.insert(ticket, done);
        ticket
    }

    #[tracing::instrument(
        level = "debug",
        name = "partition",
        parent = message.span(),
        skip_all,
        fields(partition_id = self.shared.options.partition.get())
    )]
    fn handle(&mut self, message: PartitionMessage) {
        match message {
            PartitionMessage::Submit {
                commands,
                order,
                answers,
                permit,
                span: _,
            } => {
                let ticket = self.submission_ticket(answers, permit);
                self.give(Input::Submit {
                    ticket,
                    commands,
                    order,
                });
            }
            // Without a session there is nothing in flight that a read would have to wait for.
            PartitionMessage::Read(done) if self.shared.admission.intake() == Intake::Nothing => {
                self.read_past_the_core(done);
            }
            PartitionMessage::Read(done) => {
                let ticket = self.read_ticket(done);
                self.give(Input::Read { ticket });
            }
            PartitionMessage::MarkBackup(mark, done) => {
                let ticket = self.read_ticket(done);
                self.give(Input::MarkBackup { ticket, mark });
            }
            PartitionMessage::Advance(advance, done) => {
                let ticket = self.read_ticket(done);
                self.give(Input::Advance { ticket, advance });
            }
            PartitionMessage::Move(record, done) => {
                let ticket = self.read_ticket(done);
                self.give(Input::Move { ticket, record });
            }
            PartitionMessage::Proposed { proposal, result } => self.proposed(proposal, result),
            PartitionMessage::Confirmed {
                confirmation,
                leads,
            } => self.give(Input::LeadershipConfirmed {
                confirmation,
                leads,
            }),
            PartitionMessage::Subscribe {
                subscription,
                dispatches,
            } => {
                self.workers.insert(subscription.worker, dispatches);
                self.give(Input::Subscribe(subscription));
            }
            PartitionMessage::Unsubscribe(worker) => {
                self.workers.remove(&worker);
                self.give(Input::Unsubscribe(worker));
            }
            PartitionMessage::Input(input) => self.give(*input),
            PartitionMessage::StepDown(rest) => {
                self.rest = Some(rest);
                self.give(Input::StepDown);
            }
            // A send fails only if the caller is gone and no longer needs the answer.
            PartitionMessage::Status(status) => drop(status.send(self.core.status(self.now()))),
            PartitionMessage::Preview(catalog, preview) => {
                drop(preview.send(self.core.preview(catalog, self.now())));
            }
            PartitionMessage::Quarantine(commands) => {
                drop(commands.send(self.core.quarantined().cloned().collect()));
            }
        }
    }

    fn now(&self) -> Timestamp {
        self.shared.options.clock.now()
    }

    const fn next_ticket(&mut self) -> TicketId {
        self.n_tickets += 1;
        TicketId(self.n_tickets)
    }

    fn give(&mut self, input: Input) {
        // After a long power outage, all clocks show the same jump. After a restore, the jump is
        // the age of the backup, and the operator reviews the overdue timers before the release.
        let is_restore_held = self.core.is_restore_held();
        if self.core.holds_timers() && (is_restore_held || self.shared.options.clock.is_confirmed())
        {
            self.step(Input::AcceptClock);
        }
        if is_restore_held
            && let restore = (self.shared.options.restore)()
            && !restore.is_held
        {
            self.step(Input::Restore(restore));
        }
        self.step(input);
        let n_swept = self.core.n_swept();
        self.shared.n_swept.store(n_swept, Ordering::Relaxed);
        *self.shared.interim_counts.lock() = self.core.interim_counts();
        let has_claims = self.core.has_inherited_claims();
        (self.shared.has_inherited_claims).store(has_claims, Ordering::Relaxed);
        let is_sweeping = self.core.is_sweeping();
        (self.shared.is_sweeping).store(is_sweeping, Ordering::Relaxed);
        if self.core.is_at_rest()
            && let Some(rest) = self.rest.take()
            && rest.send(()).is_err()
        {
            tracing::debug!("the caller is no longer waiting for the work to finish");
        }
    }

    fn step(&mut self, input: Input) {
        let monotonic = self.shared.options.clock.monotonic_now();
        for output in self.core.handle_at(input, self.now(), monotonic) {
            self.carry_out(output);
        }
    }

    fn carry_out(&mut self, output: Output) {
        match output {
            Output::Propose {
                proposal,
                entry,
                encoded,
            } => {
                let (proposal_id, size_bytes) = (proposal.0, encoded.len());
                let parent = entry.take_span().unwrap_or_else(Span::current);
                let propose =
                    tracing::debug_span!(parent: parent.id(), "propose", proposal_id, size_bytes);
                let inside = propose.enter();
                tracing::debug!("entry proposed");
                entry.set_span(&propose);
                let result = ProposeResult::Lost;
                let report = self.report(PartitionMessage::Proposed { proposal, result });
                let proposed = propose.clone();
                let done: ProposalDone = Box::new(move |result| {
                    // Keep the span open until the proposal's result is known.
                    let _inside = proposed.enter();
                    report.send(PartitionMessage::Proposed { proposal, result });
                });
                if self.shared.admission.intake() == Intake::Nothing {
                    done(ProposeResult::DiskLow);
                } else {
                    self.shared.options.journal.propose(entry, encoded, done);
                }
                drop(inside);
            }
            Output::Reply { ticket, answers } => {
                if let Some(waiting) = self.waiting.remove(&ticket) {
                    drop(waiting.answers.send(answers));
                }
            }
            Output::ReadProven { ticket, result } => {
                if let Some(read) = self.reads.remove(&ticket) {
                    drop(read.send(result));
                }
            }
            Output::ConfirmLeadership(confirmation) => {
                let confirmed = move |leads| PartitionMessage::Confirmed {
                    confirmation,
                    leads,
                };
                let report = self.report(confirmed(false));
                let done = Box::new(move |leads| report.send(confirmed(leads)));
                self.shared.options.journal.confirm_leadership(done);
            }
            Output::Dispatch(dispatch) => self.dispatch(dispatch),
            Output::RelayMessages(sender, lane) => {
                self.shared.identities.senders.push(sender, lane);
            }
            Output::WakeAt(at) => self.wake_at(at),
            Output::Stopped { reason, is_damage } => self.report_stop(reason, is_damage),
        }
    }

    fn report_stop(&self, reason: String, is_damage: bool) {
        let options = &self.shared.options;
        let partition_id = options.partition.get();
        tracing::error!(partition_id, reason, "partition stopped");
        if is_damage {
            options.replica.lock().damage().set(reason.clone());
        }
        self.shared.set_stopped(reason);
    }

    /// Proves leadership without the core, which has no session while writes are disabled.
    fn read_past_the_core(&self, read: oneshot::Sender<Result<(), Refusal>>) {
        let done = Box::new(move |leads: bool| {
            let result = if leads {
                Ok(())
            } else {
                Err(Refusal::NotLeader)
            };
            drop(read.send(result));
        });
        self.shared.options.journal.confirm_leadership(done);
    }

    fn report(&self, if_dropped: PartitionMessage) -> Report {
        Report {
            actor: self.myself.clone(),
            if_dropped: Some(if_dropped),
        }
    }

    /// Sends the effect to the worker's stream. If the stream is closed or full, the effect returns
    /// to the core. That takes an actor message, because other outputs are still being executed.
    fn dispatch(&self, dispatch: Dispatch) {
        let unsent = match self.workers.get(&dispatch.worker) {
            Some(worker) => worker
                .try_send(dispatch)
                .err()
                .map(TrySendError::into_inner),
            None => Some(dispatch),
        };
        if let Some(unsent) = unsent {
            tracing::debug!("effect not dispatched: its worker disconnected or is full");
            let unsent = Input::Unsent(Box::new(unsent));
            drop(
                self.myself
                    .send_message(PartitionMessage::Input(Box::new(unsent))),
            );
        }
    }

    /// Re-arms the actor's single timer, which replaces the previous wake-up.
    fn wake_at(&mut self, at: Timestamp) {
        if let Some(before) = self.wake_up.take() {
            before.abort();
        }
        let pause_ms = u64::try_from(at.since(self.now()).ms()).unwrap_or(0);
        let actor = self.myself.clone();
        self.wake_up = Some(self.shared.options.runtime.spawn(async move {
            tokio::time::sleep(Duration::from_millis(pause_ms)).await;
            drop(actor.send_message(PartitionMessage::Input(Box::new(Input::Wake))));
        }));
    }
}
