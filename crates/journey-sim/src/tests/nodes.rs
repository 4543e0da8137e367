//! Whole nodes with their API and all jobs.

use super::{assert_all_happen, run_seeds};
use crate::{Faults, Flaw, SimOptions, simulate_nodes};

const N_SEEDS: u64 = 2;
const N_SEEDS_SLOW: u64 = 20;

#[test]
fn all_seeds_keep_the_invariants_on_whole_nodes() {
    if !journey_test_env::long_tests_wanted() {
        return;
    }
    let runs = run_seeds(N_SEEDS, N_SEEDS_SLOW, |seed| {
        simulate_nodes(&SimOptions::of_seed(seed)).unwrap_or_else(|violation| panic!("{violation}"))
    });
    assert_all_happen(runs.iter(), &["fault in a slot move", "digest"]);
}

#[test]
fn nodes_log_no_warning_without_faults() {
    if !journey_test_env::long_tests_wanted() {
        return;
    }
    let options = SimOptions {
        faults: Faults::NONE,
        n_steps: 200,
        ..SimOptions::of_seed(0)
    };
    simulate_nodes(&options).unwrap_or_else(|violation| panic!("{violation}"));
}

#[test]
fn each_injected_flaw_is_found_through_the_api() {
    if !journey_test_env::long_tests_wanted() {
        return;
    }
    for (flaw, invariant) in [
        (Flaw::EventIdsForgotten, "invariant deduplication"),
        (Flaw::DispatchesForgotten, "invariant caps"),
    ] {
        let options = SimOptions {
            faults: Faults::NONE,
            n_steps: 20,
            flaw: Some(flaw),
            ..SimOptions::of_seed(0)
        };
        let violation = simulate_nodes(&options).unwrap_err();
        assert!(
            violation.reason.contains(invariant),
            "{flaw:?}: {violation}"
        );
    }
}
