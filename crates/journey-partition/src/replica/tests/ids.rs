//! Compares the event IDs in a customer's state and rows with a list of all accepted IDs.

use std::collections::BTreeMap;

use journey_codec::{Batch, Record};
use journey_customer::kernel::{CustomerState, Fact, FactBody, apply};
use journey_customer::profile::{HistoryFact, Lookup, RowsOfIds};
use journey_types::limits::DEDUPE_WINDOW;
use journey_types::{CustomerKey, Fingerprint, Timestamp};

use super::super::Replica;
use super::facts::{Draw, accepted};

/// Every accepted ID with its timestamp, by customer.
#[derive(Debug, Default)]
pub(super) struct AcceptedIds(BTreeMap<CustomerKey, BTreeMap<Fingerprint, Timestamp>>);

impl AcceptedIds {
    pub(super) fn note(&mut self, batch: &Batch) {
        for record in &batch.records {
            let Record::Turn(turn) = record else {
                continue;
            };
            for event in &turn.events {
                if let FactBody::History(HistoryFact::EventAccepted {
                    fingerprint: Some(fingerprint),
                    ..
                }) = event.body
                {
                    let of_customer = self.0.entry(turn.customer.clone()).or_default();
                    of_customer.insert(fingerprint, event.stamp);
                }
            }
        }
    }

    /// Checks that the replica finds each ID for 7 days, and no other ID, even with the same
    /// prefix.
    pub(super) fn check(&self, replica: &mut Replica, now: Timestamp) {
        for (customer, ids) in &self.0 {
            let state = replica.customer(customer).unwrap().unwrap();
            for (fingerprint, accepted_at) in ids {
                let is_in_window = *accepted_at >= now.minus(DEDUPE_WINDOW);
                assert_eq!(
                    contains(replica, &state, fingerprint, now),
                    is_in_window,
                    "{customer} {fingerprint:?} of {accepted_at} at {now}"
                );
                let mut other = *fingerprint.bytes();
                other[9] ^= 1;
                let other = Fingerprint::from_bytes(other);
                assert!(!contains(replica, &state, &other, now), "{customer}");
            }
        }
    }
}

fn contains(
    replica: &Replica,
    state: &CustomerState,
    fingerprint: &Fingerprint,
    now: Timestamp,
) -> bool {
    let rows = match state.dedupe.look_up(fingerprint, now) {
        Lookup::Known | Lookup::New => RowsOfIds::NotAsked,
        Lookup::Rows(places) => {
            let accepted_at = replica.accepted_at(&state.key, fingerprint, &places);
            RowsOfIds::Asked(accepted_at.unwrap())
        }
    };
    state.dedupe.contains(fingerprint, now, rows)
}

/// Generates a turn with many events.
pub(super) fn draw_busy_turn(
    state: &mut CustomerState,
    stamp: Timestamp,
    draw: &mut Draw,
) -> Vec<Fact> {
    let mut events = Vec::new();
    for _ in 0..=draw.below(100) {
        let body = if state.last_sequence.get() == 0 {
            let generation = journey_types::Generation::new(draw.next() >> 8);
            FactBody::Created { generation }
        } else {
            accepted(state, stamp, draw)
        };
        let event = Fact {
            sequence: state.last_sequence.next(),
            stamp,
            body,
        };
        apply(state, &event);
        events.push(event);
    }
    events
}
