//! What the core counts and shows of itself: plain numbers, read by whoever exports metrics.

use journey_codec::Held;
use journey_customer::{
    CareFact, EffectFact, Fact, FactBody, InstanceFact, Outcome, UnscoredReason,
};
use journey_types::limits::CUSTOMER_MAILBOX_MAX;
use journey_types::{CatalogRevision, HistogramCounts, Lsn, SessionId, TimeSpan, Timestamp};

use crate::core::clock::ClockHeld;
use crate::core::stopped_queues::StoppedQueue;

/// Histogram bounds for late and overdue timers, in milliseconds: 1 ms to 1 h.
pub const LATENESS_BOUNDS_MS: &[u64] = &[
    1, 2, 5, 10, 50, 100, 500, 1_000, 5_000, 10_000, 60_000, 300_000, 1_800_000, 3_600_000,
];

/// Histogram bounds for mailbox depth, up to a mailbox's capacity. Claims can exceed the capacity.
pub const MAILBOX_DEPTH_BOUNDS: &[u64] = &[1, 2, 4, 8, 16, 32, CUSTOMER_MAILBOX_MAX as u64];

/// The histogram value of a timer's delay. A negative delay counts as zero.
pub(crate) fn lateness_ms(delay: TimeSpan) -> u64 {
    delay.ms().max(0).unsigned_abs()
}

/// Counts since the core was made; they only grow.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PartitionCounters {
    /// Turns decided, also those without facts.
    pub n_turns: u64,
    /// Events accepted, once applied.
    pub n_accepted: u64,
    /// Customers that a retention rule has expired, once applied.
    pub n_expired: u64,
    /// Events answered `duplicate`.
    pub n_duplicates: u64,
    /// Commands rejected by the domain.
    pub n_rejected: u64,
    /// Commands refused because a mailbox was full.
    pub n_hot_customer: u64,
    /// Commands that panicked.
    pub n_quarantined: u64,
    /// Quarantined commands that fell out of the list because it is bounded.
    pub n_quarantined_forgotten: u64,
    /// Entries proposed.
    pub n_proposals: u64,
    /// Bytes proposed.
    pub n_proposed_bytes: u64,
    /// Own entries that were void.
    pub n_superseded: u64,
    /// Own proposals refused or lost.
    pub n_lost: u64,
    /// Customers read from rows to be decided on.
    pub n_cold_activations: u64,
    /// Commands whose event id was looked up in rows: repeats of older ones, and some new ones that
    /// look like one.
    pub n_id_reads: u64,
    /// Sessions opened.
    pub n_sessions: u64,
    /// Turns in which timers were fired, once applied.
    pub n_fires: u64,
    /// What the facts say, once applied.
    pub of_facts: FactMetrics,
    /// Turns in which a due timer turned out stale.
    pub n_idle_fires: u64,
    /// Claims applied and dispatched.
    pub n_dispatched: u64,
    /// Claims applied too late to dispatch, or for a worker that had gone.
    pub n_claims_unused: u64,
    /// Claims refused by the deciding.
    pub n_claims_refused: u64,
    /// Worker streams refused because there were too many.
    pub n_workers_refused: u64,
    /// Rounds of proof of leadership asked for.
    pub n_confirmations: u64,
    /// Customers loaded from the replica.
    pub n_activations: u64,
    /// Customers passivated because there were too many.
    pub n_passivations_for_number: u64,
    /// Customers passivated because all together took too much memory.
    pub n_passivations_for_memory: u64,
}

/// What is counted of facts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FactMetrics {
    /// How long after its instant each timer was stamped that fired:
    /// `journey_timer_lateness_seconds`.
    pub timer_lateness: HistogramCounts,
    /// Times an instance left a step.
    pub n_transitions: u64,
    /// Times an instance was parked.
    pub n_parkings: u64,
    /// Times an effect came back unbegun.
    pub n_returns: u64,
    /// Texts that a scorer has scored.
    pub n_texts_scored: u64,
    /// Texts that will never get a score, indexed by [`UnscoredReason`].
    pub n_texts_unscored: [u64; UnscoredReason::COUNT],
}

impl Default for FactMetrics {
    fn default() -> Self {
        Self {
            timer_lateness: HistogramCounts::new(LATENESS_BOUNDS_MS),
            n_transitions: 0,
            n_parkings: 0,
            n_returns: 0,
            n_texts_scored: 0,
            n_texts_unscored: [0; UnscoredReason::COUNT],
        }
    }
}

impl FactMetrics {
    pub(crate) fn count(&mut self, fact: &Fact) {
        if let FactBody::Instance(of_instance) = &fact.body {
            if let InstanceFact::TimerFired { due_at, .. } = of_instance {
                let delay = fact.stamp.since(*due_at);
                self.timer_lateness.record(lateness_ms(delay));
            }
            self.n_transitions += u64::from(matches!(of_instance, InstanceFact::StepMoved { .. }));
            self.n_parkings += u64::from(matches!(of_instance, InstanceFact::Parked { .. }));
        } else if let FactBody::Effect(EffectFact::Settled { outcome, .. }) = &fact.body {
            self.n_returns += u64::from(matches!(outcome, Outcome::Returned { .. }));
        } else if let FactBody::Care(CareFact::TextScored { .. }) = &fact.body {
            self.n_texts_scored += 1;
        } else if let FactBody::Care(CareFact::TextUnscored { reason, .. }) = &fact.body {
            self.n_texts_unscored[*reason as usize] += 1;
        }
    }

    pub(crate) fn merge(&mut self, others: &Self) {
        self.timer_lateness.add(&others.timer_lateness);
        self.n_transitions += others.n_transitions;
        self.n_parkings += others.n_parkings;
        self.n_returns += others.n_returns;
        self.n_texts_scored += others.n_texts_scored;
        for (n, other) in (self.n_texts_unscored.iter_mut()).zip(others.n_texts_unscored) {
            *n += other;
        }
    }
}

/// What a partition is doing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Role {
    /// Another replica leads, or none is known to.
    Follower,
    /// Leads, and waits before it can open a session.
    Waiting {
        /// For what.
        reason: String,
    },
    /// Leads, and its session is on the way into the journal.
    Opening,
    /// Decides.
    Leading {
        /// In this session.
        session: SessionId,
    },
    /// Refuses everything; an operator must act.
    Stopped {
        /// Why.
        reason: String,
    },
}

/// The core's state at a glance.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PartitionStatus {
    /// What it is doing.
    pub role: Role,
    /// The highest own entry known to be applied.
    pub applied: Lsn,
    /// The catalog it decides with.
    pub catalog_revision: CatalogRevision,
    /// Timers are held since the clock jumped, until an operator accepts it.
    pub clock_held: Option<ClockHeld>,
    /// Customers in memory.
    pub n_hosted: usize,
    /// Commands that wait in mailboxes.
    pub n_mailed: usize,
    /// Mailbox depth at the arrival of each command, including that command:
    /// `journey_mailbox_depth`.
    pub mailbox_depth: HistogramCounts,
    /// Customers with timers in the heap, `journey_timers_armed`: all that are armed, up to its
    /// cap.
    pub n_timers_in_memory: usize,
    /// Those of them that are due and did not fire yet.
    pub n_timers_overdue: usize,
    /// The same by how long they have been due: `journey_timers_overdue{bucket}`.
    pub timers_overdue: HistogramCounts,
    /// When the earliest timer is due.
    pub next_due_at: Option<Timestamp>,
    /// Effects in memory that wait for a worker.
    pub n_effects_offered: usize,
    /// Worker streams.
    pub n_workers: usize,
    /// Proposals on their way.
    pub n_in_flight: usize,
    /// Customers parked after panics, once that is applied.
    pub n_parked: u64,
    /// What lies among the dead letters: `dlq_messages`.
    pub dead_letters: Held,
    /// What lies in the quarantines.
    pub quarantined: Held,
    /// Queues that stand still because the dead letters take all of their budget.
    pub stopped_queues: Vec<StoppedQueue>,
    /// The counts.
    pub counters: PartitionCounters,
}

#[cfg(test)]
mod tests;
