//! Runs one turn of one customer. A panic is caught, and the command is quarantined.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use journey_codec::{BatchWriter, Record, Turn};
use journey_customer::kernel::{
    Command, CustomerState, DecideContext, Decision, Fact, Rejection, Reply, look_up_id,
};
use journey_customer::messaging::Outcome;
use journey_customer::profile::{Lookup, RowsOfIds};
use journey_types::{BatchNumber, CustomerKey, SessionId, Timestamp, with_sources};
use tracing::Span;

use crate::body::Body;
use crate::core::PartitionCore;
use crate::core::active_customer::{Lifecycle, Mail, Origin};
use crate::core::api::{Answer, Refusal};
use crate::core::batch::{DecidedTurn, OpenBatch, facts_size_bytes};
use crate::core::customers::ActiveIdx;
use crate::core::limits::{
    BATCH_SIZE_BYTES_TARGET, CLAIM_SPAN_DEFAULT, ENTRY_OVERHEAD_BYTES, ENTRY_SIZE_BYTES_MAX,
    IDLE_FIRE_PAUSE, REFUSED_CLAIM_PAUSE,
};
use crate::core::quarantine::panic_text;
use crate::core::retry::FailedAttempt;
use crate::core::stopped_queues::FailedCommand;
use crate::core::supervision::Panicked;
use crate::error::PartitionError;

impl PartitionCore {
    /// The tracing span of the command's request, which may predate this call of the core.
    pub(crate) fn span_of(&self, mail: &Mail) -> Option<&Span> {
        match mail.origin {
            Origin::Caller { ticket, .. } => self.replies.span_of(ticket),
            Origin::Worker { .. } | Origin::Core | Origin::Unsent | Origin::Sweep => None,
        }
    }

    /// Decides one command on the customer's head. If the turn produces facts, this updates the
    /// head and returns the turn.
    ///
    /// # Errors
    /// If reading event IDs or earlier messages fails. The command's caller has then already been
    /// answered.
    #[tracing::instrument(
        level = "debug",
        name = "decide",
        parent = self.span_of(&mail).and_then(Span::id).or_else(|| Span::current().id()),
        skip_all,
        fields(customer_id = %self.customers.get(idx).key.customer)
    )]
    pub(crate) fn turn(
        &mut self,
        idx: ActiveIdx,
        mail: Mail,
        batch: &mut OpenBatch,
        now: Timestamp,
    ) -> Result<Option<(Turn, DecidedTurn)>, PartitionError> {
        let state = self.customers.get(idx).live_head().cloned();
        let state = state.expect("a customer is activated before its turn");
        let stamp = self.clock.stamp(now);
        let Mail { command, origin } = mail;
        let command = self.complete(command, origin, &state, stamp);
        let turn_stamp = stamp_of_turn(&state, stamp);
        let rows_of_ids = match self.rows_of_ids(&state, &command, turn_stamp) {
            Ok(rows) => rows,
            Err(error) => return Err(self.refuse_unread(origin, error)),
        };
        let has_incident_room = self.has_room_for(&command, &state, stamp);
        let context = DecideContext {
            generation: batch.generation(),
            has_incident_room,
            rows_of_ids,
            unsubscribe_source: self.unsubscribe_source(origin),
            may_be_behind: self.sweep.is_wanted(),
            n_sweeps: self.sweep.done(),
            waves: self.sweep.waves(),
            ..self
                .inputs
                .context(&self.options, &self.catalog, &state, turn_stamp)
        };
        self.counters.n_turns += 1;
        tracing::debug!(stamp_ms = turn_stamp.unix_ms(), "turn begun");
        let decided = match self.decide(&state, &command, context) {
            Ok(decided) => decided,
            Err(error) => return Err(self.refuse_unread(origin, error)),
        };
        let active = self.customers.get_mut(idx);
        let failed = match &decided {
            Err(panic) => Some(panic_text(panic.as_ref())),
            Ok(Ok(decision)) => too_large(&active.key, &decision.events),
            Ok(Err(_)) => None,
        };
        if let Some(reason) = failed {
            let failed = FailedCommand::new(&command, active.strike(stamp));
            let kept = self.decide_quarantine(&state, failed, &reason, context);
            let panicked = Panicked {
                mail: Mail { command, origin },
                reason,
                stamp,
            };
            return Ok(self.turn_panicked(idx, panicked, kept));
        }
        Ok(match decided {
            // Panics are handled through `failed` above.
            Err(_) => None,
            Ok(Err(rejection)) => {
                self.turn_rejected(idx, origin, rejection, stamp);
                None
            }
            Ok(Ok(decision)) if decision.events.is_empty() => {
                // Journal the position, so that a duplicate is still detected after its ID expires.
                self.take_position(origin, batch);
                self.turn_changed_nothing(idx, origin, decision, stamp);
                None
            }
            Ok(Ok(decision)) => Some(self.turn_decided(idx, Mail { command, origin }, decision)),
        })
    }

    /// Decides the command, and again with the rows of the message history if it needs them.
    fn decide(
        &self,
        state: &CustomerState,
        command: &Command,
        context: DecideContext<'_>,
    ) -> Result<std::thread::Result<Result<Decision, Rejection>>, PartitionError> {
        let attempt = |context: &DecideContext<'_>| {
            catch_unwind(AssertUnwindSafe(|| {
                let decided = (self.options.decide)(state, command, context);
                assert_goes_on(command, &decided);
                decided
            }))
        };
        let decided = attempt(&context);
        if !matches!(&decided, Ok(Ok(decision)) if decision.needs_stored_messages) {
            return Ok(decided);
        }
        let segments = self.reader.stored_messages().segments(state)?;
        Ok(attempt(&DecideContext {
            stored_messages: Some(&segments),
            ..context
        }))
    }

    /// Answers the caller of a command whose rows cannot be read.
    fn refuse_unread(&mut self, origin: Origin, error: PartitionError) -> PartitionError {
        let reason = with_sources(&error);
        self.answer_now(origin, Refusal::Stopped { reason });
        error
    }

    /// Looks up the command's event ID in storage, if the state alone cannot show whether it is a
    /// duplicate.
    fn rows_of_ids(
        &mut self,
        state: &CustomerState,
        command: &Command,
        stamp: Timestamp,
    ) -> Result<RowsOfIds, PartitionError> {
        let found = look_up_id(state, command, &self.options.cluster_key, stamp);
        let (fingerprint, places) = match found {
            None => return Ok(RowsOfIds::NotAsked),
            Some((_, Lookup::Known)) => return Ok(RowsOfIds::NotNeeded { is_known: true }),
            Some((_, Lookup::New)) => return Ok(RowsOfIds::NotNeeded { is_known: false }),
            Some((fingerprint, Lookup::Rows(places))) => (fingerprint, places),
        };
        self.counters.n_id_reads += 1;
        let accepted_at = self.reader.accepted_at(&state.key, &fingerprint, &places)?;
        Ok(RowsOfIds::Asked(accepted_at))
    }

    /// Recounts the places left in canaries. No turn may be in flight.
    pub(crate) fn count_canary_places(&mut self) {
        let n_partitions = self.options.n_partitions;
        self.inputs.canary_places = self.reader.canary_places(&self.catalog, n_partitions);
    }

    /// Whether the customer is in memory or may be loaded from storage now.
    pub(crate) fn may_activate(&mut self, idx: ActiveIdx) -> bool {
        self.customers.get(idx).head.is_some() || self.activations.takes_more()
    }

    /// Loads or unpacks the customer's head for a turn.
    pub(crate) fn activate(&mut self, idx: ActiveIdx) -> Result<(), PartitionError> {
        let active = self.customers.get_mut(idx);
        if let Some(head) = &mut active.head {
            return head.unpack(&active.key);
        }
        let loaded = self.reader.load(&active.key)?;
        if loaded.was_read {
            self.activations.loaded();
            self.counters.n_cold_activations += 1;
        }
        let blank = || Arc::new(CustomerState::new(active.key.clone()));
        let state = loaded.state.unwrap_or_else(blank);
        self.customers.measure(idx, &state);
        let active = self.customers.get_mut(idx);
        drop(active.set_head(Body::of(state)));
        self.counters.n_activations += 1;
        Ok(())
    }

    /// Fills in the command's fields that depend on the turn's stamp.
    fn complete(
        &self,
        command: Command,
        origin: Origin,
        state: &CustomerState,
        stamp: Timestamp,
    ) -> Command {
        match (command, origin) {
            (Command::Claim { effect, .. }, Origin::Worker { worker, .. }) => {
                let worker = self.workers.get(worker);
                let span = worker.map_or(CLAIM_SPAN_DEFAULT, |worker| worker.claim_span);
                Command::Claim {
                    effect,
                    until: stamp.plus(span),
                    worker: worker.map_or(String::new(), |worker| worker.name.clone()),
                }
            }
            (
                Command::Settle {
                    generation,
                    effect,
                    attempt,
                    outcome,
                },
                _,
            ) => {
                let channel = state
                    .outbox
                    .get(&effect)
                    .and_then(|it| it.destination.channel());
                if let (Outcome::Sent | Outcome::Delivered, Some(channel)) = (&outcome, channel) {
                    self.traffic.note_sent(&state.key.workspace, channel, stamp);
                }
                let failed = FailedAttempt {
                    customer: &state.key,
                    generation,
                    effect,
                    attempt,
                    n_attempts: attempt,
                };
                let outcome = self.paused(outcome, state, failed, stamp);
                Command::Settle {
                    generation,
                    effect,
                    attempt,
                    outcome,
                }
            }
            // After a clock jump or a restore, active customers can appear inactive.
            (Command::Expire, _) if !self.fires_timers() => Command::ApplyControls,
            (command, _) => command,
        }
    }

    pub(crate) fn turn_decided(
        &mut self,
        idx: ActiveIdx,
        mail: Mail,
        decision: Decision,
    ) -> (Turn, DecidedTurn) {
        let Decision {
            events,
            state,
            reply,
            needs_stored_messages: _,
        } = decision;
        self.inputs.canary_places.take(&events);
        self.inputs.dwell_norms.take(&state.key.workspace, &events);
        let customer = state.key.clone();
        let turn = Turn { customer, events };
        let state = Arc::new(state);
        let active = self.customers.get_mut(idx);
        let outline = active.head.as_ref().map(Body::outline);
        let sequence_before = outline.map_or(0, |it| it.last_sequence.get());
        assert!(
            state.last_sequence.get() == sequence_before + turn.events.len() as u64,
            "a decision's state is the state before it plus its facts"
        );
        let had_effects = outline.is_none_or(|it| it.has_open_effects);
        let after = Body::of(Arc::clone(&state));
        let before = active.set_head(after.clone());
        self.timers.arm(&active.key, active.next_due_at);
        // Most turns have no effects, and the index is large when workers lag.
        if had_effects || !state.outbox.is_empty() {
            self.offers.update(&state, Timestamp::EPOCH, &active.claims);
        }
        let decided = DecidedTurn {
            customer: idx,
            after,
            before,
            mail,
            reply,
            turn_at: self.monotonic,
        };
        (turn, decided)
    }

    fn turn_changed_nothing(
        &mut self,
        idx: ActiveIdx,
        origin: Origin,
        decision: Decision,
        stamp: Timestamp,
    ) {
        match decision.reply {
            Reply::Duplicate => self.counters.n_duplicates += 1,
            Reply::Fired { .. } => self.counters.n_idle_fires += 1,
            Reply::Accepted
            | Reply::Enrolled { .. }
            | Reply::NotEnrolled { .. }
            | Reply::Continued
            | Reply::Claimed { .. }
            | Reply::Withdrawn { .. }
            | Reply::Held { .. }
            | Reply::Recorded
            | Reply::Answered(_)
            | Reply::Settled
            | Reply::Replayed { .. }
            | Reply::Retried { .. }
            | Reply::Skipped { .. }
            | Reply::Expiry(_)
            | Reply::Contact(_)
            | Reply::Decided(_)
            | Reply::Discarded
            | Reply::Quarantined { .. }
            | Reply::Parked
            | Reply::Released { .. } => {}
        }
        self.rest(idx, origin, stamp);
        let answer = Answer::Done {
            reply: decision.reply,
            lsn: self.applied,
        };
        self.answer_when_proven(idx, origin, answer);
    }

    fn turn_rejected(
        &mut self,
        idx: ActiveIdx,
        origin: Origin,
        rejection: Rejection,
        stamp: Timestamp,
    ) {
        self.counters.n_rejected += 1;
        // Break the order now, because the next event may run before the held answer is released.
        if let (Rejection::NotNow { .. }, Origin::Caller { ticket, position }) =
            (&rejection, origin)
        {
            self.replies.break_order(ticket, position);
        }
        self.rest(idx, origin, stamp);
        self.answer_when_proven(idx, origin, Answer::Rejected(rejection));
    }

    /// Finishes a turn without facts. The state is unchanged, so the timer or claim that caused the
    /// turn is delayed to avoid a busy loop.
    fn rest(&mut self, idx: ActiveIdx, origin: Origin, stamp: Timestamp) {
        match origin {
            // If returning an unsent effect changed nothing, its claim is no longer valid.
            Origin::Caller { .. } | Origin::Unsent | Origin::Sweep => {}
            Origin::Core => {
                let active = self.customers.get_mut(idx);
                let not_before = stamp.plus(IDLE_FIRE_PAUSE);
                active.next_due_at = Some(not_before);
                self.timers.postpone(&active.key, not_before);
            }
            Origin::Worker { worker, .. } => {
                self.counters.n_claims_refused += 1;
                self.give_credit_back(worker);
                let active = self.customers.get(idx);
                if let Some(state) = active.live_head() {
                    let not_before = stamp.plus(REFUSED_CLAIM_PAUSE);
                    self.offers.update(state, not_before, &active.claims);
                }
            }
        }
        self.go_on(idx);
    }

    /// Requeues the customer if it has pending work.
    pub(crate) fn go_on(&mut self, idx: ActiveIdx) {
        if self.customers.get(idx).lifecycle == Lifecycle::Quarantined {
            self.refuse_mail_of_parked(idx);
            self.customers.queue(idx);
            return;
        }
        let active = self.customers.get_mut(idx);
        active.lifecycle = active.at_rest();
        if active.is_paused() || !active.mailbox.is_empty() {
            self.customers.queue(idx);
        }
    }

    /// Whether the customer's timers must not be loaded from storage, because it has turns in
    /// flight or is parked.
    pub(crate) fn is_ahead_of_rows(&self, customer: &CustomerKey) -> bool {
        let active = self
            .customers
            .find(customer)
            .map(|idx| self.customers.get(idx));
        active.is_some_and(|active| {
            active.n_in_flight > 0 || active.lifecycle == Lifecycle::Quarantined
        })
    }
}

/// Asserts that a paused turn made progress. Otherwise it would be retried forever and block the
/// customer.
fn assert_goes_on(command: &Command, decided: &Result<Decision, Rejection>) {
    let changes = decided.as_ref().is_ok_and(|it| !it.events.is_empty());
    assert!(
        changes || !matches!(command, Command::ContinueTurn),
        "a paused turn did not go on"
    );
}

/// Returns an error message if the turn exceeds the entry size limit. Only large turns are encoded
/// for this check, because the estimate is close enough for the others.
fn too_large(customer: &CustomerKey, events: &[Fact]) -> Option<String> {
    if facts_size_bytes(customer, events) <= BATCH_SIZE_BYTES_TARGET {
        return None;
    }
    let mut writer = BatchWriter::new(SessionId::default(), BatchNumber::default());
    let (customer, events) = (customer.clone(), events.to_vec());
    writer.push(&Record::Turn(Turn { customer, events }));
    let size_bytes = writer.size_bytes() + ENTRY_OVERHEAD_BYTES;
    (size_bytes > ENTRY_SIZE_BYTES_MAX).then(|| {
        format!(
            "its facts take {size_bytes} bytes, above the entry limit of {ENTRY_SIZE_BYTES_MAX}"
        )
    })
}

/// The stamp of a customer's next turn. A paused turn keeps its original stamp.
fn stamp_of_turn(state: &CustomerState, stamp: Timestamp) -> Timestamp {
    match &state.paused_turn {
        Some(paused) => paused.stamp,
        // A customer's stamp never decreases, even if the new leader's clock is behind.
        None => stamp.max(state.stamp),
    }
}
