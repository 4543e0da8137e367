//! `journeyctl suppression add` and `journeyctl suppression import`

use std::path::Path;
use std::process::ExitCode;

use anyhow::Context as _;
use futures::{StreamExt as _, stream};
use journey_client::{timestamp_to_wire, wire};
use journey_event_files::InputFile;
use serde_json::json;

use super::calls::{BATCH_SIZE, BATCHES_AT_ONCE, Calls};
use super::list_file::{self, Entry};
use super::{count_of_addresses, reason_to_wire};
use crate::arguments::SuppressionDefaults;
use crate::output::{Output, remark};

pub(super) async fn add(
    calls: &Calls,
    addresses: Vec<String>,
    defaults: &SuppressionDefaults,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let entries = addresses.into_iter().map(|address| Entry {
        address,
        ..Entry::default()
    });
    let entries: Vec<Entry> = entries.collect();
    let rejected = send(calls, &entries, defaults, |_| "journeyctl".to_owned()).await?;
    print_summary(entries.len() - rejected, rejected, output)
}

pub(super) async fn import(
    calls: &Calls,
    path: &Path,
    defaults: &SuppressionDefaults,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let file = InputFile::at(path);
    let (name, list) = (file.name(), list_file::read(&file)?);
    for warning in &list.remarks {
        remark(warning);
    }
    for (line, message) in list.warnings.iter().chain(&list.errors) {
        remark(format_args!("{name}:{line}: {message}"));
    }
    let place = |entry: &Entry| format!("{name}:{}", entry.line);
    let n_rejected = send(calls, &list.entries, defaults, place).await;
    let n_rejected = n_rejected.context("the import is incomplete; it is safe to repeat it")?;
    let n_accepted = list.entries.len() - n_rejected;
    print_summary(n_accepted, n_rejected + list.errors.len(), output)
}

/// Sends the entries in concurrent batches. Reports each rejected entry, and returns their number.
async fn send(
    calls: &Calls,
    entries: &[Entry],
    defaults: &SuppressionDefaults,
    place: impl Fn(&Entry) -> String,
) -> anyhow::Result<usize> {
    let responses = stream::iter(entries.chunks(BATCH_SIZE)).map(|batch| async move {
        let suppressions = batch.iter().map(|it| to_wire(it, defaults)).collect();
        (batch, calls.add(suppressions).await)
    });
    let mut responses = responses.buffered(BATCHES_AT_ONCE);
    let mut n_rejected = 0;
    while let Some((batch, response)) = responses.next().await {
        for rejected in response?.rejected {
            let entry = batch.get(rejected.index as usize);
            let entry = entry.context("the node rejected an address that was not sent")?;
            remark(format_args!("{}: {}", place(entry), rejected.message));
            n_rejected += 1;
        }
    }
    Ok(n_rejected)
}

fn to_wire(entry: &Entry, defaults: &SuppressionDefaults) -> wire::NewSuppression {
    let channel = entry.channel.as_ref().or(defaults.channel.as_ref());
    wire::NewSuppression {
        address: entry.address.clone(),
        channel: channel.cloned().unwrap_or_default(),
        reason: reason_to_wire(entry.reason.unwrap_or(defaults.reason)).into(),
        since: entry.since.map(timestamp_to_wire),
    }
}

fn print_summary(n_accepted: usize, n_rejected: usize, output: Output) -> anyhow::Result<ExitCode> {
    let rejected = match n_rejected {
        0 => String::new(),
        _ => format!("; rejected {n_rejected}"),
    };
    let accepted = count_of_addresses(n_accepted);
    let json = json!({ "accepted": n_accepted, "rejected": n_rejected });
    output.print(&json, format!("Suppressed {accepted}{rejected}."))?;
    Ok(match n_rejected {
        0 => ExitCode::SUCCESS,
        _ => ExitCode::FAILURE,
    })
}
