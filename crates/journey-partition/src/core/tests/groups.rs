//! Activating and packing customers in groups changes no result and exceeds no limit.

use journey_codec::encode_entry;
use journey_types::TimeSpan;

use super::harness::{CoreHarness, ingest, key};
use crate::core::limits::{BATCH_SIZE_BYTES_TARGET, TIMER_FIRES_SIZE_BYTES_TARGET};
use crate::core::{Answer, Input, Lifecycle, Refusal};

/// More than the frame of an entry and one turn of a timer.
const SLACK_BYTES: usize = 256;

fn send_to_many(harness: &mut CoreHarness, n_customers: usize, name: &str) {
    let commands = (0..n_customers).map(|n| ingest(&format!("c{n}"), name, name, harness.now));
    harness.submit(commands.collect());
}

/// Commits all entries, and returns the size of the largest.
fn largest_entry(harness: &mut CoreHarness) -> usize {
    let mut largest = 0;
    while let Some((_, entry)) = harness.proposed.front() {
        largest = largest.max(encode_entry(entry.entry()).len());
        harness.commit();
    }
    largest
}

#[test]
fn a_batch_ends_at_its_target_size_in_the_middle_of_a_group() {
    for size_kib in [1, 2, 5, 20] {
        let mut harness = CoreHarness::leading();
        send_to_many(&mut harness, 100, &format!("grow_{size_kib}"));
        let size_bytes = largest_entry(&mut harness);
        assert!(size_bytes <= BATCH_SIZE_BYTES_TARGET + SLACK_BYTES);
        assert!(size_bytes + (size_kib + 1) * 1024 > BATCH_SIZE_BYTES_TARGET);
        assert_eq!(harness.n_accepted(), 100);
    }
}

#[test]
fn timers_keep_to_their_share_of_a_batch_and_fire_once_across_a_failover() {
    let mut harness = CoreHarness::leading();
    harness.committed.lock().is_crowded = true;
    send_to_many(&mut harness, 900, "wait_a_minute");
    harness.commit_all();
    harness.now = harness.now.plus(TimeSpan::from_secs(61));
    harness.input(Input::Wake);
    let size_bytes = encode_entry(harness.proposed[0].1.entry()).len();
    assert!(
        size_bytes.abs_diff(TIMER_FIRES_SIZE_BYTES_TARGET) < SLACK_BYTES,
        "{size_bytes}"
    );
    harness.commit();
    harness.proposed.clear();
    harness.input(Input::LeadershipLost);
    assert!(harness.n_fired() < 900);
    assert_eq!(harness.lead().n_fired(), 900);
}

#[test]
fn a_group_does_not_exceed_the_rate_limit_for_reads() {
    let limited = CoreHarness::with(|options| options.memory.cold_loads_per_second_max = Some(10));
    let mut harness = limited.lead();
    send_to_many(&mut harness, 100, "seen");
    harness.commit_all();
    assert_eq!(harness.core.counters().n_cold_activations, 10);
}

#[test]
fn packing_a_group_keeps_the_newest_state_of_a_customer_with_several_turns() {
    let mut harness = CoreHarness::leading();
    harness.committed.lock().is_crowded = true;
    let events = [("ann", "1"), ("bob", "1"), ("ann", "2")];
    harness.submit(
        events
            .map(|(customer, id)| ingest(customer, "seen", id, harness.now))
            .into(),
    );
    harness.send("ann", "seen", "2");
    harness.commit_all();
    assert_eq!(harness.n_accepted(), 3);
    assert_eq!(harness.core.counters().n_duplicates, 1);
    assert_eq!(harness.core.lifecycle(&key("bob")), Lifecycle::Passive);
}

#[test]
fn a_parked_customer_who_is_activated_ahead_rejects_events_until_the_release() {
    let mut harness = CoreHarness::leading();
    for id in ["1", "2", "3"] {
        harness.send("ann", "poison", id);
        harness.commit_all();
    }
    harness.input(Input::LeadershipLost);
    let mut harness = harness.lead();
    let ticket = harness.submit(
        ["bob", "ann"]
            .map(|it| ingest(it, "seen", "4", harness.now))
            .into(),
    );
    harness.commit_all();
    assert!(matches!(
        harness.answers[&ticket][..],
        [
            Answer::Done { .. },
            Answer::Refused(Refusal::CustomerParked { .. })
        ]
    ));
    harness.release("ann");
    harness.send("ann", "seen", "4");
    harness.commit_all();
    assert_eq!(harness.n_accepted(), 2);
}
