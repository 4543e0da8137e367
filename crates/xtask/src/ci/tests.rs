//! Tests of the summaries after a run.

use std::time::Duration;

use super::{skip_summary, test_times};

#[test]
fn skips_are_grouped_by_reason_and_listed_once() {
    let report = "no moto\tbucket\nno browser\tsearch\nno browser\tedit\nno browser\tsearch\n";
    let expected = "\
Skipped in whole or in part: no browser
    edit
    search
Skipped in whole or in part: no moto
    bucket
";
    assert_eq!(skip_summary(report), expected);
    assert_eq!(skip_summary(""), "");
}

#[test]
fn a_test_starts_when_a_thread_becomes_free() {
    let lines = [
        (10, "running 3 tests"),
        (12, "test b ... ok"),
        (19, "test c ... ok"),
        (70, "test a has been running for over 60 seconds"),
        (90, "test a ... FAILED"),
        (90, "test result: FAILED. 2 passed; 1 failed"),
        (95, "running 1 test"),
        (98, "test a_of_another_crate ... ok"),
    ]
    .map(|(at, line)| (Duration::from_secs(at), line.to_owned()));
    let expected = [(80, "a"), (7, "c"), (3, "a_of_another_crate"), (2, "b")]
        .map(|(seconds, name)| (Duration::from_secs(seconds), name));
    assert_eq!(test_times::slowest_first(&lines, 2), expected);
}
