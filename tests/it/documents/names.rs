//! Everything that the pages refer to exists: commands and their flags, metrics and tests.

use std::fmt::Write as _;
use std::path::Path;

use super::{all_blocks, page, pages, prose_of, root};
use crate::world::programs;

/// The command lines of all pages.
fn commands() -> anyhow::Result<Vec<String>> {
    let blocks = all_blocks()?;
    let shown = blocks
        .iter()
        .filter(|block| ["sh", "console", "text"].contains(&&*block.words));
    let mut lines: Vec<String> = Vec::new();
    for block in shown {
        let joined = block.text.replace("\\\n", " ");
        lines.extend(joined.lines().map(str::to_owned));
    }
    for (_, page) in pages()? {
        let inline = prose_of(&page).flat_map(|prose| prose.split('`').skip(1).step_by(2));
        lines.extend(inline.map(str::to_owned));
    }
    let commands = lines
        .iter()
        .flat_map(|line| line.split([';', '#', '>', '|']));
    Ok(commands.map(|command| command.trim().to_owned()).collect())
}

/// The program of a command line and what it is given: `journeyctl …`, or `cargo run --release
/// --bin journeyctl -- …`.
fn program_of(command: &str) -> Option<(&str, &str)> {
    let command = command.trim_start_matches("$ ");
    let started = command
        .split_once("--bin ")
        .filter(|(cargo, _)| cargo.starts_with("cargo run"));
    let (program, arguments) = started.map_or(command, |(_, rest)| rest).split_once(' ')?;
    let is_ours = ["journeyctl", "journeyd", "loadtest"].contains(&program);
    is_ours.then(|| (program, arguments.trim_start_matches("-- ")))
}

/// Splits arguments at spaces, except within quotes.
fn words_of(arguments: &str) -> impl Iterator<Item = &str> {
    let mut quote = None;
    let words = arguments.split(move |c| {
        if quote == Some(c) {
            quote = None;
        } else if quote.is_none() && "'\"".contains(c) {
            quote = Some(c);
        }
        c == ' ' && quote.is_none()
    });
    words.filter(|word| !word.is_empty())
}

/// An entry of the audit chain as people note it.
const NOTED: &str = "120:0000000000000000000000000000000000000000000000000000000000000000";

#[test]
fn every_command_on_the_pages_can_be_typed() -> anyhow::Result<()> {
    let mut wrong = String::new();
    let mut n_commands = 0;
    for command in commands()? {
        let Some((program, arguments)) = program_of(&command) else {
            continue;
        };
        let given = words_of(arguments).map(|word| match word {
            "NODE" | "N" | "PARTITION" => "1",
            "NUMBER:DIGEST" => NOTED,
            word => word.trim_matches(['\'', '"', '…']),
        });
        // With `--help` nothing happens, and what cannot be typed is refused all the same.
        let output = programs()
            .command(program)
            .args(given)
            .arg("--help")
            .output()?;
        if !output.status.success() {
            writeln!(
                wrong,
                "{command}\n{}",
                String::from_utf8_lossy(&output.stderr)
            )?;
        }
        n_commands += 1;
    }
    assert!(n_commands > 40, "only {n_commands} commands were found");
    assert!(wrong.is_empty(), "{wrong}");
    Ok(())
}

#[test]
fn the_metrics_on_the_pages_are_exported() -> anyhow::Result<()> {
    let sources = [
        "cluster/src/metric_names.rs",
        "crates/journey-node/src/metric_names.rs",
        // The types of stream records have the same prefix.
        "crates/journey-archive/src/stream.rs",
    ];
    let exported = sources
        .map(page)
        .into_iter()
        .collect::<anyhow::Result<String>>()?;
    for (name, page) in pages()? {
        for metric in page.split('`').filter(|code| code.starts_with("journey_")) {
            let metric = metric.split([' ', '{', ':']).next().unwrap_or_default();
            assert!(
                exported.contains(&format!("\"{metric}\"")),
                "{name} names `{metric}`"
            );
        }
    }
    Ok(())
}

/// Every Rust file below a directory in one text.
fn sources_of(directory: &Path, sources: &mut String) -> anyhow::Result<()> {
    for entry in std::fs::read_dir(directory)? {
        let path = entry?.path();
        if path.is_dir() && !path.ends_with("target") {
            sources_of(&path, sources)?;
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            sources.push_str(&std::fs::read_to_string(&path)?);
        }
    }
    Ok(())
}

#[test]
fn the_tests_behind_each_promise_are_there() -> anyhow::Result<()> {
    const PROMISES: &str = "docs/internals/testing.md";
    let mut sources = String::new();
    sources_of(&root().join("tests"), &mut sources)?;
    sources_of(&root().join("crates"), &mut sources)?;
    let page = page(PROMISES)?;
    let tests = page.split('`').skip(1).step_by(2);
    let is_test = |it: &&str| it.matches('_').count() > 3 && !it.starts_with("sh\n");
    let tests: Vec<&str> = tests.filter(is_test).collect();
    assert!(tests.len() > 10, "{PROMISES} names only {tests:?}");
    let missing: Vec<&str> = tests
        .into_iter()
        .filter(|name| !sources.contains(&format!("fn {name}(")))
        .collect();
    assert!(missing.is_empty(), "{PROMISES} names {missing:?}");
    Ok(())
}
