//! Runs the simulation as an ordinary test, including the named seeds that one node can reproduce.

mod cluster;
mod nodes;
mod raft;

use std::collections::BTreeMap;
use std::ops::Range;

use crate::{Fate, Faults, Flaw, SessionEnd, SimOptions, Storage, Summary, simulate};

const N_SEEDS: u64 = 100;
const N_SEEDS_SLOW: u64 = 200;

fn run(options: &SimOptions) -> Summary {
    simulate(options).unwrap_or_else(|violation| panic!("{violation}"))
}

/// Runs consecutive seeds on two threads, so that no core is idle if this test is the last.
fn run_seeds<T: Send>(n_seeds: u64, n_seeds_slow: u64, run: fn(u64) -> T) -> Vec<T> {
    let is_slow = journey_test_env::slow_tests_wanted();
    let n_seeds = if is_slow { n_seeds_slow } else { n_seeds };
    let first = journey_test_env::test_seed();
    let (middle, end) = (first + n_seeds / 2, first + n_seeds);
    println!("JOURNEY_TEST_SEED={first}: seeds {first}..{end}");
    let half = |seeds: Range<u64>| seeds.map(run).collect::<Vec<_>>();
    std::thread::scope(|scope| {
        let later = scope.spawn(|| half(middle..end));
        let mut results = half(first..middle);
        results.extend(later.join().expect("a seed failed; see the panic above"));
        results
    })
}

/// Adds up the counts of several runs, and checks that each of the `expected` ones is not zero.
fn assert_all_happen<'c, K: AsRef<str> + 'c>(
    runs: impl Iterator<Item = &'c BTreeMap<K, u64>>,
    expected: &[&str],
) -> BTreeMap<&'c str, u64> {
    let mut sums = BTreeMap::new();
    for (what, n) in runs.flatten() {
        *sums.entry(what.as_ref()).or_default() += n;
    }
    println!("{sums:?}");
    for what in expected {
        assert!(
            sums.get(what).is_some_and(|n| *n > 0),
            "{what} never happened"
        );
    }
    sums
}

#[test]
fn all_seeds_keep_every_promise_and_every_fault_happens() {
    if !journey_test_env::long_tests_wanted() {
        return;
    }
    let runs = run_seeds(N_SEEDS, N_SEEDS_SLOW, |seed| {
        run(&SimOptions::of_seed(seed))
    });
    let faults = [
        "refused",
        "lost",
        "lost and landed",
        "landed late",
        "leadership unproven",
        "repeated",
        "leader change",
        "power cut",
        "all at once",
        "torn checkpoint",
        "clock step",
        "clock jump",
        "clock held",
        "panic",
        "parked",
        "order broken",
        "reported late",
        "turn on a head in flight",
    ];
    let counts = assert_all_happen(runs.iter().map(|it| &it.counts), &faults);
    let reasons = [
        "no_consent",
        "quiet_hours",
        "quiet_hours once more",
        "cap_reached: pushes",
        "cap_reached: letters",
    ];
    assert_all_happen(runs.iter().map(|it| &it.held_back), &reasons);
    assert!(runs.iter().map(|it| it.n_accepted).sum::<usize>() > 1_000);
    assert!(runs.iter().map(|it| it.n_dispatches).sum::<usize>() > 100);
    for work in ["timer fired", "enrolled", "work done"] {
        assert!(counts[work] > 100, "{work}: the runs do too little");
    }
}

/// Ends the session at every possible point: at each proposal with each failure mode, and before
/// each input of the core.
#[test]
fn a_session_may_end_at_every_point() {
    if !journey_test_env::long_tests_wanted() {
        return;
    }
    let script = |seed, end| SimOptions {
        n_steps: 60,
        n_customers: 2,
        faults: Faults {
            panics: true,
            ..Faults::NONE
        },
        end,
        storage: Storage::Plain,
        ..SimOptions::of_seed(seed)
    };
    let fates = [
        Fate::Refused,
        Fate::Lost,
        Fate::LostAndLanded,
        Fate::LostAndLate,
    ];
    let mut n_points = 0;
    let mut n_on_head = 0;
    // Short, busy runs, and one in which a command stays quarantined until it expires.
    for seed in [5_003, 5_004, 5_009, 5_016] {
        let at_proposal = |fate| move |n| SessionEnd::Proposal(n, fate);
        for fate in fates {
            n_points += end_at_each_point(at_proposal(fate), |end| script(seed, Some(end)));
        }
        n_points += end_at_each_point(SessionEnd::BeforeInput, |end| script(seed, Some(end)));
        let faults = run(&script(seed, None)).counts;
        n_on_head += faults.get("turn on a head in flight").copied().unwrap_or(0);
    }
    assert!(n_points > 300 && n_on_head > 0, "{n_points} {n_on_head}");
}

/// Runs the script once for each reachable end point, and returns the number of points.
fn end_at_each_point(
    point: impl Fn(u64) -> SessionEnd,
    script: impl Fn(SessionEnd) -> SimOptions,
) -> u64 {
    let mut n = 1;
    while run(&script(point(n))).reached_end {
        n += 1;
    }
    n - 1
}

#[test]
fn two_runs_of_one_seed_are_identical() {
    let options = SimOptions::of_seed(42);
    assert_eq!(run(&options), run(&options));
}

/// Openraft may reject batch k and accept batch k+1 in the same term. The batch chain must
/// invalidate the batches after the gap.
#[test]
fn refused_then_accepted_in_one_term() {
    if !journey_test_env::long_tests_wanted() {
        return;
    }
    let faults = Faults {
        refusals: true,
        ..Faults::NONE
    };
    for seed in 0..20 {
        run(&SimOptions {
            faults,
            ..SimOptions::of_seed(1_000 + seed)
        });
    }
}

/// A duplicate of an event in flight is acknowledged only after the original is applied. If the
/// original is lost, the retry is not reported as a duplicate.
#[test]
fn duplicate_while_speculative() {
    if !journey_test_env::long_tests_wanted() {
        return;
    }
    let faults = Faults {
        losses: true,
        refusals: true,
        ..Faults::NONE
    };
    for seed in 0..20 {
        run(&SimOptions {
            n_customers: 1,
            faults,
            ..SimOptions::of_seed(2_000 + seed)
        });
    }
}

/// A power cut drops unsynced writes to the log and the state. Afterward, the applied state matches
/// the acknowledged events, and is never ahead of the log.
#[test]
fn power_cut_and_no_state_ahead_of_the_log() {
    if !journey_test_env::long_tests_wanted() {
        return;
    }
    let faults = Faults {
        power_cuts: true,
        ..Faults::NONE
    };
    for seed in 0..20 {
        run(&SimOptions {
            faults,
            ..SimOptions::of_seed(3_000 + seed)
        });
    }
}

/// An ordered producer's events take effect in order, despite rejections, losses and crashes.
#[test]
fn ordered_events_keep_their_order() {
    if !journey_test_env::long_tests_wanted() {
        return;
    }
    let faults = Faults {
        panics: false,
        ..Faults::ALL
    };
    for seed in 0..20 {
        run(&SimOptions {
            n_customers: 2,
            faults,
            ..SimOptions::of_seed(6_000 + seed)
        });
    }
}

/// A re-elected leader decides only after all entries before its session are applied.
#[test]
fn leader_restored_with_a_tail() {
    if !journey_test_env::long_tests_wanted() {
        return;
    }
    let faults = Faults {
        leader_changes: true,
        repeats: true,
        ..Faults::NONE
    };
    for seed in 0..20 {
        run(&SimOptions {
            faults,
            ..SimOptions::of_seed(4_000 + seed)
        });
    }
}

/// Each injected policy bug is detected by the corresponding invariant.
#[test]
fn each_flaw_in_the_policies_is_found() {
    let flaws = [
        (Flaw::AnswersForgotten, "invariant consented"),
        (Flaw::ZoneForgotten, "invariant quiet_hours"),
        (Flaw::DispatchesForgotten, "invariant caps"),
    ];
    for (flaw, invariant) in flaws {
        // Not every run sends a message that violates the policy.
        let found = (7_000..7_020).find_map(|seed| {
            let options = SimOptions {
                faults: Faults::NONE,
                flaw: Some(flaw),
                ..SimOptions::of_seed(seed)
            };
            simulate(&options).err()
        });
        let found = found.unwrap_or_else(|| panic!("{flaw:?} is not found"));
        assert!(found.reason.contains(invariant), "{flaw:?}: {found}");
    }
}
