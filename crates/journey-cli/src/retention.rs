//! `journeyctl retention`: previews the expiry of inactive customers.

use std::collections::BTreeMap;
use std::process::ExitCode;

use journey_client::wire;

use crate::arguments::RetentionCommand;
use crate::asking::{CHANGE_MAX, ask};
use crate::document_files;
use crate::nodes::Nodes;
use crate::output::{Output, counted};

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
    let files = match paths.is_empty() {
        true => Vec::new(),
        false => document_files::read(&paths)?,
    };
    let found = preview(nodes, files).await?;
    if output.is_json() {
        output.json(&found)?;
        return Ok(ExitCode::SUCCESS);
    }
    let row = |it: &wire::RetentionMatches| {
        let counts = [it.expiring, it.in_journey, it.undelivered, it.merging];
        let names = [it.workspace.clone(), it.rule.clone()].into_iter();
        names.chain(counts.map(|n| n.to_string())).collect()
    };
    if !found.rules.is_empty() {
        output.table(&HEADINGS, found.rules.iter().map(row).collect())?;
    }
    let n_expiring: u64 = found.rules.iter().map(|it| it.expiring).sum();
    let scanned = counted(found.customers, "customer");
    output.text(&format!("{n_expiring} of {scanned} would expire now"))?;
    Ok(ExitCode::SUCCESS)
}

/// Requests all pages and adds them up.
async fn preview(
    nodes: &Nodes,
    files: Vec<wire::SourceFile>,
) -> anyhow::Result<wire::PreviewRetentionResponse> {
    let mut request = wire::PreviewRetentionRequest {
        files,
        page_token: String::new(),
    };
    let mut customers = 0;
    let mut by_rule: BTreeMap<(String, String), wire::RetentionMatches> = BTreeMap::new();
    loop {
        let page = ask(nodes, CHANGE_MAX, |client| {
            let request = request.clone();
            async move { client.preview_retention(request).await }
        });
        let page = page.await?;
        customers += page.customers;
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
        if page.next_page_token.is_empty() {
            return Ok(wire::PreviewRetentionResponse {
                customers,
                rules: by_rule.into_values().collect(),
                next_page_token: String::new(),
            });
        }
        request.page_token = page.next_page_token;
    }
}
