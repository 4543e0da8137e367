//! `journeyctl migrate send-log`: turns the rows of the old tool's send log into events.

mod loader;

use std::collections::BTreeMap;
use std::process::ExitCode;
use std::sync::Arc;

use anyhow::{Context as _, ensure};
use journey_client::{Client, Pages, wire};
use journey_event_files::{InputFile, LoggedSend, read_send_log};
use journey_expression::is_zone;
use journey_model::limits::LINE_SIZE_BYTES_MAX;
use journey_model::{LineProblem, ParallelRun};
use journey_types::WorkspaceId;
use serde_json::json;
use tokio::sync::oneshot;

use self::loader::Loader;
use crate::arguments::SendLogArguments;
use crate::ingest::{self, Batcher};
use crate::nodes::Nodes;
use crate::output::{Output, counted, remark};

/// Events per request; the default of `journeyctl ingest`.
const BATCH_EVENTS: usize = 256;
/// Campaigns without a journey that are printed. An account can have thousands.
const PRINTED_CAMPAIGNS_MAX: usize = 20;
/// Campaigns without a journey that are counted by name. Further ones appear only in the total.
const NAMED_CAMPAIGNS_MAX: usize = 10_000;

/// The rows that are left out.
#[derive(Debug, Default)]
struct Skipped {
    n_unsent: u64,
    /// The rows of campaigns without a journey, in total and by campaign.
    n_others: u64,
    others: BTreeMap<String, u64>,
}

impl Skipped {
    fn count_other(&mut self, campaign: String) {
        self.n_others += 1;
        // No `parallel_run` can list a longer name.
        let fits = self.others.len() < NAMED_CAMPAIGNS_MAX && campaign.len() <= LINE_SIZE_BYTES_MAX;
        if fits || self.others.contains_key(&campaign) {
            *self.others.entry(campaign).or_default() += 1;
        }
    }
}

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
    let runs = runs(&client, workspace).await?;
    let workspace = WorkspaceId::new(workspace).context("--workspace")?;
    let (report_skipped, skipped) = oneshot::channel();
    let read = move |batcher: Batcher| -> anyhow::Result<()> {
        let mut loader = Loader::new(client, workspace, Arc::clone(file.name()), batcher);
        let skipped = load(&file, &arguments, &runs, &mut loader)?;
        // The receiver is gone only if sending has failed, which is reported instead.
        drop(report_skipped.send(skipped));
        loader.finish()
    };
    let options = ingest::Options {
        mode: wire::IngestMode::History,
        n_events_max: BATCH_EVENTS,
        shows_progress: !output.is_json(),
    };
    let totals = ingest::send(nodes, options, read).await?;
    let Skipped {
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
        "the send log has no row of a journey in a parallel run; check the dates and the campaigns \
         of the export"
    );
    Ok(totals.exit_code())
}

/// Passes the rows of the journeys' campaigns, and the invalid rows, to the loader.
fn load(
    file: &InputFile,
    arguments: &SendLogArguments,
    runs: &[(String, ParallelRun)],
    loader: &mut Loader,
) -> anyhow::Result<Skipped> {
    let has_journey = |campaign: &str| {
        runs.iter()
            .any(|(id, run)| run.covers_campaign(id, campaign))
    };
    let mut skipped = Skipped::default();
    read_send_log::<anyhow::Error>(file, &arguments.zone, |line, row| {
        match row.and_then(|send| with_campaign(send, arguments.journey.as_deref())) {
            Err(problem) if problem.reason == "not_sent" => skipped.n_unsent += 1,
            Ok(send) if !has_journey(&send.campaign) => skipped.count_other(send.campaign),
            row => loader.push(line, row)?,
        }
        Ok(())
    })?;
    Ok(skipped)
}

fn note_campaigns(others: &BTreeMap<String, u64>) {
    for (campaign, n_rows) in others.iter().take(PRINTED_CAMPAIGNS_MAX) {
        let rows = counted(*n_rows, "row");
        remark(format_args!(
            "note: no journey has `{campaign}` in `parallel_run.campaigns`; {rows} left out"
        ));
    }
}

/// The workspace's journeys that replace a campaign, by id.
async fn runs(client: &Client, workspace: &str) -> anyhow::Result<Vec<(String, ParallelRun)>> {
    let pages = Pages::new(wire::ListJourneysRequest::default(), |it| {
        client.list_journeys(it)
    });
    let journeys = pages.all().await?.journeys.into_iter();
    let own = journeys.filter(|it| it.workspace.is_empty() || it.workspace == workspace);
    let runs = own.filter_map(|it| {
        let run = ParallelRun {
            campaigns: it.parallel_run?.campaigns,
            ..ParallelRun::default()
        };
        Some((it.id, run))
    });
    let runs: Vec<_> = runs.collect();
    ensure!(
        !runs.is_empty(),
        "no journey has a `parallel_run`; publish one first"
    );
    Ok(runs)
}

fn with_campaign(mut row: LoggedSend, journey: Option<&str>) -> Result<LoggedSend, LineProblem> {
    if row.campaign.is_empty() {
        let message = "the row names no campaign; add the column `campaign`, or pass --journey";
        let journey = journey.ok_or_else(|| LineProblem::new("no_campaign", message))?;
        journey.clone_into(&mut row.campaign);
    }
    Ok(row)
}
