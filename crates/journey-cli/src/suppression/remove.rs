//! `journeyctl suppression remove`

use std::io::IsTerminal as _;
use std::process::ExitCode;

use futures::{StreamExt as _, TryStreamExt as _, stream};
use journey_client::wire;
use serde_json::json;

use super::calls::{BATCH_SIZE, BATCHES_AT_ONCE, Calls};
use super::{channel_name, count_of_addresses, reason_name};
use crate::output::{Output, counted, must_confirm, remark};

/// Removes the suppressions of the named addresses. An address without one is reported, but is no
/// error, so that the command can be repeated.
pub(super) async fn named(
    calls: &Calls,
    addresses: &[String],
    filter: &wire::SuppressionFilter,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let results = remove(calls, addresses, filter).await?;
    for (address, result) in addresses.iter().zip(&results) {
        for remaining in &result.remaining {
            let (channel, reason) = (channel_name(remaining), reason_name(remaining));
            remark(format_args!(
                "journeyctl: {address} is still suppressed (channel: {channel}, reason: {reason})"
            ));
        }
        if result.removed.is_empty() && result.remaining.is_empty() {
            remark(format_args!("journeyctl: {address} is not suppressed"));
        }
    }
    print_summary(&results, output)
}

/// Removes all suppressions that match the filter, after a confirmation.
pub(super) async fn matching(
    calls: &Calls,
    filter: &wire::SuppressionFilter,
    is_confirmed: bool,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let mut ids: Vec<String> = Vec::new();
    let take = |page: Vec<wire::AddressEntry>| ids.extend(page.into_iter().map(|it| it.address_id));
    calls.list(None, filter, take).await?;
    if !is_confirmed && !ids.is_empty() {
        let count = count_of_addresses(ids.len());
        anyhow::ensure!(
            std::io::stdin().is_terminal(),
            "this would remove the matching suppressions of {count}; add --yes to confirm"
        );
        must_confirm(&format!("Remove the matching suppressions of {count}?"))?;
    }
    print_summary(&remove(calls, &ids, filter).await?, output)
}

async fn remove(
    calls: &Calls,
    addresses: &[String],
    filter: &wire::SuppressionFilter,
) -> anyhow::Result<Vec<wire::SuppressionRemoval>> {
    let batches = stream::iter(addresses.chunks(BATCH_SIZE));
    let responses = batches.map(|batch| calls.remove(batch, filter));
    let responses: Vec<_> = responses.buffered(BATCHES_AT_ONCE).try_collect().await?;
    Ok(responses.into_iter().flat_map(|it| it.results).collect())
}

fn print_summary(results: &[wire::SuppressionRemoval], output: Output) -> anyhow::Result<ExitCode> {
    let n_removed: usize = results.iter().map(|it| it.removed.len()).sum();
    let n_remaining: usize = results.iter().map(|it| it.remaining.len()).sum();
    let remaining = match n_remaining {
        0 => String::new(),
        _ => format!("; kept {n_remaining} of the same addresses"),
    };
    let removed = counted(n_removed, "suppression");
    let json = json!({ "removed": n_removed, "remaining": n_remaining });
    output.print(&json, format!("Removed {removed}{remaining}."))?;
    Ok(ExitCode::SUCCESS)
}
