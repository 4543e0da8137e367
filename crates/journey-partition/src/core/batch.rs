//! Collects decided turns into a batch, and tracks the batch until the journal reports its result.

use std::sync::Arc;
use std::time::Instant;

use journey_codec::{BatchWriter, Record, Turn};
use journey_customer::kernel::{Fact, Reply};
use journey_model::Catalog;
use journey_types::{BatchNumber, CustomerKey, Generation, SessionId, Taken};

use crate::body::Body;
use crate::core::active_customer::{Mail, Origin};
use crate::core::api::ProposalId;
use crate::core::counters::FactMetrics;
use crate::core::customers::ActiveIdx;
use crate::core::limits::{
    BATCH_SIZE_BYTES_TARGET, TIMER_FIRES_PER_BATCH_MAX, TIMER_FIRES_SIZE_BYTES_TARGET,
};
use crate::core::replies::Held;

/// The encoded size that a batch reserves for each turn: a small event that moves one instance.
const USUAL_TURN_SIZE_BYTES: usize = 192;

/// One turn with facts.
#[derive(Debug)]
pub(crate) struct DecidedTurn {
    pub(crate) customer: ActiveIdx,
    /// The state after the turn. The replica has the same state once it has applied the turn.
    pub(crate) after: Body,
    /// The state before the turn. It outlives the replica's reference, so that the allocating
    /// thread frees it. That costs half as much as a free on another thread.
    pub(crate) before: Option<Body>,
    /// The command and its origin.
    pub(crate) mail: Mail,
    /// The reply to send after the turn is applied.
    pub(crate) reply: Reply,
    /// The driver's monotonic clock at the turn.
    pub(crate) turn_at: Instant,
}

/// The batch being filled, encoded as it grows.
#[derive(Debug)]
pub(crate) struct OpenBatch {
    pub(crate) records: Vec<Record>,
    pub(crate) turns: Vec<DecidedTurn>,
    pub(crate) writer: BatchWriter,
    pub(crate) number: BatchNumber,
    generation: Generation,
    /// The number of turns that were already considered for packing.
    pub(crate) n_finished: usize,
    n_fires: usize,
    fires_size_bytes: usize,
    /// The metrics of the batch's facts.
    pub(crate) metrics: FactMetrics,
    /// Whether the cache is crowded. The replica is asked once per batch.
    pub(crate) is_crowded: Option<bool>,
}

impl OpenBatch {
    /// Creates an empty batch with capacity for `n_turns`.
    pub(crate) fn new(session: SessionId, number: BatchNumber, n_turns: usize) -> Self {
        let size_bytes = (n_turns * USUAL_TURN_SIZE_BYTES).min(BATCH_SIZE_BYTES_TARGET);
        Self {
            records: Vec::with_capacity(n_turns),
            turns: Vec::with_capacity(n_turns),
            is_crowded: None,
            writer: BatchWriter::with_capacity(session, number, size_bytes),
            number,
            generation: Generation::new(session.get() + number.get()),
            n_finished: 0,
            n_fires: 0,
            fires_size_bytes: 0,
            metrics: FactMetrics::default(),
        }
    }

    /// The generation of customers created in this batch: session plus number. It always increases,
    /// because a session's ID exceeds the log index of every earlier batch.
    pub(crate) const fn generation(&self) -> Generation {
        self.generation
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.records.is_empty()
    }

    /// Whether a turn of this estimated size fits into the batch.
    pub(crate) fn fits(&self, size_bytes: usize) -> bool {
        self.is_empty() || self.writer.size_bytes() + size_bytes <= BATCH_SIZE_BYTES_TARGET
    }

    pub(crate) fn is_full(&self) -> bool {
        self.writer.size_bytes() >= BATCH_SIZE_BYTES_TARGET
    }

    pub(crate) const fn n_fires(&self) -> usize {
        self.n_fires
    }

    /// Whether the batch has room for more timer turns.
    pub(crate) const fn takes_fires(&self) -> bool {
        self.n_fires < TIMER_FIRES_PER_BATCH_MAX
            && self.fires_size_bytes < TIMER_FIRES_SIZE_BYTES_TARGET
    }

    pub(crate) fn add(&mut self, record: Turn, turn: DecidedTurn) {
        for fact in &record.events {
            self.metrics.count(fact);
        }
        let record = Record::Turn(record);
        let size_before = self.writer.size_bytes();
        self.writer.push(&record);
        if turn.mail.origin == Origin::Core {
            self.n_fires += 1;
            self.fires_size_bytes += self.writer.size_bytes() - size_before;
        }
        self.records.push(record);
        self.turns.push(turn);
    }

    /// Adds the position of an event in its source.
    pub(crate) fn add_position(&mut self, taken: Taken) {
        let record = Record::Taken(taken);
        self.writer.push(&record);
        self.records.push(record);
    }
}

/// A proposed batch.
#[derive(Debug)]
pub(crate) struct InFlight {
    pub(crate) proposal: ProposalId,
    pub(crate) number: BatchNumber,
    pub(crate) turns: Vec<DecidedTurn>,
    /// The metrics of the batch's facts.
    pub(crate) metrics: FactMetrics,
    /// Answers without facts, which are sent when this batch is applied.
    pub(crate) proven: Vec<Held>,
    /// The catalog that is active once this is applied.
    pub(crate) adopts: Option<Arc<Catalog>>,
}

/// Estimates the encoded size of a turn, to decide whether it fits into the open batch.
pub(crate) fn turn_size_bytes(turn: &Turn) -> usize {
    facts_size_bytes(&turn.customer, &turn.events)
}

/// Like [`turn_size_bytes`], for the parts of a turn.
pub(crate) fn facts_size_bytes(customer: &CustomerKey, facts: &[Fact]) -> usize {
    let key = customer.workspace.as_str().len() + customer.customer.as_str().len();
    16 + key
        + facts
            .iter()
            .map(|fact| fact.body.meta().size_bytes())
            .sum::<usize>()
}
