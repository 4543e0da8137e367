//! What clients were told, and what the journal says: kept outside the engine, so that the two can
//! be compared.

use std::collections::{BTreeMap, BTreeSet};

use journey_codec::{JournalEntry, Record};
use journey_customer::{Command, ContactFact, EffectFact, Fact, FactBody, HistoryFact, Outcome};
use journey_types::{CustomerKey, EffectKey, EventId, Fingerprint, Lsn, Timestamp};

use crate::options::CLUSTER_KEY;

/// An effect by its customer and the fact that emitted it.
pub(crate) type CustomerEffect = (CustomerKey, EffectKey);

/// Everything seen from outside.
#[derive(Debug, Default)]
pub(crate) struct Oracle {
    /// Ids of enroll calls by what the journal remembers of them.
    pub(crate) enrollments: BTreeMap<Fingerprint, EventId>,
    /// Ids of events and enroll calls answered `accepted`, with the lsn the answer named.
    pub(crate) accepted: BTreeMap<(CustomerKey, EventId), Lsn>,
    /// The same answered `duplicate`.
    pub(crate) duplicates: BTreeSet<(CustomerKey, EventId)>,
    /// Dispatches by effect: attempts in order.
    pub(crate) dispatches: BTreeMap<CustomerEffect, Vec<u32>>,
    /// Outcomes answered `recorded`.
    pub(crate) recorded: BTreeSet<(CustomerEffect, u32)>,
    /// Ids of which a submission may have been done: it was not refused with words that say
    /// otherwise.
    pub(crate) possibly_done: BTreeSet<(CustomerKey, EventId)>,
    /// Serials of the ordered producer that it did not hear of, or that they may be sent again.
    pub(crate) unheard: BTreeSet<u64>,
    /// The highest lsn that an answer named.
    pub(crate) told: Lsn,
    /// Ids of events and enroll calls taken in, as far as applied.
    pub(crate) ingested_ids: BTreeSet<(CustomerKey, EventId)>,
    /// Claims, as far as applied: (effect, attempt).
    pub(crate) claims: BTreeSet<(CustomerEffect, u32)>,
    /// Outcomes, as far as applied: (effect, attempt).
    pub(crate) settled: BTreeSet<(CustomerEffect, u32)>,
    /// Facts of valid batches in the order of the journal.
    pub(crate) facts: Vec<(Lsn, CustomerKey, Fact)>,
    /// The highest entry whose facts were taken.
    seen: Lsn,
}

impl Oracle {
    /// Takes the facts of a valid entry, once, however often it is applied again after crashes.
    pub(crate) fn applied(&mut self, lsn: Lsn, entry: &JournalEntry) {
        if lsn <= self.seen {
            return;
        }
        self.seen = lsn;
        let JournalEntry::Batch(batch) = entry else {
            return;
        };
        for record in &batch.records {
            if let Record::Turn(turn) = record {
                for fact in &turn.events {
                    self.note(&turn.customer, fact);
                    self.facts.push((lsn, turn.customer.clone(), fact.clone()));
                }
            }
        }
    }

    fn note(&mut self, customer: &CustomerKey, fact: &Fact) {
        match &fact.body {
            FactBody::History(HistoryFact::EventAccepted {
                fingerprint: Some(_),
                event,
                ..
            }) => {
                self.ingested_ids
                    .insert((customer.clone(), event.id.clone()));
            }
            FactBody::History(HistoryFact::EnrollmentAccepted { fingerprint, .. }) => {
                let id = (customer.clone(), self.enrollments[fingerprint].clone());
                self.ingested_ids.insert(id);
            }
            FactBody::Effect(EffectFact::Claimed {
                effect, attempt, ..
            }) => {
                self.claims.insert(((customer.clone(), *effect), *attempt));
            }
            FactBody::Effect(EffectFact::Settled {
                effect, attempt, ..
            }) => {
                self.settled.insert(((customer.clone(), *effect), *attempt));
            }
            _ => {}
        }
    }

    /// The id by which a command that is taken in is known; an enroll call's is registered.
    pub(crate) fn id_of(&mut self, command: &Command) -> Option<EventId> {
        if let Some((event, _)) = command.event() {
            return Some(event.id.clone());
        }
        let enrollment = command.enrollment()?;
        let (journey, id) = (&enrollment.journey, &enrollment.id);
        let fingerprint = Fingerprint::of_enrollment(&CLUSTER_KEY, journey, id);
        let id = EventId::new(format!("{journey} {id}")).expect("short and plain");
        self.enrollments.insert(fingerprint, id.clone());
        Some(id)
    }

    /// Events and enroll calls taken in, with the stamps at which they were.
    pub(crate) fn ingested(&self) -> BTreeMap<(CustomerKey, EventId), Vec<Timestamp>> {
        let mut ingested: BTreeMap<_, Vec<Timestamp>> = BTreeMap::new();
        for (_, customer, fact) in &self.facts {
            let id = match &fact.body {
                FactBody::History(HistoryFact::EventAccepted {
                    fingerprint: Some(_),
                    event,
                    ..
                }) => event.id.clone(),
                FactBody::History(HistoryFact::EnrollmentAccepted { fingerprint, .. }) => {
                    self.enrollments[fingerprint].clone()
                }
                _ => continue,
            };
            let stamps = ingested.entry((customer.clone(), id)).or_default();
            stamps.push(fact.stamp);
        }
        ingested
    }

    /// Terminal outcomes in the journal, by effect, counted.
    pub(crate) fn terminal_outcomes(&self) -> BTreeMap<CustomerEffect, u32> {
        let mut outcomes = BTreeMap::new();
        for (_, customer, fact) in &self.facts {
            if let FactBody::Effect(EffectFact::Settled {
                effect, outcome, ..
            }) = &fact.body
                && !matches!(
                    outcome,
                    Outcome::FailedForNow { .. } | Outcome::Returned { .. }
                )
            {
                *outcomes.entry((customer.clone(), *effect)).or_insert(0) += 1;
            }
        }
        outcomes
    }

    /// How often the arbiter held a message back, by its reason; also one that it had granted.
    pub(crate) fn held_back(&self) -> BTreeMap<String, u64> {
        let mut held_back = BTreeMap::new();
        for (_, _, fact) in &self.facts {
            let reason = match &fact.body {
                FactBody::Effect(
                    EffectFact::MessageRefused { reason, .. }
                    | EffectFact::MessageDeferred { reason, .. },
                )
                | FactBody::Contact(ContactFact::MessageGathered { reason, .. }) => reason.clone(),
                FactBody::Effect(EffectFact::Held { reason, .. }) => format!("{reason} once more"),
                _ => continue,
            };
            *held_back.entry(reason).or_insert(0) += 1;
        }
        held_back
    }

    /// Effects emitted, and effects withdrawn.
    pub(crate) fn emitted_and_withdrawn(
        &self,
    ) -> (BTreeSet<CustomerEffect>, BTreeSet<CustomerEffect>) {
        let mut emitted = BTreeSet::new();
        let mut withdrawn = BTreeSet::new();
        for (_, customer, fact) in &self.facts {
            match &fact.body {
                FactBody::Effect(EffectFact::MessageGranted(_))
                | FactBody::Effect(EffectFact::WorkEmitted(_)) => {
                    emitted.insert((customer.clone(), fact.sequence.into()));
                }
                FactBody::Effect(EffectFact::Withdrawn { effect, .. }) => {
                    withdrawn.insert((customer.clone(), *effect));
                }
                _ => {}
            }
        }
        (emitted, withdrawn)
    }
}
