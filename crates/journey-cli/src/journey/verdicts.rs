//! `journeyctl journey test`: the tests embedded in journeys.

use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use journey_client::wire::SourceFile;
use journey_dry_run::{IsOver, Verdict, never, run_tests};
use journey_model::{Catalog, Source, check};
use serde::Serialize;
use serde_json::json;
use tokio::time::Instant;

use crate::arguments::JourneyTestArguments;
use crate::document_files;
use crate::message_text::sent_text;
use crate::nodes::Nodes;
use crate::output::{Output, counted, remark};
use crate::simulate::compile_draft;

/// Time for the tests before a publish, so that a test that never ends cannot block a deployment.
const TESTS_BEFORE_PUBLISH_MAX: Duration = Duration::from_secs(60);

/// Runs every test of the files; the exit code is 1 when one of them fails, or when there is none.
pub(super) async fn run(
    arguments: &JourneyTestArguments,
    nodes: &Nodes,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let sources = document_files::for_model(&document_files::read(&arguments.paths)?);
    let compiled = compile_draft(&sources, arguments.online, nodes).await?;
    let mut verdicts = run_tests(&compiled, &never())?;
    if arguments.online {
        retain_own(&mut verdicts, &sources);
    }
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
            output.text(&text(one, arguments.messages))?;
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

/// Runs the tests of files that are about to be published, and warns of those that fail.
///
/// # Errors
/// With `are_required`, when a test fails or the tests cannot run.
pub(super) async fn before_publish(
    files: &[SourceFile],
    are_required: bool,
    nodes: &Nodes,
) -> anyhow::Result<()> {
    if !files.iter().any(|file| file.text.contains("tests")) {
        return Ok(());
    }
    let problem = match failed_tests(files, nodes).await {
        Ok(failed) if failed.is_empty() => return Ok(()),
        Ok(failed) => {
            for Verdict {
                journey,
                name,
                differences,
                ..
            } in &failed
            {
                remark(format!(
                    "FAILED  {journey}: {name}\n          {}",
                    differences.join("\n          ")
                ));
            }
            format!("{} failed", counted(failed.len(), "test"))
        }
        Err(error) => format!("the tests did not run ({error:#})"),
    };
    anyhow::ensure!(!are_required, "{problem}; nothing was published");
    remark(format!(
        "warning: {problem}; use --require-tests to stop such a publish"
    ));
    Ok(())
}

/// Runs the tests as `journey test` does. Files that need published documents run on top of those.
async fn failed_tests(files: &[SourceFile], nodes: &Nodes) -> anyhow::Result<Vec<Verdict>> {
    let sources = document_files::for_model(files);
    let compiled = compile_draft(&sources, true, nodes).await?;
    let deadline = Instant::now() + TESTS_BEFORE_PUBLISH_MAX;
    let is_over: IsOver = Arc::new(move || Instant::now() > deadline);
    let mut verdicts = run_tests(&compiled, &is_over)?;
    retain_own(&mut verdicts, &sources);
    verdicts.retain(|it| !it.has_passed());
    Ok(verdicts)
}

/// Drops the verdicts of published documents that are not in the files.
fn retain_own(verdicts: &mut Vec<Verdict>, sources: &[Source]) {
    let named = check(sources, &Catalog::default()).named;
    verdicts.retain(|it| named.iter().any(|(_, id, _)| *id == it.journey));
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
