//! Tests of the manual: `docs/` and the Markdown files at the top of the repository.
//!
//! The words after a code fence select how a block is tested:
//!
//! ```text
//!   yaml            complete documents, which must have no errors or warnings
//!   yaml journey    fields of a journey, which the test completes
//!   yaml steps      steps of a journey, which the test completes
//!   yaml policy     fields of a policy, which the test completes
//!   yaml change-set a change set
//!   yaml wrong      an invalid file; the `text` block after it has the expected report
//!   cel, jinja      one example per line, with the expected result in a comment
//!   console         commands after `$ ` with their output; see `walkthroughs`
//! ```
//!
//! A trailing `title="NAME"` names the file that the reader saves the block as.

mod clients;
mod examples;
mod language;
mod links;
mod names;
mod style;
mod walkthroughs;

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};

use journey_model::{Catalog, CheckReport, Diagnostic, Source, check, read_change_set};
use tests::{Block, blocks, fence};

use crate::world::programs;

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

fn page(name: &str) -> anyhow::Result<String> {
    Ok(std::fs::read_to_string(root().join(name))?)
}

/// Adds the Markdown files in a directory, as paths from the root of the repository.
fn find_pages(directory: &Path, names: &mut Vec<String>) -> anyhow::Result<()> {
    for entry in std::fs::read_dir(root().join(directory))? {
        let entry = entry?;
        let path = directory.join(entry.file_name());
        if entry.file_type()?.is_dir() && path.starts_with("docs") {
            find_pages(&path, names)?;
        } else if path.extension().is_some_and(|extension| extension == "md") {
            names.push(path.display().to_string());
        }
    }
    Ok(())
}

/// The path and text of each top-level Markdown file and of each page below `docs/`.
fn pages() -> anyhow::Result<Vec<(String, String)>> {
    let mut names = Vec::new();
    find_pages(Path::new(""), &mut names)?;
    names.sort();
    let read = |name: String| Ok((name.clone(), page(&name)?));
    names.into_iter().map(read).collect()
}

/// The text between the blocks.
fn prose_of(page: &str) -> impl Iterator<Item = &str> {
    page.split("```").step_by(2)
}

fn all_blocks() -> anyhow::Result<Vec<Block>> {
    let pages = pages()?;
    let blocks = pages.iter().flat_map(|(name, page)| blocks(name, page));
    Ok(blocks.collect())
}

fn checked(name: &str, text: &str) -> CheckReport {
    check(&[Source::new(name, text)], &Catalog::default())
}

/// The names at the start of a line: those of steps or fields.
fn names_of(fragment: &str) -> Vec<&str> {
    let named = |line: &'_ str| line.starts_with(|c: char| c.is_ascii_lowercase());
    let lines = fragment.lines().filter(|line| named(line));
    lines
        .filter_map(|line| Some(line.split_once(':')?.0))
        .collect()
}

/// Declares the properties of an order, so that examples can read them without a default.
const ORDERS: &str = "---
schema: example
events: { order_placed: { order_id: text, total: double, departs_at: time } }
";

/// Completes a fragment of journey fields to a valid journey.
fn completed_journey(fields: &str) -> String {
    let mut journey = "journey: example\n".to_owned();
    let names = names_of(fields);
    if !names.contains(&"entry") {
        journey.push_str("entry: [ { event: order_placed } ]\n");
    }
    if !names.contains(&"steps") {
        journey.push_str("steps: { rest: { delay: 30d } }\n");
    }
    journey + fields + ORDERS
}

/// Builds a journey in which each of the steps is reachable and has its content.
fn journey_of(steps: &str) -> anyhow::Result<String> {
    let mut journey = "journey: example\npolicy: { purpose: service }\nentry: [ { event: order_placed } ]\nkey: event.properties.order_id\nsteps:\n  any:\n    split:\n".to_owned();
    for name in names_of(steps) {
        writeln!(
            journey,
            "      - {{ when: now.getDate() == 1, next: {name} }}"
        )?;
    }
    for line in steps.lines() {
        writeln!(journey, "  {line}")?;
    }
    let contents = steps.split("content: ").skip(1);
    let mut contents: Vec<&str> = contents
        .filter_map(|rest| rest.split([',', ' ']).next())
        .collect();
    contents.sort_unstable();
    contents.dedup();
    for content in contents {
        let variants = ["push", "sms", "email", "in_app"]
            .map(|channel| format!("{{ channel: {channel}, body: x }}"));
        writeln!(
            journey,
            "---\ncontent: {content}\nvariants: [ {} ]",
            variants.join(", ")
        )?;
    }
    Ok(journey + ORDERS)
}

/// Describes the problem with an example, if it has one.
fn problem_of(block: &Block, next: Option<&Block>) -> anyhow::Result<Option<String>> {
    let text = match block.words.as_str() {
        "yaml" => block.text.clone(),
        "yaml journey" => completed_journey(&block.text),
        "yaml policy" => format!("policy: example\n{}", block.text),
        "yaml steps" => journey_of(&block.text)?,
        "yaml change-set" => {
            let problems = read_change_set(&Source::new("set.yaml", block.text.as_str())).err();
            return Ok(problems.map(|all| all.iter().map(Diagnostic::render).collect()));
        }
        "yaml wrong" => {
            let told = next.filter(|next| next.words == "text");
            let told = told.map_or("", |told| told.text.trim_end());
            let file = told
                .split(" --> ")
                .nth(1)
                .and_then(|rest| rest.split(':').next());
            let report = checked(file.unwrap_or("wrong.yaml"), &block.text);
            let is_refused = !report.is_publishable();
            let found: String = report.diagnostics.iter().map(Diagnostic::render).collect();
            let is_told = is_refused && found.trim_end() == told;
            return Ok(
                (!is_told).then(|| format!("the page says\n{told}\nand `check` says\n{found}"))
            );
        }
        words if words.starts_with("yaml") => return Ok(Some(format!("no test knows `{words}`"))),
        _ => return Ok(None),
    };
    let report = checked("example.yaml", &text);
    Ok((!report.diagnostics.is_empty()).then(|| report.render()))
}

#[test]
fn every_document_on_the_pages_compiles() -> anyhow::Result<()> {
    let blocks = all_blocks()?;
    let mut problems = String::new();
    for (idx, block) in blocks.iter().enumerate() {
        if let Some(problem) = problem_of(block, blocks.get(idx + 1))? {
            writeln!(problems, "{}\n{problem}", block.place)?;
        }
    }
    assert!(problems.is_empty(), "{problems}");
    Ok(())
}

/// A reader who follows several pages publishes their examples to one cluster.
#[test]
fn the_examples_of_all_pages_can_be_published_together() -> anyhow::Result<()> {
    let mut blocks = all_blocks()?;
    blocks.retain(|block| block.words == "yaml");
    // Publishing a document replaces an earlier one with the same id.
    let mut places = BTreeMap::new();
    for block in &blocks {
        for document in checked(&block.place, &block.text).documents {
            let name = format!("{}: {}", document.kind, document.id);
            if let Some(first) = places.insert(name.clone(), &block.place) {
                anyhow::bail!("{first} and {} both define `{name}`", block.place);
            }
        }
    }
    assert!(places.len() > 50, "only {} were found", places.len());
    let source = |block: &Block| Source::new(block.place.as_str(), block.text.as_str());
    let sources: Vec<Source> = blocks.iter().map(source).collect();
    let report = check(&sources, &Catalog::default());
    assert!(report.is_publishable(), "{}", report.render());
    Ok(())
}

#[test]
fn the_tests_of_the_examples_pass() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let blocks = all_blocks()?;
    let tested: Vec<&Block> = blocks
        .iter()
        .filter(|block| block.words == "yaml" && block.text.contains("\ntests:"))
        .collect();
    assert!(tested.len() > 3, "only {} have tests", tested.len());
    // Each example runs alone: the policy of one must not apply to another.
    for block in tested {
        let path = directory.path().join("example.yaml");
        std::fs::write(&path, &block.text)?;
        let output = programs()
            .command("journeyctl")
            .args(["journey", "test"])
            .arg(path)
            .output()?;
        assert!(output.status.success(), "{}: {output:?}", block.place);
    }
    Ok(())
}
