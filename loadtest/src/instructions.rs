//! `loadtest instructions`: counts the instructions of the main paths with Valgrind, and compares
//! them with recorded counts. Unlike durations, the counts do not depend on the machine's load.

mod paths;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, ensure};

pub(crate) use self::paths::run_all;
use self::paths::{MARKER_FUNCTION, PATHS};
use crate::arguments::InstructionsArguments;
use crate::output::say;

/// The increase in percent that counts as a regression. Two runs of one build differ far less.
const INCREASE_PERCENT_MAX: f64 = 2.0;
const FILE_HEADER: &str = "# Instructions per item in a release build for x86-64 Linux.\n\
                           # Written by `loadtest instructions --record`.\n";

/// Instructions per item, by path.
type Counts = BTreeMap<String, u64>;

pub(crate) fn run(prefix: &[OsString], arguments: &InstructionsArguments) -> anyhow::Result<()> {
    let file = &arguments.file;
    if arguments.record {
        let counts = toml::to_string(&count(prefix)?)?;
        let written = std::fs::write(file, format!("{FILE_HEADER}{counts}"));
        written.with_context(|| format!("writing {}", file.display()))?;
        return say(counts.trim_end());
    }
    let read = || anyhow::Ok(toml::from_str(&std::fs::read_to_string(file)?)?);
    let recorded: Counts = read().with_context(|| format!("reading {}", file.display()))?;
    let (table, regressions) = compare(&recorded, &count(prefix)?)?;
    say(&table)?;
    ensure!(
        regressions.is_empty(),
        "over {INCREASE_PERCENT_MAX}% more instructions than recorded: {}; fix the regression, or \
         accept it with --record",
        regressions.join(", ")
    );
    Ok(())
}

/// Runs the paths under Callgrind, which writes a numbered profile at each marker.
fn count(prefix: &[OsString]) -> anyhow::Result<Counts> {
    let directory = tempfile::tempdir().context("creating a temporary directory")?;
    let output = Command::new("valgrind")
        .args([
            "--quiet",
            "--tool=callgrind",
            "--callgrind-out-file=profile",
        ])
        .arg(format!("--dump-before={MARKER_FUNCTION}"))
        .arg(std::env::current_exe()?)
        .args(prefix)
        .arg("instruction-paths")
        .current_dir(&directory)
        .output()
        .context("running `valgrind`, which must be installed")?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "the paths failed: {errors}");
    let mut counts = Counts::new();
    for (idx, (name, n_items)) in PATHS.into_iter().enumerate() {
        // Each path follows a profile with its preparation.
        let profile = directory.path().join(format!("profile.{}", 2 * idx + 2));
        let total = total_of(&profile).with_context(|| format!("reading the profile of {name}"))?;
        counts.insert(name.to_owned(), total / u64::from(n_items));
    }
    Ok(counts)
}

fn total_of(profile: &Path) -> anyhow::Result<u64> {
    let text = std::fs::read_to_string(profile)?;
    let total = text.lines().find_map(|line| line.strip_prefix("totals: "));
    Ok(total.context("it has no total")?.parse()?)
}

/// Returns a table of both counts, and the paths that have regressed.
fn compare(recorded: &Counts, counted: &Counts) -> anyhow::Result<(String, Vec<String>)> {
    let mut lines = vec![format!(
        "{:<16}{:>10}{:>10}{:>9}",
        "PATH", "RECORDED", "NOW", "CHANGE"
    )];
    let mut regressions = Vec::new();
    for (name, now) in counted {
        let before = recorded.get(name);
        let before =
            before.with_context(|| format!("{name} has no count; add it with --record"))?;
        let percent = 100.0 * (*now as f64 / *before as f64 - 1.0);
        lines.push(format!("{name:<16}{before:>10}{now:>10}{percent:>+8.1}%"));
        regressions.extend((percent > INCREASE_PERCENT_MAX).then(|| name.clone()));
    }
    Ok((lines.join("\n"), regressions))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_increase_beyond_the_tolerance_is_a_regression() {
        let counts = |text: &str| toml::from_str::<Counts>(text).unwrap();
        let recorded = counts("event = 1000\nrow = 1000\ntimer = 1000");
        let counted = counts("event = 1019\nrow = 500\ntimer = 1021");
        let (table, regressions) = compare(&recorded, &counted).unwrap();
        assert_eq!(regressions, ["timer"]);
        assert!(
            table.contains("-50.0%") && table.contains("+2.1%"),
            "{table}"
        );
        assert!(compare(&Counts::new(), &counted).is_err());
    }

    #[test]
    fn every_path_does_its_work_and_has_a_recorded_count() {
        run_all().unwrap();
        let recorded: Counts = toml::from_str(include_str!("../instructions.toml")).unwrap();
        let mut names = PATHS.map(|(name, _)| name);
        names.sort_unstable();
        assert!(recorded.keys().eq(names), "{recorded:?}");
    }
}
