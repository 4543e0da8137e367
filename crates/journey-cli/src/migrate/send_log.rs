//! `journeyctl migrate send-log`: turns the rows of the old tool's send log into events.

use std::collections::{BTreeMap, BTreeSet};
use std::process::ExitCode;
use std::sync::Arc;

use anyhow::{Context as _, ensure};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use journey_client::{Client, Pages, wire};
use journey_customer::messaging::parallel_run::EXTERNAL_MESSAGE_SENT;
use journey_event_files::{BadLine, InputFile, LoggedSend, read_send_log};
use journey_expression::is_zone;
use journey_model::{LineProblem, ParallelRun};
use journey_types::{
    CustomerEvent, CustomerId, CustomerKey, IdentifierKind, Value, WorkspaceId, draw,
};
use serde_json::json;

use crate::arguments::SendLogArguments;
use crate::ingest::{self, Batcher};
use crate::nodes::Nodes;
use crate::output::{Output, counted, remark};

/// Events per request; the default of `journeyctl ingest`.
const BATCH_EVENTS: usize = 256;
/// Concurrent lookups of customers: enough to hide the latency of a remote cluster.
const LOOKUPS_AT_ONCE: usize = 32;
/// Campaigns without a journey that are printed. An account can have thousands.
const PRINTED_CAMPAIGNS_MAX: usize = 20;

/// The customer of an id or an address in the log.
type Match = Result<CustomerId, LineProblem>;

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
    let (mut rows, mut others, mut n_unsent) = (Vec::new(), BTreeMap::<String, u64>::new(), 0_u64);
    read_send_log(&file, zone, |line, row| {
        match row.and_then(|it| with_campaign(it, arguments.journey.as_deref())) {
            Err(problem) if problem.reason == "not_sent" => n_unsent += 1,
            Ok(it)
                if !runs
                    .iter()
                    .any(|(id, run)| run.covers_campaign(id, &it.campaign)) =>
            {
                *others.entry(it.campaign).or_default() += 1;
            }
            row => rows.push((line, row)),
        }
    })?;
    note_campaigns(&others);
    let n_others: u64 = others.values().sum();
    let names = rows
        .iter()
        .filter_map(|(_, it)| Some(it.as_ref().ok()?.customer.clone()));
    let customers = find_all(&client, workspace, names.collect()).await?;
    let (workspace, name) = (
        WorkspaceId::new(workspace).context("--workspace")?,
        Arc::clone(file.name()),
    );
    let read = move |mut batcher: Batcher| {
        for (line, row) in rows {
            let event = match row.and_then(|it| Ok((customers[&it.customer].clone()?, it))) {
                Ok((customer, row)) => Ok(event_of(&workspace, customer, row)?),
                Err(problem) => Err(BadLine {
                    file: Arc::clone(&name),
                    line,
                    problem,
                    needs_map: false,
                }),
            };
            batcher.push(&name, line, event)?;
        }
        batcher.finish()
    };
    let options = ingest::Options {
        mode: wire::IngestMode::History,
        n_events_max: BATCH_EVENTS,
        shows_progress: !output.is_json(),
    };
    let totals = ingest::send(nodes, options, read).await?;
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

/// Looks the customers up first, because an event would create an unknown one.
async fn find_all(
    client: &Client,
    workspace: &str,
    names: BTreeSet<String>,
) -> anyhow::Result<BTreeMap<String, Match>> {
    let lookups = names.into_iter().map(|query| async move {
        let request = wire::FindCustomersRequest {
            workspace: workspace.to_owned(),
            query: query.clone(),
        };
        let found = match_of(&query, &client.find_customers(request).await?);
        anyhow::Ok((query, found))
    });
    let found = stream::iter(lookups).buffer_unordered(LOOKUPS_AT_ONCE);
    found.try_collect().await
}

fn match_of(query: &str, found: &wire::FindCustomersResponse) -> Match {
    let ids = found.customers.iter();
    let mut ids: Vec<_> = ids
        .filter_map(|it| CustomerId::new(&it.customer_id).ok())
        .collect();
    if ids.iter().any(|it| it.as_str() == query) {
        ids.retain(|it| it.as_str() == query);
    } else if ids.iter().any(|it| it.kind() != IdentifierKind::Email) {
        // A forwarded opt-out creates an `email:` id beside the customer who has the address.
        ids.retain(|it| it.kind() != IdentifierKind::Email);
    }
    let (reason, message) = match &ids[..] {
        [only] => return Ok(only.clone()),
        [] if found.index_behind => (
            "unknown_customer",
            "is not indexed yet; load the log again later",
        ),
        [] => ("unknown_customer", "matches no customer"),
        _ => (
            "ambiguous_customer",
            "matches several customers; export the log with customer ids",
        ),
    };
    Err(LineProblem::new(reason, format!("`{query}` {message}")))
}

fn event_of(
    workspace: &WorkspaceId,
    customer: CustomerId,
    row: LoggedSend,
) -> anyhow::Result<CustomerEvent> {
    let hash = draw([&*row.campaign, &*row.message, &*row.sent_at.to_string()]);
    let properties = [("campaign", row.campaign), ("message", row.message)];
    Ok(CustomerEvent {
        customer: CustomerKey {
            workspace: workspace.clone(),
            customer,
        },
        source: "send_log".parse()?,
        id: format!("{hash:x}").parse()?,
        name: EXTERNAL_MESSAGE_SENT.parse()?,
        occurred_at: row.sent_at,
        channel: None,
        device: None,
        properties: properties
            .map(|(name, it)| (name.to_owned(), Value::text(it)))
            .into(),
    })
}
