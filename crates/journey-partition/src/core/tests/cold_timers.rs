//! Timers of customers that are not in memory, while reading them is paced, as it is after a
//! restart or a change of leader.

use std::collections::BTreeSet;

use journey_customer::journeys::InstanceFact;
use journey_customer::kernel::FactBody;
use journey_types::{CustomerKey, TimeSpan, Timestamp};

use super::harness::{CoreHarness, ingest};
use crate::core::{Input, TicketId};

/// Customers that may be read in a second.
const PER_SECOND: u32 = 100;
const N_TIMERS: usize = 300;
/// Between two timers: they come at half the pace.
const GAP: TimeSpan = TimeSpan::from_ms(20);
const LOOK: TimeSpan = TimeSpan::from_ms(10);
const SECOND: TimeSpan = TimeSpan::from_secs(1);

/// Everyone's timer is armed, a gap after the one before, and then everyone is cold. Answers when
/// the first was armed.
fn armed() -> (CoreHarness, Timestamp) {
    let mut harness =
        CoreHarness::with(|options| options.memory.cold_loads_per_second_max = Some(PER_SECOND))
            .lead();
    let first = harness.now;
    for n in 0..N_TIMERS {
        harness.send(&format!("c{n:03}"), "wait_a_minute", "1");
        harness.commit_all();
        harness.pass(GAP);
    }
    assert_eq!(
        harness.n_accepted(),
        N_TIMERS,
        "below the pace nobody waits"
    );
    harness.input(Input::LeadershipLost);
    (harness, first)
}

fn lead_at(harness: &mut CoreHarness, now: Timestamp) {
    harness.now = now;
    harness.input(Input::LeadershipGained);
    harness.commit_all();
}

/// Who fired, when it was due, and when it fired, in the order of firing.
fn fired(harness: &CoreHarness) -> Vec<(CustomerKey, Timestamp, Timestamp)> {
    let committed = harness.committed.lock();
    let fired = committed.facts.iter().filter_map(|(key, fact)| {
        let FactBody::Instance(InstanceFact::TimerFired { due_at, .. }) = fact.body else {
            return None;
        };
        Some((key.clone(), due_at, fact.stamp))
    });
    fired.collect()
}

fn expect_in_order_and_once(harness: &CoreHarness) {
    let fired = fired(harness);
    let customers: BTreeSet<&CustomerKey> = fired.iter().map(|(key, ..)| key).collect();
    assert_eq!((fired.len(), customers.len()), (N_TIMERS, N_TIMERS));
    for two in fired.windows(2) {
        assert!(two[0].1 <= two[1].1, "out of order: {two:?}");
    }
    for (customer, due_at, at) in &fired {
        assert!(at > due_at, "{customer} fired early");
    }
}

/// Events of so many customers that nobody has seen yet, all at once.
fn send_cold(harness: &mut CoreHarness, n_events: usize) -> Vec<TicketId> {
    let events = 0..n_events;
    let sent = events.map(|n| {
        let command = ingest(&format!("new{n:04}"), "seen", "1", harness.now);
        harness.submit(vec![command])
    });
    sent.collect()
}

fn n_answered(harness: &CoreHarness, tickets: &[TicketId]) -> usize {
    let answered = tickets
        .iter()
        .filter(|ticket| harness.answer(**ticket).is_some());
    answered.count()
}

#[test]
fn timers_that_came_due_meanwhile_fire_in_order_and_once_at_the_pace_of_reading() {
    let (mut harness, first) = armed();
    let began = first.plus(TimeSpan::from_secs(120));
    let before = harness.core.counters().n_cold_activations;
    lead_at(&mut harness, began);
    while harness.n_fired() < N_TIMERS {
        harness.pass(LOOK);
        let passed = harness.now.since(began);
        assert!(
            passed < TimeSpan::from_secs(4),
            "{} fired",
            harness.n_fired()
        );
        let n_read = harness.core.counters().n_cold_activations - before;
        // A second's worth was saved up.
        let passed_ms = u64::try_from(passed.ms()).unwrap();
        let allowed = u64::from(PER_SECOND) * (1_000 + passed_ms) / 1_000;
        assert!(n_read <= allowed, "{n_read} read in {passed_ms} ms");
    }
    let took = harness.now.since(began);
    assert!(took >= TimeSpan::from_ms(1_900), "paced: {took:?}");
    expect_in_order_and_once(&harness);
    harness.pass(TimeSpan::from_secs(120));
    assert_eq!(harness.n_fired(), N_TIMERS);
}

#[test]
fn timers_are_in_time_while_a_herd_of_clients_waits_for_reads_and_the_herd_gets_through() {
    let (mut harness, first) = armed();
    // The first is due in a moment, the others come one by one.
    let began = first.plus(TimeSpan::from_secs(60));
    lead_at(&mut harness, began);
    let herd = send_cold(&mut harness, 400);
    harness.commit_all();
    harness.pass(TimeSpan::from_secs(3));
    let n_through = n_answered(&harness, &herd);
    assert!(
        n_through >= 200,
        "{n_through} of the herd got through in 3 s"
    );
    harness.pass(TimeSpan::from_secs(5));
    assert_eq!(n_answered(&harness, &herd), herd.len());
    expect_in_order_and_once(&harness);
    let latest = fired(&harness)
        .into_iter()
        .map(|(_, due_at, at)| at.since(due_at))
        .max();
    assert!(latest <= Some(SECOND), "the latest by {latest:?}");
}

#[test]
fn overdue_timers_and_a_herd_of_clients_share_the_reads() {
    let (mut harness, first) = armed();
    lead_at(&mut harness, first.plus(TimeSpan::from_secs(120)));
    let herd = send_cold(&mut harness, N_TIMERS);
    harness.commit_all();
    // 600 reads take 5 s after the saved second; half way both are about half done.
    harness.pass(TimeSpan::from_ms(2_500));
    let (n_fired, n_through) = (harness.n_fired(), n_answered(&harness, &herd));
    assert!(
        n_fired >= 100 && n_through >= 100,
        "{n_fired} fired, {n_through} answered"
    );
    harness.pass(TimeSpan::from_secs(4));
    assert_eq!(n_answered(&harness, &herd), herd.len());
    expect_in_order_and_once(&harness);
}
