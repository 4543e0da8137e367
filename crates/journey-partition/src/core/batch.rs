//! Decided turns on their way: gathered into a batch, then in flight until the journal says what
//! became of it.

use std::sync::Arc;
use std::time::Instant;

use journey_codec::{BatchWriter, Record, Turn};
use journey_customer::{Departure, Fact, FactBody, InstanceFact, Reply};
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

/// The estimated size of a source position: the longest producer ID and a few numbers.
const POSITION_SIZE_BYTES: usize = 128;

/// A turn with more facts is encoded at once, because the errors of their size estimates add up.
const UNENCODED_FACTS_MAX: usize = 8;

/// One turn with facts.
#[derive(Debug)]
pub(crate) struct DecidedTurn {
    pub(crate) customer: ActiveIdx,
    /// The state after it: that of the replica when exactly this is applied.
    pub(crate) after: Body,
    /// The state before it, kept until the replica has let go of it: what this thread has allocated
    /// it also frees, which costs an allocator half of what it takes from another one.
    pub(crate) before: Option<Body>,
    /// What was decided, and for whom.
    pub(crate) mail: Mail,
    /// The answer, once it is applied.
    pub(crate) reply: Reply,
    /// The driver's monotonic clock at the turn.
    pub(crate) turn_at: Instant,
}

/// The batch being filled. Its records are encoded in groups, and at once if their estimated size
/// could reach a limit of the batch.
#[derive(Debug)]
pub(crate) struct OpenBatch {
    pub(crate) records: Vec<Record>,
    pub(crate) turns: Vec<DecidedTurn>,
    pub(crate) writer: BatchWriter,
    pub(crate) number: BatchNumber,
    generation: Generation,
    /// The number of turns in finished groups.
    pub(crate) n_finished: usize,
    n_encoded_turns: usize,
    /// The estimated size of the records that are not encoded yet.
    unencoded_size_bytes: usize,
    n_fires: usize,
    fires_size_bytes: usize,
    /// What the facts in it say.
    pub(crate) metrics: FactMetrics,
    /// Whether memory is crowded, once somebody has asked.
    pub(crate) is_crowded: Option<bool>,
}

impl OpenBatch {
    /// An empty one, with room for so many turns.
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
            n_encoded_turns: 0,
            unencoded_size_bytes: 0,
            n_fires: 0,
            fires_size_bytes: 0,
            metrics: FactMetrics::default(),
        }
    }

    /// The generation of customers created in it: session plus number. It grows for ever, since a
    /// later session's id is beyond the place of every batch before it.
    pub(crate) const fn generation(&self) -> Generation {
        self.generation
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.records.is_empty()
    }

    /// Whether another turn of about that size would still travel with the others.
    pub(crate) fn fits(&mut self, size_bytes: usize) -> bool {
        self.encode_near_limit(size_bytes);
        self.is_empty() || self.writer.size_bytes() + size_bytes <= BATCH_SIZE_BYTES_TARGET
    }

    pub(crate) fn is_full(&self) -> bool {
        self.writer.size_bytes() >= BATCH_SIZE_BYTES_TARGET
    }

    pub(crate) const fn n_fires(&self) -> usize {
        self.n_fires
    }

    /// Whether timers may still fire in it.
    pub(crate) const fn takes_fires(&self) -> bool {
        self.n_fires < TIMER_FIRES_PER_BATCH_MAX
            && self.fires_size_bytes < TIMER_FIRES_SIZE_BYTES_TARGET
    }

    /// Adds a turn, whose [`turn_size_bytes`] is known.
    pub(crate) fn add(&mut self, record: Turn, size_bytes: usize, turn: DecidedTurn) {
        for fact in &record.events {
            self.metrics.count(fact);
        }
        self.n_fires += usize::from(turn.mail.origin == Origin::Core);
        self.turns.push(turn);
        let may_wait = has_reliable_size(&record.events);
        self.push(Record::Turn(record), size_bytes);
        if !may_wait {
            self.encode();
        }
    }

    /// Adds the position of an event in its source.
    pub(crate) fn add_position(&mut self, taken: Taken) {
        self.push(Record::Taken(taken), POSITION_SIZE_BYTES);
    }

    fn push(&mut self, record: Record, size_bytes: usize) {
        self.records.push(record);
        self.unencoded_size_bytes += size_bytes;
        self.encode_near_limit(0);
    }

    /// Makes the sizes exact if the batch could reach a limit with `added_bytes` more.
    fn encode_near_limit(&mut self, added_bytes: usize) {
        let estimate = self.unencoded_size_bytes + added_bytes;
        let may_end_fires = self.fires_size_bytes + estimate >= TIMER_FIRES_SIZE_BYTES_TARGET;
        if self.writer.size_bytes() + estimate >= BATCH_SIZE_BYTES_TARGET
            || (may_end_fires && self.takes_fires())
        {
            self.encode();
        }
    }

    /// Encodes the records that are not encoded yet.
    pub(crate) fn encode(&mut self) {
        for record in &self.records[self.writer.n_records()..] {
            let size_before = self.writer.size_bytes();
            self.writer.push(record);
            if matches!(record, Record::Turn(_)) {
                if self.turns[self.n_encoded_turns].mail.origin == Origin::Core {
                    self.fires_size_bytes += self.writer.size_bytes() - size_before;
                }
                self.n_encoded_turns += 1;
            }
        }
        self.unencoded_size_bytes = 0;
    }
}

/// Whether the size estimate of these facts omits only a few IDs and names. A group of other turns
/// could be much larger than estimated, and exceed the size limit of an entry.
fn has_reliable_size(facts: &[Fact]) -> bool {
    let is_reliable = |body: &FactBody| {
        if let FactBody::Instance(InstanceFact::StepMoved { how, .. }) = body {
            return !matches!(how, Departure::Failed(_) | Departure::Refused(_));
        }
        matches!(
            body,
            FactBody::Created { .. }
                | FactBody::Profile(_)
                | FactBody::History(_)
                | FactBody::Instance(_)
        )
    };
    facts.len() <= UNENCODED_FACTS_MAX && facts.iter().all(|fact| is_reliable(&fact.body))
}

/// A proposed batch.
#[derive(Debug)]
pub(crate) struct InFlight {
    pub(crate) proposal: ProposalId,
    pub(crate) number: BatchNumber,
    pub(crate) turns: Vec<DecidedTurn>,
    /// What the facts in it say.
    pub(crate) metrics: FactMetrics,
    /// Answers without facts that leave when this batch is applied.
    pub(crate) proven: Vec<Held>,
    /// The catalog that is active once this is applied.
    pub(crate) adopts: Option<Arc<Catalog>>,
}

/// About how many bytes a turn takes in an entry: tells before encoding whether it travels with
/// others.
pub(crate) fn turn_size_bytes(turn: &Turn) -> usize {
    facts_size_bytes(&turn.customer, &turn.events)
}

/// The same of a turn that is not put together yet.
pub(crate) fn facts_size_bytes(customer: &CustomerKey, facts: &[Fact]) -> usize {
    let key = customer.workspace.as_str().len() + customer.customer.as_str().len();
    16 + key
        + facts
            .iter()
            .map(|fact| fact.body.traces().size_bytes())
            .sum::<usize>()
}
