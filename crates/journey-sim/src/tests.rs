//! Runs the simulation as an ordinary test, including the named seeds that one node can reproduce.

use std::collections::BTreeMap;
use std::ops::Range;

use crate::{Fate, Faults, Flaw, SessionEnd, SimOptions, Summary, simulate};

const N_SEEDS: u64 = 100;
const N_SEEDS_SLOW: u64 = 200;

fn run(options: &SimOptions) -> Summary {
    simulate(options).unwrap_or_else(|violation| panic!("{violation}"))
}

/// `cargo xtask ci` derives the first seed from the commit, so that each commit tries new runs.
fn first_seed() -> u64 {
    journey_test_env::configured_seed().unwrap_or(0)
}

/// Runs half of the seeds on each of two threads, so that no core is idle if this test is the last.
fn run_all_seeds() -> Vec<Summary> {
    let is_slow = journey_test_env::slow_tests_wanted();
    let n_seeds = if is_slow { N_SEEDS_SLOW } else { N_SEEDS };
    let first = first_seed();
    let (middle, end) = (first + n_seeds / 2, first + n_seeds);
    println!("JOURNEY_TEST_SEED={first}: seeds {first}..{end}");
    let half = |seeds: Range<u64>| {
        let summaries = seeds.map(|seed| run(&SimOptions::of_seed(seed)));
        summaries.collect::<Vec<_>>()
    };
    std::thread::scope(|scope| {
        let later = scope.spawn(|| half(middle..end));
        let mut summaries = half(first..middle);
        summaries.extend(later.join().expect("a seed failed; see the panic above"));
        summaries
    })
}

#[test]
fn all_seeds_keep_every_promise_and_every_fault_happens() {
    if !journey_test_env::long_tests_wanted() {
        return;
    }
    let mut faults: BTreeMap<&str, u64> = BTreeMap::new();
    let (mut n_accepted, mut n_dispatches, mut n_timers_fired) = (0, 0, 0);
    let (mut n_enrolled, mut n_work_done) = (0, 0);
    let mut held_back: BTreeMap<String, u64> = BTreeMap::new();
    for summary in run_all_seeds() {
        for (fault, n) in summary.faults {
            *faults.entry(fault).or_insert(0) += n;
        }
        n_accepted += summary.n_accepted;
        n_dispatches += summary.n_dispatches;
        n_timers_fired += summary.n_timers_fired;
        n_enrolled += summary.n_enrolled;
        n_work_done += summary.n_work_done;
        for (reason, n) in summary.held_back {
            *held_back.entry(reason).or_insert(0) += n;
        }
    }
    for fault in [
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
    ] {
        assert!(
            faults.get(fault).is_some_and(|n| *n > 0),
            "{fault} never happened: {faults:?}"
        );
    }
    for reason in [
        "no_consent",
        "quiet_hours",
        "quiet_hours once more",
        "cap_reached: pushes",
        "cap_reached: letters",
    ] {
        assert!(
            held_back.contains_key(reason),
            "no message was held back with {reason}: {held_back:?}"
        );
    }
    assert!(
        n_accepted > 1_000 && n_dispatches > 100 && n_timers_fired > 100,
        "the runs do too little"
    );
    assert!(
        n_enrolled > 100 && n_work_done > 100,
        "{n_enrolled} enroll calls and {n_work_done} answers are too few"
    );
}

/// The session may end at any point whatever: with every proposal, in every way, and before every
/// input of the core.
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
    // Short runs that do much, and one in which a command that panicked lies until it expires.
    for seed in [5_003, 5_004, 5_009, 5_016] {
        let at_proposal = |fate| move |n| SessionEnd::Proposal(n, fate);
        for fate in fates {
            n_points += end_at_each_point(at_proposal(fate), |end| script(seed, Some(end)));
        }
        n_points += end_at_each_point(SessionEnd::BeforeInput, |end| script(seed, Some(end)));
        let faults = run(&script(seed, None)).faults;
        n_on_head += faults.get("turn on a head in flight").copied().unwrap_or(0);
    }
    assert!(n_points > 300 && n_on_head > 0, "{n_points} {n_on_head}");
}

/// Runs a script once for each point until it has no more of them; answers how many there were.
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

/// Openraft may refuse batch k and accept batch k+1 in the same term: the chain voids what follows
/// the gap.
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

/// A duplicate that arrives while its first is in flight is answered only after that is applied; a
/// lost first leaves no duplicate behind.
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

/// A power cut drops what was not synced in log and state; acknowledged events and applied state
/// agree afterwards, and no state lies ahead of the log.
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

/// What a producer sends in order takes effect in order, whatever is refused, lost, or cut off in
/// between.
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

/// A leader that comes back decides only after everything before its session is applied.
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

/// Each rule of the policies, when it is not kept, is found by its own name.
#[test]
fn each_flaw_in_the_policies_is_found() {
    let flaws = [
        (Flaw::AnswersForgotten, "nothing is said without consent"),
        (Flaw::ZoneForgotten, "nothing is said in quiet hours"),
        (Flaw::DispatchesForgotten, "no cap is exceeded"),
    ];
    for (flaw, invariant) in flaws {
        // Not in every run does a message come when it should not.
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
