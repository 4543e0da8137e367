//! The core's counters and status, as plain data for metrics exporters.

use journey_codec::Held;
use journey_customer::insight::{CareFact, UnscoredReason};
use journey_customer::journeys::InstanceFact;
use journey_customer::kernel::{Fact, FactBody};
use journey_customer::messaging::{EffectFact, Outcome};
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

/// Cumulative counters since the core was created.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PartitionCounters {
    /// Turns decided, including those without facts.
    pub n_turns: u64,
    /// Events accepted, once applied.
    pub n_accepted: u64,
    /// Customers that a retention rule has expired, once applied.
    pub n_expired: u64,
    /// Events answered `duplicate`.
    pub n_duplicates: u64,
    /// Commands rejected by the domain.
    pub n_rejected: u64,
    /// Commands rejected because a mailbox was full.
    pub n_hot_customer: u64,
    /// Commands whose turn panicked or was too large.
    pub n_quarantined: u64,
    /// Commands evicted from the bounded in-memory quarantine.
    pub n_quarantined_forgotten: u64,
    /// Entries proposed.
    pub n_proposals: u64,
    /// Bytes proposed.
    pub n_proposed_bytes: u64,
    /// Proposals that were voided.
    pub n_superseded: u64,
    /// Proposals that were rejected or lost.
    pub n_lost: u64,
    /// Customers loaded from storage for a turn.
    pub n_cold_activations: u64,
    /// Event ID lookups in storage: duplicates of older events, and fingerprint false positives.
    pub n_id_reads: u64,
    /// Sessions opened.
    pub n_sessions: u64,
    /// Turns in which timers were fired, once applied.
    pub n_fires: u64,
    /// Metrics derived from applied facts.
    pub of_facts: FactMetrics,
    /// Turns in which a due timer turned out stale.
    pub n_idle_fires: u64,
    /// Claims applied and dispatched.
    pub n_dispatched: u64,
    /// Applied claims whose effect was not sent, as after a missed deadline or a disconnect.
    pub n_claims_unused: u64,
    /// Claims rejected by `decide`.
    pub n_claims_refused: u64,
    /// Worker streams rejected because of the stream limit.
    pub n_workers_refused: u64,
    /// Leadership confirmations requested.
    pub n_confirmations: u64,
    /// Customers loaded from the replica.
    pub n_activations: u64,
    /// Customers passivated because of the limit on their number.
    pub n_passivations_for_number: u64,
    /// Customers passivated because of memory pressure.
    pub n_passivations_for_memory: u64,
}

/// Metrics derived from facts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FactMetrics {
    /// Delay from a timer's due time to the stamp at which it fired:
    /// `journey_timer_lateness_seconds`.
    pub timer_lateness: HistogramCounts,
    /// Times an instance left a step.
    pub n_transitions: u64,
    /// Times an instance was parked.
    pub n_parkings: u64,
    /// Times an effect was returned without an attempt.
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

/// The role of this replica in the partition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Role {
    /// Not the leader.
    Follower,
    /// The leader, waiting to open a session.
    Waiting {
        /// The cause of the wait.
        reason: String,
    },
    /// The leader, with its `SessionOpened` entry in flight.
    Opening,
    /// The leader, processing commands.
    Leading {
        /// The current session.
        session: SessionId,
    },
    /// Rejects all requests. An operator must intervene.
    Stopped {
        /// The cause.
        reason: String,
    },
}

/// A snapshot of the core's status.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PartitionStatus {
    /// The replica's role.
    pub role: Role,
    /// The last entry proposed by this core that is known to be applied.
    pub applied: Lsn,
    /// The revision of the adopted catalog.
    pub catalog_revision: CatalogRevision,
    /// The clock jump that holds the timers until an operator accepts it.
    pub clock_held: Option<ClockHeld>,
    /// Customers in memory.
    pub n_hosted: usize,
    /// Commands that wait in mailboxes.
    pub n_mailed: usize,
    /// Mailbox depth at the arrival of each command, including that command:
    /// `journey_mailbox_depth`.
    pub mailbox_depth: HistogramCounts,
    /// Customers with a timer in the bounded in-memory heap: `journey_timers_armed`.
    pub n_timers_in_memory: usize,
    /// Timers in memory that are due but have not fired.
    pub n_timers_overdue: usize,
    /// Overdue timers by age: `journey_timers_overdue{bucket}`.
    pub timers_overdue: HistogramCounts,
    /// When the earliest timer is due.
    pub next_due_at: Option<Timestamp>,
    /// Effects in memory that wait for a worker.
    pub n_effects_offered: usize,
    /// Worker streams.
    pub n_workers: usize,
    /// Proposals in flight.
    pub n_in_flight: usize,
    /// Customers parked after panics, once that is applied.
    pub n_parked: u64,
    /// Totals of the dead letters: `dlq_messages`.
    pub dead_letters: Held,
    /// Totals of the durably quarantined commands.
    pub quarantined: Held,
    /// Queues that are stopped because the dead-letter budget is exhausted.
    pub stopped_queues: Vec<StoppedQueue>,
    /// The cumulative counters.
    pub counters: PartitionCounters,
}

#[cfg(test)]
mod tests;
