//! Reads the environment variables that configure tests, and reports the checks that a test skips.
//!
//! This crate is never part of the product. A test that does not run in full calls one of these
//! functions, so that no check is skipped silently:
//!
//! ```text
//!   missing_tool        CI installs the tool    ──► fails with CI=true, otherwise like `skip`
//!   skip                CI cannot provide it    ──► a line on stderr and in the skip report
//!   long_tests_wanted   RUN_LONG_TESTS is off   ──► `skip`; CI always sets it
//!   case_count          RUN_LONG_TESTS is off   ──► `skip`, and fewer random cases
//!   slow_tests_wanted   RUN_SLOW_TESTS is off   ──► `skip`
//!   real_data           the dataset is absent   ──► `skip`
//! ```

use std::env::var_os;
use std::fs::File;
use std::io::Write as _;
use std::path::{Path, PathBuf};

/// The variable that names the skip report. Each skip appends a line `reason<TAB>test` to that
/// file, and `cargo xtask ci` prints the file after the tests.
pub const SKIP_REPORT_VARIABLE: &str = "JOURNEY_SKIP_REPORT";
/// The variable that sets the seed of randomized tests and the first seed of the simulation.
pub const SEED_VARIABLE: &str = "JOURNEY_TEST_SEED";

/// Reports that the current test skips checks. The reason is one line and says how to run them.
///
/// # Panics
/// If the skip report cannot be written.
pub fn skip(reason: &str) {
    // The test harness names each thread after its test.
    let thread = std::thread::current();
    let test = thread.name().unwrap_or("unnamed thread");
    // The harness captures `eprintln!` and hides it for a test that passes, but not a direct write.
    drop(std::io::stderr().write_all(format!("skipped in {test}: {reason}\n").as_bytes()));
    if let Some(path) = var_os(SKIP_REPORT_VARIABLE) {
        // One write per line, so that lines of concurrent tests do not interleave.
        let line = format!("{reason}\t{test}\n");
        let report = File::options().create(true).append(true).open(path);
        report
            .and_then(|mut report| report.write_all(line.as_bytes()))
            .expect("the skip report is writable");
    }
}

/// Reports that the current test skips checks because a tool is not installed.
///
/// # Panics
/// With `CI=true`, because CI must install every tool.
pub fn missing_tool(tool: &str) {
    let reason = format!("{tool} is not installed");
    assert!(
        var_os("CI").is_none_or(|value| value != "true"),
        "{reason}, which is an error with CI=true; `.ci/install` installs the tools for tests"
    );
    skip(&reason);
}

/// Returns whether to run a test that takes more than about ten seconds, and reports a skip if not.
/// `cargo xtask ci` sets `RUN_LONG_TESTS=1`, and `RUN_SLOW_TESTS=1` includes these tests.
#[must_use]
pub fn long_tests_wanted() -> bool {
    let is_wanted = is_set("RUN_LONG_TESTS") || is_set("RUN_SLOW_TESTS");
    if !is_wanted {
        skip("the long tests need RUN_LONG_TESTS=1");
    }
    is_wanted
}

/// Without the long tests, a property test tries one case in this many. That keeps each of them
/// within a few seconds in an unoptimized build.
const CASES_DIVISOR: u32 = 6;

/// Returns how many random cases an expensive property test tries: `full` with the long tests, and
/// otherwise a part of them, which is reported as a skip.
#[must_use]
pub fn case_count(full: u32) -> u32 {
    if long_tests_wanted() {
        full
    } else {
        full.div_ceil(CASES_DIVISOR)
    }
}

fn is_set(variable: &str) -> bool {
    var_os(variable).is_some_and(|value| value == "1")
}

/// Returns whether `RUN_SLOW_TESTS=1` is set, and reports a skip if it is not. Call it outside
/// loops.
#[must_use]
pub fn slow_tests_wanted() -> bool {
    let is_wanted = is_set("RUN_SLOW_TESTS");
    if !is_wanted {
        skip("the slow checks need RUN_SLOW_TESTS=1");
    }
    is_wanted
}

/// Returns the path of a public dataset, or reports a skip if the file is absent. The datasets are
/// not in the repository, so CI cannot require them.
#[must_use]
pub fn real_data(name: &str) -> Option<PathBuf> {
    let default = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../shared/data");
    let directory = var_os("JOURNEYD_DATA").map_or(default, PathBuf::from);
    let path = directory.join(name);
    if !path.is_file() {
        skip(&format!(
            "the dataset {name} is missing; set JOURNEYD_DATA to its directory"
        ));
        return None;
    }
    Some(path)
}

/// Returns the seed of randomized tests: [`SEED_VARIABLE`], or 1 if that is not set.
///
/// # Panics
/// If [`SEED_VARIABLE`] is not a number. Ignoring it would run other seeds than the caller asked for.
#[must_use]
pub fn test_seed() -> u64 {
    let seed = var_os(SEED_VARIABLE).map_or(Ok(1), |seed| seed.to_string_lossy().parse());
    seed.expect("JOURNEY_TEST_SEED must be an unsigned integer")
}
