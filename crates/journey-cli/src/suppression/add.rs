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
use crate::arguments::{SuppressionDefaults, SuppressionReason};
use crate::output::{Output, remark};

/// The numbers of addresses, by result.
#[derive(Default)]
struct Totals {
    /// Includes the unsubscribed addresses.
    n_accepted: usize,
    n_unsubscribed: usize,
    n_rejected: usize,
}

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
    let totals = send(calls, &entries, defaults, |_| "journeyctl".to_owned()).await?;
    print_summary(&totals, output)
}

pub(super) async fn import(
    calls: &Calls,
    path: &Path,
    defaults: &SuppressionDefaults,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let file = InputFile::at(path);
    let (name, list) = (
        file.name(),
        list_file::read(&file, defaults.channel.as_deref())?,
    );
    for warning in &list.remarks {
        remark(warning);
    }
    for (line, message) in list.warnings.iter().chain(&list.errors) {
        remark(format_args!("{name}:{line}: {message}"));
    }
    let place = |entry: &Entry| format!("{name}:{}", entry.line);
    let totals = send(calls, &list.entries, defaults, place).await;
    let mut totals = totals.context("the import is incomplete; it is safe to repeat it")?;
    totals.n_rejected += list.errors.len();
    let mut entries = list.entries.iter();
    if totals.n_accepted > 0 && entries.any(|entry| entry.reason_with(defaults.reason).is_none()) {
        remark(
            "note: an address without a reason gets no transactional messages either; if these \
             are unsubscribes, remove them and import the file with --reason unsubscribed",
        );
    }
    print_summary(&totals, output)
}

/// Sends the entries in concurrent batches. Reports each rejected entry.
async fn send(
    calls: &Calls,
    entries: &[Entry],
    defaults: &SuppressionDefaults,
    place: impl Fn(&Entry) -> String,
) -> anyhow::Result<Totals> {
    let responses = stream::iter(entries.chunks(BATCH_SIZE)).map(|batch| async move {
        let suppressions = batch.iter().map(|it| to_wire(it, defaults)).collect();
        (batch, calls.add(suppressions).await)
    });
    let mut responses = responses.buffered(BATCHES_AT_ONCE);
    let mut totals = Totals::default();
    while let Some((batch, response)) = responses.next().await {
        let response = response?;
        totals.n_accepted += response.accepted as usize;
        totals.n_unsubscribed += response.unsubscribed as usize;
        for rejected in response.rejected {
            let entry = batch.get(rejected.index as usize);
            let entry = entry.context("the node rejected an address that was not sent")?;
            remark(format_args!("{}: {}", place(entry), rejected.message));
            totals.n_rejected += 1;
        }
    }
    Ok(totals)
}

fn to_wire(entry: &Entry, defaults: &SuppressionDefaults) -> wire::NewSuppression {
    let channel = entry.channel.as_ref().or(defaults.channel.as_ref());
    let reason = entry.reason_with(defaults.reason);
    wire::NewSuppression {
        address: entry.address.clone(),
        channel: channel.cloned().unwrap_or_default(),
        reason: reason_to_wire(reason.unwrap_or(SuppressionReason::Manual)).into(),
        since: entry.since.map(timestamp_to_wire),
    }
}

fn print_summary(totals: &Totals, output: Output) -> anyhow::Result<ExitCode> {
    let Totals {
        n_accepted,
        n_unsubscribed,
        n_rejected,
    } = *totals;
    let suppressed = count_of_addresses(n_accepted - n_unsubscribed);
    let mut parts = vec![format!("Suppressed {suppressed}")];
    parts.extend((n_unsubscribed > 0).then(|| format!("unsubscribed {n_unsubscribed}")));
    parts.extend((n_rejected > 0).then(|| format!("rejected {n_rejected}")));
    let json =
        json!({ "accepted": n_accepted, "unsubscribed": n_unsubscribed, "rejected": n_rejected });
    output.print(&json, format!("{}.", parts.join("; ")))?;
    Ok(match n_rejected {
        0 => ExitCode::SUCCESS,
        _ => ExitCode::FAILURE,
    })
}
