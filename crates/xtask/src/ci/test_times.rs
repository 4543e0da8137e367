//! Derives the duration of each test from the output of `cargo test`.
//!
//! On stable Rust, the test harness prints only the end of a test. But it starts the tests in the
//! order of their names, each as soon as a thread is free, so the ends also give the starts.

use std::time::Duration;

/// Returns the tests, slowest first. `lines` are those of the standard output, with their times.
pub(super) fn slowest_first(
    lines: &[(Duration, String)],
    n_threads: usize,
) -> Vec<(Duration, &str)> {
    let mut durations = Vec::new();
    for executable in lines.chunk_by(|_, (_, line)| !line.starts_with("running ")) {
        let mut ends: Vec<(&str, Duration)> = executable
            .iter()
            .filter_map(|(at, line)| Some((finished_test(line)?, *at)))
            .collect();
        let mut starts = vec![executable[0].0; n_threads];
        starts.extend(ends.iter().map(|(_, end)| end));
        ends.sort_unstable();
        let tests = ends.into_iter().zip(starts);
        durations.extend(tests.map(|((name, end), start)| (end.saturating_sub(start), name)));
    }
    durations.sort_unstable_by(|left, right| right.cmp(left));
    durations
}

fn finished_test(line: &str) -> Option<&str> {
    Some(line.strip_prefix("test ")?.split_once(" ... ")?.0)
}
