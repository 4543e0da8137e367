//! Checks that the tests reuse every library that `cargo run` compiled.
//!
//! Cargo compiles a library again, with everything that depends on it, if the profile or the
//! features differ. A test library easily enables a further feature of a shared dependency.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

/// Returns the violations.
pub(crate) fn check(root: &Path) -> anyhow::Result<Vec<String>> {
    let programs = libraries(root, "--edges=no-dev")?;
    let tests = libraries(root, "--workspace")?;
    let mut findings = Vec::new();
    for library in programs.difference(&tests) {
        findings.push(format!(
            "the tests enable more features than the programs' `{library}`; \
             enable them in the workspace's Cargo.toml (see `cargo tree --workspace -e features`)"
        ));
    }
    if std::fs::read_to_string(root.join("Cargo.toml"))?.contains("[profile.test") {
        findings.push("Cargo.toml has a test profile; move its settings to `profile.dev`".into());
    }
    Ok(findings)
}

/// Lists each library of a build with its version and features.
fn libraries(root: &Path, selection: &str) -> anyhow::Result<BTreeSet<String>> {
    let output = Command::new("cargo")
        .args(["tree", "--locked", "--prefix=none", "--format={p} [{f}]"])
        .arg(selection)
        .current_dir(root)
        .output()?;
    let errors = String::from_utf8_lossy(&output.stderr);
    anyhow::ensure!(output.status.success(), "`cargo tree` failed: {errors}");
    let text = String::from_utf8(output.stdout)?;
    let lines = text.lines().map(|line| line.trim_end_matches(" (*)"));
    Ok(lines.map(str::to_owned).collect())
}
