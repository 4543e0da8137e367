//! Real Raft groups on an in-memory network.

use super::{assert_all_happen, run_seeds};
use crate::{Flaw, SimOptions, simulate_raft};

const N_SEEDS: u64 = 6;
const N_SEEDS_SLOW: u64 = 60;

#[test]
fn all_seeds_keep_the_invariants_on_raft() {
    if !journey_test_env::long_tests_wanted() {
        return;
    }
    let runs = run_seeds(N_SEEDS, N_SEEDS_SLOW, |seed| {
        simulate_raft(&SimOptions::of_seed(seed)).unwrap_or_else(|violation| panic!("{violation}"))
    });
    let expected = [
        "crash",
        "freeze",
        "network split",
        "connection lost",
        "election",
        "replaced leader checked",
        "replica move",
        "log purge",
        "snapshot installed",
        "read",
        "slot move",
        "quiescent leader at a fault",
    ];
    assert_all_happen(runs.iter(), &expected);
}

#[test]
fn a_lost_acknowledged_event_is_found() {
    let options = SimOptions {
        flaw: Some(Flaw::DisksRolledBack),
        ..SimOptions::of_seed(0)
    };
    let violation = simulate_raft(&options).unwrap_err();
    assert!(
        violation.reason.contains("invariant exactly_once"),
        "{violation}"
    );
}
