//! Several partitions, with cross-partition messages, bulk operations, jobs and resizes.

use super::{assert_all_happen, run, run_seeds};
use crate::{Faults, Flaw, SimOptions, Workload, simulate};

const N_SEEDS: u64 = 20;
const N_SEEDS_SLOW: u64 = 200;

#[test]
fn all_seeds_keep_the_invariants_across_partitions() {
    if !journey_test_env::long_tests_wanted() {
        return;
    }
    let runs = run_seeds(N_SEEDS, N_SEEDS_SLOW, |seed| {
        run(&SimOptions::of_cluster(seed))
    });
    let expected = [
        "power cut",
        "leader change",
        "message lost",
        "message duplicated",
        "message delayed",
        "merge",
        "split",
        "erasure",
        "event forwarded",
        "moved effect claimed",
        "suppression",
        "pause",
        "launched",
        "wait rescheduled",
        "version retired",
        "shredded",
        "timer index step",
        "distant timer fired",
        "snapshot installed",
        "position taken",
        "slot move",
        "slot moving",
        "mover crashed",
        "move resumed after the switch",
        "step of a stale mover",
        "move step repeated",
        "power cut in a move",
        "ordered event rerouted",
        "moved timer",
        "moved outbox",
        "moved message",
        "moved link",
        "moved address record",
    ];
    let counts = assert_all_happen(runs.iter().map(|it| &it.counts), &expected);
    assert!(counts["slot move"] > 2 * N_SEEDS && counts["moved customer"] > 4 * N_SEEDS);
}

/// An activation repeats a scheduled run while a customer waits for its data after a split.
#[test]
fn a_repeated_schedule_does_not_enter_a_splitting_customer_twice() {
    run(&SimOptions {
        n_steps: 800,
        // Their events would change the order of steps that this seed needs.
        workload: Workload {
            distant_timers: false,
            ..Workload::ALL
        },
        ..SimOptions::of_cluster(6)
    });
}

/// An identifier restarts an instance with an open goal window, is split off, and is then erased.
#[test]
fn an_erasure_reaches_the_goal_window_of_an_ended_instance() {
    run(&SimOptions::of_cluster(2_858_529_419));
}

/// An instance of the old version waits for a day in a merge that a merged identifier forwards.
#[test]
fn a_version_is_not_retired_while_its_instance_is_forwarded() {
    run(&SimOptions::of_cluster(439_807_312));
}

/// A rescheduled instance arrives by a merge. Then an activation repeats the sweep of the
/// reschedule.
#[test]
fn a_repeated_sweep_does_not_reschedule_a_merged_instance_twice() {
    run(&SimOptions::of_cluster(2_645_664_968));
}

/// The erasure of a former member redacts a message that a worker has claimed and never answers.
#[test]
fn a_redacted_message_still_counts_for_caps() {
    run(&SimOptions::of_cluster(1094));
}

#[test]
fn two_runs_of_one_seed_are_identical() {
    let options = SimOptions::of_cluster(42);
    assert_eq!(run(&options), run(&options));
}

#[test]
fn each_injected_flaw_is_found_by_its_invariant() {
    if !journey_test_env::long_tests_wanted() {
        return;
    }
    let flaws = [
        (Flaw::SuppressionsForgotten, "invariant suppressed"),
        (Flaw::MessagesForgotten, "invariant relayed"),
        (Flaw::ReceiptsForged, "invariant nothing_lost"),
        (Flaw::ShreddingSkipped, "invariant erased"),
        (Flaw::PausesIgnored, "invariant operations"),
        (Flaw::ReschedulesDelayed, "newer than the operation"),
        (Flaw::RetiredEarly, "invariant retirement"),
        (Flaw::PositionsDropped, "invariant moved"),
    ];
    for (flaw, invariant) in flaws {
        // A flaw does not have an effect in every run.
        let found = (0..30).find_map(|seed| {
            let options = SimOptions {
                faults: Faults {
                    messages: true,
                    ..Faults::NONE
                },
                flaw: Some(flaw),
                ..SimOptions::of_cluster(seed)
            };
            simulate(&options).err()
        });
        let found = found.unwrap_or_else(|| panic!("{flaw:?} is not found"));
        assert!(found.reason.contains(invariant), "{flaw:?}: {found}");
    }
}
