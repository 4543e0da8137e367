//! Handles applied batches and leadership confirmations: releases answers, dispatches effects and
//! updates the customers' lifecycle states.

use std::time::Instant;

use journey_customer::kernel::{Command, Reply};
use journey_types::{CustomerKey, Lsn, Timestamp};

use crate::body::Body;
use crate::core::PartitionCore;
use crate::core::active_customer::{Lifecycle, Origin};
use crate::core::api::{
    Answer, ConfirmationId, Dispatch, Output, QuarantineEntry, Refusal, WorkerId,
};
use crate::core::batch::{DecidedTurn, InFlight};
use crate::core::customers::ActiveIdx;
use crate::core::limits::DISPATCH_AFTER_TURN_MAX;
use crate::core::session::Leadership;
use crate::prefetch::{
    CUSTOMERS_FETCHED_AT_ONCE, fetch, fetch_events, fetch_for_drop, fetch_outlines,
};

impl PartitionCore {
    /// Settles a batch that was applied as valid, and all earlier batches, because the chain has no
    /// gaps.
    pub(crate) fn batches_applied(&mut self, last: usize, lsn: Lsn, now: Timestamp) {
        self.applied = self.applied.max(lsn);
        for batch in self.in_flight.drain(..=last).collect::<Vec<_>>() {
            self.batch_applied(batch, lsn, now);
        }
    }

    fn batch_applied(&mut self, batch: InFlight, lsn: Lsn, now: Timestamp) {
        if let Some(catalog) = batch.adopts {
            self.catalog = catalog;
            self.workers.update_skipped(&self.catalog);
            self.offers.pause(self.catalog.paused());
            self.offers
                .keep_to(&self.catalog.policies, self.options.n_partitions);
            let control = self.reader.control();
            self.inputs.stored_format = control.stored_format;
            self.look_for_sweeps();
            self.count_canary_places();
            if let Leadership::Leading(session) = &mut self.leadership {
                session.is_adopting = false;
            }
        }
        self.follow_move(batch.number, now);
        self.counters.of_facts.merge(&batch.metrics);
        for held in batch.proven {
            self.replies.release(held, self.applied, &mut self.outputs);
        }
        let mut turns = batch.turns.into_iter();
        while turns.len() > 0 {
            self.prefetch_turns(turns.as_slice());
            for turn in turns.by_ref().take(CUSTOMERS_FETCHED_AT_ONCE) {
                let idx = turn.customer;
                self.turn_applied(turn, lsn);
                self.see_off(idx, now);
            }
        }
    }

    /// Prefetches the data needed to settle the first group of `turns`.
    fn prefetch_turns(&self, turns: &[DecidedTurn]) {
        let next = turns.iter().take(CUSTOMERS_FETCHED_AT_ONCE);
        next.clone().for_each(fetch);
        for turn in next.clone() {
            fetch(self.customers.get(turn.customer));
        }
        fetch_events(next.clone().map(|turn| &turn.mail.command));
        fetch_outlines(next.clone().map(|turn| &turn.after));
        fetch_for_drop(&next.filter_map(|turn| Some(&**turn.before.as_ref()?.live()?)));
    }

    fn turn_applied(&mut self, turn: DecidedTurn, lsn: Lsn) {
        let DecidedTurn {
            customer: idx,
            after,
            mail,
            reply,
            turn_at,
            ..
        } = turn;
        if let Some(state) = after.live() {
            self.customers.measure(idx, state);
        }
        let active = self.customers.get_mut(idx);
        active.arrived();
        if active.lifecycle == Lifecycle::AwaitingCommit {
            active.lifecycle = active.at_rest();
        }
        if active.n_in_flight == 0 && active.lifecycle != Lifecycle::Quarantined {
            self.index_committed(idx, &after);
        }
        if let Some(lane) = after.live().and_then(|it| it.identity.relay_lane()) {
            self.outputs.push(Output::RelayMessages(after.key(), lane));
        }
        if matches!(mail.command, Command::BackfillAggregates(_)) {
            self.sweep.invalidate_counts();
        }
        match mail.origin {
            Origin::Core => self.counters.n_fires += u64::from(reply != Reply::Parked),
            Origin::Unsent | Origin::Sweep => {}
            Origin::Caller { ticket, position } => {
                self.counters.n_accepted += u64::from(reply == Reply::Accepted);
                let has_expired =
                    matches!(&reply, Reply::Expiry(Some(it)) if it.postponed_by.is_none());
                self.counters.n_expired += u64::from(has_expired);
                let answer = match (reply, mail.command) {
                    (
                        Reply::Quarantined { generation, entry },
                        Command::Quarantine { reason, .. },
                    ) => {
                        let customer = after.key();
                        let kept = Some(Box::new(QuarantineEntry {
                            customer,
                            generation,
                            entry,
                        }));
                        Answer::Refused(Refusal::Quarantined { reason, kept })
                    }
                    (reply, _) => Answer::Done { reply, lsn },
                };
                self.replies
                    .answer(ticket, position, answer, &mut self.outputs);
            }
            Origin::Worker { worker, .. } => {
                self.claim_applied(worker, reply, after.key(), turn_at);
            }
        }
    }

    /// Dispatches the effect of an applied claim. Returns it to the outbox instead if the deadline
    /// has passed or the worker has disconnected.
    fn claim_applied(
        &mut self,
        worker: WorkerId,
        reply: Reply,
        customer: CustomerKey,
        turn_at: Instant,
    ) {
        let dispatch_by = turn_at + DISPATCH_AFTER_TURN_MAX;
        let is_subscribed = self.workers.get(worker).is_some();
        match reply {
            Reply::Claimed {
                row,
                may_track,
                devices,
                quiet_hours_at,
            } if is_subscribed && self.monotonic <= dispatch_by => {
                self.counters.n_dispatched += 1;
                self.outputs.push(Output::Dispatch(Dispatch {
                    worker,
                    customer,
                    row,
                    may_track,
                    devices,
                    quiet_hours_at,
                    dispatch_by,
                }));
            }
            Reply::Claimed { row, .. } => {
                self.give_credit_back(worker);
                self.give_back(&customer, &row);
            }
            Reply::Accepted
            | Reply::Duplicate
            | Reply::Enrolled { .. }
            | Reply::NotEnrolled { .. }
            | Reply::Fired { .. }
            | Reply::Continued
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
            | Reply::Released { .. } => self.give_credit_back(worker),
        }
    }

    /// Indexes a turn's timer and offers again once they are in storage. If they did not fit in
    /// memory earlier, the storage scan may have passed their rows before they were written.
    fn index_committed(&mut self, idx: ActiveIdx, after: &Body) {
        let active = self.customers.get(idx);
        let is_postponed = active.next_due_at != after.outline().wake_at;
        // Without a timer there is nothing to disarm: the turn did that, and none was loaded since.
        if !is_postponed && active.next_due_at.is_some() {
            self.timers.arm(&active.key, active.next_due_at);
        }
        let offering = after.live().filter(|state| !state.outbox.is_empty());
        if let Some(state) = offering.filter(|state| !self.offers.holds(&state.key)) {
            self.offers.update(state, Timestamp::EPOCH, &active.claims);
        }
    }

    /// Handles the result of a leadership confirmation.
    pub(crate) fn settle_confirmation(
        &mut self,
        confirmation: ConfirmationId,
        leads: bool,
        now: Timestamp,
    ) {
        let Some(waiting) = self.replies.end_confirmation(confirmation) else {
            return;
        };
        for held in waiting {
            if !leads {
                self.replies
                    .refuse(held, Refusal::OutcomeUnknown, &mut self.outputs);
                continue;
            }
            let mut in_flight = self.in_flight.iter_mut();
            match in_flight.find(|batch| Some(batch.number) == held.after()) {
                // Leadership is confirmed, but the answer depends on a batch that is still in
                // flight.
                Some(batch) => batch.proven.push(held),
                None => self.replies.release(held, self.applied, &mut self.outputs),
            }
        }
        if !leads {
            self.drain_session("leadership could not be confirmed", now);
        }
    }
}
