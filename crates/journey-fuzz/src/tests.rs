//! Every target for a moment, every kept input, and the machinery itself.

use std::time::Duration;

use crate::draw::Draw;
use crate::fuzzer::{Limits, fuzz, run_guarded};
use crate::minimise::minimise;
use crate::mutation::Mutator;
use crate::target::Target;
use crate::{corpus, targets};

/// Short in an ordinary run, ten minutes a target in a long one.
fn limits() -> Limits {
    if journey_test_env::slow_tests_wanted() {
        Limits {
            time_max: Duration::from_secs(600),
            n_runs_max: u64::MAX,
        }
    } else {
        Limits {
            time_max: Duration::from_secs(30),
            n_runs_max: 250,
        }
    }
}

fn survives(name: &str) {
    survives_within(name, limits());
}

/// For targets with large inputs: all seeds, however long they take, and a few mutations.
fn survives_its_seeds(target: &str) {
    let mut limits = limits();
    if limits.n_runs_max < u64::MAX {
        let all = targets::all();
        let seeds = all.iter().find(|it| it.name() == target).unwrap().seeds();
        limits.n_runs_max = seeds.len() as u64 + 10;
        limits.time_max = Duration::MAX;
    }
    survives_within(target, limits);
}

fn survives_within(name: &str, limits: Limits) {
    let targets = targets::all();
    let target = targets.iter().find(|target| target.name() == name).unwrap();
    for (file, input) in corpus::kept(name).unwrap() {
        // Shown when it panics.
        println!("{name}: kept input {file}");
        target.run(&input);
    }
    match fuzz(target.as_ref(), 7, limits).unwrap() {
        Ok(report) => println!("{report}"),
        Err(finding) => panic!("{finding}"),
    }
}

#[test]
fn yaml_documents_never_break_check() {
    survives("yaml");
}

#[test]
fn expressions_never_break_the_compiler() {
    survives("cel");
}

#[test]
fn event_lines_never_break_the_reader() {
    survives("event-line");
}

#[test]
fn tables_never_break_the_readers() {
    survives("table");
}

#[test]
fn templates_never_break_check_and_rendering() {
    survives("template");
}

#[test]
fn long_chains_stay_within_the_stack_and_the_memory_cap() {
    survives_its_seeds("chains");
}

#[test]
fn large_products_stay_within_the_memory_cap() {
    survives_its_seeds("products");
}

#[test]
fn mails_never_break_the_reader_of_reports() {
    survives("mail-report");
}

#[test]
fn requests_never_break_the_server() {
    survives("protobuf");
}

#[test]
fn log_recovery_never_loses_or_makes_up_an_entry() {
    if !journey_test_env::long_tests_wanted() {
        return;
    }
    survives("log-recovery");
}

#[test]
fn every_target_is_run_above() {
    let names: Vec<_> = targets::all().iter().map(|target| target.name()).collect();
    assert_eq!(
        names,
        [
            "yaml",
            "cel",
            "event-line",
            "table",
            "template",
            "protobuf",
            "log-recovery",
            "mail-report",
            "chains",
            "products",
        ]
    );
}

/// Panics on inputs that hold a word.
struct Picky;

impl Target for Picky {
    fn name(&self) -> &'static str {
        "picky"
    }

    fn about(&self) -> &'static str {
        "a target with a bug"
    }

    fn seeds(&self) -> Vec<Vec<u8>> {
        vec![b"a long and harmless beginning, with more behind it".to_vec()]
    }

    fn dictionary(&self) -> &'static [&'static str] {
        &["bug"]
    }

    fn run(&self, input: &[u8]) -> u64 {
        assert!(!input.windows(3).any(|word| word == b"bug"), "found it");
        if input == b"large" {
            std::hint::black_box(Vec::<u8>::with_capacity(65 << 20));
        }
        input.len() as u64
    }
}

#[test]
fn an_input_above_the_memory_cap_is_a_failure() {
    assert_eq!(run_guarded(&Picky, b"small"), Ok(5));
    assert_eq!(
        run_guarded(&Picky, b"large").unwrap_err(),
        "it allocated 65 MiB"
    );
}

#[test]
fn bug_is_found_made_small_and_told_with_its_seed() {
    let limits = Limits {
        time_max: Duration::from_secs(60),
        n_runs_max: 10_000,
    };
    let finding = fuzz(&Picky, 3, limits).unwrap().unwrap_err();
    assert_eq!(finding.input, b"bug");
    let told = finding.to_string();
    assert!(told.contains("--seed 3: it panicked: found it"), "{told}");
}

#[test]
fn same_seed_makes_the_same_inputs() {
    let corpus = [b"one".to_vec(), b"another".to_vec()];
    let mutator = Mutator {
        corpus: &corpus,
        dictionary: &["word"],
        size_bytes_max: 64,
    };
    let draw = |seed| -> Vec<Vec<u8>> {
        let mut draw = Draw::new(seed);
        (0..50).map(|_| mutator.make(&mut draw)).collect()
    };
    assert_eq!(draw(5), draw(5));
    assert_ne!(draw(5), draw(6));
    assert!(draw(5).iter().all(|input| input.len() <= 64));
}

#[test]
fn minimised_input_still_fails() {
    let input = b"xxxx(yyyy)zzzz";
    let smallest = minimise(input, |input| {
        input.contains(&b'(') && input.contains(&b')')
    });
    assert_eq!(smallest, b"()");
}
