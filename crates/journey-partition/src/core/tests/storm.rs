//! Very many timers due at one instant, and a clock that steps back and forth.

use journey_codec::{JournalEntry, Record};
use journey_customer::journeys::InstanceFact;
use journey_customer::kernel::FactBody;
use journey_customer::profile::HistoryFact;
use journey_types::{CustomerKey, TimeSpan, Timestamp};

use super::harness::{CLUSTER_KEY, CoreHarness, ingest_in};
use crate::core::Input;
use crate::core::limits::{BATCH_SIZE_BYTES_TARGET, TIMER_FIRES_PER_BATCH_MAX};
use crate::core::timers::TimerHeap;

const MINUTE: TimeSpan = TimeSpan::from_secs(60);
const HOUR: TimeSpan = TimeSpan::from_hours(1);
/// Customers whose timers are due at one instant: ten heaps full.
const N_STORM: usize = 20_000;
const N_CALM: usize = 20;

/// Of a batch: in how many turns timers fire, and how many events are accepted.
fn fires_and_events(entry: &JournalEntry) -> (usize, usize) {
    let JournalEntry::Batch(batch) = entry else {
        return (0, 0);
    };
    let (mut n_fires, mut n_events) = (0, 0);
    for record in &batch.records {
        let Record::Turn(turn) = record else { continue };
        for fact in &turn.events {
            n_fires += usize::from(matches!(
                fact.body,
                FactBody::Instance(InstanceFact::TimerFired { .. })
            ));
            n_events += usize::from(matches!(
                fact.body,
                FactBody::History(HistoryFact::EventAccepted { .. })
            ));
        }
    }
    (n_fires, n_events)
}

fn arm(harness: &mut CoreHarness, workspace: &str, n_customers: usize) {
    for from in (0..n_customers).step_by(500) {
        let customers = from..(from + 500).min(n_customers);
        let now = harness.now;
        let command = |n| ingest_in(workspace, &format!("c{n:06}"), "wait_a_minute", now);
        harness.submit(customers.map(command).collect());
        harness.commit_all();
    }
}

fn fired(harness: &CoreHarness) -> Vec<(CustomerKey, Timestamp)> {
    let committed = harness.committed.lock();
    let fired = committed.facts.iter().filter(|(_, fact)| {
        let body = &fact.body;
        matches!(body, FactBody::Instance(InstanceFact::TimerFired { .. }))
    });
    fired.map(|(key, fact)| (key.clone(), fact.stamp)).collect()
}

#[test]
fn a_storm_of_timers_lets_events_and_other_workspaces_through() {
    if !journey_test_env::long_tests_wanted() {
        return;
    }
    let mut harness = CoreHarness::leading();
    harness.core.timers = TimerHeap::with_cap(CLUSTER_KEY, 2_000);
    arm(&mut harness, "storm", N_STORM);
    harness.now = harness.now.plus(TimeSpan::from_ms(50));
    arm(&mut harness, "calm", N_CALM);
    harness.now = harness.now.plus(MINUTE).plus(TimeSpan::from_secs(1));
    harness.input(Input::Wake);
    let overdue = harness.core.status(harness.now).timers_overdue;
    assert!(overdue.n() > 1_000, "{overdue:?}");
    let (mut n_batches, mut tickets) = (0, Vec::new());
    let mut calm_done_at = None;
    while !harness.proposed.is_empty() {
        if n_batches < 40 {
            for n in 0..3 {
                let customer = format!("busy{n_batches}_{n}");
                tickets.push(harness.send(&customer, "seen", "1"));
            }
        }
        let (_, entry) = harness.proposed.front().expect("looked at above");
        let (n_fires, n_events) = fires_and_events(entry.entry());
        assert!(n_fires <= TIMER_FIRES_PER_BATCH_MAX, "{n_fires}");
        // The first two were decided before any event came.
        let is_busy = (2..40).contains(&n_batches);
        assert!(!is_busy || n_events > 0, "batch {n_batches} has no event");
        harness.commit();
        n_batches += 1;
        let n_calm = fired(&harness);
        let n_calm = n_calm
            .iter()
            .filter(|(k, _)| k.workspace.as_str() == "calm");
        if calm_done_at.is_none() && n_calm.count() == N_CALM {
            calm_done_at = Some(n_batches);
        }
    }
    assert!(
        tickets
            .iter()
            .all(|ticket| harness.answer(*ticket).is_some())
    );
    assert_eq!(fired(&harness).len(), N_STORM + N_CALM);
    assert!(calm_done_at < Some(12), "{calm_done_at:?} of {n_batches}");
    let lateness = &harness.core.counters().of_facts.timer_lateness;
    assert_eq!(usize::try_from(lateness.n()), Ok(N_STORM + N_CALM));
    let about_a_second = lateness.buckets().find(|(_, n)| *n > 0);
    let bound = about_a_second.and_then(|(bound, _)| bound);
    assert_eq!(bound, Some(1_000), "{lateness:?}");
    assert_eq!(harness.core.status(harness.now).timers_overdue.n(), 0);
    let counters = harness.core.counters();
    let mean_bytes = counters.n_proposed_bytes / counters.n_proposals;
    assert!(mean_bytes < BATCH_SIZE_BYTES_TARGET as u64);
}

#[test]
fn a_clock_that_steps_back_and_forth_fires_each_timer_once_and_none_early() {
    let mut harness = CoreHarness::leading();
    let steps_min = [60, -60, 45, -59, 1, -30, 60, -60, 17, -3, 60];
    for (n, step) in steps_min.into_iter().enumerate() {
        harness.send(&format!("customer{n}"), "wait_a_minute", "1");
        harness.commit_all();
        harness.now = harness.now.plus(TimeSpan::from_secs(step * 60));
        harness.input(Input::Wake);
        harness.commit_all();
    }
    for _ in 0..4 {
        harness.pass(HOUR);
        harness.commit_all();
    }
    let committed = harness.committed.lock();
    let mut n_fired = 0;
    let mut stamp = Timestamp::EPOCH;
    for (customer, fact) in &committed.facts {
        assert!(fact.stamp >= stamp, "a stamp of {customer} went back");
        stamp = fact.stamp;
        if let FactBody::Instance(InstanceFact::TimerFired { due_at, .. }) = &fact.body {
            assert!(fact.stamp > *due_at, "{customer} fired early");
            n_fired += 1;
        }
    }
    assert_eq!(n_fired, steps_min.len());
}

#[test]
fn a_clock_that_went_back_keeps_a_timer_until_its_stamp_is_reached() {
    let mut harness = CoreHarness::leading();
    let start = harness.now;
    harness.now = start.plus(HOUR);
    harness.send("ann", "seen", "1");
    harness.commit_all();
    harness.now = start;
    harness.send("ann", "wait_a_minute", "2");
    harness.commit_all();
    harness.pass(MINUTE);
    harness.pass(MINUTE);
    assert_eq!(
        harness.n_fired(),
        0,
        "it was armed in the stamp of an hour ahead"
    );
    harness.pass(HOUR);
    assert_eq!(harness.n_fired(), 1);
}
