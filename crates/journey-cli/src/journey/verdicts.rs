//! `journeyctl journey test`: the tests embedded in journeys.

use std::path::PathBuf;
use std::process::ExitCode;

use journey_dry_run::{Verdict, compile, never, run_tests};
use serde::Serialize;
use serde_json::json;

use crate::document_files;
use crate::message_text::sent_text;
use crate::output::{Output, counted};

/// Runs every test of the files; the exit code is 1 when one of them fails, or when there is none.
pub(super) fn run(
    paths: &[PathBuf],
    shows_messages: bool,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let compiled = compile(&document_files::for_model(&document_files::read(paths)?))?;
    let verdicts = run_tests(&compiled, &never())?;
    anyhow::ensure!(
        !verdicts.is_empty(),
        "there is no test in these files; add `tests: [ {{ name: …, given: […], expect: {{…}} }} ]` to a journey"
    );
    let n_failed = verdicts.iter().filter(|one| !one.has_passed()).count();
    if output.is_json() {
        let tests = verdicts.iter().map(|verdict| Document {
            verdict,
            passed: verdict.has_passed(),
        });
        let tests: Vec<Document<'_>> = tests.collect();
        output.json(&json!({ "tests": tests, "failed": n_failed }))?;
    } else {
        for one in &verdicts {
            output.text(&text(one, shows_messages))?;
        }
        output.text(&format!(
            "{}, {n_failed} failed\n",
            counted(verdicts.len(), "test")
        ))?;
    }
    Ok(if n_failed == 0 {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}

#[derive(Debug, Serialize)]
struct Document<'v> {
    #[serde(flatten)]
    verdict: &'v Verdict,
    passed: bool,
}

fn text(one: &Verdict, shows_messages: bool) -> String {
    let Verdict {
        file,
        journey,
        name,
        ..
    } = one;
    let mut messages = String::new();
    if shows_messages || !one.has_passed() {
        let lines = one.messages.iter().map(sent_text);
        for line in lines.collect::<String>().lines() {
            messages.push_str(&format!("          {line}\n"));
        }
    }
    if one.has_passed() {
        return format!("ok      {journey}: {name}\n{messages}");
    }
    let mut text = format!("FAILED  {journey}: {name}, in {file}\n");
    for difference in &one.differences {
        text.push_str(&format!("          {difference}\n"));
    }
    text.push_str("        timeline:\n");
    for line in &one.journal {
        text.push_str(&format!("          {line}\n"));
    }
    if !messages.is_empty() {
        text.push_str("        messages sent:\n");
        text.push_str(&messages);
    }
    text
}
