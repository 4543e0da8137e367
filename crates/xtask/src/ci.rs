//! The whole check, step by step, each announced with the command that repeats it.

use std::ffi::{OsStr, OsString};
use std::path::Path;
use std::process::Command;

use anyhow::Context as _;

/// The test command of the README; [`crate::manual`] checks that the README says the same.
pub(crate) const TEST_COMMAND: &str = "cargo test --workspace --locked";

/// Formatting, lints, tidy, tests.
pub(crate) fn run(root: &Path) -> anyhow::Result<()> {
    step(root, "cargo fmt --all --check")?;
    step(
        root,
        "cargo clippy --workspace --all-targets --locked -- -D warnings",
    )?;
    eprintln!("==> cargo xtask tidy");
    crate::tidy(root)?;
    step(root, TEST_COMMAND)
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
