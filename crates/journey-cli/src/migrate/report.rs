//! `journeyctl migrate report`: compares a parallel run with the old tool's send log.

use std::process::ExitCode;

use anyhow::Context as _;
use journey_client::parallel_run::{BROKEN_RULES, DIFFERENCES, count_of, verdict, warnings};
use journey_client::{Pages, timestamp_to_wire, wire};
use journey_expression::TimeValue;
use journey_types::Timestamp;
use serde_json::json;

use crate::arguments::RunReportArguments;
use crate::nodes::Nodes;
use crate::output::{Output, instant, table_text};

/// The findings of one kind in the text form, which should fit on a few screens.
const PRINTED_PER_KIND_MAX: usize = 20;

pub(super) async fn run(
    arguments: RunReportArguments,
    nodes: &Nodes,
    workspace: &str,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let time = |flag: &str, text: &str| {
        let unix_ms = TimeValue::parse(text).and_then(|it| it.unix_ms("UTC"));
        let at = unix_ms.map(|it| timestamp_to_wire(Timestamp::from_unix_ms(it)));
        at.with_context(|| format!("{flag}: `{text}` is not a time such as 2026-01-05T09:00:00Z"))
    };
    let seconds = arguments.tolerance.map_or(Some(0), |it| {
        u32::try_from(it.ms() / 1000).ok().filter(|it| *it > 0)
    });
    let request = wire::CompareParallelRunRequest {
        workspace: workspace.to_owned(),
        journey: arguments.journey,
        tolerance_seconds: seconds.context("--tolerance: use a duration from 1s to 365d")?,
        since: arguments.since.map(|it| time("--since", &it)).transpose()?,
        until: arguments.until.map(|it| time("--until", &it)).transpose()?,
        page_token: String::new(),
    };
    let client = nodes.connect().await?;
    let pages = Pages::new(request, |it| client.compare_parallel_run(it));
    let report = pages.all().await?;
    let (verdict, warnings) = (verdict(&report), warnings(&report));
    let mut lines = vec![verdict.clone()];
    if report.log_last_at.is_some() {
        let [first, last] =
            [report.log_first_at, report.log_last_at].map(|it| instant(it.as_ref()));
        lines.push(format!("The send log has rows from {first} to {last}."));
    }
    lines.extend(warnings.iter().cloned());
    for (kind, label) in DIFFERENCES.into_iter().chain(BROKEN_RULES) {
        lines.extend(section(&report, kind, label));
    }
    let findings = report.findings.iter().map(|it| {
        json!({
            "kind": it.kind,
            "customer_id": it.customer_id,
            "step": it.step,
            "here_at": it.here_at,
            "there_at": it.there_at,
            "reason": it.reason,
        })
    });
    let json = json!({
        "verdict": verdict,
        "warnings": warnings,
        "counts": report.counts,
        "log_first_at": report.log_first_at,
        "log_last_at": report.log_last_at,
        "findings": findings.collect::<Vec<_>>(),
    });
    output.print(&json, lines.join("\n"))?;
    Ok(ExitCode::SUCCESS)
}

/// The findings of one kind, if there are any.
fn section(report: &wire::CompareParallelRunResponse, kind: &str, label: &str) -> Option<String> {
    let count = Some(count_of(report, kind)).filter(|it| *it > 0)?;
    let findings = report.findings.iter().filter(|it| it.kind == kind);
    let rows = findings.take(PRINTED_PER_KIND_MAX).map(|it| {
        let [here, there] = [it.here_at, it.there_at].map(|it| instant(it.as_ref()));
        vec![
            it.customer_id.clone(),
            it.step.clone(),
            here,
            there,
            it.reason.clone(),
        ]
    });
    let table = table_text(
        &["customer", "step", "journeyd", "old tool", "reason"],
        rows.collect(),
    );
    let more = if count > PRINTED_PER_KIND_MAX as u64 {
        "; `-o json` lists more"
    } else {
        ""
    };
    Some(format!("\n{label}: {count}{more}\n{table}"))
}
