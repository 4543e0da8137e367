//! Schedules turns round-robin across workspaces, and across the customers in each. Timers
//! alternate with commands, within the limits of a batch.

use std::sync::Arc;

use journey_codec::{Batch, JournalEntry, Turn};
use journey_customer::kernel::Command;
use journey_types::{TimeSpan, Timestamp, with_sources};

use crate::core::PartitionCore;
use crate::core::active_customer::{Lifecycle, Mail, Origin};
use crate::core::api::{Output, Refusal};
use crate::core::batch::{DecidedTurn, InFlight, OpenBatch, turn_size_bytes};
use crate::core::customers::ActiveIdx;
use crate::core::limits::{
    CLOCK_LOOK, CREDIT_POLL, ENTRY_SIZE_BYTES_MAX, GOALS_WEIGHED_FOR, HELD_CLOCK_LOOK,
    PROPOSALS_IN_FLIGHT_MAX, TIMER_FIRES_PER_BATCH_MAX, TURNS_PER_CALL_MAX,
};
use crate::core::session::Leadership;
use crate::core::timers::TimerHeap;
use crate::decided::DecidedEntry;
use crate::error::PartitionError;
use crate::prefetch::CUSTOMERS_FETCHED_AT_ONCE;

/// A timer due at D fires in a turn stamped later, and stamps are whole milliseconds.
const ONE_STAMP: TimeSpan = TimeSpan::from_ms(1);

impl PartitionCore {
    /// Decides turns and proposes batches, up to the in-flight limit.
    pub(crate) fn run(&mut self, now: Timestamp) {
        self.has_more = false;
        self.activations.begin_call(now);
        let waits_for_reads = self.customers.queue_read(self.activations.n_left());
        self.activations.note(waits_for_reads);
        self.advance_session(now);
        let mut turns_left = TURNS_PER_CALL_MAX;
        while self.may_decide() {
            match self.fill_batch(now, &mut turns_left) {
                Ok(true) => {}
                Ok(false) => return,
                Err(error) => {
                    self.stop(&with_sources(&error), error.is_damage());
                    return;
                }
            }
        }
    }

    /// Ends a call: requests a leadership confirmation for held answers, passivates customers and
    /// schedules the next wake-up.
    pub(crate) fn finish(&mut self, now: Timestamp) {
        let is_leading = matches!(self.leadership, Leadership::Leading(_));
        if is_leading && let Some(confirmation) = self.replies.begin_confirmation() {
            self.counters.n_confirmations += 1;
            self.outputs.push(Output::ConfirmLeadership(confirmation));
        }
        self.hold_credit(now);
        if self.customers.needs_room()
            && let Some(room_size_bytes) = self.reader.room_size_bytes()
        {
            self.customers.share_room(room_size_bytes);
        }
        let (for_number, for_memory) = self.customers.passivate(self.clock.peek(now));
        self.counters.n_passivations_for_number += for_number;
        self.counters.n_passivations_for_memory += for_memory;
        let paced = self.activations.goes_on_at(now);
        let at = match (self.next_wake(now), paced) {
            (None, None) => return,
            (Some(at), None) => at.max(now),
            // Work that is already due must wait for the load rate limit.
            (Some(at), Some(paced)) if at > now => at.min(paced),
            (_, Some(paced)) => paced,
        };
        if self.wake_at.is_none_or(|asked_for| at < asked_for) {
            self.wake_at = Some(at);
            self.outputs.push(Output::WakeAt(at));
        }
    }

    /// Periodically recomputes the expected values of journeys from their goals.
    fn weigh_goals(&mut self, now: Timestamp) {
        let stamp = self.clock.peek(now);
        if stamp >= self.expected_values_until {
            self.inputs.expected_values = self.reader.expected_values(&self.catalog);
            self.expected_values_until = stamp.plus(GOALS_WEIGHED_FOR);
        }
    }

    fn may_decide(&self) -> bool {
        // Leave timers and other background work to the next leader.
        if self.is_stepping_down && self.replies.is_empty() {
            return false;
        }
        match &self.leadership {
            Leadership::Leading(session) => {
                !session.is_adopting
                    && session.ends_for.is_none()
                    && self.in_flight.len() < PROPOSALS_IN_FLIGHT_MAX
            }
            Leadership::Follower
            | Leadership::Waiting { .. }
            | Leadership::Opening { .. }
            | Leadership::Stopped { .. } => false,
        }
    }

    /// Fills one batch with turns and proposes it. Returns `false` if the batch was empty.
    fn fill_batch(
        &mut self,
        now: Timestamp,
        turns_left: &mut usize,
    ) -> Result<bool, PartitionError> {
        self.weigh_goals(now);
        self.load_timers(now)?;
        self.load_offers()?;
        self.sweep_on(now)?;
        self.begin_claims(now);
        let mut batch = self.open_batch(now);
        let mut last = None;
        while !batch.is_full() {
            if *turns_left == 0 {
                self.has_more = true;
                break;
            }
            *turns_left -= 1;
            let claim = last.and_then(|idx| self.claim_at_once(idx, now));
            let next = match claim {
                Some(claim) => Ok(Some(claim)),
                None => self.next_turn(&batch, now),
            };
            let (idx, mail) = match next {
                Ok(Some(next)) => next,
                Ok(None) => break,
                Err(error) => {
                    // Put the decided turns in flight, so that the stop handles them like all
                    // others.
                    self.propose(batch);
                    return Err(error);
                }
            };
            let decided = match self.paced_turn(idx, mail, &mut batch, now) {
                Ok(decided) => decided,
                Err(error) => {
                    self.propose(batch);
                    return Err(error);
                }
            };
            last = decided.as_ref().map(|_| idx);
            let Some((record, turn)) = decided else {
                continue;
            };
            let is_alone = !batch.fits(turn_size_bytes(&record));
            if is_alone {
                self.propose(batch);
                batch = self.open_batch(now);
            }
            self.add(record, turn, &mut batch);
            if is_alone {
                break;
            }
        }
        Ok(self.propose(batch))
    }

    /// Adds a decided turn to the batch. The customer can run its next turn immediately.
    fn add(&mut self, record: Turn, turn: DecidedTurn, batch: &mut OpenBatch) {
        let (idx, origin) = (turn.customer, turn.mail.origin);
        self.customers.get_mut(idx).sent(batch.number);
        batch.add(record, turn);
        self.take_position(origin, batch);
        self.go_on(idx);
        if batch.turns.len() - batch.n_finished == CUSTOMERS_FETCHED_AT_ONCE {
            self.pack_transients(batch);
        }
    }

    fn open_batch(&self, now: Timestamp) -> OpenBatch {
        match &self.leadership {
            Leadership::Leading(session) => {
                // Some customers have several commands.
                let n_ready = self.customers.n_ready();
                let n_due = self.timers.n_due_first(self.clock.peek(now));
                let n_turns = (n_ready + n_ready / 4 + n_due).min(TIMER_FIRES_PER_BATCH_MAX);
                OpenBatch::new(session.id, session.next, n_turns)
            }
            Leadership::Follower
            | Leadership::Waiting { .. }
            | Leadership::Opening { .. }
            | Leadership::Stopped { .. } => unreachable!("turns are decided inside a session only"),
        }
    }

    fn next_turn(
        &mut self,
        batch: &OpenBatch,
        now: Timestamp,
    ) -> Result<Option<(ActiveIdx, Mail)>, PartitionError> {
        let stamp = self.clock.peek(now);
        let is_timers_turn = self.is_timers_turn;
        self.is_timers_turn = !is_timers_turn;
        if is_timers_turn && let Some(fire) = self.next_fire(batch, stamp)? {
            return Ok(Some(fire));
        }
        match self.next_mail(batch, stamp)? {
            Some(mail) => Ok(Some(mail)),
            None if is_timers_turn => Ok(None),
            None => self.next_fire(batch, stamp),
        }
    }

    /// The next customer with due timers, round-robin across workspaces.
    fn next_fire(
        &mut self,
        batch: &OpenBatch,
        stamp: Timestamp,
    ) -> Result<Option<(ActiveIdx, Mail)>, PartitionError> {
        if !self.fires_timers() || !batch.takes_fires() {
            return Ok(None);
        }
        while let Some(customer) = self.timers.next_due(stamp) {
            if batch.n_fires() % CUSTOMERS_FETCHED_AT_ONCE == 1 {
                self.prepare_due(&customer.workspace, stamp)?;
            }
            let active = self.customers.find(&customer);
            let is_at_hand = active.is_some_and(|idx| self.customers.get(idx).head.is_some());
            if !is_at_hand && !self.activations.takes_more() {
                return Ok(None);
            }
            self.timers.take(&customer);
            let idx = active.unwrap_or_else(|| self.customers.host(&customer));
            if self.reject_if_unavailable(idx) {
                continue;
            }
            match self.customers.get(idx).lifecycle {
                Lifecycle::Idle | Lifecycle::Ready | Lifecycle::AwaitingCommit => {}
                // A parked customer's timer is rearmed on release.
                Lifecycle::Quarantined | Lifecycle::Passive => continue,
            }
            self.activate(idx)?;
            self.customers.touch(idx);
            if let Some(mail) = self.own_turn(idx, stamp) {
                return Ok(Some((idx, mail)));
            }
            let next_due_at = self.customers.get(idx).next_due_at;
            self.timers.arm(&customer, next_due_at);
        }
        Ok(None)
    }

    /// The next customer with queued commands. Its paused turn runs first, and so do its due timers
    /// if the batch has room for timers.
    fn next_mail(
        &mut self,
        batch: &OpenBatch,
        stamp: Timestamp,
    ) -> Result<Option<(ActiveIdx, Mail)>, PartitionError> {
        while let Some(idx) = self.next_ready()? {
            if self.reject_if_unavailable(idx) {
                continue;
            }
            if !self.may_activate(idx) {
                // Do not block the customers that are already in memory.
                self.customers.queue_cold(idx);
                continue;
            }
            if let Err(error) = self.activate(idx) {
                self.customers.queue(idx);
                return Err(error);
            }
            if self.customers.get(idx).lifecycle == Lifecycle::Quarantined {
                self.refuse_mail_of_parked(idx);
            }
            let is_paused = self.customers.get(idx).is_paused();
            let may_fire = self.fires_timers() && batch.takes_fires();
            if (is_paused || may_fire)
                && let Some(mail) = self.own_turn(idx, stamp)
            {
                return Ok(Some((idx, mail)));
            }
            let Some(mail) = self.customers.get_mut(idx).mailbox.pop_front() else {
                self.go_on(idx);
                continue;
            };
            if self.is_worth_deciding(idx, &mail) {
                return Ok(Some((idx, mail)));
            }
            self.go_on(idx);
        }
        Ok(None)
    }

    /// Whether a dequeued command still needs a turn. If not, this answers its caller or offers its
    /// effect again.
    fn is_worth_deciding(&mut self, idx: ActiveIdx, mail: &Mail) -> bool {
        match mail.origin {
            Origin::Worker { worker, effect } => {
                self.n_claims_waiting -= 1;
                let claims = &mut self.customers.get_mut(idx).claims;
                claims.retain(|claimed| *claimed != effect);
                let is_subscribed = self.workers.get(worker).is_some();
                if !is_subscribed {
                    self.offer_again(idx);
                }
                is_subscribed
            }
            Origin::Caller { ticket, position } => {
                let is_out_of_order = self.replies.is_out_of_order(ticket, position);
                let refusal = if is_out_of_order {
                    Some(Refusal::RetryInOrder)
                } else {
                    self.refusal_of_new(idx, &mail.command)
                };
                let is_refused = refusal.is_some();
                if let Some(refusal) = refusal {
                    self.answer_now(mail.origin, refusal);
                }
                !is_refused && !self.answer_by_position(idx, mail.origin)
            }
            Origin::Core | Origin::Unsent => true,
            Origin::Sweep => {
                self.sweep.visited();
                true
            }
        }
    }

    /// Rejects a command that would create a customer in a full workspace.
    fn refusal_of_new(&self, idx: ActiveIdx, command: &Command) -> Option<Refusal> {
        if !matches!(
            command,
            Command::Ingest { .. } | Command::Enroll(_) | Command::Send(_) | Command::Decide(_)
        ) {
            return None;
        }
        let active = self.customers.get(idx);
        let reason = self.full_workspaces.get(&active.key.workspace)?;
        let is_known = active
            .live_head()
            .is_some_and(|head| head.last_sequence.get() > 0 && !head.may_return(&self.catalog));
        let reason = reason.clone();
        (!is_known).then_some(Refusal::WorkspaceFull { reason })
    }

    /// The internal command that precedes the mailbox: continuing a paused turn, or firing due
    /// timers.
    fn own_turn(&self, idx: ActiveIdx, stamp: Timestamp) -> Option<Mail> {
        let active = self.customers.get(idx);
        let command = if active.lifecycle == Lifecycle::Quarantined {
            return None;
        } else if active.is_paused() {
            Command::ContinueTurn
        } else if active.next_due_at.is_some_and(|due_at| due_at < stamp) {
            Command::FireTimers
        } else {
            return None;
        };
        Some(Mail {
            command,
            origin: Origin::Core,
        })
    }

    fn load_timers(&mut self, now: Timestamp) -> Result<(), PartitionError> {
        let stamp = self.clock.peek(now);
        self.timers.look(stamp);
        if !self.timers.wants_more(stamp) {
            return Ok(());
        }
        let empty = TimerHeap::with_cap(self.options.cluster_key, 0);
        let mut timers = std::mem::replace(&mut self.timers, empty);
        let loaded = timers.load(self.reader.as_ref(), stamp, &|customer| {
            self.is_ahead_of_rows(customer)
        });
        self.has_more |= timers.wants_more(stamp);
        self.timers = timers;
        loaded
    }

    /// Proposes a batch. Returns `false` if it is empty.
    fn propose(&mut self, mut batch: OpenBatch) -> bool {
        if batch.is_empty() {
            return false;
        }
        self.pack_transients(&mut batch);
        let OpenBatch {
            records,
            turns,
            writer,
            metrics,
            ..
        } = batch;
        let encoded = writer.finish();
        assert!(
            encoded.len() <= ENTRY_SIZE_BYTES_MAX,
            "a turn that no entry can hold is quarantined, and others travel with it only below the target"
        );
        let Leadership::Leading(session) = &mut self.leadership else {
            unreachable!("turns are decided inside a session only");
        };
        let number = session.next;
        session.next = number.next();
        let session = session.id;
        let proposal = self.next_proposal(encoded.len());
        let entry = JournalEntry::Batch(Batch {
            session,
            number,
            records,
        });
        let after = turns.iter().map(|turn| turn.after.clone()).collect();
        let entry = Arc::new(DecidedEntry::new(entry, after));
        if let Some(request) = turns.iter().find_map(|turn| self.span_of(&turn.mail)) {
            entry.set_span(request);
        }
        let proven = self.replies.take_unproven();
        self.in_flight.push(InFlight {
            proposal,
            number,
            turns,
            metrics,
            proven,
            adopts: None,
        });
        self.outputs.push(Output::Propose {
            proposal,
            entry,
            encoded,
        });
        true
    }

    /// The next time at which the core has work without any input.
    fn next_wake(&self, now: Timestamp) -> Option<Timestamp> {
        let session = self.session_retry_at();
        let pause = if self.fires_timers() {
            CLOCK_LOOK
        } else {
            HELD_CLOCK_LOOK
        };
        let look = self.clock.is_watched().then(|| now.plus(pause));
        // A completed sweep must be journaled.
        let has_more = self.has_more || self.sweep.is_through();
        let work = if has_more && self.may_decide() {
            Some(now)
        } else {
            None
        };
        let (mut timer, mut offer) = (None, None);
        if self.may_decide() && !self.is_restore_held() {
            let is_held = self.clock.held().is_some();
            let due_at = if is_held {
                None
            } else {
                let load_at = self.timers.loads_at();
                self.timers.next_due_at().into_iter().chain(load_at).min()
            };
            timer = due_at.map(|due_at| due_at.plus(ONE_STAMP));
            let from = self.offers.next_from();
            // An offer that is already claimable is waiting for credit.
            offer = from.map(|from| {
                if from > now {
                    from
                } else {
                    now.plus(CREDIT_POLL)
                }
            });
        }
        let sweep = self.sweeps_at(now).filter(|_| self.may_decide());
        let page = self.loads_offers_at(now).filter(|_| self.may_decide());
        [session, look, work, timer, offer, sweep, page]
            .into_iter()
            .flatten()
            .min()
    }
}
