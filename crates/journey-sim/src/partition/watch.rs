//! Checks every proposed entry, and the core after every input. A violation is therefore reported
//! where it occurs, not through a much later symptom.

use std::collections::{BTreeMap, BTreeSet};

use journey_codec::{JournalEntry, Record};
use journey_customer::journeys::InstanceFact;
use journey_customer::kernel::{Fact, FactBody, TurnFact};
use journey_customer::messaging::EffectFact;
use journey_partition::ProposalId;
use journey_partition::core::limits::{DISPATCH_AFTER_TURN_MAX, TIMER_FIRES_PER_BATCH_MAX};
use journey_types::{CustomerKey, EffectKey, Timestamp};

use super::{Partition, bounds};
use crate::options::SimOptions;
use crate::{deciding, population};

/// Identifies an effect by its current holder.
type HeldEffect = (CustomerKey, EffectKey);

/// Number of inputs without clock progress that indicates a busy loop in the core. It is far above
/// the number of commands in a run.
const INPUTS_AT_ONE_INSTANT_MAX: u64 = 50_000;

/// The wall clock and the monotonic clock, read at the same moment.
#[derive(Debug, Clone, Copy)]
pub(super) struct ClockReadings {
    pub(super) now: Timestamp,
    pub(super) monotonic: Timestamp,
}

/// The state that is kept between checks.
#[derive(Debug)]
pub(crate) struct Watch {
    /// Every key that can be in memory.
    pub(crate) customers: Vec<CustomerKey>,
    /// Whether timers are held.
    pub(crate) holds_timers: bool,
    /// The last stamp proposed in this session.
    stamp: Timestamp,
    /// The customers with turns in flight, by proposal.
    in_flight: BTreeMap<ProposalId, BTreeSet<CustomerKey>>,
    /// The watermarks and move steps that are in flight.
    pub(super) requested: BTreeSet<ProposalId>,
    /// The monotonic time of each effect's latest claim.
    claimed_at: BTreeMap<HeldEffect, Timestamp>,
    now: Timestamp,
    n_inputs: u64,
}

impl Watch {
    pub(super) fn new(options: &SimOptions) -> Self {
        Self {
            customers: population::stored_keys(options),
            holds_timers: false,
            stamp: Timestamp::EPOCH,
            in_flight: BTreeMap::new(),
            requested: BTreeSet::new(),
            claimed_at: BTreeMap::new(),
            now: Timestamp::EPOCH,
            n_inputs: 0,
        }
    }

    /// The last stamp proposed in this session.
    pub(crate) const fn stamp(&self) -> Timestamp {
        self.stamp
    }

    /// Resets the session state for a new core or a new session.
    pub(super) fn restart(&mut self) {
        self.stamp = Timestamp::EPOCH;
        self.in_flight.clear();
        self.requested.clear();
    }

    /// Checks a proposed entry. Returns whether any of its customers already has a turn in flight.
    pub(super) fn proposed(
        &mut self,
        proposal: ProposalId,
        entry: &JournalEntry,
        size_bytes: usize,
        clocks: ClockReadings,
    ) -> bool {
        let ClockReadings { now, monotonic } = clocks;
        let JournalEntry::Batch(batch) = entry else {
            self.restart();
            return false;
        };
        if matches!(batch.records[..], [Record::Advanced(_) | Record::Move(_)]) {
            self.requested.insert(proposal);
        }
        let mut customers = BTreeSet::new();
        let mut n_fires = 0;
        for record in &batch.records {
            let Record::Turn(turn) = record else {
                continue;
            };
            for fact in &turn.events {
                self.look_at(&turn.customer, fact);
                if let FactBody::Effect(EffectFact::Claimed { effect, .. }) = &fact.body {
                    let effect = (turn.customer.clone(), *effect);
                    assert!(
                        fact.stamp >= now,
                        "{effect:?} is claimed at {now} as if it were {} still",
                        fact.stamp
                    );
                    self.claimed_at.insert(effect, monotonic);
                }
            }
            let fires = |fact: &Fact| {
                matches!(
                    fact.body,
                    FactBody::Instance(InstanceFact::TimerFired { .. })
                )
            };
            n_fires += usize::from(turn.events.iter().any(fires));
            customers.insert(turn.customer.clone());
        }
        assert!(
            n_fires <= TIMER_FIRES_PER_BATCH_MAX,
            "invariant 13 bounds: timers of {n_fires} customers fire in one batch"
        );
        bounds::check_entry(batch.records.len(), size_bytes);
        let mut others = self.in_flight.values();
        let is_on_head = others.any(|in_flight| !in_flight.is_disjoint(&customers));
        self.in_flight.insert(proposal, customers);
        is_on_head
    }

    pub(super) fn reported(&mut self, proposal: ProposalId) {
        self.in_flight.remove(&proposal);
        self.requested.remove(&proposal);
    }

    /// Checks that a dispatch follows its claim promptly, so that the claim's policy checks still
    /// hold. The core must return a late claim instead of dispatching it.
    pub(super) fn dispatched(&self, effect: &HeldEffect, monotonic: Timestamp) {
        let took = monotonic.since(self.claimed_at[effect]);
        assert!(
            u128::from(took.ms().unsigned_abs()) <= DISPATCH_AFTER_TURN_MAX.as_millis(),
            "{effect:?} was handed over {took} after its claim"
        );
    }

    fn look_at(&mut self, customer: &CustomerKey, fact: &Fact) {
        // A resumed turn keeps the stamp at which it paused.
        if fact.body != FactBody::Turn(TurnFact::Resumed) {
            assert!(
                fact.stamp >= self.stamp,
                "stamps go back: {} of {customer} is stamped {} after {} in the same session",
                fact.sequence,
                fact.stamp,
                self.stamp
            );
            self.stamp = fact.stamp;
        }
        if let FactBody::Instance(InstanceFact::TimerFired { due_at, .. }) = &fact.body {
            assert!(
                fact.stamp > *due_at,
                "invariant 5 timers: one of {customer} due {due_at} fires early, at {}",
                fact.stamp
            );
            assert!(
                !self.holds_timers,
                "a timer of {customer} fires while the clock is not accepted"
            );
        }
    }
}

impl Partition {
    pub(super) const fn clock_readings(&self) -> ClockReadings {
        ClockReadings {
            now: self.now,
            monotonic: self.monotonic,
        }
    }

    /// Checks the core after an input.
    pub(super) fn watch_core(&mut self) {
        if let Some(reason) = deciding::take_product_panic() {
            panic!("decide panicked without an injected fault: {reason}");
        }
        if self.watch.now == self.now {
            self.watch.n_inputs += 1;
        } else {
            self.watch.now = self.now;
            self.watch.n_inputs = 0;
        }
        assert!(
            self.watch.n_inputs < INPUTS_AT_ONE_INSTANT_MAX,
            "the core spins: {INPUTS_AT_ONE_INSTANT_MAX} inputs at {} and no end: {:?}",
            self.now,
            self.core.status(self.now)
        );
        let n_idle_fires = self.core.counters().n_idle_fires;
        assert!(
            n_idle_fires == 0,
            "invariant 5 timers: a customer was woken though nothing of it was due: a timer fires early, or a stale one does"
        );
        let status = self.core.status(self.now);
        self.watch.holds_timers = status.clock_held.is_some();
        if let Err(reason) = bounds::check(self, &status) {
            panic!("invariant 13 bounds: {reason}");
        }
    }
}
