//! Builds the world's batches, and appends entries to its journal.

use std::collections::BTreeSet;
use std::sync::Arc;

use journey_codec::{Batch, JournalEntry, Record, Turn};
use journey_customer::identity::{IdentityFact, TombstoneData};
use journey_customer::kernel::{CustomerState, Fact, FactBody};
use journey_storage::Engine;
use journey_types::{BatchNumber, CustomerKey, Lsn, SessionId, TimeSpan};

use super::{N_CUSTOMERS, World, consensus, customer};
use crate::body::Body;
use crate::decided::DecidedEntry;
use crate::replica::ApplyVerdict;
use crate::replica::tests::facts::{Draw, draw_turn};
use crate::replica::tests::ids::draw_busy_turn;

impl<E: Engine + Clone> World<E> {
    pub(super) fn numbered(&mut self, records: Vec<Record>) -> Batch {
        let batch = Batch {
            session: self.session,
            number: self.next_batch,
            records,
        };
        self.next_batch = self.next_batch.next();
        self.ids.note(&batch);
        batch
    }

    pub(super) fn draw_batch(&mut self, draw: &mut Draw) -> Batch {
        self.stamp = self.stamp.plus(TimeSpan::from_ms(100_001));
        let n_turns = 1 + draw.below(4);
        let turns = (0..n_turns).map(|_| self.turn_of(customer(draw.below(N_CUSTOMERS)), draw));
        let records = turns.collect();
        self.numbered(records)
    }

    /// A valid batch with one turn for each customer.
    pub(in crate::replica::tests) fn turns_of(
        &mut self,
        customers: &[CustomerKey],
        draw: &mut Draw,
    ) {
        let turns = customers.iter().map(|key| self.turn_of(key.clone(), draw));
        let records = turns.collect();
        let batch = self.numbered(records);
        let verdict = self.append(Some(JournalEntry::Batch(batch)));
        assert_eq!(verdict, ApplyVerdict::Applied);
    }

    /// A valid batch in which a known customer has one turn with these facts.
    pub(in crate::replica::tests) fn record(
        &mut self,
        customer: CustomerKey,
        bodies: Vec<FactBody>,
    ) {
        let head = self.heads.get_mut(&customer).unwrap();
        let mut events = Vec::new();
        for body in bodies {
            let fact = Fact {
                sequence: head.last_sequence.next(),
                stamp: self.stamp,
                body,
            };
            journey_customer::kernel::apply(head, &fact);
            events.push(fact);
        }
        let batch = self.numbered(vec![Record::Turn(Turn { customer, events })]);
        self.append(Some(JournalEntry::Batch(batch)));
    }

    /// Applies the fact that moves an erased customer to its pseudonym.
    pub(in crate::replica::tests) fn pseudonymize(&mut self, customer: CustomerKey) {
        let head = self.heads.remove(&customer).unwrap();
        let fact = IdentityFact::Pseudonymized(Arc::new(TombstoneData::of(&head)));
        let events = vec![Fact {
            sequence: head.last_sequence.next(),
            stamp: self.stamp,
            body: FactBody::Identity(fact),
        }];
        let batch = self.numbered(vec![Record::Turn(Turn { customer, events })]);
        self.append(Some(JournalEntry::Batch(batch)));
    }

    fn turn_of(&mut self, customer: CustomerKey, draw: &mut Draw) -> Record {
        let head = self.heads.entry(customer.clone());
        let head = head.or_insert_with(|| CustomerState::new(customer.clone()));
        // A paused turn resumes with its own timestamp, however old.
        let paused = head.paused_turn.as_ref().map(|paused| paused.stamp);
        let events = draw_turn(head, paused.unwrap_or(self.stamp), draw);
        Record::Turn(Turn { customer, events })
    }

    pub(super) fn draw_busy_batch(&mut self, draw: &mut Draw) -> Batch {
        let days = if draw.below(4) == 0 {
            1 + draw.below(4)
        } else {
            0
        };
        let days = TimeSpan::from_days(i64::try_from(days).unwrap());
        self.stamp = self.stamp.plus(TimeSpan::from_ms(7)).plus(days);
        let key = customer(draw.below(3));
        let head = self.heads.entry(key.clone());
        let head = head.or_insert_with(|| CustomerState::new(key.clone()));
        if head.paused_turn.is_some() {
            return self.draw_batch(draw);
        }
        let events = draw_busy_turn(head, self.stamp, draw);
        let customer = key;
        self.numbered(vec![Record::Turn(Turn { customer, events })])
    }

    pub(super) fn void_batch(&mut self, seed: u64) {
        let mut draw = Draw::new(seed);
        let key = customer(draw.below(N_CUSTOMERS));
        let mut scratch = CustomerState::new(key.clone());
        let events = draw_turn(&mut scratch, self.stamp, &mut draw);
        let turn = Record::Turn(Turn {
            customer: key,
            events,
        });
        let (session, number) = match draw.below(3) {
            0 => (self.session, self.next_batch.next()),
            1 => (self.session, BatchNumber::new(0)),
            _ => (SessionId::new(self.session.get() + 1), self.next_batch),
        };
        let before = self.replica.lock().state_hash().unwrap();
        let verdict = self.append(Some(JournalEntry::Batch(Batch {
            session,
            number,
            records: vec![turn],
        })));
        assert_eq!(verdict, ApplyVerdict::Superseded);
        assert_eq!(self.replica.lock().state_hash().unwrap(), before);
    }

    pub(in crate::replica::tests) fn append(
        &mut self,
        entry: Option<JournalEntry>,
    ) -> ApplyVerdict {
        self.journal.push(entry);
        let lsn = Lsn::new(self.journal.len() as u64);
        let entry = self.journal.last().unwrap().as_ref();
        let blob = consensus(lsn);
        let reference = self.reference.lock().apply(lsn, entry, &blob).unwrap();
        if let (Some(JournalEntry::Batch(batch)), ApplyVerdict::Applied) = (entry, reference) {
            self.timers.lock().arm(batch, &self.heads);
        }
        let verdict = match entry.and_then(|entry| self.decided(entry)) {
            Some(decided) => {
                let mut replica = self.replica.lock();
                replica.apply_decided(lsn, &decided, &blob).unwrap()
            }
            None => self.replica.lock().apply(lsn, entry, &blob).unwrap(),
        };
        assert_eq!(verdict, reference);
        verdict
    }

    /// The entry with the leader's states, unless a customer has two turns in it.
    fn decided(&self, entry: &JournalEntry) -> Option<DecidedEntry> {
        let JournalEntry::Batch(batch) = entry else {
            return None;
        };
        let turns = batch.records.iter().filter_map(|record| match record {
            Record::Turn(turn) => Some(turn),
            Record::CatalogAdopted(_)
            | Record::BackupMarked(_)
            | Record::Advanced(_)
            | Record::Taken(_)
            | Record::Move(_) => None,
        });
        let turns: Vec<_> = turns.collect();
        let customers = turns.iter().map(|turn| &turn.customer);
        if customers.collect::<BTreeSet<_>>().len() < turns.len() {
            return None;
        }
        let states = turns.into_iter().map(|turn| self.decided_state(turn));
        Some(DecidedEntry::new(entry.clone(), states.collect()))
    }

    /// Uses the replica's state, which lacks the event IDs that are stored in rows.
    fn decided_state(&self, turn: &Turn) -> Body {
        let key = &turn.customer;
        let committed = self.replica.lock().customer(key).unwrap();
        // A turn that was decided on another state belongs to a superseded batch.
        let first = turn.events.first().map(|event| event.sequence);
        let committed = committed.filter(|state| Some(state.last_sequence.next()) == first);
        let blank = || Arc::new(CustomerState::new(key.clone()));
        let mut state = committed.unwrap_or_else(blank).as_ref().clone();
        for event in &turn.events {
            journey_customer::kernel::apply(&mut state, event);
        }
        let is_packed = state.last_sequence.get() % 2 == 0;
        let mut body = Body::of(Arc::new(state));
        if is_packed {
            body.pack();
        }
        body
    }
}
