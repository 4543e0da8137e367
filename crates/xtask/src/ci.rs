//! Runs all checks. Each step is announced with the command that repeats it.

mod install;
mod test_times;

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};
use std::io::{BufRead as _, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Instant, UNIX_EPOCH};

use anyhow::Context as _;
use journey_test_env::{SEED_VARIABLE, SKIP_REPORT_VARIABLE};

/// The test command of the README; [`crate::manual`] checks that the README says the same.
pub(crate) const TEST_COMMAND: &str = "cargo test --workspace --locked";

/// The modules of the connector kinds.
const PROVIDERS: &str = "crates/journey-delivery/src/providers";

/// How many of the slowest tests are listed: few enough to read after every run.
const SLOWEST_TESTS_LISTED: usize = 10;

/// Keeps every `debug_assert!` and overflow check, but omits the standard library's checks of unsafe
/// code, which our crates forbid. Stable Rust has no flag for these checks alone.
const RUSTFLAGS: &str = "-C debug-assertions=off -C overflow-checks=on \
    --cfg debug_assertions -A explicit_builtin_cfgs_in_flags";

type Phase = fn(&Path) -> anyhow::Result<()>;

/// The phases of a run, the fast ones first. The last one replaces the build of the long tests.
const PHASES: [(&str, Phase); 7] = [
    ("formatting", check_formatting),
    ("Python and JavaScript linters", crate::lint::run),
    ("tidy", crate::tidy),
    ("install command", install::check),
    ("clippy and compiling", compile),
    ("running the tests", run_tests),
    ("clippy without the long tests", compile_short_tests),
];

/// Runs the phases, and prints the minutes of each. After a failure, the output ends with its cause.
pub(crate) fn run(root: &Path) -> anyhow::Result<()> {
    let mut summary = String::from("Minutes of each phase:\n");
    for (name, phase) in PHASES {
        let start = now();
        phase(root)?;
        let minutes = start.elapsed().as_secs_f64() / 60.0;
        eprintln!("==> {name}: {minutes:.1} minutes");
        summary.push_str(&format!("{minutes:8.1}  {name}\n"));
    }
    eprint!("{summary}");
    Ok(())
}

#[expect(clippy::disallowed_methods, reason = "this crate has no node's clock")]
fn now() -> Instant {
    Instant::now()
}

fn check_formatting(root: &Path) -> anyhow::Result<()> {
    step(root, "cargo fmt --all --check")?;
    // `cargo fmt` does not find modules that a macro declares.
    for entry in std::fs::read_dir(root.join(PROVIDERS))? {
        let file = entry?.file_name();
        if Path::new(&file).extension().is_some_and(|it| it == "rs") {
            let command = format!(
                "rustfmt --edition 2024 --check {PROVIDERS}/{}",
                file.display()
            );
            step(root, &command)?;
        }
    }
    Ok(())
}

/// The environment in which Cargo compiles our crates with clippy. A separate `cargo clippy` would
/// check every crate and dependency a second time.
fn with_clippy(root: &Path, long_tests: &str) -> [(&'static str, OsString); 3] {
    [
        ("RUSTC_WORKSPACE_WRAPPER", root.join(".ci/rustc").into()),
        ("RUSTFLAGS", RUSTFLAGS.into()),
        ("RUN_LONG_TESTS", long_tests.into()),
    ]
}

fn compile(root: &Path) -> anyhow::Result<()> {
    let line = "cargo build --workspace --all-targets --locked";
    step_with(root, line, &with_clippy(root, "1"))
}

/// The variable selects the modules of the end-to-end tests, and both selections must compile.
fn compile_short_tests(root: &Path) -> anyhow::Result<()> {
    let line = "cargo build --workspace --test it --locked";
    step_with(root, line, &with_clippy(root, "0"))
}

/// Runs the README's test command, and lists the skipped checks and the slowest tests.
fn run_tests(root: &Path) -> anyhow::Result<()> {
    let report = root.join("target/skipped-tests.tsv");
    std::fs::write(&report, "")?;
    let n_threads = match std::env::var_os("RUST_TEST_THREADS") {
        Some(number) => number.to_string_lossy().parse()?,
        None => std::thread::available_parallelism()?.get(),
    };
    let mut tests = command(root, TEST_COMMAND)?
        .envs(with_clippy(root, "1"))
        .env(SKIP_REPORT_VARIABLE, &report)
        .stdout(Stdio::piped())
        .spawn()?;
    let (start, mut lines) = (now(), Vec::new());
    for line in BufReader::new(tests.stdout.take().context("no output")?).split(b'\n') {
        let line = String::from_utf8_lossy(&line?).into_owned();
        eprintln!("{line}");
        lines.push((start.elapsed(), line));
    }
    anyhow::ensure!(
        tests.wait()?.success(),
        "tests failed; to repeat them, run `RUN_LONG_TESTS=1 {TEST_COMMAND}`"
    );
    eprint!("{}", skip_summary(&std::fs::read_to_string(report)?));
    eprintln!("Seconds of the slowest tests:");
    let durations = test_times::slowest_first(&lines, n_threads);
    for (duration, name) in durations.iter().take(SLOWEST_TESTS_LISTED) {
        eprintln!("{:8}  {name}", duration.as_secs());
    }
    Ok(())
}

/// Runs all tests with another seed than the fixed one. The default is the current time.
pub(crate) fn try_seed(root: &Path, seed: Option<u64>) -> anyhow::Result<()> {
    let seed = match seed {
        Some(seed) => seed,
        None => UNIX_EPOCH.elapsed()?.as_secs(),
    };
    let environment = [
        (SEED_VARIABLE, seed.to_string().into()),
        ("PROPTEST_RNG_SEED", seed.to_string().into()),
        ("RUN_LONG_TESTS", "1".into()),
    ];
    let repeat = format!("To repeat this run: cargo xtask seeds {seed}");
    eprintln!("{repeat}");
    let line = format!("{TEST_COMMAND} --no-fail-fast");
    step_with(root, &line, &environment).context(repeat)
}

/// Groups the lines of a skip report by reason.
fn skip_summary(report: &str) -> String {
    let mut tests_by_reason: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for (reason, test) in report.lines().filter_map(|line| line.split_once('\t')) {
        tests_by_reason.entry(reason).or_default().insert(test);
    }
    let mut summary = String::new();
    for (reason, tests) in tests_by_reason {
        summary.push_str(&format!("Skipped in whole or in part: {reason}\n"));
        summary.extend(tests.iter().map(|test| format!("    {test}\n")));
    }
    summary
}

/// Runs the simulator as the tests build it: with overflow checks and debug assertions, and there
/// without a long wait.
pub(crate) fn sim(root: &Path, arguments: &[String]) -> anyhow::Result<()> {
    run_package(root, "journey-sim", arguments)
}

/// Runs the fuzzer likewise.
pub(crate) fn fuzz(root: &Path, arguments: &[String]) -> anyhow::Result<()> {
    run_package(root, "journey-fuzz", arguments)
}

fn run_package(root: &Path, package: &str, arguments: &[String]) -> anyhow::Result<()> {
    let mut line = format!("cargo run --quiet --package {package} --");
    for argument in arguments {
        line.push(' ');
        line.push_str(argument);
    }
    step(root, &line)
}

pub(crate) fn step(root: &Path, line: &str) -> anyhow::Result<()> {
    step_with(root, line, &[])
}

/// A step with these variables in its environment.
pub(crate) fn step_with(
    root: &Path,
    line: &str,
    environment: &[(&str, OsString)],
) -> anyhow::Result<()> {
    let status = command(root, line)?
        .envs(environment.iter().cloned())
        .status()
        .with_context(|| format!("starting `{line}`"))?;
    anyhow::ensure!(
        status.success(),
        "`{line}` failed ({status}); run it alone to see why"
    );
    Ok(())
}

/// Announces a command line and prepares its process.
fn command(root: &Path, line: &str) -> anyhow::Result<Command> {
    eprintln!("==> {line}");
    let mut words = line.split_whitespace();
    let mut command = Command::new(words.next().context("an empty command line")?);
    for (name, _) in std::env::vars_os().filter(|(name, _)| describes_this_package(name)) {
        command.env_remove(name);
    }
    command.args(words).current_dir(root);
    Ok(command)
}

/// Cargo sets these for the program that it runs. The build script of `ring` watches them: handed
/// on, they would have most of the workspace built again after each `cargo test` by hand.
fn describes_this_package(variable: &OsStr) -> bool {
    let name = variable.to_string_lossy();
    name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_")
}

#[cfg(test)]
mod tests;
