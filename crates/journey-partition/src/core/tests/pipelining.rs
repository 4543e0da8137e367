//! Turns decided on the head, while what it depends on is on its way, and what becomes of them with
//! the session.

use journey_codec::{JournalEntry, Record};
use journey_customer::kernel::{Command, FactBody, Reply, TurnFact};
use journey_customer::profile::HistoryFact;
use journey_types::{CustomerKey, TimeSpan};

use super::harness::{CoreHarness, ingest, key};
use crate::core::{Answer, Input, Lifecycle, Refusal};
use crate::journal::ProposeResult;

const MINUTE: TimeSpan = TimeSpan::from_secs(60);

/// The customers of the turns of a proposal, in order.
fn turns_of(entry: &JournalEntry) -> Vec<CustomerKey> {
    let JournalEntry::Batch(batch) = entry else {
        return Vec::new();
    };
    let turns = batch.records.iter().filter_map(|record| match record {
        Record::Turn(turn) => Some(turn.customer.clone()),
        Record::CatalogAdopted(_)
        | Record::BackupMarked(_)
        | Record::Advanced(_)
        | Record::Taken(_)
        | Record::Move(_) => None,
    });
    turns.collect()
}

fn is_accepted(answer: Option<&Answer>) -> bool {
    let reply = Reply::Accepted;
    matches!(answer, Some(Answer::Done { reply: given, .. }) if *given == reply)
}

/// Loses the oldest proposal.
fn lose(harness: &mut CoreHarness) {
    let (proposal, _) = harness.proposed.pop_front().expect("something is proposed");
    harness.report(proposal, ProposeResult::Lost);
}

#[test]
fn a_customer_has_its_next_turn_while_the_last_one_is_in_flight() {
    let mut harness = CoreHarness::leading();
    let first = harness.send("ann", "seen", "1");
    let second = harness.send("ann", "seen", "2");
    assert_eq!(harness.proposed.len(), 2);
    assert_eq!(
        harness.core.lifecycle(&key("ann")),
        Lifecycle::AwaitingCommit
    );
    harness.commit();
    assert!(is_accepted(harness.answer(first)) && harness.answer(second).is_none());
    assert_eq!(
        harness.core.lifecycle(&key("ann")),
        Lifecycle::AwaitingCommit
    );
    harness.commit();
    assert!(is_accepted(harness.answer(second)));
    assert_eq!(harness.core.lifecycle(&key("ann")), Lifecycle::Idle);
}

#[test]
fn several_turns_of_one_customer_travel_in_one_batch() {
    let mut harness = CoreHarness::leading();
    let commands = (0..5).map(|n| ingest("ann", "seen", &n.to_string(), harness.now));
    let ticket = harness.submit(commands.collect());
    assert_eq!(harness.proposed.len(), 1);
    assert_eq!(turns_of(harness.proposed[0].1.entry()).len(), 5);
    harness.commit();
    assert!(
        harness.answers[&ticket]
            .iter()
            .all(|a| is_accepted(Some(a)))
    );
    assert_eq!(harness.n_accepted(), 5);
}

#[test]
fn a_hot_customer_takes_its_place_in_the_row() {
    let mut harness = CoreHarness::leading();
    let hot = (0..60).map(|n| ingest("hot", "seen", &n.to_string(), harness.now));
    let others = (0..10).map(|n| ingest(&format!("other{n}"), "seen", "1", harness.now));
    let commands: Vec<(CustomerKey, Command)> = hot.chain(others).collect();
    harness.submit(commands);
    let turns = turns_of(harness.proposed[0].1.entry());
    let others = |turns: &[CustomerKey]| turns.iter().filter(|k| **k != key("hot")).count();
    assert_eq!((turns.len(), others(&turns[..11])), (70, 10));
}

#[test]
fn a_batch_that_is_applied_proves_those_before_it() {
    let mut harness = CoreHarness::leading();
    let first = harness.send("ann", "seen", "1");
    let second = harness.send("ann", "seen", "2");
    let (first_id, first_entry) = harness.proposed.pop_front().unwrap();
    let (second_id, second_entry) = harness.proposed.pop_front().unwrap();
    harness.apply(first_entry.entry());
    let result = harness.apply(second_entry.entry());
    harness.report(second_id, result);
    assert!(is_accepted(harness.answer(first)) && is_accepted(harness.answer(second)));
    let n_sessions = harness.core.counters().n_sessions;
    harness.report(first_id, ProposeResult::Lost);
    harness.commit_all();
    assert_eq!(harness.core.counters().n_sessions, n_sessions);
}

#[test]
fn everything_decided_on_a_head_falls_with_it() {
    let mut harness = CoreHarness::leading();
    let first = harness.send("ann", "seen", "1");
    let second = harness.send("ann", "seen", "2");
    let duplicate = harness.send("ann", "seen", "2");
    let behind = harness.send("ann", "seen", "3");
    assert!(harness.answers.is_empty());
    lose(&mut harness);
    for ticket in [first, second] {
        let unknown = Answer::Refused(Refusal::OutcomeUnknown);
        assert_eq!(harness.answer(ticket), Some(&unknown));
    }
    harness
        .proposed
        .pop_front()
        .expect("the second, for nothing");
    harness.commit_all();
    assert!(
        is_accepted(harness.answer(duplicate)),
        "it waited, undecided"
    );
    assert!(is_accepted(harness.answer(behind)));
    let again = [
        harness.send("ann", "seen", "1"),
        harness.send("ann", "seen", "2"),
    ];
    harness.commit_all();
    assert!(is_accepted(harness.answer(again[0])));
    assert!(!is_accepted(harness.answer(again[1])));
    assert_eq!(harness.n_accepted(), 3);
}

#[test]
fn a_timer_armed_in_flight_fires_on_the_head() {
    let mut harness = CoreHarness::leading();
    harness.send("ann", "wait_a_minute", "1");
    harness.now = harness.now.plus(MINUTE).plus(TimeSpan::from_ms(1));
    harness.input(Input::Wake);
    assert_eq!(harness.proposed.len(), 2, "the event and the timer");
    harness.commit_all();
    assert_eq!(harness.n_fired(), 1);
    assert!(harness.state("ann").instances.is_empty());
}

#[test]
fn a_timer_armed_by_a_turn_that_falls_never_fires() {
    let mut harness = CoreHarness::leading();
    harness.send("ann", "wait_a_minute", "1");
    harness.now = harness.now.plus(MINUTE).plus(MINUTE);
    harness.input(Input::Wake);
    lose(&mut harness);
    harness.proposed.clear();
    harness.input(Input::Wake);
    harness.commit_all();
    harness.pass(MINUTE);
    assert_eq!((harness.n_fired(), harness.n_accepted()), (0, 0));
    assert_eq!(harness.core.status(harness.now).n_timers_in_memory, 0);
}

#[test]
fn a_timer_disarmed_by_a_turn_that_falls_fires_after_all() {
    let mut harness = CoreHarness::leading();
    harness.send("ann", "wait_a_minute", "1");
    harness.commit_all();
    harness.now = harness.now.plus(MINUTE).plus(TimeSpan::from_ms(1));
    harness.input(Input::Wake);
    assert_eq!(harness.core.status(harness.now).n_timers_in_memory, 0);
    lose(&mut harness);
    harness.commit_all();
    assert_eq!(harness.n_fired(), 1);
}

#[test]
fn a_panic_leaves_the_turns_in_flight_as_they_are() {
    let mut harness = CoreHarness::leading();
    let first = harness.send("ann", "seen", "1");
    let poison = harness.send("ann", "poison", "2");
    let third = harness.send("ann", "seen", "3");
    assert_eq!(harness.answer(poison), None, "it depends on the first");
    harness.commit();
    assert!(is_accepted(harness.answer(first)));
    harness.commit_all();
    let Some(Answer::Refused(Refusal::Quarantined { reason, kept })) = harness.answer(poison)
    else {
        panic!("{:?}", harness.answers);
    };
    assert_eq!(reason, "poisoned");
    assert_eq!(kept.as_ref().map(|kept| kept.entry.get()), Some(3));
    assert!(is_accepted(harness.answer(third)));
    assert_eq!(harness.n_accepted(), 2);
}

#[test]
fn a_customer_parked_with_turns_in_flight_keeps_them() {
    let mut harness = CoreHarness::leading();
    let now = harness.now;
    let poison = (2..5).map(|n| ingest("ann", "poison", &n.to_string(), now));
    let wait = std::iter::once(ingest("ann", "wait_a_minute", "1", now));
    let ticket = harness.submit(wait.chain(poison).collect());
    assert_eq!(harness.core.lifecycle(&key("ann")), Lifecycle::Quarantined);
    harness.commit_all();
    assert!(is_accepted(harness.answers[&ticket].first()));
    harness.pass(MINUTE);
    harness.pass(MINUTE);
    assert_eq!(harness.n_fired(), 0, "it is parked");
    harness.release("ann");
    harness.commit_all();
    harness.pass(TimeSpan::from_ms(1));
    assert_eq!(harness.n_fired(), 1);
}

#[test]
fn a_customer_with_turns_in_flight_is_not_passivated() {
    let mut harness = CoreHarness::with(|options| options.hosted_customers_max = 1).lead();
    harness.send("ann", "seen", "1");
    harness.send("bob", "seen", "2");
    assert_eq!(harness.core.status(harness.now).n_hosted, 2);
    harness.commit_all();
    assert_eq!(harness.core.status(harness.now).n_hosted, 1);
}

#[test]
fn a_paused_turn_goes_on_in_the_same_batch_before_what_came_behind_it() {
    let mut harness = CoreHarness::leading();
    let commands = vec![
        ingest("ann", "pause", "1", harness.now),
        ingest("ann", "seen", "2", harness.now),
        ingest("bob", "seen", "3", harness.now),
    ];
    harness.submit(commands);
    assert_eq!(harness.proposed.len(), 1);
    assert_eq!(turns_of(harness.proposed[0].1.entry()).len(), 4);
    harness.commit();
    let committed = harness.committed.lock();
    let of_ann = committed.facts.iter().filter(|(k, _)| *k == key("ann"));
    let kinds = of_ann.filter_map(|(_, fact)| match &fact.body {
        FactBody::History(HistoryFact::EventAccepted { .. }) => Some("accepted"),
        FactBody::Turn(TurnFact::Paused { .. }) => Some("paused"),
        FactBody::Turn(TurnFact::Resumed) => Some("resumed"),
        _ => None,
    });
    let kinds: Vec<_> = kinds.collect();
    assert_eq!(kinds, ["accepted", "paused", "resumed", "accepted"]);
}
