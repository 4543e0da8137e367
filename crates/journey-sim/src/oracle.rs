//! The answers that clients received and the facts of all journals. The oracle is outside the
//! engine and spans the cluster, so the invariants can compare the two.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use journey_codec::{JournalEntry, Record};
use journey_customer::identity::IdentityFact;
use journey_customer::journeys::Enrollment;
use journey_customer::kernel::{Command, CustomerState, Fact, FactBody, RelayBody};
use journey_customer::messaging::{EffectFact, OutboxRow, Outcome};
use journey_customer::profile::HistoryFact;
use journey_customer::reporting::printer;
use journey_partition::Dispatch;
use journey_types::{
    CatalogRevision, CustomerId, CustomerKey, EventId, Fingerprint, JourneyId, Lsn, PartitionId,
    Sequence, SlotRange,
};

use crate::options::CLUSTER_KEY;

/// The ID that a worker sees: the customer and the fact that emitted the effect. It stays the same
/// when a merge or a split moves the effect.
pub(crate) type EffectId = (CustomerKey, Sequence);

/// The journal entry of a fact.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Position {
    pub(crate) partition: PartitionId,
    pub(crate) lsn: Lsn,
    /// The partition's catalog revision before and after the entry.
    pub(crate) revisions: [CatalogRevision; 2],
}

/// A fact of a valid batch.
#[derive(Debug)]
pub(crate) struct Journaled {
    pub(crate) at: Position,
    pub(crate) customer: CustomerKey,
    pub(crate) fact: Fact,
    /// The effect that the fact emits or changes.
    pub(crate) effect: Option<EffectId>,
    /// The submitted event or enroll call that the fact accepts.
    pub(crate) accepts: Option<EventId>,
}

/// A range of slots at the moment when its source froze it, or when its target activated it.
#[derive(Debug)]
pub(crate) struct RangeSnapshot {
    pub(crate) partition: PartitionId,
    pub(crate) slots: SlotRange,
    /// The number of facts that the cluster had applied.
    pub(crate) n_facts: usize,
    /// The customers in the range, each with its state hash.
    pub(crate) customers: BTreeMap<CustomerKey, (u128, Arc<CustomerState>)>,
}

/// Everything seen from outside. The IDs of events and enroll calls are unique in a run.
#[derive(Debug, Default)]
pub(crate) struct Oracle {
    /// The identifier that each event and enroll call was sent for.
    pub(crate) sent_for: BTreeMap<EventId, CustomerKey>,
    /// IDs of enroll calls by the fingerprint that the journal records.
    pub(crate) enrollments: BTreeMap<Fingerprint, EventId>,
    /// IDs that were answered `accepted`.
    pub(crate) accepted: BTreeSet<EventId>,
    /// IDs that were answered `duplicate`.
    pub(crate) duplicates: BTreeSet<EventId>,
    /// IDs with a submission that was not clearly rejected.
    pub(crate) possibly_done: BTreeSet<EventId>,
    /// Serials of ordered events that were sent again.
    pub(crate) unheard: BTreeSet<u64>,
    /// The dispatched attempts of each effect, in order.
    pub(crate) dispatches: BTreeMap<EffectId, Vec<u32>>,
    /// The row that the worker received, by effect and attempt.
    pub(crate) rows: BTreeMap<(EffectId, u32), Box<OutboxRow>>,
    /// Outcomes that were answered `recorded`, by effect and attempt.
    pub(crate) recorded: BTreeSet<(EffectId, u32)>,
    /// Identifiers whose erasure was acknowledged.
    pub(crate) erasures_acknowledged: BTreeSet<CustomerKey>,
    /// The journeys that the operator wants paused, by revision.
    pub(crate) paused: BTreeMap<CatalogRevision, BTreeSet<JourneyId>>,
    /// The revision that published each launch, by operation number.
    pub(crate) launches: BTreeMap<u32, CatalogRevision>,
    /// The revision that published each reschedule, by operation number.
    pub(crate) reschedules: BTreeMap<u32, CatalogRevision>,
    /// How often each fault and each rare step happened. A fault that never does proves nothing.
    pub(crate) counts: BTreeMap<&'static str, u64>,
    pub(crate) prints_journal: bool,

    /// Facts in the order in which they were first applied, which respects causality.
    pub(crate) facts: Vec<Journaled>,
    /// By move number.
    pub(crate) freezes: BTreeMap<u64, RangeSnapshot>,
    /// By move number.
    pub(crate) activations: BTreeMap<u64, RangeSnapshot>,
    /// The partitions that journaled each position of the source.
    pub(crate) taken: BTreeMap<journey_types::Position, Vec<PartitionId>>,
    /// IDs that took effect.
    pub(crate) ingested: BTreeSet<EventId>,
    /// IDs that a merged identifier has forwarded.
    pub(crate) forwarded: BTreeSet<EventId>,
    /// Applied claims, by effect and attempt.
    pub(crate) claims: BTreeSet<(EffectId, u32)>,
    /// Applied or forwarded outcomes, by effect and attempt.
    pub(crate) settled: BTreeSet<(EffectId, u32)>,
    /// Identifiers that were erased at some time.
    pub(crate) erased: BTreeSet<CustomerKey>,
    /// Erased devices on which a customer has logged in again.
    pub(crate) readmitted: BTreeSet<CustomerKey>,
    /// The emitters of the effects that each customer has taken over.
    emitters: BTreeMap<CustomerKey, BTreeMap<u16, CustomerId>>,
}

impl fmt::Display for Journaled {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Position { partition, lsn, .. }, id) = (self.at, &self.customer.customer);
        write!(
            formatter,
            "[partition {partition}, entry {lsn}] {id} {}",
            printer::line(&self.fact)
        )
    }
}

impl Oracle {
    pub(crate) fn count(&mut self, what: &'static str) {
        *self.counts.entry(what).or_default() += 1;
    }

    pub(crate) fn note_submitted(&mut self, customer: &CustomerKey, command: &Command) {
        if let Some(call) = command.enrollment() {
            let fingerprint = Fingerprint::of_enrollment(&CLUSTER_KEY, &call.journey, &call.id);
            self.enrollments.insert(fingerprint, id_of_call(call));
        }
        self.sent_for
            .extend(id_of(command).map(|id| (id, customer.clone())));
    }

    pub(crate) fn is_journaled(&self, id: &EventId) -> bool {
        self.ingested.contains(id) || self.forwarded.contains(id)
    }

    /// Records the facts of a valid entry.
    pub(crate) fn applied(&mut self, at: Position, entry: &JournalEntry) {
        let JournalEntry::Batch(batch) = entry else {
            return;
        };
        for record in &batch.records {
            match record {
                Record::Taken(taken) => {
                    self.count("position taken");
                    let partitions = self.taken.entry(taken.position).or_default();
                    partitions.push(at.partition);
                }
                Record::Move(record) if self.prints_journal => {
                    let step = format!("{:?}", record.step);
                    let (number, slots) = (record.number, record.slots);
                    eprintln!("{at:?} move {number} of {slots:?}: {step:.8}");
                }
                _ => {}
            }
            let Record::Turn(turn) = record else {
                continue;
            };
            for fact in &turn.events {
                let journaled = Journaled {
                    at,
                    customer: turn.customer.clone(),
                    fact: fact.clone(),
                    effect: self.effect_of(&turn.customer, fact),
                    accepts: self.accepted_by(fact),
                };
                if self.prints_journal {
                    eprintln!("{journaled}");
                }
                self.note(&journaled);
                self.facts.push(journaled);
            }
        }
    }

    /// The number of final outcomes of each effect.
    pub(crate) fn terminal_outcomes(&self) -> BTreeMap<&EffectId, u32> {
        let mut outcomes = BTreeMap::new();
        for (effect, fact, _) in self.effect_facts() {
            if let EffectFact::Settled { outcome, .. } = fact
                && !matches!(
                    outcome,
                    Outcome::FailedForNow { .. } | Outcome::Returned { .. }
                )
            {
                *outcomes.entry(effect).or_insert(0) += 1;
            }
        }
        outcomes
    }

    /// The facts that emit or change an effect.
    pub(crate) fn effect_facts(
        &self,
    ) -> impl Iterator<Item = (&EffectId, &EffectFact, &Journaled)> {
        self.facts.iter().filter_map(|it| match &it.fact.body {
            FactBody::Effect(fact) => Some((it.effect.as_ref()?, fact, it)),
            _ => None,
        })
    }

    fn note(&mut self, journaled: &Journaled) {
        let customer = &journaled.customer;
        self.ingested.extend(journaled.accepts.clone());
        match (&journaled.fact.body, journaled.effect.clone()) {
            (FactBody::Effect(EffectFact::Claimed { attempt, .. }), Some(effect)) => {
                self.claims.insert((effect, *attempt));
            }
            (FactBody::Effect(EffectFact::Settled { attempt, .. }), Some(effect)) => {
                self.settled.insert((effect, *attempt));
            }
            (FactBody::Identity(IdentityFact::HoldingsSet { holdings, .. }), _) => {
                self.emitters
                    .insert(customer.clone(), holdings.merges.emitters.clone());
            }
            (FactBody::Identity(IdentityFact::ErasureSet(erasure)), _) => {
                if erasure.is_tombstone {
                    self.erased.insert(customer.clone());
                } else if self.erased.contains(customer) {
                    self.readmitted.insert(customer.clone());
                }
            }
            (FactBody::Identity(IdentityFact::Sent(message)), _) => match &message.body {
                RelayBody::Event { event, .. } => self.forwarded.extend([event.id.clone()]),
                RelayBody::Enroll { enrollment, .. } => {
                    self.forwarded.extend([id_of_call(enrollment)])
                }
                RelayBody::Settle {
                    emitter,
                    sequence,
                    attempt,
                    ..
                } => {
                    self.settled
                        .insert(((customer.beside(emitter), *sequence), *attempt));
                }
                _ => {}
            },
            _ => {}
        }
    }

    fn accepted_by(&self, fact: &Fact) -> Option<EventId> {
        match &fact.body {
            FactBody::History(HistoryFact::EventAccepted {
                fingerprint: Some(_),
                event,
                ..
            }) => Some(event.id.clone()),
            // A launch enrolls without a submitted call.
            FactBody::History(HistoryFact::EnrollmentAccepted { fingerprint, .. }) => {
                self.enrollments.get(fingerprint).cloned()
            }
            _ => None,
        }
    }

    fn effect_of(&self, holder: &CustomerKey, fact: &Fact) -> Option<EffectId> {
        let FactBody::Effect(body) = &fact.body else {
            return None;
        };
        let key = match body {
            EffectFact::MessageGranted(_) | EffectFact::WorkEmitted(_) => fact.sequence.into(),
            EffectFact::Claimed { effect, .. }
            | EffectFact::Settled { effect, .. }
            | EffectFact::Withdrawn { effect, .. }
            | EffectFact::TaskOverdue { effect, .. } => *effect,
            _ => return None,
        };
        let emitter = match key.origin {
            0 => &holder.customer,
            origin => self.emitters.get(holder)?.get(&origin)?,
        };
        // After an erasure, other customers know the emitter only by its pseudonym.
        let emitter = holder.beside(emitter);
        let mut erased = self
            .erased
            .iter()
            .filter(|_| emitter.customer.is_pseudonym());
        let erased = erased
            .find(|it| it.pseudonym(&CLUSTER_KEY) == emitter)
            .cloned();
        Some((erased.unwrap_or(emitter), key.sequence))
    }
}

/// The ID under which an event or an enroll call is deduplicated.
pub(crate) fn id_of(command: &Command) -> Option<EventId> {
    let of_event = command.event().map(|(event, _)| event.id.clone());
    of_event.or_else(|| command.enrollment().map(|call| id_of_call(call)))
}

pub(crate) fn effect_id(dispatch: &Dispatch) -> EffectId {
    let (holder, row) = (&dispatch.customer, &dispatch.row);
    let emitter = row.emitter.as_ref().unwrap_or(&holder.customer);
    (holder.beside(emitter), row.effect.sequence)
}

fn id_of_call(call: &Enrollment) -> EventId {
    EventId::new(format!("{} {}", call.journey, call.id)).expect("short and plain")
}
