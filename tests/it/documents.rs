//! The pages of `docs/` and the README hold: every example compiles as `journeyctl journey check`
//! reads it and gives what
//! the page says, what the language has is named, and the first clients run.
//!
//! The word after a fence says what a block is:
//!
//! ```text
//!   yaml            whole documents, without any problem
//!   yaml journey    fields of a journey, which the test completes
//!   yaml steps      steps of a journey, likewise
//!   yaml change-set the file of a change-set
//!   yaml wrong      refused, with what the `text` block after it says
//!   cel, jinja      one example a line, with what it gives in a comment
//!   console         commands after `$`, run against a node, with what they print
//! ```

mod clients;
mod examples;
mod language;
mod names;

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use journey_model::{Catalog, CheckReport, Diagnostic, Source, check, read_change_set};

use crate::world::{World, programs};

/// A fenced block of a page.
struct Block {
    /// `docs/journeys.md:12`.
    place: String,
    /// The words after the fence.
    words: String,
    text: String,
}

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

fn page(name: &str) -> anyhow::Result<String> {
    Ok(std::fs::read_to_string(root().join(name))?)
}

/// The README and every page of `docs/`, by name.
fn pages() -> anyhow::Result<Vec<(String, String)>> {
    let mut names = vec!["README.md".to_owned()];
    for entry in std::fs::read_dir(root().join("docs"))? {
        names.push(format!("docs/{}", entry?.file_name().display()));
    }
    names.sort();
    let read = |name: String| Ok((name.clone(), page(&name)?));
    names.into_iter().map(read).collect()
}

fn blocks(name: &str, page: &str) -> Vec<Block> {
    let mut blocks: Vec<Block> = Vec::new();
    let mut is_open = false;
    for (number, line) in (1..).zip(page.lines()) {
        match line.strip_prefix("```") {
            Some(words) if !is_open => blocks.push(Block {
                place: format!("{name}:{number}"),
                words: words.to_owned(),
                text: String::new(),
            }),
            Some(_) => {}
            None => {
                if let Some(block) = blocks.last_mut().filter(|_| is_open) {
                    block.text.push_str(line);
                    block.text.push('\n');
                }
                continue;
            }
        }
        is_open = !is_open;
    }
    assert!(!is_open, "{name} ends inside of a block");
    blocks
}

/// What stands between the blocks.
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

/// What an order carries: nobody has to ask whether it is there.
const ORDERS: &str = "---
schema: example
events: { order_placed: { order_id: text, total: double, departs_at: time } }
";

/// Fields of a journey with the fields that it lacks.
fn completed_journey(fields: &str) -> String {
    let mut journey = format!("journey: example\n{fields}");
    let names = names_of(fields);
    if !names.contains(&"entry") {
        journey.push_str("entry: [ { event: order_placed } ]\n");
    }
    if !names.contains(&"steps") {
        journey.push_str("steps: { rest: { delay: 30d } }\n");
    }
    journey + ORDERS
}

/// A journey of these steps: each can be reached, and what they send is there.
fn journey_of(steps: &str) -> anyhow::Result<String> {
    let mut journey = "journey: example\nentry: [ { event: order_placed } ]\nkey: event.properties.order_id\nsteps:\n  any:\n    split:\n".to_owned();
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
        let variants =
            ["push", "sms", "email"].map(|channel| format!("{{ channel: {channel}, body: x }}"));
        writeln!(
            journey,
            "---\ncontent: {content}\nvariants: [ {} ]",
            variants.join(", ")
        )?;
    }
    Ok(journey + ORDERS)
}

/// What is wrong with an example, if anything is.
fn problem_of(block: &Block, next: Option<&Block>) -> anyhow::Result<Option<String>> {
    let text = match block.words.as_str() {
        "yaml" => block.text.clone(),
        "yaml journey" => completed_journey(&block.text),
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

#[test]
fn the_tests_of_the_examples_pass() -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    let blocks = all_blocks()?;
    let tested = blocks
        .iter()
        .filter(|block| block.text.contains("\ntests:"));
    for (idx, block) in tested.enumerate() {
        std::fs::write(folder.path().join(format!("{idx}.yaml")), &block.text)?;
    }
    let output = programs()
        .command("journeyctl")
        .args(["journey", "test"])
        .arg(folder.path())
        .output()?;
    let stdout = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{stdout}");
    Ok(())
}

/// Text without what differs from run to run: digits, and how wide they make a column.
fn lasting(text: &str) -> Vec<String> {
    let masked = |word: &str| {
        let mut masked = word.replace(|c: char| c.is_ascii_digit(), "0");
        while masked.contains("00") {
            masked = masked.replace("00", "0");
        }
        masked
    };
    let line = |line: &str| {
        let words: Vec<String> = line.split_whitespace().map(masked).collect();
        words.join(" ")
    };
    text.lines()
        .map(line)
        .filter(|line| !line.is_empty())
        .collect()
}

/// Runs a line as a reader types it, in a folder, against a node.
fn typed(line: &str, folder: &Path, address: &str) -> anyhow::Result<String> {
    let program = programs().command("journeyctl");
    let program = Path::new(program.get_program()).display();
    let output = Command::new("timeout")
        .args(["60", "sh", "-c"])
        .arg(format!(
            "journeyctl() {{ '{program}' journeyctl \"$@\"; }}\n{line}"
        ))
        .env("JOURNEYCTL_ADDRESS", address)
        .current_dir(folder)
        .output()?;
    let said = [output.stdout, output.stderr].concat();
    Ok(String::from_utf8_lossy(&said).into_owned())
}

#[tokio::test]
async fn the_readme_prints_what_its_commands_print() -> anyhow::Result<()> {
    let world = World::start().await?;
    let blocks = blocks("README.md", &page("README.md")?);
    let journey = blocks.iter().find(|block| block.words == "yaml").unwrap();
    world.file("hello.yaml", &journey.text)?;
    let mut n_commands = 0;
    for block in blocks.iter().filter(|block| block.words == "console") {
        for told in block.text.split("$ ").skip(1) {
            let (line, told) = told.split_once('\n').unwrap();
            let said = typed(line, world.folder.path(), world.node.address())?;
            assert_eq!(
                lasting(&said),
                lasting(told),
                "{}: {line}\n{said}",
                block.place
            );
            n_commands += 1;
        }
    }
    assert!(n_commands > 3, "the README shows {n_commands} commands");
    Ok(())
}
