//! Each one-line `cel` and `jinja` example returns the result in its comment, for the example
//! customer of the expressions page.

use std::fmt::Write as _;

use crate::world::{World, programs, write_file};

use super::{Block, all_blocks, blocks, page};

const EXPRESSIONS_PAGE: &str = "docs/language/expressions.md";

/// What the examples look at, beside the customer and her events.
const WELCOME: &str = "\
---
journey: welcome
entry: [ { event: signed_up } ]
steps: { rest: { delay: 30d } }
";

struct Example {
    source: String,
    gives: String,
}

/// The lines of all blocks of that kind.
fn examples(blocks: &[Block], words: &str, comment: [&str; 2]) -> Vec<Example> {
    let blocks = blocks.iter().filter(|block| block.words == words);
    let lines = blocks.flat_map(|block| block.text.lines().map(|line| (line, &block.place)));
    let examples = lines.map(|(line, place)| {
        let (source, gives) = line
            .rsplit_once(comment[0])
            .unwrap_or_else(|| panic!("{place}: `{line}` does not say what it gives"));
        Example {
            source: source.trim_end().to_owned(),
            gives: gives.trim_end_matches(comment[1]).trim().to_owned(),
        }
    });
    examples.collect()
}

/// The events of the example customer, one per line.
fn events() -> anyhow::Result<String> {
    let mut blocks = blocks(EXPRESSIONS_PAGE, &page(EXPRESSIONS_PAGE)?).into_iter();
    let events = blocks.find(|block| block.words == "json");
    Ok(events.expect("the page has a `json` block").text)
}

#[test]
fn expressions_give_what_the_page_says() -> anyhow::Result<()> {
    let blocks = all_blocks()?;
    let examples = examples(&blocks, "cel", ["//", ""]);
    assert!(examples.len() > 40, "only {} were found", examples.len());
    let mut journey = "journey: example\nentry: [ { event: signed_up } ]\nkey: event.properties.plan\nsteps: { rest: { delay: 30d } }\ngoals:\n".to_owned();
    for (idx, Example { source, gives }) in examples.iter().enumerate() {
        let condition = serde_json::to_string(&format!("({source}) == {gives}"))?;
        writeln!(
            journey,
            "  - {{ id: g{idx}, event: purchase, match_key: false, where: {condition} }}"
        )?;
    }
    let directory = tempfile::tempdir()?;
    let journeys = write_file(
        directory.path(),
        "example.yaml",
        &format!("{journey}{WELCOME}"),
    )?;
    let events = write_file(directory.path(), "events.jsonl", &events()?)?;
    let output = programs()
        .command("journeyctl")
        .args([
            "simulate",
            "-o",
            "json",
            "--journeys",
            &journeys,
            "--events",
            &events,
        ])
        .output()?;
    assert!(output.status.success(), "{output:?}");
    let report: serde_json::Value = serde_json::from_slice(&output.stdout)?;
    let reached = &report["journeys"]["example"]["goals"];
    let wrong = (0..).zip(&examples);
    let wrong = wrong.filter(|(idx, _)| reached[format!("g{idx}")] != 1);
    let wrong: Vec<String> = wrong
        .map(|(_, example)| format!("{} does not give {}", example.source, example.gives))
        .collect();
    assert!(wrong.is_empty(), "\n{}", wrong.join("\n"));
    Ok(())
}

#[tokio::test]
async fn templates_write_what_the_page_says() -> anyhow::Result<()> {
    let blocks = all_blocks()?;
    let examples = examples(&blocks, "jinja", ["{#", "#}"]);
    assert!(examples.len() > 10, "only {} were found", examples.len());
    let templates: Vec<&str> = examples
        .iter()
        .map(|example| example.source.as_str())
        .collect();
    let body = serde_json::to_string(&templates.join("\n"))?;
    let world = World::with_journeys(&format!(
        "journey: example\npolicy: {{ purpose: service }}\nentry: [ {{ event: signed_up, max_age: 3650d }} ]\nsteps: {{ say: {{ message: {{ content: all, channels: [push] }} }} }}\n---\ncontent: all\nvariants: [ {{ channel: push, locale: de, body: {body} }} ]\n"
    ))
    .await?;
    let events = world.file("events.jsonl", &events()?)?;
    world.ctl.json(&["ingest", &events])?;
    let effect = world.ctl.json(&["worker", "--limit", "1"])?;
    let written = effect["rendered"]["body"].as_str().unwrap_or_default();
    let written: Vec<&str> = written.lines().map(str::trim).collect();
    let told: Vec<&str> = examples
        .iter()
        .map(|example| example.gives.as_str())
        .collect();
    assert_eq!(written, told);
    Ok(())
}
