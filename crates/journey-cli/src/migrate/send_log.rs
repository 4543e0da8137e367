//! `journeyctl migrate send-log`: loads the old tool's send log.

use std::collections::BTreeMap;
use std::process::ExitCode;
use std::sync::Arc;

use anyhow::{Context as _, ensure};
use journey_client::parallel_run::{NO_MATCHING_ROW, SendLogReader, SkippedRows};
use journey_client::wire;
use journey_event_files::{BadLine, InputFile};
use journey_expression::is_zone;
use journey_types::WorkspaceId;
use serde_json::json;
use tokio::sync::oneshot;

use crate::arguments::SendLogArguments;
use crate::ingest::{self, Batcher};
use crate::nodes::Nodes;
use crate::output::{Output, counted, remark};

/// Events per request; the default of `journeyctl ingest`.
const BATCH_EVENTS: usize = 256;
/// Campaigns without a journey that are printed. An account can have thousands.
const PRINTED_CAMPAIGNS_MAX: usize = 20;

pub(super) async fn run(
    arguments: SendLogArguments,
    nodes: &Nodes,
    workspace: &str,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let zone = &arguments.zone;
    ensure!(
        is_zone(zone),
        "--zone: `{zone}` is not a time zone such as Europe/Berlin"
    );
    let (client, file) = (nodes.connect().await?, InputFile::at(&arguments.file));
    let workspace = WorkspaceId::new(workspace).context("--workspace")?;
    let reader = SendLogReader::new(client, workspace).await?;
    let (report_skipped, skipped) = oneshot::channel();
    let read = move |mut batcher: Batcher| -> anyhow::Result<()> {
        let journey = arguments.journey.as_deref();
        let skipped = reader.read(&file, &arguments.zone, journey, |line, event| {
            let event = event.map_err(|problem| BadLine {
                file: Arc::clone(file.name()),
                line,
                problem,
                needs_map: false,
            });
            batcher.push(file.name(), line, event)
        })?;
        // The receiver is gone only if sending has failed, which is reported instead.
        drop(report_skipped.send(skipped));
        batcher.finish()
    };
    let options = ingest::Options {
        mode: wire::IngestMode::History,
        n_events_max: BATCH_EVENTS,
        shows_progress: !output.is_json(),
    };
    let totals = ingest::send(nodes, options, read).await?;
    let SkippedRows {
        n_unsent,
        n_others,
        others,
    } = skipped.await?;
    note_campaigns(&others);
    let json = json!({
        "accepted": totals.n_accepted,
        "duplicate": totals.n_duplicate,
        "rejected": totals.n_rejected,
        "rejected_by_reason": totals.reasons,
        "not_sent": n_unsent,
        "other_campaigns": others,
    });
    let text = format!(
        "{} accepted, {} duplicate, {} rejected, {n_unsent} not sent, {n_others} of other campaigns",
        counted(totals.n_accepted, "row"),
        totals.n_duplicate,
        totals.n_rejected
    );
    output.print(&json, text)?;
    ensure!(
        totals.n_accepted + totals.n_duplicate + totals.n_rejected + n_unsent > 0,
        NO_MATCHING_ROW
    );
    Ok(totals.exit_code())
}

fn note_campaigns(others: &BTreeMap<String, u64>) {
    for (campaign, n_rows) in others.iter().take(PRINTED_CAMPAIGNS_MAX) {
        let rows = counted(*n_rows, "row");
        remark(format_args!(
            "note: no journey has `{campaign}` in `parallel_run.campaigns`; {rows} left out"
        ));
    }
}
