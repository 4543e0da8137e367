//! `journeyctl customer import-list`: loads traits and consent from a table.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;

use anyhow::Context as _;
use journey_client::limits::EVENTS_PER_BATCH_MAX;
use journey_client::{event_to_wire, wire};
use journey_event_files::{
    BadLine, ImportColumn, ImportOptions, ImportPlan, InputFile, read_import_list,
};
use journey_model::SERVICE_PURPOSE;
use journey_types::phone::Country;
use journey_types::{CustomerEvent, Timestamp, Value, WorkspaceId};
use serde_json::json;

use crate::arguments::ImportListArguments;
use crate::event_files::tell_remarks;
use crate::ingest::{self, Batcher, Totals};
use crate::nodes::Nodes;
use crate::output::{Output, counted, remark, table_text};
use crate::simulate::live;

/// Customers whose events a dry run prints.
const SAMPLED_CUSTOMERS: usize = 3;

pub(super) async fn run(
    arguments: &ImportListArguments,
    nodes: &Nodes,
    workspace: &str,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let options = options(arguments, workspace)?;
    let (as_of, workspace) = (options.as_of, options.workspace.clone());
    let file = InputFile::at(&arguments.file);
    let (plan, remarks) = read_import_list(&file, options)?;
    tell_remarks(&remarks);
    report_columns(&plan);
    if arguments.dry_run {
        return dry_run(&plan, file.name(), as_of, output);
    }
    nodes.connect().await?;
    warn_of_unknown_purposes(&plan, nodes, &workspace).await;
    let (n_rows, vendor, name) = (plan.n_rows(), plan.vendor(), Arc::clone(file.name()));
    let read = move |mut batcher: Batcher| {
        for (line, event) in plan.events() {
            let (part, line) = plan.files().locate(line);
            let name = part.unwrap_or(&name);
            let event = event.map_err(|problem| bad_line(name, line, problem));
            batcher.push(name, line, event)?;
        }
        batcher.finish()
    };
    let sending = ingest::Options {
        mode: if arguments.start_journeys {
            wire::IngestMode::Live
        } else {
            wire::IngestMode::History
        },
        n_events_max: EVENTS_PER_BATCH_MAX,
        shows_progress: !output.is_json(),
    };
    let totals = ingest::send(nodes, sending, read).await?;
    let json = json!({
        "rows": n_rows,
        "exported_by": vendor,
        "as_of": as_of.to_string(),
        "accepted": totals.n_accepted,
        "duplicate": totals.n_duplicate,
        "rejected": totals.n_rejected,
        "rejected_by_reason": totals.reasons,
    });
    let (rows, accepted) = (counted(n_rows, "row"), counted(totals.n_accepted, "update"));
    let (n_duplicate, n_rejected) = (totals.n_duplicate, totals.n_rejected);
    let text = format!(
        "{rows} as of {as_of}: {accepted} accepted, {n_duplicate} duplicate, {n_rejected} rejected"
    );
    output.print(&json, text)?;
    Ok(totals.exit_code())
}

fn options(arguments: &ImportListArguments, workspace: &str) -> anyhow::Result<ImportOptions> {
    let now = Timestamp::from_unix_ms(jiff::Timestamp::now().as_millisecond());
    let as_of = match &arguments.as_of {
        Some(text) => ImportOptions::read_as_of(text, "UTC", now).with_context(|| {
            format!("--as-of: `{text}` is not a past time such as `2026-01-05` or `2026-01-05T09:00:00Z`")
        })?,
        None => modified_at_ms(&arguments.file).map_or(now, |it| Timestamp::from_unix_ms(it).min(now)),
    };
    let phone_country = arguments.phone_country.as_deref().map(|code| {
        let problem = || format!("--phone-country: `{code}` is not a country code such as `US`");
        Country::new(code).with_context(problem)
    });
    let workspace = WorkspaceId::new(workspace).context("--workspace")?;
    let mut options = ImportOptions {
        is_as_of_stated: arguments.as_of.is_some(),
        starts_journeys: arguments.start_journeys,
        clears_empty: arguments.clear_empty,
        id_column: arguments.id_column.clone(),
        id_prefix: arguments.id_prefix.clone().unwrap_or_default(),
        renames: arguments.renames.clone(),
        has_decimal_comma: arguments.decimal.as_deref().map(|it| it == ","),
        is_day_first: arguments.date_order.as_deref().map(|it| it == "dmy"),
        phone_country: phone_country.transpose()?,
        ..ImportOptions::new(workspace, as_of)
    };
    for answer in &arguments.everyone {
        let added = options.add_answer(answer);
        added.map_err(|reason| anyhow::anyhow!("--everyone: {reason}"))?;
    }
    Ok(options)
}

/// Reports the list's tool, the columns that were recognized, and doubtful columns.
fn report_columns(plan: &ImportPlan) {
    for notice in plan.notices() {
        remark(format_args!("journeyctl: {notice}"));
    }
    for column in plan.columns() {
        if column.is_recognized() {
            let (header, description) = (&column.header, column.description());
            remark(format_args!(
                "journeyctl: column `{header}` is read as: {description}"
            ));
        }
        if let Some(warning) = column.warning() {
            remark(format_args!("journeyctl: warning: {warning}"));
        }
    }
}

/// `None` for a pipe, and for a file whose time was reset to the epoch by a build tool.
fn modified_at_ms(path: &Path) -> Option<i64> {
    const DAY_MS: i64 = 86_400_000;
    let metadata = std::fs::metadata(path)
        .ok()
        .filter(std::fs::Metadata::is_file)?;
    let modified = jiff::Timestamp::try_from(metadata.modified().ok()?).ok()?;
    Some(modified.as_millisecond()).filter(|it| *it > DAY_MS)
}

fn bad_line(file: &Arc<str>, line: u64, problem: journey_model::LineProblem) -> BadLine {
    BadLine {
        file: Arc::clone(file),
        line,
        problem,
        needs_map: false,
    }
}

/// A misspelled purpose would record opt-outs that stop nothing. The check is skipped if the token
/// may not read documents.
async fn warn_of_unknown_purposes(plan: &ImportPlan, nodes: &Nodes, workspace: &WorkspaceId) {
    let mut purposes: BTreeSet<&str> = plan.purposes().collect();
    purposes.remove(SERVICE_PURPOSE);
    if purposes.is_empty() {
        return;
    }
    let Ok(published) = live(nodes).await else {
        return;
    };
    let topics = &published.catalog.within(workspace).topics;
    let mut known = BTreeSet::from_iter(topics.sendable().into_keys());
    known.extend(topics.iter().map(|(id, _)| id));
    purposes.retain(|purpose| !known.iter().any(|id| id.eq_ignore_ascii_case(purpose)));
    for purpose in purposes {
        remark(format_args!(
            "journeyctl: warning: no policy declares the purpose `{purpose}`; check the name of its column"
        ));
    }
}

fn dry_run(
    plan: &ImportPlan,
    file: &Arc<str>,
    as_of: Timestamp,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let (mut totals, mut sampled) = (Totals::default(), BTreeSet::new());
    let mut sample: Vec<CustomerEvent> = Vec::new();
    for (line, event) in plan.events() {
        let event = event.and_then(|it| it.validate(as_of).map(|()| it).map_err(Into::into));
        match event {
            Ok(event) => {
                totals.n_accepted += 1;
                if sampled.len() < SAMPLED_CUSTOMERS || sampled.contains(&line) {
                    sampled.insert(line);
                    sample.push(event);
                }
            }
            Err(problem) => {
                let (part, line) = plan.files().locate(line);
                totals.reject_line(&bad_line(part.unwrap_or(file), line, problem));
            }
        }
    }
    let columns = plan.columns().iter();
    let columns = columns.filter(|it| !it.header.is_empty() || !it.example().is_empty());
    let read_as = |it: &ImportColumn| json!({ "column": it.header, "read_as": it.description() });
    let json = json!({
        "columns": columns.clone().map(read_as).collect::<Vec<_>>(),
        "rows": plan.n_rows(),
        "exported_by": plan.vendor(),
        "as_of": as_of.to_string(),
        "valid": totals.n_accepted,
        "rejected": totals.n_rejected,
        "sample": sample.iter().map(event_to_wire).collect::<Vec<_>>(),
    });
    let row = |it: &ImportColumn| {
        vec![
            it.header.clone(),
            it.description(),
            it.example().replace(char::is_control, " "),
        ]
    };
    let columns = table_text(
        &["column", "read as", "example"],
        columns.map(row).collect(),
    );
    let row = |it: CustomerEvent| {
        let time = if it.occurred_at == ImportPlan::UNDATED {
            "unknown".to_owned()
        } else {
            it.occurred_at.to_string()
        };
        vec![
            it.customer.customer.to_string(),
            it.name.to_string(),
            time,
            Value::Map(it.properties).to_string(),
        ]
    };
    let sample = sample.into_iter().map(row).collect();
    let sample = table_text(&["customer", "update", "time", "values"], sample);
    let (rows, updates) = (
        counted(plan.n_rows(), "row"),
        counted(totals.n_accepted, "valid update"),
    );
    let summary = format!(
        "dry run: {rows} as of {as_of}: {updates}, {} rejected; nothing was imported",
        totals.n_rejected
    );
    output.print(&json, [columns, sample, summary].join("\n\n"))?;
    Ok(totals.exit_code())
}
