//! Tests of sweep throttling.

use std::time::{Duration, Instant};

use journey_types::Timestamp;

use super::{NodeTraffic, SweepPace};
use crate::core::clock::virtual_instant;
use crate::core::limits::{PARTITIONS_SWEEPING_AT_ONCE, SWEEP_REST_MAX, SWEEP_YIELDS_FOR};

/// A quarter of the partitions sweep concurrently.
const N_PARTITIONS: u32 = 4 * PARTITIONS_SWEEPING_AT_ONCE;

fn at(ms: i64) -> Instant {
    virtual_instant(Timestamp::from_unix_ms(ms))
}

/// The event arrives at another partition of the node.
fn begun_beside_events() -> (SweepPace, NodeTraffic) {
    let (mut pace, traffic) = (SweepPace::default(), NodeTraffic::default());
    let of_another_partition = NodeTraffic::clone(&traffic);
    of_another_partition.record(at(0));
    assert!(pace.begins_page(at(0), &traffic, true, N_PARTITIONS));
    (pace, traffic)
}

#[test]
fn it_rests_in_proportion_to_its_page_until_no_more_events_come() {
    let (mut pace, traffic) = begun_beside_events();
    assert!(!pace.begins_page(at(5), &traffic, false, N_PARTITIONS));
    assert!(!pace.begins_page(at(10), &traffic, true, N_PARTITIONS));
    assert_eq!(pace.rest_left(at(10)), Some(Duration::from_millis(30)));
    assert!(pace.begins_page(at(40), &traffic, true, N_PARTITIONS));
    assert!(pace.begins_page(at(0) + SWEEP_YIELDS_FOR, &traffic, false, N_PARTITIONS));
}

#[test]
fn neither_a_slow_page_nor_a_slow_disk_holds_it_for_long() {
    for (took_ms, is_ahead_of_disk) in [(900, false), (1, true)] {
        let (mut pace, traffic) = begun_beside_events();
        pace.is_ahead_of_disk = is_ahead_of_disk;
        assert!(!pace.begins_page(at(took_ms), &traffic, true, N_PARTITIONS));
        assert_eq!(pace.rest_left(at(took_ms)), Some(SWEEP_REST_MAX));
    }
}

#[test]
fn partitions_on_other_nodes_do_not_lengthen_the_pause() {
    let (mut pace, traffic) = begun_beside_events();
    traffic.set_n_replicas(N_PARTITIONS);
    assert!(!pace.begins_page(at(10), &traffic, true, 1_024));
    assert_eq!(pace.rest_left(at(10)), Some(Duration::from_millis(30)));
}

#[test]
fn a_pass_waits_for_its_own_messages_unless_the_workers_are_slow() {
    let mut pace = SweepPace::default();
    let mut waits = |ms, n_offering| pace.waits_for_workers(at(ms), n_offering);
    assert!(
        !waits(0, 5_000) && !waits(1, 5_000),
        "the backlog is older than the pass"
    );
    assert!(!waits(2, 0) && waits(3, 64) && waits(400, 64));
    assert!(!waits(401, 63) && waits(402, 127) && waits(901, 127));
    assert!(!waits(902, 127) && !waits(903, 191), "the workers are slow");
}

#[test]
fn a_pass_runs_ever_further_ahead_of_slow_workers_and_returns_to_fast_ones() {
    let (mut pace, mut n_offering, mut waits_at) = (SweepPace::default(), 0, Vec::new());
    for page in 0..20 {
        let ms = 500 * i64::try_from(waits_at.len()).unwrap();
        if pace.waits_for_workers(at(ms), n_offering) {
            assert!(!pace.waits_for_workers(at(ms + 500), n_offering));
            waits_at.push(page);
        }
        pace.count_page();
        n_offering += 64;
    }
    assert_eq!(waits_at, [1, 2, 4, 8, 16]);
    (20..32).for_each(|_| pace.count_page());
    for step in 0..20 {
        let waits = pace.waits_for_workers(at(3_000 + 400 * step), n_offering);
        assert!(waits, "the workers take a page in less than the timeout");
        n_offering -= 64;
    }
    assert!(!pace.waits_for_workers(at(11_000), n_offering));
}
