//! `journeyctl broadcast proofread`, and the proofreading before a send.

use std::path::PathBuf;

use indicatif::ProgressBar;
use journey_client::broadcast::problem_groups;
use journey_client::review::{Timing, assumption, exclusions};
use journey_client::wire::{
    CountAudienceResponse, ProblemGroup, ProofreadRequest, ProofreadResponse,
};
use journey_client::{Client, Pages};
use journey_edit::Value;
use journey_types::Timestamp;
use serde_json::json;

use crate::document_files;
use crate::output::table_text;

/// Points the request at the only journey in a file.
pub(super) fn add_file(request: &mut ProofreadRequest, file: PathBuf) -> anyhow::Result<()> {
    request.files = document_files::read(&[file])?;
    let mut journeys = Vec::new();
    for file in &request.files {
        journeys.extend(journey_edit::documents(&file.text)?);
    }
    journeys.retain(|it| it.kind == "journey");
    let [journey] = &journeys[..] else {
        anyhow::bail!("the file needs exactly one journey, not {}", journeys.len());
    };
    request.journey.clone_from(&journey.id);
    if let Some(own) = journey.value.get("workspace").and_then(Value::as_text) {
        own.clone_into(&mut request.workspace);
    }
    Ok(())
}

/// Adds up all pages. Shows their progress if standard error is a terminal.
pub(super) async fn run(
    client: &Client,
    request: ProofreadRequest,
) -> anyhow::Result<ProofreadResponse> {
    let bar = ProgressBar::new_spinner();
    let show = |total: &ProofreadResponse| {
        bar.set_message(format!("proofreading: {:.0}%", total.progress * 100.0));
        false
    };
    let pages = Pages::new(request, |it| client.proofread(it));
    let result = pages.until(show).await;
    bar.finish_and_clear();
    Ok(result?)
}

pub(super) fn timing(result: &ProofreadResponse) -> Timing {
    let now = jiff::Timestamp::now().as_millisecond();
    Timing::of(result, Timestamp::from_unix_ms(now))
}

fn notes(result: &ProofreadResponse) -> impl Iterator<Item = String> {
    assumption(result).into_iter().chain(timing(result).notes)
}

/// The counts as a table and as JSON.
pub(super) fn breakdown(counts: &CountAudienceResponse) -> (String, serde_json::Value) {
    let mut columns = vec![
        ("AUDIENCE", "matching", counts.matching),
        ("RECIPIENTS", "reachable", counts.reachable),
    ];
    let reasons = exclusions(counts).into_iter();
    columns.extend(reasons.map(|reason| (reason.heading, reason.key, reason.count)));
    let headings: Vec<&str> = columns.iter().map(|(heading, ..)| *heading).collect();
    let row = columns.iter().map(|(.., n)| n.to_string());
    let table = table_text(&headings, vec![row.collect()]);
    let json = columns.into_iter().map(|(_, key, n)| (key, json!(n)));
    (table, json.collect())
}

pub(super) fn text(result: &ProofreadResponse) -> String {
    let fields = result.message.iter();
    let mut lines: Vec<_> = fields.map(|(name, it)| format!("{name}: {it}")).collect();
    lines.sort_unstable();
    lines.extend(result.audience.iter().map(|counts| breakdown(counts).0));
    let (all, unsent) = (result.copies, result.unsent);
    lines.push(format!("copies: {all} proofread, {unsent} not to be sent"));
    let row = |(_, it): (_, &ProblemGroup)| {
        let (excluded, n) = (if it.excluded { "yes" } else { "no" }, it.count.to_string());
        let (customer, example) = (it.example_customer_id.clone(), it.example.clone());
        vec![it.problem.clone(), n, excluded.into(), customer, example]
    };
    let rows: Vec<_> = problem_groups(result).map(row).collect();
    let headings = ["PROBLEM", "COPIES", "EXCLUDED", "CUSTOMER", "EXAMPLE"];
    lines.extend((!rows.is_empty()).then(|| table_text(&headings, rows)));
    let links = result.broken_links.iter();
    lines.extend(links.map(|link| format!("warning: {}", link.problem)));
    lines.extend(notes(result).map(|note| format!("note: {note}")));
    let note = "note: tracking is off, so the report will show no opens or clicks";
    lines.extend(result.untracked.then(|| note.to_owned()));
    lines.join("\n")
}

pub(super) fn json(result: &ProofreadResponse) -> serde_json::Value {
    let groups = problem_groups(result).map(|(_, it)| {
        json!({
            "problem": it.problem, "count": it.count, "excluded": it.excluded,
            "example_customer_id": it.example_customer_id, "example": it.example,
        })
    });
    let links = result.broken_links.iter();
    let links = links.map(|link| json!({ "url": link.url, "problem": link.problem }));
    json!({
        "recipients": result.audience.as_ref().map(|counts| breakdown(counts).1),
        "ends_at": timing(result).ends_at.map(|at| at.to_string()),
        "notes": Vec::from_iter(notes(result)), "broken_links": Vec::from_iter(links),
        "copies": result.copies, "unsent": result.unsent, "groups": Vec::from_iter(groups),
        "message": result.message, "untracked": result.untracked,
    })
}
