//! The whole check, step by step, each announced with the command that repeats it.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};
use std::path::Path;
use std::process::Command;

use anyhow::Context as _;
use journey_test_env::{SEED_VARIABLE, SKIP_REPORT_VARIABLE, configured_seed};

/// The test command of the README; [`crate::manual`] checks that the README says the same.
pub(crate) const TEST_COMMAND: &str = "cargo test --workspace --locked";

/// The modules of the connector kinds.
const PROVIDERS: &str = "crates/journey-delivery/src/providers";

/// Checks formatting, lints and structure, runs the tests, and lists the skipped checks.
pub(crate) fn run(root: &Path) -> anyhow::Result<()> {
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
    let missing_linters = crate::lint::run(root)?;
    step(
        root,
        "cargo clippy --workspace --all-targets --locked -- -D warnings",
    )?;
    eprintln!("==> cargo xtask tidy");
    crate::tidy(root)?;

    let report = root.join("target/skipped-tests.tsv");
    std::fs::create_dir_all(root.join("target"))?;
    let line = |linter| format!("{linter} is not installed\tcargo xtask lint\n");
    let lines: String = missing_linters.into_iter().map(line).collect();
    std::fs::write(&report, lines)?;
    let seed = configured_seed().unwrap_or_else(|| commit_seed(root));
    let environment = [
        (SEED_VARIABLE, seed.to_string().into()),
        (SKIP_REPORT_VARIABLE, report.clone().into()),
    ];
    let repeat = format!("{SEED_VARIABLE}={seed} {TEST_COMMAND}");
    eprintln!("Seeds start at {seed}. To repeat this run: {repeat}");
    // After a failure, the output must end with the failed tests.
    step_with(root, TEST_COMMAND, &environment)
        .with_context(|| format!("to repeat with the same seeds, run `{repeat}`"))?;
    eprint!("{}", skip_summary(&std::fs::read_to_string(report)?));
    Ok(())
}

/// The first eight hex digits of the commit hash, or 0 outside a Git checkout.
fn commit_seed(root: &Path) -> u64 {
    let output = Command::new("git")
        .args(["rev-parse", "HEAD"])
        .current_dir(root)
        .output();
    let hash = output.map(|output| output.stdout).unwrap_or_default();
    let hash = String::from_utf8_lossy(&hash);
    let digits = hash.get(..8).unwrap_or_default();
    u64::from_str_radix(digits, 16).unwrap_or(0)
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
    eprintln!("==> {line}");
    let mut words = line.split_whitespace();
    let program = words.next().context("an empty command line")?;
    let mut command = Command::new(program);
    for (name, _) in std::env::vars_os().filter(|(name, _)| describes_this_package(name)) {
        command.env_remove(name);
    }
    let status = command
        .args(words)
        .envs(environment.iter().cloned())
        .current_dir(root)
        .status()
        .with_context(|| format!("starting `{line}`"))?;
    anyhow::ensure!(
        status.success(),
        "`{line}` failed ({status}); run it alone to see why"
    );
    Ok(())
}

/// Cargo sets these for the program that it runs. The build script of `ring` watches them: handed
/// on, they would have most of the workspace built again after each `cargo test` by hand.
fn describes_this_package(variable: &OsStr) -> bool {
    let name = variable.to_string_lossy();
    name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_")
}

#[cfg(test)]
mod tests;
