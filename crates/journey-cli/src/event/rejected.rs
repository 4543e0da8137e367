//! `journeyctl event rejected`: list, show, replay, discard.

use std::process::ExitCode;

use anyhow::Context as _;
use journey_client::received_words::{change_text, customer_text, sender_text};
use journey_client::{Client, Pages, wire};

use super::tail::{filter_of, printable};
use crate::arguments::{IncidentArguments, RejectedCommand};
use crate::bulk::confirm;
use crate::nodes::Nodes;
use crate::output::{Output, counted, instant, remark};

/// Number of events in one call.
const PAGE_SIZE: u32 = 500;

#[derive(Debug, Clone, Copy)]
enum Change {
    Replay,
    Discard,
}

pub(super) async fn run(
    command: RejectedCommand,
    nodes: &Nodes,
    workspace: &str,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let client = nodes.connect().await?;
    let (kind, filter, selection) = match command {
        RejectedCommand::List { filter, limit } => {
            list(&client, filter_of(filter, workspace), limit, output).await?;
            return Ok(ExitCode::SUCCESS);
        }
        RejectedCommand::Show { id } => {
            let workspace = workspace.to_owned();
            let found = client.get_rejected_event(wire::GetRejectedEventRequest { workspace, id });
            let found = found.await?.event;
            show(
                &found.context("the node's response contains no event")?,
                output,
            )?;
            return Ok(ExitCode::SUCCESS);
        }
        RejectedCommand::Replay { filter, selection } => (Change::Replay, filter, selection),
        RejectedCommand::Discard { filter, selection } => (Change::Discard, filter, selection),
    };
    change(
        &client,
        kind,
        filter_of(filter, workspace),
        selection,
        output,
    )
    .await
}

async fn list(
    client: &Client,
    filter: wire::ReceivedEventFilter,
    limit: u32,
    output: Output,
) -> anyhow::Result<()> {
    let mut n_left = if limit == 0 { u32::MAX } else { limit };
    let request = wire::ListRejectedEventsRequest {
        filter: Some(filter),
        page_size: n_left.min(PAGE_SIZE),
        page_token: String::new(),
    };
    let mut pages = Pages::new(request, |it| client.list_rejected_events(it));
    let (mut events, mut page) = (Vec::new(), wire::ListRejectedEventsResponse::default());
    while n_left > 0
        && let Some(next) = pages.next().await?
    {
        page = next;
        n_left = n_left.saturating_sub(u32::try_from(page.events.len())?);
        events.append(&mut page.events);
        pages.request.page_size = n_left.min(PAGE_SIZE);
    }
    page.notes.iter().for_each(remark);
    if !page.next_page_token.is_empty() {
        let total = counted(page.total, "rejected event");
        remark(format_args!(
            "showing the newest {limit} of {total}; --limit 0 lists all"
        ));
    }
    for event in &events {
        output.print_json_only(event)?;
    }
    output.print_text_only(|| print_table(&events, output))
}

fn print_table(events: &[wire::ReceivedEvent], output: Output) -> anyhow::Result<()> {
    if events.is_empty() {
        return output.text("no rejected events found");
    }
    let row = |received: &wire::ReceivedEvent| {
        let cells = [
            received.id.clone(),
            instant(received.received_at.as_ref()),
            sender_text(received),
            received.event.clone().unwrap_or_default().name,
            customer_text(received),
            received.reason.clone(),
            if received.replayable { "yes" } else { "no" }.to_owned(),
        ];
        cells.iter().map(|it| printable(it)).collect()
    };
    let headings = [
        "id",
        "received",
        "sender",
        "event",
        "customer",
        "reason",
        "replayable",
    ];
    output.table(&headings, events.iter().map(row).collect())
}

fn show(received: &wire::ReceivedEvent, output: Output) -> anyhow::Result<()> {
    let event = received.event.clone().unwrap_or_default();
    let fields = [
        ("id", received.id.clone()),
        ("received", instant(received.received_at.as_ref())),
        ("sender", sender_text(received)),
        ("reason", received.reason.clone()),
        ("message", received.message.clone()),
        (
            "replayable",
            if received.replayable { "yes" } else { "no" }.to_owned(),
        ),
        ("customer", customer_text(received)),
        ("event", event.name),
        ("event id", event.id),
        ("source", event.source),
        ("occurred", instant(event.occurred_at.as_ref())),
        ("properties", event.properties_json),
        ("payload", received.payload.clone()),
    ];
    let fields = fields.iter().filter(|(_, value)| !value.is_empty());
    let lines = fields.map(|(name, value)| format!("{name:<12}{}", printable(value)));
    output.print_lines(received, lines)
}

/// The exit code is 1 if a selected event is still rejected, or if an ID matches no event.
async fn change(
    client: &Client,
    kind: Change,
    filter: wire::ReceivedEventFilter,
    selection: IncidentArguments,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let (verb, done) = match kind {
        Change::Replay => ("replay", "replayed"),
        Change::Discard => ("discard", "discarded"),
    };
    let values = [
        &filter.sender,
        &filter.name,
        &filter.customer_id,
        &filter.reason,
    ];
    confirm(&selection, values.iter().all(|it| it.is_empty()), verb)?;
    let mut ids = selection.ids;
    ids.sort();
    ids.dedup();
    let request = wire::ChangeRejectedEventsRequest {
        filter: Some(filter),
        ids: ids.clone(),
        dry_run: selection.dry_run,
        page_token: String::new(),
    };
    let pages = Pages::new(request, |it| async move {
        match kind {
            Change::Replay => client.replay_rejected_events(it).await,
            Change::Discard => client.discard_rejected_events(it).await,
        }
    });
    let sum = pages.all().await?;
    sum.notes.iter().for_each(remark);
    let n_missing = (ids.len() as u64).saturating_sub(sum.matched);
    if n_missing > 0 {
        let ids = counted(n_missing, "ID");
        remark(format_args!(
            "no rejected event matches {ids}; see `journeyctl event rejected list`"
        ));
    }
    let would = if selection.dry_run { "would be " } else { "" };
    output.print(&sum, change_text(&sum, &format!("{would}{done}")))?;
    let is_complete = n_missing == 0 && (selection.dry_run || sum.done == sum.matched);
    Ok(if is_complete {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}
