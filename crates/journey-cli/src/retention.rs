//! `journeyctl retention`: previews the expiry of inactive customers.

use std::collections::BTreeMap;
use std::process::ExitCode;

use journey_client::{Pages, wire};

use crate::arguments::RetentionCommand;
use crate::asking::{CHANGE_MAX, ask};
use crate::document_files;
use crate::nodes::Nodes;
use crate::output::{Output, counted, table_text};

const HEADINGS: [&str; 6] = [
    "workspace",
    "rule",
    "expiring",
    "in journey",
    "undelivered",
    "merging",
];

pub(crate) async fn run(
    command: RetentionCommand,
    nodes: &Nodes,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let RetentionCommand::Preview { paths } = command;
    let files = if paths.is_empty() {
        Vec::new()
    } else {
        document_files::read(&paths)?
    };
    let found = preview(nodes, files).await?;
    let row = |it: &wire::RetentionMatches| {
        let counts = [it.expiring, it.in_journey, it.undelivered, it.merging];
        let names = [it.workspace.clone(), it.rule.clone()].into_iter();
        names.chain(counts.map(|n| n.to_string())).collect()
    };
    let rows = found.rules.iter().map(row);
    let table = (!found.rules.is_empty()).then(|| table_text(&HEADINGS, rows.collect()));
    let n_expiring: u64 = found.rules.iter().map(|it| it.expiring).sum();
    let scanned = counted(found.customers, "customer");
    let summary = format!("{n_expiring} of {scanned} would expire now");
    output.print_lines(&found, table.into_iter().chain([summary]))?;
    Ok(ExitCode::SUCCESS)
}

/// Requests all pages and adds them up.
async fn preview(
    nodes: &Nodes,
    files: Vec<wire::SourceFile>,
) -> anyhow::Result<wire::PreviewRetentionResponse> {
    let request = wire::PreviewRetentionRequest {
        files,
        page_token: String::new(),
    };
    let mut preview = wire::PreviewRetentionResponse::default();
    let mut by_rule: BTreeMap<(String, String), wire::RetentionMatches> = BTreeMap::new();
    let mut pages = Pages::new(request, |request| {
        ask(nodes, CHANGE_MAX, move |client| {
            let request = request.clone();
            async move { client.preview_retention(request).await }
        })
    });
    while let Some(page) = pages.next().await? {
        preview.customers += page.customers;
        for more in page.rules {
            let sum = by_rule.entry((more.workspace.clone(), more.rule.clone()));
            sum.and_modify(|sum| {
                sum.expiring += more.expiring;
                sum.in_journey += more.in_journey;
                sum.undelivered += more.undelivered;
                sum.merging += more.merging;
            })
            .or_insert(more);
        }
    }
    preview.rules = by_rule.into_values().collect();
    Ok(preview)
}
